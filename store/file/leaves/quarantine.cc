#include "store/file/leaves/quarantine.h"

#include <algorithm>

namespace syncline {

bool Quarantine::add(StoredPlace place, std::optional<Gap> gap) {
  if (leaves_.size() >= leaves_max && !leaves_.contains(place)) return false;
  const auto [at, fresh] = leaves_.try_emplace(std::move(place));
  if (gap) at->second = std::move(gap);
  if (!fresh) return true;
  unsaved_.push_back(at->first);
  unreported_.push_back(at->first);
  return true;
}

void Quarantine::load(StoredPlace place) {
  unreported_.push_back(place);
  leaves_.try_emplace(std::move(place));
}

bool Quarantine::may_be(const StoredPlace& place) const {
  return std::any_of(leaves_.begin(), leaves_.end(), [&](const auto& one) {
    if (!one.second) return one.first == place;
    const auto& [above, below, absent] = *one.second;
    return (!above || *above < place) && (!below || place < *below) && !absent.contains(place);
  });
}

bool Quarantine::is_reported(const StoredPlace& place) const {
  return contains(place) && std::find(unreported_.begin(), unreported_.end(), place) == unreported_.end();
}

std::vector<StoredPlace> Quarantine::all() const {
  std::vector<StoredPlace> places;
  for (const auto& [place, gap] : leaves_) places.push_back(place);
  return places;
}

std::vector<StoredPlace> Quarantine::unsaved() const {
  std::vector<StoredPlace> places;
  for (const StoredPlace& place : unsaved_)
    if (contains(place)) places.push_back(place);
  return places;
}

void Quarantine::release(const StoredPlace& place, bool erased) {
  released_ += leaves_.erase(place);
  if (!erased) return;
  for (auto& [damaged, gap] : leaves_)
    if (gap) gap->absent.insert(place);
}

void Quarantine::drop(std::int64_t keyspace) {
  std::erase_if(leaves_, [&](const auto& one) { return one.first.first == keyspace; });
}

}  // namespace syncline
