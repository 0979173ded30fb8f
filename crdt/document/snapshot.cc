#include "crdt/document/snapshot.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

namespace syncline::document {
namespace {

// Returns the text that this leaf is a page of, or an empty view.
std::string_view text_of_page(std::string_view leaf) {
  const std::string_view object = sequence::object_of_any_page(leaf);
  return !object.empty() && sequence::type_of(object) == Type::text ? object : std::string_view();
}

}  // namespace

// NOLINTNEXTLINE(cppcoreguidelines-pro-type-member-init): the first block is raw memory.
Snapshot::Snapshot() {
  constexpr std::size_t usual_leaves = 24;
  leaves_.reserve(usual_leaves);
}

// A scan unpacks each character that it passes. So a new scan begins behind a long text.
Snapshot::Snapshot(Source& source, std::string_view path) : Snapshot() {
  constexpr std::size_t passed_dots_max = 200;  // They cost about as much as a search.
  std::size_t passed_dots = 0;
  std::string behind_text;
  const auto visit = [&](std::string_view leaf, std::span<const LiveDotView> live) {
    const std::size_t copied = leaves_.size();
    add(leaf, live);
    passed_dots = leaves_.size() > copied ? 0 : passed_dots + live.size();
    if (passed_dots <= passed_dots_max) return true;
    behind_text = sequence::leaves_of(text_of_page(leaf), sequence::LeafKind::value);
    return false;
  };
  source.scan(path, visit);
  while (!behind_text.empty()) source.scan_from(path, std::exchange(behind_text, {}), visit);
}

void Snapshot::add(std::string_view leaf, std::span<const LiveDotView> live) {
  if (text_of_page(leaf).empty()) add_any(leaf, live);
}

void Snapshot::add_any(std::string_view leaf, std::span<const LiveDotView> live) {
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
