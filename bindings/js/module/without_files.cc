// Stands in for store/file/, which this build leaves out. A replica calls these functions only if it has a
// file, and with SYNCLINE_WITHOUT_FILES it never has one. If the linker misses another one, add it here.
#include "store/file/sqlite_store.h"
#include "sync/pass/sliced_merge.h"
#include "sync/state/staging_area.h"

namespace syncline {
namespace {

[[noreturn]] void has_no_file() { assertion_failed("this build has no files", __FILE__, __LINE__); }

}  // namespace

// NOLINTBEGIN(readability-convert-member-functions-to-static,readability-named-parameter,performance-*)
Result<void> SqliteStore::write(const Record&) { has_no_file(); }
Result<void> SqliteStore::sync() { has_no_file(); }
Result<void> SqliteStore::finish(const Record&, Result<void>) { has_no_file(); }
bool SqliteStore::take_need_for_log_room() { has_no_file(); }
bool SqliteStore::begin_merge() { has_no_file(); }
void SqliteStore::finish_merge(const Result<void>&) { has_no_file(); }
Result<bool> SqliteStore::was_voter(const ActorId&) { has_no_file(); }
Result<bool> SqliteStore::scrub(std::size_t) { has_no_file(); }
FileHealth SqliteStore::health() const { has_no_file(); }
FileHealth SqliteStore::counts() const { has_no_file(); }
bool DeferredIo::has_work() const { has_no_file(); }

// Only a file has a PassStaging.
SlicedMerge::SlicedMerge(KeyspaceState& keyspace, const Deliveries& deliveries, const StagedPass& pass,
                         StagedChunk, std::uint64_t)
    : keyspace_((has_no_file(), keyspace)),
      deliveries_(deliveries),
      pass_(pass),
      slice_bytes_(0),
      stamp_limit_(0),
      staged_(keyspace.name(), keyspace.actors(), nullptr, pass, {}) {}
Result<void> SlicedMerge::check_version() const { has_no_file(); }
Result<bool> SlicedMerge::step() { has_no_file(); }
void SlicedMerge::touch(std::string_view, std::string_view) { has_no_file(); }
Result<MergeOutcome> SlicedMerge::finish(Mender&) { has_no_file(); }
double SlicedMerge::share() const { has_no_file(); }
Result<std::optional<std::string_view>> StagingArea::find_merged(std::string_view) { has_no_file(); }
Result<void> StagingArea::scan_merged(std::string_view, Visit) const { has_no_file(); }
Result<std::optional<std::string_view>> StagingArea::find(std::string_view) { has_no_file(); }
Result<void> StagingArea::scan(std::string_view, Visit) const { has_no_file(); }
Result<bool> StagingArea::tidy(std::size_t, absl::FunctionRef<bool(std::string_view)>) { has_no_file(); }
void StagingArea::begin_record(KeyspaceRecord&, std::uint64_t) { has_no_file(); }
void StagingArea::handle_persisted(std::uint64_t) { has_no_file(); }
void StagingArea::undo() { has_no_file(); }
// NOLINTEND(readability-convert-member-functions-to-static,readability-named-parameter,performance-*)

}  // namespace syncline
