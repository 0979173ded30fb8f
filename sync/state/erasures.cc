#include "sync/state/erasures.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "crdt/bytes.h"
#include "crdt/row.h"
#include "sync/state/dot_ranges.h"

namespace syncline {
namespace {

std::vector<IndexedRange> all_dots_between(const LocalVersion& base, const LocalVersion& end) {
  std::vector<IndexedRange> ranges;
  for (const auto& [actor, last] : end.since(base))
    ranges.push_back({actor, base[actor] + 1, last - base[actor]});
  return ranges;
}

std::vector<IndexedRange> parts_between(std::span<const IndexedRange> ranges, const LocalVersion& base,
                                        const LocalVersion& end) {
  std::vector<IndexedRange> parts;
  for (const IndexedRange& range : ranges) {
    const std::uint64_t before = std::max(range.counter - 1, base[range.actor]);
    const std::uint64_t last = std::min(range.last().counter, end[range.actor]);
    if (before < last) parts.push_back({range.actor, before + 1, last - before});
  }
  return parts;
}

// `others` must be sorted and joined.
std::vector<IndexedRange> parts_outside(std::span<const IndexedRange> ranges,
                                        std::span<const IndexedRange> others) {
  std::vector<IndexedRange> parts;
  for (const IndexedRange& range : ranges) {
    cut_at(others, RowName{range.first(), {}, range.count}, [&](const RowName& piece, bool is_inside) {
      if (!is_inside) parts.push_back({range.actor, piece.dot.counter, piece.count});
    });
  }
  return parts;
}

}  // namespace

void Erasures::add(const IndexedRange& dots) {
  const auto is_before = [&](const IndexedRange& range) {
    return range.actor != dots.actor ? range.actor < dots.actor : range.end() < dots.counter;
  };
  auto at = std::partition_point(ranges_.begin(), ranges_.end(), is_before);
  IndexedRange joined = dots;
  auto end = at;
  for (; end != ranges_.end() && end->actor == dots.actor && end->counter <= joined.end(); ++end) {
    const std::uint64_t first = std::min(joined.counter, end->counter);
    joined = {dots.actor, first, std::max(joined.end(), end->end()) - first};
  }
  if (at != end) {
    *at = joined;
    ranges_.erase(at + 1, end);
    return;
  }
  at = end = ranges_.insert(at, dots);
  while (at != ranges_.begin() && std::prev(at)->actor == dots.actor) --at;
  while (end != ranges_.end() && end->actor == dots.actor) ++end;
  if (std::cmp_less_equal(end - at, ranges_per_actor_max)) return;
  const auto gap_after = [](auto range) { return std::next(range)->counter - range->end(); };
  auto closest = at;
  for (; std::next(at) != end; ++at)
    if (gap_after(at) < gap_after(closest)) closest = at;
  closest->count = std::next(closest)->end() - closest->counter;
  ranges_.erase(std::next(closest));
}

// Adds the ranges in ascending order, so that each goes to the end.
void Erasures::assign(std::vector<IndexedRange> ranges) {
  sort_and_join(ranges);
  ranges_.clear();
  for (const IndexedRange& range : ranges) add(range);
}

void Erasures::add_between(const LocalVersion& base, const LocalVersion& end) {
  add_between(base, end, all_dots_between(base, end));
}

void Erasures::add_between(const LocalVersion& base, const LocalVersion& end,
                           std::span<const IndexedRange> erasures) {
  std::vector<IndexedRange> all = parts_between(erasures, base, end);
  if (all.empty()) return;
  all.insert(all.end(), ranges_.begin(), ranges_.end());
  assign(std::move(all));
}

void Erasures::rule_out(std::vector<IndexedRange> writes) {
  sort_and_join(writes);
  assign(parts_outside(ranges_, writes));
}

std::vector<IndexedRange> Erasures::between(const LocalVersion& base, const LocalVersion& end) const {
  return parts_between(ranges_, base, end);
}

std::string Erasures::to_bytes(const LocalVersion& version) const {
  std::vector<IndexedRange> writes = parts_outside(all_dots_between({}, version), ranges_);
  if (writes.size() > stored_stretches_max) {
    const auto is_longer = [](const IndexedRange& a, const IndexedRange& b) { return a.count > b.count; };
    std::stable_sort(writes.begin(), writes.end(), is_longer);
    writes.resize(stored_stretches_max);
  }
  std::string bytes;
  for (const IndexedRange& range : writes) {
    put_varint(bytes, range.actor);
    put_varint(bytes, range.counter);
    put_varint(bytes, range.count);
  }
  return bytes;
}

void Erasures::restore(const LocalVersion& version, std::string_view bytes) {
  ranges_ = all_dots_between({}, version);
  std::vector<IndexedRange> writes;
  for (ByteReader in(bytes); in.left() > 0;) {
    const auto actor = in.varint();
    const auto first = in.varint();
    const auto count = in.varint();
    if (!actor || !first || !count || *actor > std::numeric_limits<std::uint32_t>::max() ||
        !are_counters(*first, *count))
      return;
    writes.push_back({static_cast<std::uint32_t>(*actor), *first, *count});
  }
  rule_out(std::move(writes));
}

}  // namespace syncline
