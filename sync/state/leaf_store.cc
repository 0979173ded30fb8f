#include "sync/state/leaf_store.h"

#include <algorithm>
#include <array>
#include <cstring>

#include "crdt/bytes.h"
#include "crdt/leaf_key.h"
#include "sync/state/leaf_value.h"
#include "sync/state/shared_read_mark.h"
#include "sync/state/step_back.h"

namespace syncline {
namespace {

constexpr std::size_t epoch_bytes = sizeof(std::uint64_t);

tl::unexpected<Error> lost_leaf(std::string_view leaf) {
  return failure(Errc::damaged,
                 describe_leaf(leaf) + ", whose record was lost, waits for a peer that has it");
}

tl::unexpected<Error> withheld_leaves(const std::string& keyspace) {
  return failure(Errc::damaged, "keyspace \"" + keyspace +
                                    "\" mixes several states, because its store was copied while it was "
                                    "written: connect a peer that has the data, or give the damage up");
}

// Returns which record will store the leaf. With a source, each entry of the table begins with its number.
std::uint64_t overlay_epoch(std::string_view entry) {
  std::uint64_t epoch = 0;
  std::memcpy(&epoch, entry.data(), epoch_bytes);
  return epoch;
}

// Returns the value in such an entry, or nothing if the leaf is erased.
std::optional<std::string_view> overlay_value(std::string_view entry) {
  entry.remove_prefix(epoch_bytes);
  return entry.empty() ? std::nullopt : std::optional(entry);
}

}  // namespace

// ---- reading ----

bool LeafStore::shows_merged(For reader) const {
  return area_ != nullptr &&
         (reader == For::users ? area_->state() : area_->persisted_state()) == StagingArea::State::shown;
}

// A store may report a failed commit and keep it all the same. Then its leaves name actors that were undone,
// and count as damaged.
Result<std::optional<std::string_view>> LeafStore::find_stored(std::string_view leaf, For reader) const {
  if (lost_.is_unreadable(leaf)) {
    // The table has all leaves of a range that was just repaired.
    if (reader == For::users && !lost_.waits(leaf)) return std::nullopt;
    return lost_leaf(leaf);
  }
  const auto found = shows_merged(reader) ? area_->find(leaf) : source_->find(keyspace_, leaf);
  const bool sound =
      found ? !*found || is_leaf_value(**found, actors_.size()) : found.error().code != Errc::damaged;
  if (sound) return found;
  note_lost(leaf);
  return lost_leaf(leaf);
}

std::optional<std::string_view> LeafStore::first_lost(std::string_view from, std::string_view prefix,
                                                      Lost lost) const {
  if (lost == Lost::left_out || lost_.empty()) return std::nullopt;
  using Which = LostLeaves::Which;
  return lost_.first_of(lost == Lost::waiting_fail ? Which::waiting : Which::unreadable, from, prefix);
}

Result<void> LeafStore::scan_stored(std::string_view from, std::string_view prefix, Lost lost, For reader,
                                    Visit visit) const {
  const auto gap = first_lost(from, prefix, lost);
  std::optional<std::string> unsound;
  bool nameless = false;
  bool going = true;
  const auto check = [&](std::string_view leaf, std::string_view value) {
    if (gap && *gap < leaf) return false;
    nameless = !is_leaf_key(leaf);
    if (nameless) return false;
    if (!lost_.empty() && lost_.is_unreadable(leaf)) return true;
    if (!is_leaf_value(value, actors_.size())) {
      note_lost(leaf);
      if (lost != Lost::left_out) unsound = leaf;
      return !unsound;
    }
    return going = visit(leaf, value);
  };
  auto scanned = shows_merged(reader) ? area_->scan(from, check) : source_->scan(keyspace_, from, check);
  if (!scanned) return scanned;
  if (nameless) return failure(Errc::damaged, "a stored leaf has no valid key, so no peer can repair it");
  if (unsound) return lost_leaf(*unsound);
  return gap && going ? lost_leaf(*gap) : Result<void>();
}

Result<std::optional<std::string_view>> LeafStore::find(std::string_view leaf) const {
  if (is_withheld()) return withheld_leaves(keyspace_);
  return find_newest(leaf);
}

Result<std::optional<std::string_view>> LeafStore::find_newest(std::string_view leaf) const {
  const auto entry = table_.find(leaf);
  if (in_memory() && lost_.waits(leaf)) return lost_leaf(leaf);
  if (packed_ && !entry)
    if (const std::string_view value = packed_->find(leaf); !value.empty()) return value;
  if (in_memory()) return entry;
  if (entry) return overlay_value(*entry);
  return find_stored(leaf, For::users);
}

Result<FoundLeaf> LeafStore::find_for_write(std::string_view leaf) const {
  if (is_withheld()) return withheld_leaves(keyspace_);
  return find_for_merge(leaf);
}

Result<FoundLeaf> LeafStore::find_for_merge(std::string_view leaf) const {
  if (in_memory()) {
    if (lost_.waits(leaf)) return lost_leaf(leaf);
    return find_in_memory(leaf);
  }
  const auto found = find_newest(leaf);
  if (!found) return tl::unexpected(found.error());
  return FoundLeaf{found->value_or(std::string_view()), {}};
}

Result<void> LeafStore::scan_all(std::string_view from, std::string_view prefix, Lost lost,
                                 Visit visit) const {
  if (packed_) return scan_with_packed(from, first_lost(from, prefix, lost), visit);
  auto overlay = table_.lower_bound(from);
  if (in_memory()) {
    const auto gap = first_lost(from, prefix, lost);
    for (; overlay.valid(); overlay.next()) {
      if (gap && *gap < overlay.key()) return lost_leaf(*gap);
      if (!visit(overlay.key(), overlay.value())) return {};
    }
    return gap ? lost_leaf(*gap) : Result<void>();
  }
  if (is_withheld() && lost != Lost::left_out) return withheld_leaves(keyspace_);
  bool going = true;
  const auto visit_overlay = [&] {
    if (const auto value = overlay_value(overlay.value())) going = visit(overlay.key(), *value);
    overlay.next();
  };
  const auto scanned =
      scan_stored(from, prefix, lost, For::users, [&](std::string_view leaf, std::string_view value) {
        while (going && overlay.valid() && overlay.key() < leaf) visit_overlay();
        if (going && overlay.valid() && overlay.key() == leaf) {
          visit_overlay();
        } else if (going) {
          going = visit(leaf, value);
        }
        return going;
      });
  if (!scanned) return scanned;
  while (going && overlay.valid()) visit_overlay();
  return {};
}

Result<void> LeafStore::scan_with_packed(std::string_view from, std::optional<std::string_view> gap,
                                         Visit visit) const {
  PackedDocuments::Cursor packed(*packed_, from);
  for (auto single = table_.lower_bound(from); single.valid() || packed.valid();) {
    const bool is_packed = !single.valid() || (packed.valid() && packed.key() < single.key());
    const std::string_view leaf = is_packed ? packed.key() : single.key();
    if (gap && *gap < leaf) break;
    if (!visit(leaf, is_packed ? packed.value() : single.value())) return {};
    is_packed ? packed.next() : single.next();
  }
  return gap ? lost_leaf(*gap) : Result<void>();
}

std::string LeafStore::step_back(std::string_view end, std::size_t count) const {
  std::string leaf(table_.step_back(end, count));
  if (packed_) leaf = std::max(leaf, std::string(packed_->step_back(end, count)));
  if (in_memory()) return leaf;
  if (shows_merged(For::users)) {
    const auto scan_merged = [this](std::string_view from, Visit visit) {
      return source_->staging()->scan_merged(keyspace_, from, visit);
    };
    leaf = std::max(leaf, step_back_by_bisection(scan_merged, end, count));
  }
  return std::max(leaf, source_->step_back(keyspace_, end, count));
}

bool LeafStore::is_vacant(std::string_view prefix) const {
  bool has_leaf = false;
  const auto scanned = scan(prefix, [&](std::string_view leaf, std::string_view) {
    has_leaf = leaf.starts_with(prefix);
    return false;
  });
  return scanned && !has_leaf && lost_.empty();
}

bool LeafStore::for_each_pending(absl::FunctionRef<void(std::string_view, std::string_view)> fn,
                                 std::string_view prefix) const {
  if (in_memory()) return false;
  for (auto at = table_.lower_bound(prefix); at.valid() && at.key().starts_with(prefix); at.next())
    fn(at.key(), at.value());
  return true;
}

Result<std::optional<std::string_view>> LeafStore::find_persisted(std::string_view leaf) const {
  if (is_withheld_on_disk()) return withheld_leaves(keyspace_);
  return in_memory() ? find(leaf) : find_stored(leaf, For::peers);
}

Result<void> LeafStore::scan_persisted(std::string_view from, Visit visit, std::string_view prefix) const {
  if (is_withheld_on_disk()) return withheld_leaves(keyspace_);
  return in_memory() ? scan(from, visit, prefix)
                     : scan_stored(from, prefix, Lost::unreadable_fail, For::peers, visit);
}

// ---- writing ----

void LeafStore::put(std::string_view leaf, const FoundLeaf& found, std::string_view value) {
  const bool was_there = !found.value.empty();
  if (was_there != !value.empty()) was_there ? --count_ : ++count_;
  if (!in_memory()) {
    put_for_record(leaf, value);
  } else if (packed_) {
    put_beside_packed(leaf, found, value);
  } else if (!value.empty()) {
    table_.put_at(found.position, leaf, value);
  } else if (was_there) {
    table_.erase_at(found.position, leaf);
  }
}

[[gnu::noinline]] void LeafStore::put_beside_packed(std::string_view leaf, const FoundLeaf& found,
                                                    std::string_view value) {
  if (is_packing_ && packed_->add(leaf, value)) return;
  const bool was_in_table =
      value.empty() ? table_.erase_at(found.position, leaf) : !table_.put_at(found.position, leaf, value);
  if (!was_in_table && !found.value.empty()) packed_->remove(leaf);
}

void LeafStore::begin_packing() {
  is_packing_ = in_memory();
  if (is_packing_) packed_ = std::make_unique<PackedDocuments>();
}

void LeafStore::end_packing() {
  if (!std::exchange(is_packing_, false)) return;
  packed_->finish();
  if (packed_->empty()) packed_.reset();
}

[[gnu::noinline]] void LeafStore::put_for_record(std::string_view leaf, std::string_view value) {
  std::array<char, 96> usual{};  // Most entries fit, and need no allocation.
  std::string large;
  const std::size_t size = epoch_bytes + value.size();
  ByteWriter entry = size <= usual.size() ? ByteWriter(usual.data()) : ByteWriter(large, size);
  entry.raw({reinterpret_cast<const char*>(&epoch_), epoch_bytes});  // See overlay_epoch().
  entry.raw(value);
  table_.put(leaf, entry.view());
}

// ---- lost leaves ----

bool LeafStore::lose(std::string_view leaf) {
  if (shows_merged(For::users))
    if (const auto merged = area_->find_merged(leaf); merged && *merged)
      return false;  // It replaces the leaf.
  if (!note_lost(leaf)) return false;
  if (in_memory()) table_.erase(leaf);
  if (packed_) packed_->remove(leaf);
  return true;
}

// The repair writes or erases each known key. That also removes the merged leaves in the range.
bool LeafStore::lose(std::string_view name, const LeafRange& range) {
  if (!lost_.add(name, range)) return false;
  for (auto at = table_.lower_bound(range.from); at.valid() && range.contains(at.key());
       at = table_.lower_bound(range.from)) {
    const std::string leaf(at.key());
    lost_.add(leaf);
    table_.erase(leaf);
  }
  while (packed_) {
    const PackedDocuments::Cursor at(*packed_, range.from);
    if (!at.valid() || !range.contains(at.key())) break;
    lost_.add(at.key());
    packed_->remove(at.key());
  }
  const auto add_merged = [&](std::string_view leaf, std::string_view) {
    if (range.contains(leaf)) lost_.add(leaf);
    return range.contains(leaf);
  };
  // If this fails, so does the repair, which reads all leaves.
  if (shows_merged(For::users)) static_cast<void>(area_->scan_merged(range.from, add_merged));
  if (newly_lost_.empty()) losing_.push_back(this);
  newly_lost_.emplace_back(name);
  return true;
}

bool LeafStore::note_lost(std::string_view leaf) const {
  SYNCLINE_ASSERT(!SharedReadMark::is_set());
  if (!in_memory() && table_.find(leaf)) return false;  // It was written again since.
  if (!lost_.add(leaf)) return false;
  if (newly_lost_.empty()) losing_.push_back(this);
  newly_lost_.emplace_back(leaf);
  return true;
}

// ---- large passes ----

// A leaf in the table is newer than the merged one. A lost one must stay lost, because a later pass may have
// left it out.
Result<bool> LeafStore::tidy_staging_area(std::size_t bytes) {
  return area_->tidy(bytes, [this](std::string_view leaf) { return table_.find(leaf) || lost_.waits(leaf); });
}

// ---- records ----

LeafStore::Written LeafStore::begin_record(std::vector<std::pair<std::string, std::string>>& leaves) {
  Written written{epoch_++, {}};
  leaves.reserve(leaves.size() + table_.size());
  written.keys.reserve(table_.memory_bytes() / 2);  // About the share of the keys.
  for (auto at = table_.begin(); at.valid(); at.next()) {
    if (overlay_epoch(at.value()) != written.epoch) continue;
    leaves.emplace_back(at.key(), at.value().substr(epoch_bytes));
    put_varint(written.keys, at.key().size());
    written.keys += at.key();
  }
  return written;
}

void LeafStore::Written::for_each_leaf(absl::FunctionRef<void(std::string_view)> fn) const {
  for (TrustedReader in(keys); !in.done();) fn(in.text());
}

// Copying the newer entries in order is faster than searching and erasing each older one.
void LeafStore::handle_persisted(const Written& written) {
  LeafTable newer(LeafTable::Entries::brief);
  for (auto at = table_.begin(); at.valid(); at.next())
    if (overlay_epoch(at.value()) > written.epoch) newer.put(at.key(), at.value());
  table_ = std::move(newer);
  lost_.handle_persisted(written.epoch);
  if (withheld_ == Withheld::released && released_in_ <= written.epoch) withheld_ = Withheld::no;
  if (area_ != nullptr) area_->handle_persisted(written.epoch);
}

void LeafStore::undo(std::size_t persisted_count) {
  lost_.undo();
  if (withheld_ == Withheld::released) withhold();
  if (area_ != nullptr) area_->undo();
  table_.clear();
  packed_.reset();
  count_ = persisted_count;
}

}  // namespace syncline
