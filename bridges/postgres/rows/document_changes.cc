#include "bridges/postgres/rows/document_changes.h"

#include <utility>

#include "bridges/postgres/database/failure.h"
#include "store/edits/judge_access.h"

namespace syncline::postgres {
namespace {

constexpr std::size_t unbridged_names_max = 5;
constexpr std::size_t scanned_keys_max = 1'000;  // Under the lock at a time.

// Returns the key that a leaf or a path begins with; see crdt/leaf_key.h.
std::string key_in(std::string_view leaf) {
  std::string key;
  for (std::size_t zero = leaf.find('\0');; zero = leaf.find('\0')) {
    if (leaf[zero + 1] == '\1') return key.append(leaf.substr(0, zero));
    key.append(leaf.substr(0, zero + 1));
    leaf.remove_prefix(zero + 2);
  }
}

}  // namespace

DocumentChanges::DocumentChanges(Replica& replica, const Layout& layout, Alarm& alarm, Scratch& scratch,
                                 Marks& marks, Backlog& backlog)
    : layout_(layout),
      scratch_(scratch),
      marks_(marks),
      backlog_(backlog),
      stale_(CompanionHost(replica),
             {.keyspaces = {},
              .also_covers = [&layout](std::string_view keyspace) { return layout.is_judged(keyspace); },
              .prefixes = {""},
              .has_cursors = false,
              .wake = [&alarm] { alarm.ring(); }}) {
  stale_.start();
}

void DocumentChanges::follow() {
  keys_read_ = 0;
  do {
    progress_ = or_give_up(stale_.take(*this, false));
    hand_over();
    if (progress_ != StaleKeys::Progress::mostly_void) continue;
    scratch_.doubt_all();
    stale_.start();
  } while (!is_current() && !is_full());
  scratch_.doubt_keyspaces(std::exchange(replaced_, {}));
  if (!is_current()) return;
  for (const auto& [keyspace, extent] : std::exchange(reading_, {})) seen_[keyspace] = extent;
}

void DocumentChanges::hand_over() {
  for (const Found& found : std::exchange(found_, {})) {
    for (const std::string& key : found.scanned) scratch_.doubt_place(key, found.keyspace);
    for (const std::string& key : found.changed) {
      scratch_.add_place(key, found.keyspace);
      marks_.add(key, Cause::document);
    }
  }
}

bool DocumentChanges::has_foreign_changes(Reader& reader) {
  if (!is_foreign_) {
    const std::string& keyspace = found_.back().keyspace;
    reading_[keyspace] = {reader.version().size(), reader.repairs()};
    is_foreign_ = reading_[keyspace] != seen_[keyspace];
  }
  return *is_foreign_;
}

void DocumentChanges::begin(const std::string& keyspace, bool is_void) {
  found_.push_back({keyspace});
  is_bridged_ = layout_.is_bridged(keyspace);
  is_foreign_.reset();
  ++keys_read_;
  if (!is_bridged_ && unbridged_.size() < unbridged_names_max) unbridged_.insert(keyspace);
  if (!is_bridged_ || !is_void) return;
  replaced_.push_back(keyspace);
  seen_.erase(keyspace);
  reading_.erase(keyspace);
}

void DocumentChanges::read_key(Reader& reader, std::string_view path) {
  if (!is_bridged_ || !has_foreign_changes(reader)) return;
  Found& found = found_.back();
  std::string key = key_in(path);
  if (key.starts_with(edit_prefix)) return backlog_.note_change(found.keyspace);
  if (key == rejection_codes_key) return;
  ++keys_read_;
  found.changed.push_back(std::move(key));
}

std::optional<std::string> DocumentChanges::read_from(Reader& reader, const std::string& from) {
  if (!is_bridged_) return std::nullopt;
  has_foreign_changes(reader);  // A scan reads all keys anyway, but they are seen afterwards.
  Found& found = found_.back();
  std::optional<std::string> next;
  std::string path;
  std::size_t count = 0;
  reader.scan_from({}, from, [&](std::string_view leaf, std::span<const LiveDotView> /*live*/) {
    if (!path.empty() && leaf.starts_with(path)) return true;
    std::string key = key_in(leaf);
    path = Place(key).path();
    if (++count > scanned_keys_max) {
      next = path;
    } else if (key.starts_with(edit_prefix)) {
      backlog_.note_change(found.keyspace);
    } else if (key != rejection_codes_key) {
      found.scanned.push_back(std::move(key));
    }
    return !next;
  });
  keys_read_ += count;
  return next;
}

}  // namespace syncline::postgres
