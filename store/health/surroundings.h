// What a transport knows beyond its open links: the hubs that it dials in vain, or leaves alone on purpose.
//
// Internal to the library.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "store/finding.h"
#include "sync/link/hub_doubts.h"
#include "sync/names/keyspace_prefixes.h"
#include "wire/codec.h"

namespace syncline {

// A node that may have the cluster's data has refused this hub, or was refused by it.
struct RefusedLink {
  std::string peer;  // Its address, or its host if it has dialled.
  std::string reason;
  LinkFault fault = LinkFault::other;
};

struct Surroundings {
  // ---- for the first sync ----
  bool is_seed = false;  // One of the addresses that it joins is its own.
  // The hubs without a link that may have the cluster's data, by their addresses.
  std::vector<std::string> unanswered{};
  // It dials a hub for the first time. For a device, only the hubs of the groups that it needs count.
  bool is_attaching = false;
  std::optional<std::chrono::milliseconds> bootstrap_after{};  // See NodeOptions. Nothing on a device.
  bool is_instance = false;            // It is ephemeral and has that option, as a hub or as a device.
  bool is_searching = false;           // One of `unanswered` hasn't been tried yet.
  bool lacks_names = false;            // A name server has failed at the last lookup, or is unusually late.
  std::size_t unanswered_records = 0;  // So many of `unanswered` are records of a joined name.
  std::optional<RefusedLink> refusal{};

  // ---- hubs of other groups ----
  bool has_parted = false;        // It has visited a hub with which it has nothing in common.
  KeyspacePrefixes held_apart{};  // What such hubs hold, unless their last visit failed.
  std::vector<std::string> stores_apart{};

  // ---- the other addresses ----
  std::vector<std::string> linked{};
  bool has_unlinked = false;
  bool has_silent_record = false;  // One of those is a record of a joined name.
  std::string why_unlinked{};      // One address without a link, and its error. Empty if none has failed.

  // ---- hubs that come and go ----
  // The stores of the hubs that this hub has met in this run, and that have neither left nor been forgotten.
  std::vector<std::string> met{};
  bool is_cut_off = false;   // There are ephemeral hubs, and this one reaches at most half of all.
  bool is_stopping = false;  // It ends its links itself, so it only seems cut off.
  HubDoubts doubts{};        // What replicas that load from this hub must know.
  std::chrono::milliseconds forget_after = std::chrono::hours(1);  // See NodeOptions.
  std::size_t writers_max = WireLimits().actors_max;

  // ---- a cluster with relays ----
  std::size_t fleet_size = 0;  // It has at least so many instances. 0 in a full mesh.
  std::size_t listed = 0;      // The first so many of `met` are in this hub's list of nodes.
  bool is_follower = false;
  bool awaits_relays = false;         // This hub is new, and a relay that hasn't answered may hold up writes.
  std::vector<std::string> relays{};  // Their addresses, the seniors first. Empty in a full mesh.
};

using NodeName = std::array<std::uint8_t, 16>;  // As in SessionSetup::node.
// Several transports may serve one replica.
using Transports = std::map<NodeName, Surroundings>;

}  // namespace syncline
