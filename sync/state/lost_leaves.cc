#include "sync/state/lost_leaves.h"

#include <utility>

#include "crdt/leaf_key.h"
#include "fmt/core.h"

namespace syncline {

const std::uint64_t* LostLeaves::epoch_of(std::string_view leaf) const {
  const auto* const range = ranges_.at(leaf);
  const auto found = leaves_.find(range != nullptr ? std::string_view(range->first) : leaf);
  return found == leaves_.end() ? nullptr : &found->second;
}

std::optional<std::string_view> LostLeaves::first_of(Which which, std::string_view from,
                                                     std::string_view prefix) const {
  const auto* const around = ranges_.at(from);
  for (auto at = leaves_.lower_bound(around != nullptr ? std::string_view(around->first) : from);
       at != leaves_.end(); ++at) {
    if (which == Which::waiting && at->second != 0) continue;
    const auto* const range = ranges_.at(at->first);
    const std::string_view begin = range != nullptr ? range->second.from : at->first;
    if (begin.substr(0, prefix.size()) > prefix) break;
    return at->first;
  }
  return std::nullopt;
}

bool LostLeaves::waits_between(std::string_view first, std::string_view last) const {
  const auto found = first_of(Which::waiting, first, {});
  return found && (*found <= last || waits(last));
}

std::vector<std::string> LostLeaves::list() const {
  std::vector<std::string> waiting;
  for (const auto& [leaf, epoch] : leaves_)
    if (epoch == 0) waiting.push_back(leaf);
  return waiting;
}

LeafRange LostLeaves::range_around(const std::string& leaf) const {
  const auto* const range = ranges_.at(leaf);
  return range != nullptr ? range->second : LeafRange{leaf, leaf + '\0'};
}

bool LostLeaves::add(std::string_view leaf) {
  const bool added = leaves_.emplace(std::string(leaf), 0).second;
  if (added) ++waiting_;
  return added;
}

bool LostLeaves::add(std::string_view name, const LeafRange& range) {
  if (!ranges_.add(name, range)) return false;
  add(name);
  for (auto at = leaves_.lower_bound(range.from); at != leaves_.end() && range.contains(at->first); ++at)
    if (std::exchange(at->second, 0) != 0) ++waiting_;
  return true;
}

void LostLeaves::mend(std::string_view leaf, std::uint64_t epoch) {
  const auto it = leaves_.find(leaf);
  if (it == leaves_.end() || it->second != 0) return;
  it->second = epoch;
  --waiting_;
}

void LostLeaves::handle_persisted(std::uint64_t epoch) {
  std::erase_if(leaves_, [&](const auto& leaf) {
    const bool is_whole = leaf.second != 0 && leaf.second <= epoch;
    if (is_whole) ranges_.erase(leaf.first);
    return is_whole;
  });
}

void LostLeaves::undo() {
  for (auto& [leaf, epoch] : leaves_) epoch = 0;
  waiting_ = leaves_.size();
}

std::string describe_leaf(std::string_view leaf) {
  const auto parsed = parse_leaf_key(leaf);
  return parsed ? fmt::format("a leaf under key \"{}\"", parsed->key) : std::string("a leaf");
}

}  // namespace syncline
