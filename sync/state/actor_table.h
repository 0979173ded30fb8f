// Gives the actors of a keyspace small numbers.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "crdt/dot.h"
#include "crdt/error.h"
#include "sync/state/shared_read_mark.h"

namespace syncline {

// Gives actors small indices, in the order in which they came. They stay valid while the keyspace exists.
class ActorTable {
 public:
  static constexpr std::uint32_t none = ~std::uint32_t{0};

  std::uint32_t intern(const ActorId& id) {
    const auto [it, fresh] = index_.try_emplace(id, static_cast<std::uint32_t>(ids_.size()));
    if (fresh) ids_.push_back(id);
    return it->second;
  }
  // Forgets the newest actors down to `size`.
  void truncate(std::uint32_t size) {
    for (; ids_.size() > size; ids_.pop_back()) index_.erase(ids_.back());
    std::erase_if(order_, [size](std::uint32_t index) { return index >= size; });
  }
  // Returns all indices, sorted by actor id. O(1), or O(actors) at the first call after new actors came.
  const std::vector<std::uint32_t>& in_order() const {
    SYNCLINE_ASSERT(!SharedReadMark::is_set());
    const auto before = [this](std::uint32_t a, std::uint32_t b) { return ids_[a] < ids_[b]; };
    const auto known = static_cast<std::ptrdiff_t>(order_.size());
    for (auto index = static_cast<std::uint32_t>(known); index < size(); ++index) order_.push_back(index);
    std::sort(order_.begin() + known, order_.end(), before);
    std::inplace_merge(order_.begin(), order_.begin() + known, order_.end(), before);
    return order_;
  }
  std::uint32_t find(const ActorId& id) const {
    const auto it = index_.find(id);
    return it == index_.end() ? none : it->second;
  }
  const ActorId& operator[](std::uint32_t index) const { return ids_[index]; }
  std::uint32_t size() const { return static_cast<std::uint32_t>(ids_.size()); }

 private:
  // Peers choose the ids. absl::Hash uses another key in each process, so peers can't provoke collisions.
  struct Hash {
    std::size_t operator()(const ActorId& id) const {
      return absl::Hash<absl::string_view>{}({id.view().data(), id.view().size()});
    }
  };
  std::vector<ActorId> ids_;
  mutable std::vector<std::uint32_t> order_;  // Filled by in_order().
  absl::flat_hash_map<ActorId, std::uint32_t, Hash> index_;
};

}  // namespace syncline
