#include "crdt/document/snapshot.h"

#include <algorithm>
#include <memory>

namespace syncline::document {

// NOLINTNEXTLINE(cppcoreguidelines-pro-type-member-init): the first block is raw memory.
Snapshot::Snapshot() {
  constexpr std::size_t usual_leaves = 24;
  leaves_.reserve(usual_leaves);
}

Snapshot::Snapshot(Source& source, std::string_view path) : Snapshot() {
  source.scan(path, [this](std::string_view leaf, std::span<const LiveDotView> live) {
    add(leaf, live);
    return true;
  });
}

void Snapshot::add(std::string_view leaf, std::span<const LiveDotView> live) {
  const std::string_view object = sequence::object_of_any_page(leaf);
  if (!object.empty() && sequence::type_of(object) == Type::text) return;
  auto* const dots = allocate<LiveDotView>(live.size());
  for (std::size_t i = 0; i < live.size(); ++i) {
    std::construct_at(dots + i, LiveDotView{live[i].dot, live[i].stamp, copy(live[i].bytes)});
    payload_bytes_ += live[i].bytes.size();
  }
  leaves_.push_back({copy(leaf), {dots, live.size()}});
}

std::string_view Snapshot::copy(std::string_view bytes) {
  char* const at = allocate<char>(bytes.size());
  std::copy(bytes.begin(), bytes.end(), at);
  return {at, bytes.size()};
}

Snapshot::Leaves Snapshot::below(Leaves leaves, std::string_view prefix) {
  const auto begin = std::partition_point(leaves.begin(), leaves.end(),
                                          [prefix](const Leaf& leaf) { return leaf.key < prefix; });
  return {begin, std::partition_point(begin, leaves.end(),
                                      [prefix](const Leaf& leaf) { return leaf.key.starts_with(prefix); })};
}

}  // namespace syncline::document
