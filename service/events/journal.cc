#include "service/events/journal.h"

#include <algorithm>
#include <iterator>
#include <random>

#include "service/data/key_form.h"
#include "store/operations/json.h"

namespace syncline::service {
namespace {

constexpr std::size_t overhead_bytes = 128;  // Of an entry, and of each key in it.
// Each reader copies an entry to send it. So a larger change goes out in parts, like a snapshot.
constexpr std::size_t entry_bytes_max = 256 * 1024;
// Each batch looks at the changes after it. Beyond this many dots, one entry takes them all instead.
constexpr std::uint64_t dots_behind_max = 32;

// Adds the edits of all texts and lists to the entry, or none if they don't fit.
void keep_edits(const EventBatch& batch, Journal::Entry& entry) {
  std::vector<std::pair<std::string, std::string>> edits;
  std::size_t bytes = entry.bytes;
  for (const Event& event : batch.events) {
    if (!is_sequence(event.type)) continue;
    Json json = operations::event_to_json(event, operations::Dialect::http);
    edits.emplace_back(event.key, json_text(for_javascript(std::move(json))));
    bytes += event.key.size() + edits.back().second.size() + overhead_bytes;
    if (bytes > entry_bytes_max) return;
  }
  entry.edits = std::move(edits);
  entry.bytes = bytes;
}

// Returns an entry with the present values of these keys, or null if it would be too large.
std::shared_ptr<Journal::Entry> entry_of(Reader& reader, std::vector<std::string> keys, std::uint64_t dots) {
  auto entry = std::make_shared<Journal::Entry>(
      Journal::Entry{.keys = std::move(keys), .dots = dots, .bytes = overhead_bytes});
  for (const std::string& key : entry->keys) {
    entry->members.push_back(key_member(reader, key));
    entry->bytes += key.size() + entry->members.back().size() + overhead_bytes;
    if (entry->bytes > entry_bytes_max) return nullptr;
  }
  return entry;
}

using Entries = std::vector<std::shared_ptr<const Journal::Entry>>;

// Returns the entries that bring a reader from the state of `shown` to one with the batch, and moves `shown`
// there. A null entry says that readers must read the keyspace themselves.
//
// The keyspace may have later changes, whose own batches are still to come. If they touch the batch's keys,
// those keys show a part of them. So an entry with all of their keys comes first.
Entries entries_of(Reader& reader, const EventBatch& batch, Version& shown) {
  const Version now = reader.version();
  shown.merge(batch.version);
  std::vector<std::string> keys;
  for (const Event& event : batch.events)
    if (keys.empty() || keys.back() != event.key) keys.push_back(event.key);
  Entries entries;
  if (shown != now) {
    const auto later = reader.changes_since(shown);
    if (!later || !now.includes(shown)) {  // The log is too short, or changes were undone.
      shown = now;
      return {nullptr};
    }
    std::vector<std::string> all;
    std::set_union(keys.begin(), keys.end(), later->begin(), later->end(), std::back_inserter(all));
    if (all.size() < keys.size() + later->size() || now.size() - shown.size() > dots_behind_max) {
      shown = now;
      if (all.size() > keys.size()) entries.push_back(entry_of(reader, std::move(all), now.size()));
    }
  }
  const auto entry = entry_of(reader, std::move(keys), shown.size());
  if (entry && batch.origin && batch.time)
    entry->about = fmt::format(R"(,"writer":"{}","time":{})", to_string(*batch.origin), batch.time->count());
  if (entry && batch.origin && entry->dots == batch.version.size()) keep_edits(batch, *entry);
  entries.push_back(entry);
  return entries;
}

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
      {}, begin, [this, watched = *keyspace](const EventBatch& batch) { handle_batch(watched, batch); });
  if (watch) watch_ = std::move(*watch);  // Otherwise the disk failed, and the next call tries again.
  return keyspace;
}

void Journal::handle_batch(const Keyspace& keyspace, const EventBatch& batch) {
  Entries entries;
  const Result<void> read =
      keyspace.read([&](Reader& reader) { entries = entries_of(reader, batch, shown_); });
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
  ++head_.cursor.number;
  if (entry) {
    bytes_ += entry->bytes;
    entries_.push_back(entry);
  }
  trim(entry ? bytes_max_.load() : 0);
  for (const auto* const wake : std::exchange(waiting_, {})) (*wake)();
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

Journal::Next Journal::after(const Cursor& cursor, const std::function<void()>& wake) {
  const std::lock_guard lock(mutex_);
  const std::uint64_t behind = head_.cursor.number - cursor.number;  // Huge for a number that is ahead.
  if (cursor.run != head_.cursor.run || behind > entries_.size()) return {.is_lost = true};
  if (behind > 0) return {entries_[entries_.size() - behind]};
  waiting_.insert(&wake);
  return {};
}

void Journal::forget(const std::function<void()>& wake) {
  const std::lock_guard lock(mutex_);
  waiting_.erase(&wake);
}

std::optional<std::vector<std::string>> Journal::keys_after(const Cursor& cursor) {
  std::unique_lock lock(mutex_);
  if (cursor.run == head_.cursor.run && cursor.number > head_.cursor.number) return std::nullopt;
  const std::optional<Version> since = bookmarks_.find(cursor);
  const std::uint64_t repairs = bookmarks_.repairs();
  lock.unlock();
  const std::optional<Keyspace> keyspace = replica_.find_keyspace(name_);
  if (!since || !keyspace || !keyspace->version().includes(*since)) return std::nullopt;
  auto keys = keyspace->changes_since(*since);
  return keys && keyspace->repairs() == repairs ? std::optional(std::move(*keys)) : std::nullopt;
}

void Journal::bookmark() {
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
