#include "sync/state/leaf_digests.h"

namespace syncline {

Digest LeafDigests::difference(const LeafHash& leaf, std::string_view before, std::string_view after) const {
  constexpr std::size_t compared_bytes_min = 48;  // Hashing shorter values is cheaper than comparing them.
  if (std::min(before.size(), after.size()) < compared_bytes_min) {
    Digest sum = hash_value(leaf, after);
    return sum -= hash_value(leaf, before);
  }
  std::vector<IndexedLive> old_runs;
  std::vector<IndexedLive> new_runs;
  parse_leaf(before, old_runs);
  parse_leaf(after, new_runs);
  Digest sum;
  align_runs<IndexedLive>(old_runs, new_runs, [&](const IndexedLive* gone, const IndexedLive* added) {
    if (gone != nullptr && added != nullptr && gone->payload == added->payload) return;
    if (gone != nullptr) sum -= hash_of(leaf, *gone);
    if (added != nullptr) sum += hash_of(leaf, *added);
  });
  return sum;
}

// Peers see what is on disk. So with a source, ranges change when the record is there.
void LeafDigests::count(const LeafHash& leaf, const Digest& change) {
  sum_ += change;
  const RangeDelta delta{RangeDigests::range_of(leaf.hash), change};
  if (!leaves_.in_memory()) {
    deltas_.push_back(delta);
  } else if (ranges_ != nullptr) {
    ranges_->add(delta.range, delta.change);
  }
}

void LeafDigests::count_ranges(const std::vector<Digest>& changes) {
  for (std::uint32_t range = 0; range < changes.size(); ++range) {
    sum_ += changes[range];
    deltas_.push_back({range, changes[range]});
  }
  restart_scrub();
}

void LeafDigests::handle_persisted(const RangeDeltas& deltas) {
  if (ranges_ == nullptr) return;
  for (const RangeDelta& delta : deltas) ranges_->add(delta.range, delta.change);
}

Result<bool> LeafDigests::build_ranges(const Digest& persisted) {
  auto built = std::make_unique<RangeDigests>();
  const auto scanned = leaves_.scan_persisted({}, [&](std::string_view leaf, std::string_view value) {
    const LeafHash hash = LeafHash(leaf);
    built->add(RangeDigests::range_of(hash.hash), hash_value(hash, value));
    return true;
  });
  if (!scanned) return tl::unexpected(scanned.error());
  const bool sound = built->total() == persisted || missing_;
  if (!sound) distrusted_ = true;
  ranges_ = std::move(built);
  return sound;
}

Result<std::size_t> LeafDigests::recount() {
  Digest sum;
  std::size_t count = 0;
  const auto scanned = leaves_.scan_sound({}, [&](std::string_view leaf, std::string_view value) {
    ++count;
    sum += hash_value(LeafHash(leaf), value);
    return true;
  });
  if (!scanned) return tl::unexpected(scanned.error());
  missing_ = sum_;
  *missing_ -= sum;
  set_sum(sum);
  return count;
}

void LeafDigests::handle_repaired(const Digest& before, bool sender_had_all) {
  Digest came = sum_;
  came -= before;
  if (sender_had_all || came == *missing_) return trust();
  if (is_unknown_) return;
  // After a restart, only the sum shows the loss. So it must not go on matching the leaves.
  Digest expected = sum_;
  set_sum(expected += *missing_);
  missing_.reset();
}

Result<LeafDigests::Scrubbed> LeafDigests::scrub(std::size_t leaves_max) {
  if (scrub_ == nullptr) scrub_ = std::make_unique<Walk>();
  Scrubbed scrubbed;
  std::string from = scrub_->cursor;
  if (!from.empty()) from.push_back('\0');
  bool more = false;
  const auto scanned = leaves_.scan_sound(from, [&](std::string_view leaf, std::string_view value) {
    more = scrubbed.leaves == leaves_max;
    if (more) return false;
    ++scrubbed.leaves;
    scrub_->sum += hash_value(LeafHash(leaf), value);
    scrub_->cursor = leaf;
    return true;
  });
  if (!scanned) {
    scrub_.reset();
    return tl::unexpected(scanned.error());
  }
  if (more) return scrubbed;
  const bool sound = scrub_->sum == sum_;
  scrub_.reset();
  scrubbed.finished = true;
  // Lost leaves are missing in the sum, and have their own repair.
  if (sound || leaves_.lost().waiting() > 0 || distrusted_) return scrubbed;
  scrubbed.unsound = distrusted_ = true;
  ranges_.reset();  // They were updated with each change, and not read from the leaves.
  return scrubbed;
}

void LeafDigests::undo(const Digest& persisted) {
  set_sum(persisted);
  deltas_.clear();
  scrub_.reset();
  missing_.reset();
}

}  // namespace syncline
