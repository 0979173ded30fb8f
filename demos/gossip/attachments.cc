#include "demos/gossip/attachments.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>

namespace gossip {

const Peer* hub_of(const Peer& device, const std::vector<Peer*>& peers) {
  const auto hub = std::find_if(peers.begin(), peers.end(), [&](const Peer* peer) {
    return !peer->is_device && peer->address == device.status.hub;
  });
  return hub == peers.end() ? nullptr : *hub;
}

std::vector<Peer*> devices_at(const std::string& address, const std::vector<Peer*>& peers) {
  std::vector<Peer*> devices;
  std::copy_if(peers.begin(), peers.end(), std::back_inserter(devices),
               [&](const Peer* peer) { return peer->is_device && peer->status.hub == address; });
  return devices;
}

std::string role_of(const Peer& peer, const std::vector<Peer*>& peers) {
  const auto is_device = [](const Peer* one) { return one->is_device; };
  if (std::none_of(peers.begin(), peers.end(), is_device)) return {};
  if (!peer.is_device) return "hub";
  if (peer.is_revoked) return "revoked";
  const Peer* const hub = hub_of(peer, peers);
  return hub == nullptr ? "device" : "device at " + hub->name();
}

std::string shown_hubs_of(const std::vector<Peer*>& devices, const std::vector<Peer*>& peers) {
  std::string shown;
  for (const Peer* const hub : peers) {
    const auto count = std::count_if(devices.begin(), devices.end(),
                                     [&](const Peer* device) { return hub_of(*device, peers) == hub; });
    if (count > 0) shown += fmt::format("{}{} at peer {}", shown.empty() ? "" : ", ", count, hub->name());
  }
  return shown;
}

}  // namespace gossip
