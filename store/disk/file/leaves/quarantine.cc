#include "store/disk/file/leaves/quarantine.h"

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
  if (contains(place) || range_at(place.first, place.second) != nullptr) return true;
  return std::any_of(leaves_.begin(), leaves_.end(), [&](const auto& one) {
    if (!one.second) return false;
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

void Quarantine::note_saved() {
  unsaved_.clear();
  replaced_.merge(replacing_);
}

void Quarantine::doubt(const StoredPlace& place) {
  if (!contains(place) && range_at(place.first, place.second) == nullptr) doubted_.insert(place);
}

// Ignores `leaves_max`, because these leaves are no sign of further damage.
void Quarantine::keep_doubted(std::int64_t keyspace) {
  for (auto at = doubted_.lower_bound({keyspace, {}}); at != doubted_.end() && at->first == keyspace;
       at = doubted_.erase(at)) {
    if (contains(*at)) continue;
    load(*at);
    unsaved_.push_back(*at);
  }
}

std::optional<LeafRange> Quarantine::begin_repair(const StoredPlace& place) {
  const auto* const named = range_at(place.first, place.second);
  if (named == nullptr || named->first != place.second || !is_reported(place)) return std::nullopt;
  const LeafRange& range = replacing_[place] = named->second;
  ranges_[place.first].erase(place.second);
  std::erase_if(unsaved_, [&](const StoredPlace& each) {
    return each.first == place.first && range.contains(each.second);
  });
  return range;
}

bool Quarantine::end_repairs() {
  if (replaced_.empty()) return false;
  for (const StoredPlace& each : all())
    for (const auto& [place, range] : replaced_)
      if (each.first == place.first && range.contains(each.second)) release(each, false);
  replaced_.clear();
  return true;
}

void Quarantine::undo_ranges() {
  for (const auto& [keyspace, leaf] : unreported_) ranges_[keyspace].erase(leaf);
  for (auto& [place, range] : std::exchange(replacing_, {})) {
    add_range(place, std::move(range));
    unsaved_.push_back(place);
  }
}

bool Quarantine::note_written(const StoredPlace& place) {
  if (!contains(place) || range_at(place.first, place.second) != nullptr) return false;
  std::erase(unsaved_, place);
  return true;
}

void Quarantine::release(const StoredPlace& place, bool erased) {
  doubted_.erase(place);
  if (range_at(place.first, place.second) != nullptr) return;
  if (leaves_.erase(place) > 0) {
    ++released_;
    std::erase(unreported_, place);
  }
  if (!erased) return;
  for (auto& [damaged, gap] : leaves_)
    if (gap) gap->absent.insert(place);
}

void Quarantine::drop(std::int64_t keyspace) {
  ranges_.erase(keyspace);
  std::erase_if(doubted_, [&](const StoredPlace& one) { return one.first == keyspace; });
  std::erase_if(leaves_, [&](const auto& one) { return one.first.first == keyspace; });
}

}  // namespace syncline
