// What the parts of the Council share: the names of its leaves, and what voters know about a keyspace.
//
// Internal to sync/agreed/.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/bytes.h"
#include "crdt/leaf_key.h"
#include "sync/agreed/council.h"
#include "sync/agreed/request.h"
#include "sync/names/names.h"
#include "sync/state/keyspace_state.h"

namespace syncline {

inline std::string order_leaf(std::string_view element) { return leaf_key(Place(), order_type, element); }
inline std::string voters_leaf() { return order_leaf("voters"); }
inline std::string maker_leaf() { return order_leaf("maker"); }  // Of the last decision.
inline std::string origin_leaf() { return order_leaf("origin"); }  // The last dot that a recovery has copied.
inline std::string settled_leaf(const ActorId& replica) { return order_leaf(replica.view()); }
inline std::string vote_leaf(const ActorId& voter) { return leaf_key(Place(), vote_type, voter.view()); }
// Says where the voter runs. Its payload is too short for a vote, so VoteBook ignores it.
inline std::string seat_leaf(const ActorId& voter) {
  return leaf_key(Place(), vote_type, std::string(voter.view()) + "seat");
}
inline std::string request_leaf(const RequestId& id) {
  std::string element(id.replica.view());
  put_varint(element, id.number);
  return leaf_key(Place(), request_type, element);
}

// Returns whether the request changes the voters.
inline bool writes_order(const Request& request) {
  const std::string prefix = leaf_prefix(Place(), order_type);
  return std::any_of(request.rows.begin(), request.rows.end(),
                     [&](const WantedRow& row) { return row.leaf.starts_with(prefix); });
}

// Returns whether others may hear of a request before its replica's disk has it; see
// Council::choose_number().
inline bool may_leave_early(const RequestId& id) { return id.number % 2 == 0; }

struct Council::Order {
  KeyspaceState* keyspace = nullptr;
  std::uint32_t common = ActorTable::none;  // The actor of all changes.
  std::uint64_t position = 0;               // Its last counter here.
  std::vector<ActorId> voters;              // Sorted. None if a system outside keeps the order.
  ActorId last_maker;
};

}  // namespace syncline
