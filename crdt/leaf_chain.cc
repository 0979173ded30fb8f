// Implements ChainedLeaf and LeafChain of leaf_map.h.
#include <algorithm>
#include <new>

#include "crdt/leaf_directory.h"
#include "crdt/leaf_map.h"

namespace syncline::detail {

// ---- one leaf ----

ChainedLeaf* ChainedLeaf::make(std::string_view key, ChainedLeaf* next) {
  auto* const leaf = new (::operator new(sizeof(ChainedLeaf) + key.size())) ChainedLeaf(next, key.size());
  key.copy(reinterpret_cast<char*>(leaf + 1), key.size());
  return leaf;
}

ChainedLeaf* ChainedLeaf::destroy(ChainedLeaf* leaf) {
  ChainedLeaf* const next = leaf->next_;
  leaf->~ChainedLeaf();
  ::operator delete(leaf);
  return next;
}

std::span<const LiveDot> ChainedLeaf::dots_from(const Dot& dot) const {
  const std::span<const LiveDot> all = dots();
  return {
      std::partition_point(all.begin(), all.end(), [&dot](const LiveDot& live) { return live.dot < dot; }),
      all.end()};
}

void ChainedLeaf::insert(const Dot& dot, Payload&& payload) {
  if (dots().empty()) return assign(LiveDot{dot, std::move(payload)});
  const auto behind = static_cast<std::ptrdiff_t>(dots_from(dot).size());
  if (LiveDot* const only = std::get_if<LiveDot>(&dots_)) {
    LiveDots several;
    several.insert(several.end(), std::move(*only));
    dots_.emplace<LiveDots>(std::move(several));
  }
  LiveDots& all = *std::get_if<LiveDots>(&dots_);
  all.insert(all.end() - behind, LiveDot{dot, std::move(payload)});
}

bool ChainedLeaf::erase(const Dot& dot) {
  const std::span<const LiveDot> rest = dots_from(dot);
  if (rest.empty() || rest.front().dot != dot) return false;
  if (LiveDots* const all = std::get_if<LiveDots>(&dots_)) {
    all->erase(all->end() - static_cast<std::ptrdiff_t>(rest.size()));
  } else {
    dots_.emplace<LiveDots>();
  }
  return true;
}

void ChainedLeaf::assign(LiveDots&& dots) {
  if (dots.size() == 1) {
    assign(std::move(dots.front()));
  } else {
    dots_.emplace<LiveDots>(std::move(dots));
  }
}

// ---- the chain ----

void LeafChain::clear() {
  while (first_ != nullptr) first_ = ChainedLeaf::destroy(first_);
  delete std::exchange(directory_, nullptr);
  size_ = 0;
  ++losses_;
}

ChainedLeaf* LeafChain::before(std::string_view key) const {
  if (directory_ != nullptr) return directory_->search(key).before;
  ChainedLeaf* last = nullptr;
  for (ChainedLeaf* leaf = first_; leaf != nullptr && leaf->key() < key; leaf = leaf->next_) last = leaf;
  return last;
}

ChainedLeaf* LeafChain::lower_bound(std::string_view key) const {
  const ChainedLeaf* const last = before(key);
  return last != nullptr ? last->next_ : first_;
}

[[gnu::flatten]] ChainedLeaf* LeafChain::find(std::string_view key) const {
  if (directory_ != nullptr) return directory_->find(key);
  ChainedLeaf* leaf = first_;
  while (leaf != nullptr && leaf->key() != key) leaf = leaf->next_;
  return leaf;
}

ChainedLeaf& LeafChain::open(std::string_view key) {
  if (first_ == nullptr && directory_ == nullptr) return insert_behind(nullptr, key);  // Begins most deltas.
  if (ChainedLeaf* const found = find(key)) return *found;
  if (directory_ != nullptr) {
    const LeafDirectory::Spot spot = directory_->search(key);
    ChainedLeaf& leaf = insert_behind(spot.before, key);
    directory_->insert(spot, leaf);
    return leaf;
  }
  ChainedLeaf& leaf = insert_behind(before(key), key);
  finish_appending();
  return leaf;
}

void LeafChain::erase(ChainedLeaf& leaf) {
  ChainedLeaf* last = nullptr;
  if (directory_ != nullptr) {
    const LeafDirectory::Spot spot = directory_->search(leaf.key());
    last = spot.before;
    directory_->erase(spot);
  } else {
    last = before(leaf.key());
  }
  link_behind(last) = ChainedLeaf::destroy(&leaf);
  --size_;
  ++losses_;
}

ChainedLeaf& LeafChain::insert_behind(ChainedLeaf* last, std::string_view key) {
  ChainedLeaf*& link = link_behind(last);
  link = ChainedLeaf::make(key, link);
  ++size_;
  return *link;
}

void LeafChain::finish_appending() {
  if (size_ > few) directory_ = new LeafDirectory(first_);
}

}  // namespace syncline::detail
