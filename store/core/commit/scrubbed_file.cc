#include "store/core/commit/scrubbed_file.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "store/disk/file/damage/quarantined_rows.h"
#include "store/disk/file/sqlite_store.h"
#include "sync/session.h"
#include "sync/state/keyspace_state.h"

namespace syncline {
namespace {

// How much is checked while the lock is held once. One MiB takes some milliseconds.
constexpr std::size_t slice_pages = 256;
constexpr std::chrono::milliseconds slice_rest_min{10};
constexpr std::size_t digest_slice_leaves = 2'048;
constexpr std::chrono::milliseconds digest_rest{50};  // A restart forgets how far the digests have come.

#ifdef SYNCLINE_WITHOUT_FILES  // Scrubbing and its reports need the store's file.
constexpr bool may_have_file = false;
#else
constexpr bool may_have_file = true;
#endif

}  // namespace

SqliteStore* as_file([[maybe_unused]] RecordStore* store) {
#ifdef SYNCLINE_WITHOUT_FILES  // SQLite needs files.
  return nullptr;
#else
  return dynamic_cast<SqliteStore*>(store);
#endif
}

ScrubbedFile::ScrubbedFile(std::shared_ptr<SqliteStore> store, std::chrono::milliseconds period)
    : store_(std::move(store)), period_(period) {}
ScrubbedFile::~ScrubbedFile() = default;

FileHealth ScrubbedFile::health() const {
  if (!may_have_file || !store_) return {};
  FileHealth health = store_->health();
  health.scrubs = rounds_;
  health.verified_at = verified_at_;
  health.scrub_error = error_;
  return health;
}

void ScrubbedFile::schedule(std::chrono::milliseconds now) {
  if (!may_have_file || !store_ || period_.count() == 0) return;
  const auto slices = static_cast<std::int64_t>(store_->health().pages / slice_pages + 1);
  std::chrono::milliseconds rest = unchecked_.empty() ? period_ / slices : std::min(period_, digest_rest);
  // Otherwise a small store that is opened anew each day would never be checked.
  if (!due_) rest = std::min<std::chrono::milliseconds>(rest, std::chrono::hours(1));
  due_ = now + std::max(rest, slice_rest_min);
}

bool ScrubbedFile::hurry(std::chrono::milliseconds now) {
  if (!store_ || period_.count() == 0) return false;
  due_ = now;
  return true;
}

std::uint64_t ScrubbedFile::begin_round() {
  store_->scrub_from_start();
  unchecked_.clear();
  return rounds_;
}

Result<bool> ScrubbedFile::check_slice(Engine& engine, ReplicaLog& log, std::chrono::milliseconds wall) {
  if (!may_have_file) return false;
  auto more = check_next(engine, log);
  error_ = more ? std::string() : more.error().detail;
  if (more != false) return more;
  ++rounds_;
  verified_at_ = wall;
  return false;
}

Result<bool> ScrubbedFile::check_next(Engine& engine, ReplicaLog& log) {
  if (unchecked_.empty()) {
    if (auto more = store_->scrub(slice_pages); more != false) return more;
    unchecked_ = engine.keyspace_names();
    report_damage(engine, log);
    for (const std::string& name : unchecked_)
      mend_from_blocks(store_->database(), engine, *engine.find_keyspace(name));
  }
  return check_digests(engine, log).map([this] { return !unchecked_.empty(); });
}

// Finds what has right checksums and is wrong all the same, such as a page whose last write the disk has
// lost.
Result<void> ScrubbedFile::check_digests(Engine& engine, ReplicaLog& log) {
  report_damage(engine, log);
  if (store_->counts().damaged_pages > 0) unchecked_.clear();  // No scan works.
  for (std::size_t room = digest_slice_leaves; room > 0 && !unchecked_.empty(); unchecked_.pop_back()) {
    const Result<bool> has_ended = check_digest(engine, unchecked_.back(), room);
    if (!has_ended) {
      unchecked_.clear();
      return tl::unexpected(has_ended.error());
    }
    if (!*has_ended) break;
  }
  return {};
}

// Reads at most `room` leaves of a keyspace. Returns whether these were the last ones, and then lowers
// `room`.
Result<bool> ScrubbedFile::check_digest(Engine& engine, const std::string& name, std::size_t& room) {
  constexpr std::size_t search_leaves = 16;  // What even an empty keyspace costs.
  KeyspaceState* const keyspace = engine.find_keyspace(name);
  if (keyspace == nullptr) return true;
  const auto progress = engine.scrub(*keyspace, room);
  // The next slice reports new damage, and begins this keyspace again.
  if (progress ? !progress->finished : store_->has_unreported() || needs_rebuild()) return false;
  if (!progress) return tl::unexpected(progress.error());
  if (engine.is_unsound(*keyspace)) store_->set_unsound(name, true);
  room -= std::min(room, progress->leaves + search_leaves);
  return true;
}

void ScrubbedFile::reread_slice(Session& session, Engine& engine, ReplicaLog& log) {
  if (!may_have_file || !store_) return;
  report_damage(engine, log);
  bool is_cache_fresh = false;
  bool can_be_opened = true;
  for (std::size_t room = digest_slice_leaves; room > 0;) {
    const std::optional<OwedReread> owed = session.next_reread();
    if (!owed) return;
    KeyspaceState& keyspace = *engine.find_keyspace(owed->keyspace);
    const auto seems_sound = [&] {
      return can_be_opened && store_->check_files() && store_->counts().damaged_pages == 0 &&
             !engine.is_unsound(keyspace) && engine.lost_leaves(keyspace).empty();
    };
    if (owed->is_new) engine.restart_scrub(keyspace);
    if (owed->is_new && !std::exchange(is_cache_fresh, true))
      can_be_opened = store_->reread_structure().has_value();
    const Result<bool> has_ended = seems_sound() ? check_digest(engine, owed->keyspace, room) : true;
    if (has_ended == false) return;
    session.answer_reread(has_ended.has_value() && seems_sound());
  }
}

bool ScrubbedFile::note_disputed(const std::string& keyspace, std::chrono::milliseconds now) {
  return may_have_file && store_ && period_.count() != 0 && disputed_.add(keyspace, now);
}

void ScrubbedFile::check_disputed_slice(Engine& engine, ReplicaLog& log, std::chrono::milliseconds now) {
  if (!may_have_file) return;
  report_damage(engine, log);
  disputed_.note_slice(now);
  for (std::size_t room = digest_slice_leaves; room > 0 && disputed_.due(); disputed_.end_oldest(now)) {
    const std::string& name = disputed_.oldest();
    if (store_->counts().damaged_pages > 0 || store_->unsound().contains(name)) continue;  // That is known.
    const Result<bool> has_ended = check_digest(engine, name, room);
    if (has_ended == false) return;
    if (!has_ended) error_ = has_ended.error().detail;
  }
}

// The engine forgets an unsound keyspace at a restart, and would then pass the loss on to its peers.
void ScrubbedFile::follow_unsound(Engine& engine) {
  const bool is_opening = !std::exchange(has_recalled_, true);
  if (store_->unsound().empty()) return;
  for (const std::string& name : std::set(store_->unsound())) {
    KeyspaceState* const keyspace = engine.find_keyspace(name);
    const bool is_read = keyspace != nullptr && is_opening && engine.scrub(*keyspace, SIZE_MAX);
    if (keyspace != nullptr && is_opening && store_->mixed().contains(name) &&
        (!is_read || engine.is_unsound(*keyspace) || !engine.lost_leaves(*keyspace).empty()))
      keyspace->withhold();
    if (keyspace != nullptr && keyspace->leaves().is_withheld_on_disk()) continue;
    if (keyspace == nullptr || (!engine.is_unsound(*keyspace) && !engine.has_record()))
      store_->set_unsound(name, false);
  }
}

std::vector<std::string> ScrubbedFile::withheld(Engine& engine) const {
  std::vector<std::string> names;
  if (!may_have_file || !store_) return names;
  for (const std::string& name : store_->mixed()) {
    const KeyspaceState* const keyspace = engine.find_keyspace(name);
    if (keyspace != nullptr && keyspace->leaves().is_withheld_on_disk()) names.push_back(name);
  }
  return names;
}

bool ScrubbedFile::needs_rebuild() const { return may_have_file && store_ && store_->needs_rebuild(); }

bool ScrubbedFile::needs_upkeep() const { return store_ && store_->needs_upkeep(); }

bool ScrubbedFile::take_need_to_delay_upkeep() {
  return may_have_file && store_->take_need_to_delay_upkeep();
}

bool ScrubbedFile::keep_up(ReplicaLog& log) {
  if (!may_have_file) return false;
  const Result<void> done = store_->keep_up();
  if (!done)
    log.add(LogLevel::warning, "migrating, compressing or shrinking the store has to wait",
            {{"cause", done.error().detail}});
  const std::optional<int> percent = store_->upkeep().percent_bundled();
  if (percent && std::exchange(reported_tenths_, *percent / 10) != *percent / 10)
    log.add(LogLevel::info, "migrating the store to its new format", {{"percent", std::to_string(*percent)}});
  return done.has_value();
}

void ScrubbedFile::report_damage(Engine& engine, ReplicaLog& log) {
  if (!may_have_file || !store_) return;
  store_->rebuild();
  for (const QuarantinedLeaf& leaf : store_->take_quarantined()) {
    KeyspaceState* const keyspace = engine.find_keyspace(leaf.keyspace);
    if (keyspace == nullptr) continue;
    const LeafRange* const range = store_->range_of(leaf);
    // The engine reports the damage if it is new.
    static_cast<void>(range != nullptr ? engine.distrust_range(*keyspace, leaf.leaf, range->from, range->end)
                                       : engine.distrust(*keyspace, leaf.leaf));
  }
  follow_unsound(engine);
  const FileHealth now = store_->counts();
  const auto report = [&](std::uint64_t FileHealth::*count, LogLevel level, const char* text) {
    if (now.*count > reported_.*count)
      log.add(level, text, {{"count", std::to_string(now.*count - reported_.*count)}});
  };
  report(&FileHealth::mended_pages, LogLevel::warning, "flipped bits in the store were repaired");
  report(&FileHealth::damaged_pages, LogLevel::error,
         "a page of the store is damaged beyond telling what it held: nothing is written any more");
  report(&FileHealth::rebuilds, LogLevel::warning,
         "the store had damaged pages, and was written anew: check the disk");
  if (now.has_lost_commits && !reported_.has_lost_commits)
    log.add(LogLevel::error,
            "the write-ahead log was damaged or deleted, or an older file was put back: acknowledged commits "
            "are lost, and only peers can bring them back",
            {});
  report(&FileHealth::scrubs, LogLevel::debug, "the whole store was checked");
  reported_ = now;
}

}  // namespace syncline
