#include "store/chores/scrubbed_file.h"

#include <algorithm>
#include <string>
#include <utility>

#include "store/file/sqlite_store.h"

namespace syncline {
namespace {

// How much is checked while the lock is held once. One MiB takes some milliseconds.
constexpr std::size_t slice_pages = 256;
constexpr std::chrono::milliseconds slice_rest_min{10};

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

void ScrubbedFile::report_damage(Engine& engine, ReplicaLog& log) {
  if (!store_) return;
  for (const QuarantinedLeaf& leaf : store_->take_quarantined())
    if (KeyspaceState* const keyspace = engine.find_keyspace(leaf.keyspace))
      static_cast<void>(engine.distrust(*keyspace, leaf.leaf));  // Reports the leaf if its damage is new.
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
