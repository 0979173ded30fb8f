#include "store/expiry/deadline_index.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace syncline::expiring {

Remains Remains::of(const ExpiryRule& rule, std::optional<Seconds> deadline, Seconds now) {
  if (!deadline) return {};
  if (*deadline > now) return {.next = *deadline};
  Remains over{.expired = 1, .newest = *deadline};
  (rule.at.empty() ? over.oldest.timed : over.oldest.renewable) = *deadline;
  return over;
}

void Remains::add(const Remains& other) {
  expired += other.expired;
  oldest = {std::min(oldest.renewable, other.oldest.renewable), std::min(oldest.timed, other.oldest.timed)};
  newest = std::max(newest, other.newest);
  next = std::min(next, other.next);
}

bool Remains::is_due(Seconds now, const Times& horizons) const {
  return next <= now || now < newest || oldest.renewable <= horizons.renewable ||
         oldest.timed <= horizons.timed;
}

void DeadlineIndex::note_change(std::string_view key) { changed_.insert(stretch_of(key)->first); }

void DeadlineIndex::note_all() {
  stretches_ = {{std::string(), Stretch()}};
  changed_ = {std::string()};
  total_ = {};
}

// The range of a forgotten stretch falls to the one before it, which add() then fills up.
std::vector<DeadlineIndex::Range> DeadlineIndex::take_ranges(std::chrono::seconds now,
                                                             const Times& horizons) {
  std::set<std::string> firsts;
  for (const std::string& key : std::exchange(changed_, {})) firsts.insert(stretch_of(key)->first);
  is_total_outdated_ = total_.is_due(now, horizons);
  if (is_total_outdated_)
    for (const auto& [first, stretch] : stretches_)
      if (stretch.remains.is_due(now, horizons)) firsts.insert(first);
  std::vector<Range> ranges;
  for (const std::string& first : firsts) {
    const auto stretch = stretches_.find(first);
    is_total_outdated_ = is_total_outdated_ || stretch->second.remains.expired > 0;
    const auto next = stretches_.erase(stretch);
    if (ranges.empty() || ranges.back().end != first) ranges.push_back({first, std::nullopt});
    ranges.back().end = next != stretches_.end() ? std::optional(next->first) : std::nullopt;
  }
  stretches_.try_emplace(std::string());
  return ranges;
}

void DeadlineIndex::add(std::string_view key, const Remains& its) {
  auto stretch = stretch_of(key);
  if (stretch->second.keys >= stretch_keys_max) stretch = stretches_.try_emplace(std::string(key)).first;
  ++stretch->second.keys;
  stretch->second.remains.add(its);
  total_.add(its);
}

void DeadlineIndex::finish(const std::vector<Range>& ranges) {
  for (const Range& range : ranges) {  // Otherwise each new key of a full stretch would leave a stretch.
    if (!range.end) continue;
    const auto next = stretches_.find(*range.end);
    Stretch& last = std::prev(next)->second;
    if (last.keys + next->second.keys > stretch_keys_max) continue;
    last.keys += next->second.keys;
    last.remains.add(next->second.remains);
    stretches_.erase(next);
  }
  if (!std::exchange(is_total_outdated_, false)) return;
  total_ = {};
  for (const auto& [first, stretch] : stretches_) total_.add(stretch.remains);
}

}  // namespace syncline::expiring
