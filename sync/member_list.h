// The members whose acknowledgements make changes stable.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "crdt/dot.h"
#include "crdt/export.h"

namespace syncline {

// The members that must acknowledge a change before it is stable, by the ids under which they write
// (Member::incarnations). If the list is empty, nothing is ever stable.
class SYNCLINE_EXPORT MemberList {
 public:
  MemberList() = default;
  // Takes ids in any order. `own` is the id of this replica, if it is a member.
  explicit MemberList(std::vector<ActorId> incarnations, const std::optional<ActorId>& own = {});

  bool empty() const { return incarnations_.empty(); }
  std::size_t size() const { return incarnations_.size(); }
  // Returns the ids, sorted. Acknowledgements refer to them by their places here.
  const std::vector<ActorId>& incarnations() const { return incarnations_; }
  // Returns the place of this replica's id, if it is a member.
  std::optional<std::size_t> own() const { return own_; }
  // Equal lists have equal hashes on all replicas.
  std::uint64_t hash() const { return hash_; }
  // Returns whether the other list has all ids of this one.
  bool is_within(const MemberList& other) const;
  // Returns the list without these ids, which are sorted. Its hash also depends on the ids that are left out,
  // so a keyspace never returns to an earlier list when a member begins and ceases to hold it.
  MemberList without(const std::vector<ActorId>& ids) const;

 private:
  std::vector<ActorId> incarnations_;
  std::optional<std::size_t> own_;
  std::uint64_t hash_ = 0;
};

}  // namespace syncline
