// Tells which device is attached to which hub, from what the peers reported last.
#pragma once

#include <string>
#include <vector>

#include "demos/gossip/fleet.h"

namespace gossip {

// Returns the hub that sends this device all changes, or null if none of these peers does.
const Peer* hub_of(const Peer& device, const std::vector<Peer*>& peers);
// Returns the devices that get their changes from the peer at this address.
std::vector<Peer*> devices_at(const std::string& address, const std::vector<Peer*>& peers);

// Returns a text such as "hub", "device at 2" or "revoked". It is empty if all these peers are hubs.
std::string role_of(const Peer& peer, const std::vector<Peer*>& peers);
// Returns how many of these devices each hub has, such as "4 at peer 1, 3 at peer 3".
std::string shown_hubs_of(const std::vector<Peer*>& devices, const std::vector<Peer*>& peers);

}  // namespace gossip
