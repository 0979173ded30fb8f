#include "crdt/actor_dots.h"

#include <algorithm>
#include <utility>

namespace syncline::counter {
namespace {

bool has_lower_counter(const Entry& a, const Entry& b) { return a.counter < b.counter; }

}  // namespace

ActorDots::ActorDots(const ActorId& actor, const IntervalSet& seen, std::vector<Entry> live) {
  std::vector<IntervalSet::Interval> older = seen.intervals();
  newest_ = older.back();
  older.pop_back();
  Rest rest;
  // Takes the live dots out of the older intervals in one walk.
  auto next = live.begin();
  for (auto [first, last] : older) {
    for (; next != live.end() && next->counter <= last; ++next)
      rest.gone.insert(std::exchange(first, next->counter + 1), next->counter - 1);
    rest.gone.insert(first, last);
  }
  const auto is_share = [&actor](const Entry& entry) { return entry.owner == actor; };
  if (const auto share = std::find_if(live.rbegin(), live.rend(), is_share); share != live.rend()) {
    set_share(share->counter, share->totals);
    live.erase(std::prev(share.base()));
  }
  rest.has_only_floors = rest.gone.empty() && (share_counter_ == 0 || covers(share_counter_)) &&
                         std::none_of(live.begin(), live.end(), is_share);
  rest.live = std::move(live);
  if (!older.empty() || !rest.live.empty()) rest_ = std::make_shared<Rest>(std::move(rest));
}

IntervalSet ActorDots::seen() const {
  IntervalSet seen;
  for (const Entry& entry : others()) seen.insert(entry.counter, entry.counter);
  if (rest_) seen.merge(rest_->gone);
  if (share_counter_ != 0) seen.insert(share_counter_, share_counter_);
  seen.insert(newest_.first, newest_.last);
  return seen;
}

std::vector<Entry> ActorDots::live(const ActorId& actor) const {
  std::vector<Entry> all;
  all.reserve(others().size() + 1);
  all.assign(others().begin(), others().end());
  const Entry share{share_counter_, actor, share_payload_};
  if (share_counter_ != 0)
    all.insert(std::lower_bound(all.begin(), all.end(), share, has_lower_counter), share);
  return all;
}

bool ActorDots::merge(const ActorId& actor, const ActorDots& other) {
  const bool has_gap = other.newest_.first > newest_.last + 1 || newest_.first > other.newest_.last + 1;
  if (!is_plain() || !other.is_plain() || has_gap) return merge_any(actor, other);
  if (share_counter_ != other.share_counter_) {
    const bool keeps_mine = share_counter_ != 0 && !other.covers(share_counter_);
    const bool keeps_theirs = other.share_counter_ != 0 && !covers(other.share_counter_);
    if (keeps_mine && keeps_theirs) return merge_any(actor, other);
    if (!keeps_mine) keeps_theirs ? set_share(other.share_counter_, other.share_payload_) : set_share(0, {});
  } else if (share_payload_ != other.share_payload_) {
    return false;
  }
  newest_ = {std::min(newest_.first, other.newest_.first), std::max(newest_.last, other.newest_.last)};
  return true;
}

// Follows merge_into() of leaf.h: a dot that is live on only one side stays unless the other side has seen
// it.
[[gnu::noinline]] bool ActorDots::merge_any(const ActorId& actor, const ActorDots& other) {
  const std::vector<Entry> mine = live(actor);
  const std::vector<Entry> theirs = other.live(actor);
  IntervalSet seen_here = seen();
  const IntervalSet seen_there = other.seen();
  std::vector<Entry> merged;
  merged.reserve(std::max(mine.size(), theirs.size()));
  for (auto a = mine.begin(), b = theirs.begin(); a != mine.end() || b != theirs.end();) {
    if (b == theirs.end() || (a != mine.end() && a->counter < b->counter)) {
      if (!seen_there.contains(a->counter)) merged.push_back(*a);
      ++a;
    } else if (a == mine.end() || b->counter < a->counter) {
      if (!seen_here.contains(b->counter)) merged.push_back(*b);
      ++b;
    } else {
      if (*a++ != *b) return false;
      merged.push_back(*b++);
    }
  }
  seen_here.merge(seen_there);
  *this = ActorDots(actor, seen_here, std::move(merged));
  return true;
}

}  // namespace syncline::counter
