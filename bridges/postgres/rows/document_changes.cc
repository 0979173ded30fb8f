#include "bridges/postgres/rows/document_changes.h"

#include <xxhash.h>

#include <random>
#include <utility>

#include "bridges/postgres/failure.h"
#include "sync/edits/edit_record.h"

namespace syncline::postgres {
namespace {

constexpr std::size_t unbridged_names_max = 5;
constexpr std::size_t scanned_keys_max = 1'000;  // Under the lock at a time.

// The seed is random, so no writer can choose a document that passes for another one.
std::uint64_t seeded_hash(std::string_view text, std::uint64_t seed) {
  static const std::uint64_t secret = std::random_device()();
  return XXH3_64bits_withSeed(text.data(), text.size(), seed ^ secret);
}

std::uint64_t place_hash(std::string_view keyspace, std::string_view key) {
  return seeded_hash(key, seeded_hash(keyspace, 0));
}

std::uint64_t json_hash(std::optional<std::string_view> json) { return json ? seeded_hash(*json, 0) : 0; }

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
  if (is_current() || expected_.size() > 2 * Marks::keys_max) expected_.clear();
}

void DocumentChanges::hand_over() {
  for (Found& found : std::exchange(found_, {})) {
    for (const std::string& key : found.scanned) scratch_.doubt_place(key, found.keyspace);
    for (std::string& key : found.changed) {
      scratch_.add_place(key, found.keyspace);
      marks_.add(std::move(key), Cause::document);
    }
  }
}

void DocumentChanges::expect(std::string_view keyspace, std::string_view key,
                             std::optional<std::string_view> json) {
  expected_[place_hash(keyspace, key)] = json_hash(json);
}

void DocumentChanges::begin(const std::string& keyspace, bool is_void) {
  found_.push_back({keyspace});
  is_bridged_ = layout_.is_bridged(keyspace);
  ++keys_read_;
  if (!is_bridged_ && unbridged_.size() < unbridged_names_max) unbridged_.insert(keyspace);
  if (is_bridged_ && is_void) replaced_.push_back(keyspace);
}

void DocumentChanges::read_key(Reader& reader, std::string_view path) {
  if (!is_bridged_) return;
  Found& found = found_.back();
  std::string key = key_in(path);
  if (key.starts_with(edit_prefix)) return backlog_.note_change(found.keyspace);
  const auto expected = expected_.extract(place_hash(found.keyspace, key));
  if (expected && expected.mapped() == json_hash(reader.doc(key).json())) return;
  ++keys_read_;
  found.changed.push_back(std::move(key));
}

std::optional<std::string> DocumentChanges::read_from(Reader& reader, const std::string& from) {
  if (!is_bridged_) return std::nullopt;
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
    } else {
      found.scanned.push_back(std::move(key));
    }
    return !next;
  });
  keys_read_ += count;
  return next;
}

}  // namespace syncline::postgres
