// All keyspaces of an engine, found by name or by place.
//
// Internal to sync/.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "crdt/error.h"
#include "sync/engine.h"
#include "sync/keyspace/open_keyspace.h"
#include "sync/state/shared_read_mark.h"

namespace syncline {

inline bool is_keyspace_name(std::string_view name) { return !name.empty() && name.size() <= 1024; }

class KeyspaceTable {
 public:
  // Adds a keyspace at the end. There must be none of that name.
  OpenKeyspace& add(std::unique_ptr<OpenKeyspace> keyspace) {
    OpenKeyspace& added = *keyspace;
    added.place = static_cast<std::uint32_t>(all_.size());
    const bool fresh = by_name_.emplace(added.name(), &added).second;
    SYNCLINE_ASSERT(fresh);
    if (added.name() == members_keyspace) members_ = &added;
    if (sorted_) sorted_->insert(added.name());
    all_.push_back(std::move(keyspace));
    return added;
  }
  // Destroys a keyspace. The last keyspace moves to its place.
  void remove(OpenKeyspace& keyspace) {
    by_name_.erase(keyspace.name());
    if (sorted_) sorted_->erase(keyspace.name());
    if (&keyspace == members_) members_ = nullptr;
    all_.back()->place = keyspace.place;
    std::swap(all_[keyspace.place], all_.back());
    all_.pop_back();
  }
  // Returns null if there is none of that name. O(1).
  OpenKeyspace* find(std::string_view name) const {
    if (name == members_keyspace) return members_;
    const auto it = by_name_.find(name);
    return it == by_name_.end() ? nullptr : it->second;
  }
  // Returns the keyspace that has this state. It must be in this table. O(1).
  OpenKeyspace& of(KeyspaceState& state) const { return *all_[checked_place(state)]; }
  const OpenKeyspace& of(const KeyspaceState& state) const { return *all_[checked_place(state)]; }
  // Returns the names with this prefix, sorted. The first call builds an index. O(log keyspaces + names).
  std::vector<std::string> names_under(std::string_view prefix) const {
    SYNCLINE_ASSERT(!SharedReadMark::is_set());
    if (!sorted_) {
      sorted_.emplace();
      for (const auto& each : all_) sorted_->insert(each->name());
    }
    std::vector<std::string> names;
    for (auto at = sorted_->lower_bound(prefix); at != sorted_->end() && at->starts_with(prefix); ++at)
      names.emplace_back(*at);
    return names;
  }
  std::size_t size() const { return all_.size(); }
  // Returns all keyspaces by place. This is the order in which they were added, unless one was removed.
  std::span<const std::unique_ptr<OpenKeyspace>> all() const { return all_; }

 private:
  std::uint32_t checked_place(const KeyspaceState& state) const {
    SYNCLINE_ASSERT(state.place < all_.size() && all_[state.place].get() == &state);
    return state.place;
  }

  std::vector<std::unique_ptr<OpenKeyspace>> all_;
  absl::flat_hash_map<std::string_view, OpenKeyspace*> by_name_;  // Never iterated: its order is random.
  mutable std::optional<std::set<std::string_view>> sorted_;
  OpenKeyspace* members_ = nullptr;  // Each commit looks for this one.
};

}  // namespace syncline
