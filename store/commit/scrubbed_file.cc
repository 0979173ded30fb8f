#include "store/commit/scrubbed_file.h"

#include <algorithm>
#include <string>
#include <utility>

#include "store/file/sqlite_store.h"

namespace syncline {
namespace {

// How much is checked while the lock is held once. One MiB takes some milliseconds.
constexpr std::size_t slice_pages = 256;
constexpr std::chrono::milliseconds slice_rest_min{10};

#ifdef SYNCLINE_WITHOUT_FILES
constexpr bool may_have_file = false;  // Keeps the reports out of a browser's download.
#else
constexpr bool may_have_file = true;
#endif

}  // namespace

ScrubbedFile::ScrubbedFile(std::shared_ptr<SqliteStore> store, std::chrono::milliseconds period)
    : store_(std::move(store)), period_(period) {}
ScrubbedFile::~ScrubbedFile() = default;

FileHealth ScrubbedFile::health() const { return store_ ? store_->health() : FileHealth{}; }

void ScrubbedFile::schedule(std::chrono::milliseconds now) {
  if (!store_ || period_.count() == 0) return;
  const auto slices = static_cast<std::int64_t>(store_->health().pages / slice_pages + 1);
  due_ = now + std::max(period_ / slices, slice_rest_min);
}

bool ScrubbedFile::hurry(std::chrono::milliseconds now) {
  if (!store_ || period_.count() == 0) return false;
  due_ = now;
  return true;
}

Result<bool> ScrubbedFile::check_slice() { return store_->scrub(slice_pages); }

bool ScrubbedFile::needs_upkeep() const { return store_ && store_->needs_upkeep(); }

bool ScrubbedFile::keep_up(ReplicaLog& log) {
  if (!may_have_file) return false;
  const Result<void> done = store_->keep_up();
  if (!done)
    log.add(LogLevel::warning, "migrating or shrinking the store has to wait",
            {{"cause", done.error().detail}});
  const std::optional<int> percent = store_->upkeep().percent_bundled();
  if (percent && std::exchange(reported_tenths_, *percent / 10) != *percent / 10)
    log.add(LogLevel::info, "migrating the store to its new format", {{"percent", std::to_string(*percent)}});
  return done.has_value();
}

void ScrubbedFile::report_damage(Engine& engine, ReplicaLog& log) {
  if (!may_have_file || !store_) return;
  for (const QuarantinedLeaf& leaf : store_->take_quarantined()) {
    KeyspaceState* const keyspace = engine.find_keyspace(leaf.keyspace);
    if (keyspace == nullptr) continue;
    const LeafRange* const range = store_->range_of(leaf);
    // The engine reports the damage if it is new.
    static_cast<void>(range != nullptr ? engine.distrust_range(*keyspace, leaf.leaf, range->from, range->end)
                                       : engine.distrust(*keyspace, leaf.leaf));
  }
  const FileHealth now = store_->counts();
  const auto report = [&](std::uint64_t FileHealth::*count, LogLevel level, const char* text) {
    if (now.*count != reported_.*count)
      log.add(level, text, {{"count", std::to_string(now.*count - reported_.*count)}});
  };
  report(&FileHealth::mended_pages, LogLevel::warning, "flipped bits in the store were repaired");
  report(&FileHealth::damaged_pages, LogLevel::error,
         "a page of the store is damaged beyond telling what it held: nothing is written any more");
  report(&FileHealth::scrubs, LogLevel::debug, "the whole store was checked");
  reported_ = now;
}

}  // namespace syncline
