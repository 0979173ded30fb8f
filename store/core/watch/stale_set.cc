#include "store/core/watch/stale_set.h"

#include <algorithm>
#include <utility>

namespace syncline {
namespace {

constexpr std::size_t stale_slice_keys = 1'000;
// All keyspaces together may have this many times the stale keys of one.
constexpr std::size_t stale_keyspaces_max = 4;
// With more leaves that aren't on disk, a copy gets no cursor.
constexpr std::size_t leaves_ahead_max = 4'096;
// A keyspace with fewer leaves is replaced within the copy, however small the others are.
constexpr std::size_t large_keyspace_leaves = 10'000;

std::string_view key_path_of(std::string_view leaf) {
  std::size_t end = leaf.find('\0');
  while (leaf[end + 1] != '\1') end = leaf.find('\0', end + 2);
  return leaf.substr(0, end + 2);
}

}  // namespace

StaleSet::StaleSet(StaleKeys::Options options, StaleSigns& signs, Committer& committer, Chores& chores,
                   const SlotTable& slots)
    : options_(std::move(options)), signs_(signs), committer_(committer), chores_(chores), slots_(slots) {
  for (const std::string& prefix : options_.prefixes)
    append_escaped_prefix(leaf_prefixes_.emplace_back(), prefix);
}

StaleKeyspace& StaleSet::keyspace(const std::string& name) {
  auto& [kept_name, found] = *keyspaces_.try_emplace(name).first;
  found.name_ = &kept_name;
  return found;
}

// ---- marking ----

void StaleSet::note_leaf(StaleKeyspace& keyspace, std::string_view leaf) {
  if (!keyspace.last_.empty() && leaf.starts_with(keyspace.last_)) return;
  if (!follows(leaf)) return note_moved(keyspace);
  const std::string_view path = key_path_of(leaf);
  keyspace.last_ = path;
  signs_.marks.store(signs_.marks.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
  const bool awaits_scan =
      keyspace.state_ == State::unread || (keyspace.state_ == State::scanning && path >= keyspace.from_);
  if (!awaits_scan) add(keyspace, path);
}

void StaleSet::note_all(StaleKeyspace& keyspace) {
  if (keyspace.state_ != State::unread) clear(keyspace, State::outdated);
}

void StaleSet::note_moved(StaleKeyspace& keyspace) {
  if (!options_.has_cursors || std::exchange(keyspace.has_moved_, true)) return;
  moved_.push_back(&keyspace);
  raise(signs_.has_moved);
}

void StaleSet::note_time(const WriteAccess& access) {
  const std::chrono::seconds before = signs_.shown_time;
  if (before == std::chrono::seconds::min()) return;
  const auto now = std::chrono::floor<std::chrono::seconds>(access.wall_time());
  if (now == before) return;
  for (auto& [name, keyspace] : keyspaces_)
    if (keyspace.deadlines_)
      for (const std::string& path : keyspace.deadlines_->between(before, now)) note_leaf(keyspace, path);
  signs_.shown_time = now;  // A query that sees this time must see `has_keys`, too.
}

void StaleSet::note_new_screens(const KeyScreens* former) {
  for (auto& [name, keyspace] : keyspaces_)
    if (is_screened_by(former, keyspace) || is_screened_by(slots_.screens(), keyspace)) note_all(keyspace);
}

bool StaleSet::is_screened_by(const KeyScreens* screens, const StaleKeyspace& keyspace) const {
  return options_.hides_expired && screens != nullptr &&
         std::any_of(options_.prefixes.begin(), options_.prefixes.end(),
                     [&](const std::string& prefix) { return screens->covers(*keyspace.name_, prefix); });
}

void StaleSet::raise(std::atomic<bool>& sign) const {
  if (!sign.exchange(true)) options_.wake();
}

void StaleSet::queue(StaleKeyspace& keyspace) {
  if (std::exchange(keyspace.is_queued_, true)) return;
  queued_.push_back(&keyspace);
  raise(signs_.has_keys);
}

bool StaleSet::follows(std::string_view leaf) const {
  return std::any_of(leaf_prefixes_.begin(), leaf_prefixes_.end(),
                     [leaf](const std::string& prefix) { return leaf.starts_with(prefix); });
}

void StaleSet::add(StaleKeyspace& keyspace, std::string_view path) {
  if (keyspace.state_ == State::outdated || !keyspace.keys_.emplace(path).second) return;
  keyspace.bytes_ += path.size();
  bytes_ += path.size();
  ++keys_;
  if (added_) ++*added_;
  const bool is_too_much = keyspace.keys_.size() > StaleKeys::keys_max ||
                           keyspace.bytes_ > StaleKeys::key_bytes_max ||
                           keys_ > stale_keyspaces_max * StaleKeys::keys_max ||
                           bytes_ > stale_keyspaces_max * StaleKeys::key_bytes_max;
  is_too_much ? clear(keyspace, State::outdated) : queue(keyspace);
}

void StaleSet::clear(StaleKeyspace& keyspace, State state) {
  keys_ -= keyspace.keys_.size();
  bytes_ -= std::exchange(keyspace.bytes_, 0);
  keyspace.keys_.clear();
  keyspace.keys_.rehash(0);
  keyspace.last_.clear();
  keyspace.from_.clear();
  keyspace.cursor_.reset();
  keyspace.deadlines_.reset();
  keyspace.state_ = state;
  queue(keyspace);
}

// ---- reading ----

void StaleSet::start(const WriteAccess& access, StaleKeys::Cursors&& cursors) {
  queued_.clear();
  moved_.clear();
  keyspaces_.clear();
  keys_ = bytes_ = 0;
  added_.reset();
  for (auto& [name, cursor] : cursors) {
    StaleKeyspace& stale = keyspace(name);
    clear(stale, cursor ? State::resuming : State::outdated);
    if (cursor) stale.cursor_ = std::make_unique<CopyCursor>(std::move(*cursor));
  }
  const auto add_unread = [&](const std::string& name) {
    if (!keyspaces_.contains(name)) clear(keyspace(name), State::unread);
  };
  for (const std::string& name : options_.keyspaces)
    if (access.engine().find_keyspace(name) != nullptr) add_unread(name);
  if (options_.also_covers)
    for (const std::string& name : access.engine().keyspace_names())
      if (options_.also_covers(name)) add_unread(name);
  raise(signs_.has_keys);
}

Result<StaleKeys::Progress> StaleSet::take(const WriteAccess& access, StaleKeyReader& copy,
                                           bool renews_cursors) {
  using Progress = StaleKeys::Progress;
  note_time(access);
  if (renews_cursors) {
    for (StaleKeyspace* const moved : std::exchange(moved_, {}))
      if (std::exchange(moved->has_moved_, false)) queue(*moved);
    signs_.has_moved = false;
  }
  // The more was written since the last slice, the more this one reads. So a steady writer can't keep the
  // copy from becoming current.
  std::size_t room = std::max(stale_slice_keys, 2 * added_.value_or(0));
  added_ = 0;
  for (; !queued_.empty() && room > 0 && !copy.is_full(); room -= std::min<std::size_t>(room, 1)) {
    StaleKeyspace& next = *queued_.front();
    const KeyspaceState* const stored =
        slots_.is_locked(*next.name_) ? nullptr : access.engine().find_keyspace(*next.name_);
    if (next.state_ == State::resuming) resume(access, next, stored);
    if (next.state_ == State::outdated && is_most(access, next, stored)) return Progress::mostly_void;
    if (stored == nullptr) {
      copy.begin(*next.name_, true);
      clear(next, State::following);
    } else {
      const Result<bool> is_current = read(access, next, *stored, copy, room);
      if (!is_current) return tl::unexpected(is_current.error());
      if (!*is_current) break;
    }
    next.is_queued_ = false;
    queued_.pop_front();
  }
  if (!queued_.empty())
    return queued_.front()->state_ == State::following ? Progress::behind : Progress::scanning;
  added_.reset();
  signs_.has_keys = false;
  return Progress::current;
}

// Marks what changed while the copy was closed, or the whole keyspace if that is unknown.
void StaleSet::resume(const WriteAccess& access, StaleKeyspace& keyspace, const KeyspaceState* stored) {
  const std::unique_ptr<CopyCursor> cursor = std::move(keyspace.cursor_);
  if (stored == nullptr || is_screened_by(slots_.screens(), keyspace))
    return clear(keyspace, State::outdated);
  const Version version = access.engine().version(*stored);
  if (!version.includes(cursor->version) || access.engine().repairs(*stored) != cursor->repairs)
    return clear(keyspace, State::outdated);
  std::vector<std::string> leaves;
  if (version != cursor->version) {
    if (!committer_.need_logs(access)) return clear(keyspace, State::outdated);
    auto touched = access.engine().touched_since(*stored, cursor->version);
    if (!touched) return clear(keyspace, State::outdated);
    leaves = std::move(*touched);
  }
  keyspace.state_ = State::following;
  for (const std::string& path : cursor->ahead) add(keyspace, path);
  for (const std::string& leaf : leaves)
    if (follows(leaf)) add(keyspace, key_path_of(leaf));
}

// Returns whether the keyspace is so much of the copy that a new copy is faster than replacing it.
bool StaleSet::is_most(const WriteAccess& access, const StaleKeyspace& keyspace,
                       const KeyspaceState* stored) const {
  if (keyspaces_.size() == 1) return true;
  const std::size_t leaves =
      std::max(keyspace.leaves_, stored != nullptr ? access.engine().leaf_count(*stored) : 0);
  if (leaves < large_keyspace_leaves) return false;
  std::size_t all = 0;
  for (const auto& [name, each] : keyspaces_)
    if (const KeyspaceState* const other = access.engine().find_keyspace(name))
      all += access.engine().leaf_count(*other);
  return 4 * leaves >= all;
}

// Hides the expired keys from the reader, and notes the deadlines that it meets.
void StaleSet::screen(const WriteAccess& access, StaleKeyspace& keyspace, Reader& reader) {
  if (signs_.shown_time.load() == std::chrono::seconds::min())
    signs_.shown_time = std::chrono::floor<std::chrono::seconds>(access.wall_time());
  if (!keyspace.deadlines_) keyspace.deadlines_ = std::make_unique<KeyDeadlines>();
  slots_.screens()->screen(
      reader, signs_.shown_time.load(),
      [&deadlines = *keyspace.deadlines_](std::string_view path, std::chrono::seconds time) {
        deadlines.set(path, time);
      });
}

// Returns whether the copy of the keyspace is current. Changes nothing if a read fails.
Result<bool> StaleSet::read(const WriteAccess& access, StaleKeyspace& keyspace, const KeyspaceState& stored,
                            StaleKeyReader& copy, std::size_t& room) {
  const ReadAccess::View view = committer_.view_of(*keyspace.name_);
  const ReadAccess reading(access, view);
  const Inside inside = reading.inside();
  Reader reader(reading.engine(), stored);
  const bool is_screened = is_screened_by(slots_.screens(), keyspace);
  if (is_screened) screen(access, keyspace, reader);
  copy.begin(*keyspace.name_, keyspace.state_ == State::outdated);

  std::vector<std::string> keys;
  for (auto key = keyspace.keys_.begin(); key != keyspace.keys_.end() && keys.size() < room; ++key)
    keys.push_back(*key);
  std::sort(keys.begin(), keys.end());
  std::size_t count = 0;
  for (; count < keys.size() && !copy.is_full(); ++count) {
    if (is_screened) keyspace.deadlines_->erase(keys[count]);
    copy.read_key(reader, keys[count]);
  }
  keys.resize(count);
  room -= count;
  std::optional<std::string> from;
  if (keyspace.state_ != State::following) {
    from = copy.read_from(reader, keyspace.from_);
    room -= std::min<std::size_t>(room, 16);  // Even the scan of an empty keyspace costs a search.
  }
  if (reader.error()) {
    copy.cancel();
    chores_.note_failed_read(*reader.error());
    return tl::unexpected(*reader.error());
  }

  for (const std::string& key : keys) {
    keyspace.keys_.erase(key);
    keyspace.bytes_ -= key.size();
    bytes_ -= key.size();
  }
  keys_ -= keys.size();
  keyspace.leaves_ = access.engine().leaf_count(stored);
  keyspace.last_.clear();
  keyspace.state_ = from ? State::scanning : State::following;
  keyspace.from_ = from.value_or(std::string());
  if (from || !keyspace.keys_.empty()) return false;
  keyspace.keys_.rehash(0);
  if (options_.has_cursors) copy.finish(is_screened ? std::nullopt : cursor_of(access, stored, view));
  return true;
}

std::optional<CopyCursor> StaleSet::cursor_of(const WriteAccess& access, const KeyspaceState& stored,
                                              ReadAccess::View view) const {
  const ReadAccess on_disk(access, ReadAccess::View::persisted);
  CopyCursor cursor{on_disk.engine().version(stored), on_disk.engine().repairs(stored), {}};
  if (view == ReadAccess::View::persisted) return cursor;
  const auto add_ahead = [&](std::string_view leaf) {
    if (follows(leaf) && (cursor.ahead.empty() || !leaf.starts_with(cursor.ahead.back())))
      cursor.ahead.emplace_back(key_path_of(leaf));
  };
  if (!access.engine().for_each_unpersisted(stored, leaves_ahead_max, add_ahead)) return std::nullopt;
  return cursor;
}

}  // namespace syncline
