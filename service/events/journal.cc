#include "service/events/journal.h"

#include <random>
#include <utility>

#include "store/core/keyspaces/keyspace_admin.h"

namespace syncline::service {
namespace {

// A change with more leaves, such as a first sync, makes no events. Readers read the keyspace instead.
constexpr std::size_t event_leaves_max = 16'384;

}  // namespace

Journal::Journal(Replica& replica, std::string keyspace, Bookmarks bookmarks,
                 const std::atomic<std::size_t>& bytes_max)
    : replica_(replica), name_(std::move(keyspace)), bytes_max_(bytes_max), bookmarks_(std::move(bookmarks)) {
  std::random_device random;
  head_.cursor.run = std::uniform_int_distribution<std::uint64_t>(1)(random);
}

std::optional<Keyspace> Journal::attach() {
  const std::lock_guard attaching(attaching_);
  std::optional<Keyspace> keyspace = replica_.find_keyspace(name_);
  if (!keyspace || watch_) return keyspace;
  drop_watch_ = keyspace->watch_drop([this] { handle_drop(); });
  const std::uint64_t repairs = keyspace->repairs();  // Read first, so that a repair in between is noticed.
  const auto begin = [&](Reader& reader) {
    const std::lock_guard lock(mutex_);
    bookmarks_.follow_repairs(repairs);
    const Version version = reader.version();
    if (!version.empty()) append(nullptr);  // Readers that waited for the keyspace have missed this data.
    bookmarks_.add(head_.cursor, version);
    shown_ = version;
  };
  auto watch = keyspace->read_and_watch(
      {}, begin, [this, watched = *keyspace](const EventBatch& batch) { handle_batch(watched, batch); },
      watch_options());
  if (watch) watch_ = std::move(*watch);  // Otherwise the disk failed, and the next call tries again.
  return keyspace;
}

void Journal::attach_through(absl::FunctionRef<bool()> create) {
  std::unique_lock attaching(attaching_);
  if (watch_) {
    attaching.unlock();
    create();
    return;
  }
  Keyspace keyspace = KeyspaceAdmin(replica_).handle(name_);
  Subscription drops = keyspace.watch_drop([this] { handle_drop(); });
  Subscription changes = keyspace.watch(
      {}, [this, keyspace](const EventBatch& batch) { handle_batch(keyspace, batch); }, watch_options());
  if (!create()) return;  // If a peer was faster, the watch has missed its changes.
  drop_watch_ = std::move(drops);
  watch_ = std::move(changes);
}

WatchOptions Journal::watch_options() {
  return {event_leaves_max,
          [this](std::string_view key) { return listeners_.need_of(key) != Listeners::Need::nothing; }};
}

void Journal::handle_batch(const Keyspace& keyspace, const EventBatch& batch) {
  std::vector<std::shared_ptr<const Entry>> entries;
  const Result<void> read =
      keyspace.read([&](Reader& reader) { entries = entries_of(reader, batch, listeners_, shown_); });
  if (!read) entries = {nullptr};
  const std::lock_guard lock(mutex_);
  // Not Keyspace::version(), which may include changes whose batches are still to come.
  head_.unmarked = batch.version;
  for (auto& entry : entries) append(std::move(entry));
}

// No cursor from before leads to the present state, so all readers get a snapshot.
void Journal::handle_drop() {
  const std::lock_guard lock(mutex_);
  ++drops_;
  head_.unmarked.reset();
  bookmarks_.clear();
  append(nullptr);
}

// Counts a change. Without an entry, all readers fall behind and read the keyspace itself.
void Journal::append(std::shared_ptr<const Entry> entry) {
  wake_readers(entry.get());
  ++head_.cursor.number;
  if (entry) {
    bytes_ += entry->bytes;
    entries_.push_back(entry);
  }
  trim(entry ? bytes_max_.load() : 0);
}

// Wakes those whose prefixes the entry touches, or all without an entry. They get it once the lock is free.
void Journal::wake_readers(const Entry* entry) {
  std::set<const std::set<Sleeper*>*> groups;
  const auto add = [&](const std::set<Sleeper*>& group) { return groups.insert(&group), false; };
  if (entry == nullptr) {
    for (const auto& [prefix, group] : waiting_) add(group);
  } else {
    for (const Entry::Key& key : entry->keys) any_prefix_of(waiting_, key.name, add);
  }
  for (const std::set<Sleeper*>* const group : groups) {
    const std::string prefix = (*group->begin())->prefix;
    for (Sleeper* const reader : *group) {
      reader->skips_to = head_.cursor.number;
      reader->wake();
    }
    waiting_.erase(prefix);
  }
}

// Returns whether the reader was waiting.
bool Journal::stop_waiting(Sleeper& reader) {
  const auto group = waiting_.find(reader.prefix);
  if (group == waiting_.end() || group->second.erase(&reader) == 0) return false;
  if (group->second.empty()) waiting_.erase(group);
  return true;
}

void Journal::trim(std::size_t bytes_max) {
  for (; bytes_ > bytes_max; entries_.pop_front()) bytes_ -= entries_.front()->bytes;
}

Cursor Journal::end() const {
  const std::lock_guard lock(mutex_);
  return head_.cursor;
}

std::size_t Journal::bytes() const {
  const std::lock_guard lock(mutex_);
  return bytes_;
}

Journal::Next Journal::after(Cursor& cursor, Sleeper& reader) {
  const std::lock_guard lock(mutex_);
  if (stop_waiting(reader)) reader.skips_to = head_.cursor.number;
  cursor.number = std::exchange(reader.skips_to, {}).value_or(cursor.number);
  const std::uint64_t behind = head_.cursor.number - cursor.number;  // Huge for a number that is ahead.
  if (cursor.run != head_.cursor.run || behind > entries_.size()) return {.is_lost = true};
  if (behind > 0) return {entries_[entries_.size() - behind]};
  waiting_[reader.prefix].insert(&reader);
  return {};
}

void Journal::forget(Sleeper& reader) {
  const std::lock_guard lock(mutex_);
  stop_waiting(reader);
}

std::optional<std::vector<std::string>> Journal::keys_after(const Cursor& cursor) {
  std::unique_lock lock(mutex_);
  if (cursor.run == head_.cursor.run && cursor.number > head_.cursor.number) return std::nullopt;
  const std::optional<Version> since = bookmarks_.find(cursor);
  const std::uint64_t repairs = bookmarks_.repairs();
  lock.unlock();
  const std::optional<Keyspace> keyspace = replica_.find_keyspace(name_);
  if (!since || !keyspace || !keyspace->version().includes(*since)) return std::nullopt;
  auto keys = keyspace->logged_changes_since(*since);
  return keys && keyspace->repairs() == repairs ? std::optional(std::move(*keys)) : std::nullopt;
}

void Journal::bookmark() {
  listeners_.expire(replica_.now().monotonic);
  const std::optional<Keyspace> keyspace = replica_.find_keyspace(name_);
  const std::uint64_t repairs = keyspace ? keyspace->repairs() : 0;
  const std::lock_guard lock(mutex_);
  trim(bytes_max_);  // The limit falls when more keyspaces have readers.
  const auto version = std::exchange(head_.unmarked, {});
  // The repair's batch may be still to come. So only a reader with a snapshot is sure to have its data.
  if (bookmarks_.follow_repairs(repairs)) return append(nullptr);
  if (version) bookmarks_.add(head_.cursor, *version);
}

}  // namespace syncline::service
