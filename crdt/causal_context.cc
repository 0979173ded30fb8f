#include "crdt/causal_context.h"

#include <algorithm>
#include <iterator>

#include "crdt/bytes.h"

namespace syncline {
namespace {

using Interval = IntervalSet::Interval;

// Decoded counters must be less than this, so that there is always a next one.
constexpr std::uint64_t counter_limit = std::uint64_t{1} << 63;

// Returns the first interval that ends at `counter` or later.
template <class Intervals>
auto first_reaching(Intervals& intervals, std::uint64_t counter) {
  return std::lower_bound(intervals.begin(), intervals.end(), counter,
                          [](const Interval& interval, std::uint64_t c) { return interval.last < c; });
}

// Returns whether `next` overlaps or touches an interval that ends at `last`.
bool joins(std::uint64_t last, const Interval& next) { return next.first <= last || next.first - last == 1; }

Result<IntervalSet> take_intervals(ByteReader& in) {
  IntervalSet set;
  const auto count = in.varint();
  if (!count || *count == 0) return failure(Errc::malformed, "context: an actor without intervals");
  if (*count > in.left() / 2) return failure(Errc::malformed, "context: cut short");
  std::uint64_t least = 1;  // The next interval can't start earlier: there must be a gap.
  for (std::uint64_t i = 0; i < *count; ++i) {
    const auto gap = in.varint();
    const auto length = in.varint();  // One less than the length.
    if (!gap || !length) return failure(Errc::malformed, "context: cut short");
    if (*gap >= counter_limit || *length >= counter_limit || least >= counter_limit ||
        least + *gap >= counter_limit || least + *gap + *length >= counter_limit)
      return failure(Errc::malformed, "context: a counter out of range");
    const std::uint64_t first = least + *gap;
    const std::uint64_t last = first + *length;
    set.insert(first, last);
    least = last + 2;
  }
  return set;
}

}  // namespace

bool IntervalSet::contains(std::uint64_t counter) const { return contains(counter, counter); }

bool IntervalSet::contains(std::uint64_t first, std::uint64_t last) const {
  if (first > last) return true;
  const Block& intervals = block(block_reaching(first));
  const auto it = first_reaching(intervals, first);
  return it != intervals.end() && it->first <= first && last <= it->last;
}

void IntervalSet::insert(std::uint64_t first, std::uint64_t last) {
  if (first > last) return;
  Interval joined{first, last};
  if (tail_.empty() || !joins(tail_.back().last, joined)) return tail_.push_back(joined);
  if (Interval& back = tail_.back(); first >= back.first) {
    back.last = std::max(back.last, last);
    return;
  }
  // Replaces all intervals that the new one overlaps or touches by one.
  const auto absorb = [&joined](Block& intervals, Block::iterator from) {
    auto end = from;
    for (; end != intervals.end() && joins(joined.last, *end); ++end)
      joined = {std::min(joined.first, end->first), std::max(joined.last, end->last)};
    return intervals.erase(from, end);
  };
  const std::uint64_t below = first == 0 ? 0 : first - 1;
  const std::size_t at = block_reaching(below);
  while (at < blocks_.size() && joins(joined.last, block(at + 1).front())) {
    absorb(block(at + 1), block(at + 1).begin());
    drop_if_empty(at + 1);
  }
  Block& intervals = block(at);
  const auto gap = absorb(intervals, first_reaching(intervals, below));
  intervals.insert(gap, joined);
  split_if_long(at);
}

void IntervalSet::erase(std::uint64_t first, std::uint64_t last) {
  if (first > last) return;
  for (;;) {
    const std::size_t at = block_reaching(first);
    Block& intervals = block(at);
    auto begin = first_reaching(intervals, first);
    if (begin == intervals.end() || begin->first > last) return;
    if (begin->first < first) {
      if (last < begin->last) {  // Leaves a hole in the middle.
        const Interval after{last + 1, begin->last};
        begin->last = first - 1;
        intervals.insert(begin + 1, after);
        return split_if_long(at);
      }
      begin->last = first - 1;
      ++begin;
    }
    auto end = begin;
    while (end != intervals.end() && end->last <= last) ++end;
    if (end != intervals.end() && end->first <= last) end->first = last + 1;
    intervals.erase(begin, end);
    drop_if_empty(at);
  }
}

void IntervalSet::merge(const IntervalSet& other) {
  if (this != &other) other.for_each([this](const Interval& each) { insert(each.first, each.last); });
}

std::vector<Interval> IntervalSet::intervals() const {
  std::vector<Interval> all;
  all.reserve(interval_count());
  for_each([&all](const Interval& each) { all.push_back(each); });
  return all;
}

std::size_t IntervalSet::interval_count() const {
  std::size_t count = tail_.size();
  for (const Block& each : blocks_) count += each.size();
  return count;
}

std::size_t IntervalSet::capacity() const {
  std::size_t count = tail_.capacity();
  for (const Block& each : blocks_) count += each.capacity();
  return count;
}

std::size_t IntervalSet::block_reaching(std::uint64_t counter) const {
  const auto ends_below = [counter](const Block& each) { return each.back().last < counter; };
  return static_cast<std::size_t>(std::partition_point(blocks_.begin(), blocks_.end(), ends_below) -
                                  blocks_.begin());
}

void IntervalSet::drop_if_empty(std::size_t at) {
  if (blocks_.empty() || !block(at).empty()) return;
  if (at == blocks_.size()) tail_ = std::move(blocks_[--at]);
  blocks_.erase(blocks_.begin() + static_cast<std::ptrdiff_t>(at));
}

// A tail that has only grown at its end may be of any length.
void IntervalSet::split_if_long(std::size_t at) {
  constexpr std::ptrdiff_t part = 128;
  Block& whole = block(at);
  if (std::ssize(whole) <= 2 * part) return;
  std::vector<Block> parts;
  auto rest = whole.begin();
  for (; whole.end() - rest >= 2 * part; rest += part) parts.emplace_back(rest, rest + part);
  whole = Block(rest, whole.end());
  blocks_.insert(blocks_.begin() + static_cast<std::ptrdiff_t>(at), std::make_move_iterator(parts.begin()),
                 std::make_move_iterator(parts.end()));
}

bool CausalContext::contains(const Dot& dot) const {
  const auto it = actors_.find(dot.actor);
  return it != actors_.end() && it->second.contains(dot.counter);
}

void CausalContext::insert(const Dot& dot) { actors_[dot.actor].insert(dot.counter, dot.counter); }

[[gnu::flatten]] void CausalContext::insert(const Dot& first, std::uint64_t last) {
  if (first.counter <= last) actors_[first.actor].insert(first.counter, last);
}

std::uint64_t CausalContext::insert_next(const ActorId& actor) {
  const bool is_first =
      !actors_.empty() && actors_.begin()->first == actor;  // Saves a lone writer the search.
  IntervalSet& counters = is_first ? actors_.begin()->second : actors_[actor];
  const std::uint64_t next = counters.last() + 1;
  counters.append(next, next);
  return next;
}

void CausalContext::erase(const Dot& dot) {
  const auto it = actors_.find(dot.actor);
  if (it == actors_.end()) return;
  it->second.erase(dot.counter, dot.counter);
  if (it->second.empty()) actors_.erase(it);
}

void CausalContext::merge(const CausalContext& other) {
  for (const auto& [actor, counters] : other.actors_) actors_[actor].merge(counters);
}

std::uint64_t CausalContext::next_counter(const ActorId& actor) const {
  const auto it = actors_.find(actor);
  return it == actors_.end() ? 1 : it->second.last() + 1;
}

// Format: the number of actors, then each actor: its 16 bytes and the number of its intervals, then each
// interval: the size of the gap before it, and its length minus one.
void CausalContext::append_bytes(std::string& out) const {
  put_varint(out, actors_.size());
  for (const auto& [actor, counters] : actors_) {
    out.append(actor.view());
    put_varint(out, counters.interval_count());
    std::uint64_t least = 1;
    counters.for_each([&](const Interval& interval) {
      put_varint(out, interval.first - least);
      put_varint(out, interval.last - interval.first);
      least = interval.last + 2;
    });
  }
}

Result<CausalContext> CausalContext::take(std::string_view& bytes) {
  constexpr std::size_t actor_bytes_min = ActorId::size_bytes + 3;
  CausalContext context;
  ByteReader in(bytes);
  const auto count = in.varint();
  if (!count || *count > in.left() / actor_bytes_min) return failure(Errc::malformed, "context: cut short");
  for (std::uint64_t i = 0; i < *count; ++i) {
    const auto actor = in.take(ActorId::size_bytes);
    if (!actor) return failure(Errc::malformed, "context: cut short");
    const ActorId id = *ActorId::from(*actor);
    if (!context.actors_.empty() && !(context.actors_.rbegin()->first < id))
      return failure(Errc::malformed, "context: actors out of order");
    auto counters = take_intervals(in);
    if (!counters) return tl::unexpected<Error>(counters.error());
    context.actors_.emplace_hint(context.actors_.end(), id, std::move(*counters));
  }
  bytes = in.rest();
  return context;
}

}  // namespace syncline
