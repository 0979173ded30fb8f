// Ids by which nodes tell each other apart.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace syncline {

// Identifies one run of one node. The first half names the store and is equal in all its copies. The second
// half is random. See SessionSetup::node.
using NodeId = std::array<std::uint8_t, 16>;

// Returns a new id for a run on this store. `store` must come from Replica::member_id().
NodeId draw_node_id(std::string_view store);
// Returns the name of the store on which a node runs, like Replica::member_id() there.
std::string store_of(const NodeId& node);
// Returns the id for an unknown run on this store. Its second half is zero. Returns nothing if `store` is
// malformed.
std::optional<NodeId> any_run_on(std::string_view store);
bool on_same_store(const NodeId& a, const NodeId& b);

}  // namespace syncline
