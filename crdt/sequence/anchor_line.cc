#include "crdt/sequence/anchor_line.h"

#include <iterator>

namespace syncline::sequence {

AnchorLine::Edge AnchorLine::add(const Anchor& anchor, const std::string& attribute, const Order& order) {
  order_ = &order;
  const auto [at, is_new] = anchors_.try_emplace(anchor);
  if (is_new) give_label(at);
  ++at->second.counts[attribute];
  return Edge(at);
}

void AnchorLine::remove(Edge edge, std::string_view attribute) {
  auto& counts = edge.at_->second.counts;
  if (const auto count = counts.find(attribute); --count->second == 0) counts.erase(count);
  if (counts.empty()) anchors_.erase(edge.at_);
}

// If no label is free between the neighbours, spreads the labels of the smallest surrounding range that is
// sparse enough. That changes O(log anchors) labels on average. See Bender et al., "Two Simplified Algorithms
// for Maintaining Order in a List" (2002).
void AnchorLine::give_label(Anchors::iterator added) {
  auto first = added;
  auto end = std::next(added);
  const Label below = first == anchors_.begin() ? 0 : std::prev(first)->second.label;
  const Label above = label_at(end);
  added->second.label = below + (above - below) / 2;
  if (added->second.label > below) return;
  Label count = 1;
  for (Label width = 4, count_max = 1;; width *= 4, count_max *= 2) {
    const Label from = below - below % width;
    for (; first != anchors_.begin() && std::prev(first)->second.label >= from; --first) ++count;
    for (; end != anchors_.end() && end->second.label < from + width; ++end) ++count;
    if (count > count_max && width < label_end) continue;
    for (Label label = from; first != end; ++first) first->second.label = label += width / (count + 1);
    return;
  }
}

Label AnchorLine::first_at(std::size_t position, const Order& order) const {
  order_ = &order;
  return label_at(anchors_.lower_bound(position));
}

Labels AnchorLine::between(const Anchor& first, const Anchor& last, const Order& order) const {
  order_ = &order;
  return {label_at(anchors_.lower_bound(first)), label_at(anchors_.upper_bound(last))};
}

std::set<std::string_view> AnchorLine::attributes_from(std::size_t position, Label end,
                                                       const Order& order) const {
  order_ = &order;
  std::set<std::string_view> attributes;
  for (auto at = anchors_.lower_bound(position); at != anchors_.end() && at->second.label < end; ++at)
    for (const auto& [attribute, count] : at->second.counts) attributes.insert(attribute);
  return attributes;
}

}  // namespace syncline::sequence
