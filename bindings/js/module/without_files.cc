// Stands in for the code for files, which this build leaves out. A replica calls these functions only if it
// has a file, and with SYNCLINE_WITHOUT_FILES it never has one. If the linker misses another, add it here.
#include "store/disk/file/sqlite_store.h"
#include "store/system/files.h"

namespace syncline {
namespace {

[[noreturn]] void has_no_file() { assertion_failed("this build has no files", __FILE__, __LINE__); }

}  // namespace

// NOLINTBEGIN(readability-convert-member-functions-to-static,readability-named-parameter,performance-*)
Result<void> SqliteStore::write(const Record&) { has_no_file(); }
Result<std::vector<KeyspaceLog>> SqliteStore::load_log_slice(std::size_t) { has_no_file(); }
Result<void> SqliteStore::sync() { has_no_file(); }
Result<void> SqliteStore::finish(const Record&, Result<void>) { has_no_file(); }
bool SqliteStore::take_need_for_log_room() { has_no_file(); }
bool SqliteStore::begin_merge() { has_no_file(); }
void SqliteStore::finish_merge(const Result<void>&) { has_no_file(); }
Result<void> SqliteStore::check_files() { has_no_file(); }
Result<bool> SqliteStore::was_voter(const ActorId&) { has_no_file(); }
Result<bool> SqliteStore::scrub(std::size_t) { has_no_file(); }
FileHealth SqliteStore::health() const { has_no_file(); }
FileHealth SqliteStore::counts() const { has_no_file(); }
bool DeferredIo::has_work() const { has_no_file(); }
os::OrError<os::File> os::File::open(const std::string&, Use, unsigned) { has_no_file(); }
os::File::~File() { has_no_file(); }
std::error_code os::File::write_at(std::int64_t, std::string_view) const { has_no_file(); }
std::optional<os::FileFacts> os::facts_of(const std::string&) { has_no_file(); }
bool os::exists(const std::string&) { has_no_file(); }
std::error_code os::remove_file(const std::string&) { has_no_file(); }
// NOLINTEND(readability-convert-member-functions-to-static,readability-named-parameter,performance-*)

}  // namespace syncline
