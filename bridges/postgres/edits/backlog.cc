#include "bridges/postgres/edits/backlog.h"

#include <algorithm>
#include <utility>

namespace syncline::postgres {

std::vector<std::string> Backlog::next(std::size_t count) {
  std::vector<std::string> names;
  const Clock::time_point now = Clock::now();
  auto at = entries_.upper_bound(last_);
  for (std::size_t left = entries_.size(); left > 0 && names.size() < count; --left, ++at) {
    if (at == entries_.end()) at = entries_.begin();
    if (at->second.due() <= now) names.push_back(at->first);
  }
  if (!names.empty()) last_ = names.back();
  return names;
}

bool Backlog::is_delayed(const std::string& keyspace) const {
  const std::optional<Delay>& delay = entries_.at(keyspace).delay;
  return delay && delay->until > Clock::now();
}

Backlog::Delay& Backlog::delay_of(const std::string& keyspace) {
  std::optional<Delay>& delay = entries_[keyspace].delay;
  if (!delay) delay = Delay();
  return *delay;
}

bool Backlog::delay(const std::string& keyspace, std::string reason) {
  Delay& delay = delay_of(keyspace);
  entries_[keyspace].has_changed = false;
  const bool is_new = delay.reason != reason;
  delay.reason = std::move(reason);
  delay.until = Clock::now() + delay.pauses.next();
  return is_new;
}

void Backlog::note_progress(const std::string& keyspace) { entries_[keyspace].delay.reset(); }

int Backlog::count_try(const std::string& keyspace, const std::string& record) {
  Delay& delay = delay_of(keyspace);
  if (std::exchange(delay.tried_record, record) != record) delay.tries = 0;
  return ++delay.tries;
}

std::vector<std::string> Backlog::settle(const std::string& keyspace, Remainder remainder) {
  if (remainder.edits == 0 && !entries_.contains(keyspace)) return {};
  Entry& entry = entries_[keyspace];
  entry.has_changed = false;
  entry.edits = remainder.edits;
  std::vector<std::string> freed;
  std::erase_if(entry.left_alone, [&](const std::string& key) {
    if (!remainder.edited.contains(key)) freed.push_back(key);
    return !remainder.edited.contains(key);
  });
  for (std::string& key : remainder.left_alone) entry.left_alone.insert(std::move(key));
  if (entry.edits == 0) entries_.erase(keyspace);
  return freed;
}

Clock::time_point Backlog::due() const {
  Clock::time_point first = Clock::time_point::max();
  for (const auto& [keyspace, entry] : entries_) first = std::min(first, entry.due());
  return first;
}

std::uint64_t Backlog::edits_waiting() const {
  std::uint64_t sum = 0;
  for (const auto& [keyspace, entry] : entries_) sum += entry.edits;
  return sum;
}

std::map<std::string, std::string> Backlog::delays(std::size_t count) const {
  std::map<std::string, std::string> reasons;
  for (const auto& [keyspace, entry] : entries_)
    if (entry.delay && reasons.size() < count) reasons[keyspace] = entry.delay->reason;
  return reasons;
}

}  // namespace syncline::postgres
