// What a node knows about the peer of one link. It has no socket, so decisions about links need none either.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "net/names/address.h"
#include "net/names/proof.h"
#include "net/names/users.h"
#include "net/node.h"
#include "net/peers/node_id.h"
#include "net/system/system.h"
#include "sync/engine.h"
#include "sync/names/keyspace_prefixes.h"

namespace syncline {

struct LinkPeer {
  std::uint64_t link = 0;                // The number of the link. Later links have greater ones.
  std::string dialled;                   // The address that we dialled. Empty if the peer dialled us.
  sockaddr_storage remote{};             // The peer's address, as the socket has it.
  std::optional<NodeId> node;            // The peer's identity. Nothing before its greeting.
  std::chrono::milliseconds greeted{0};  // When the greeting arrived, on the loop's monotonic clock.
  // Where the peer says that it can be dialled. Empty before the greeting, or if it can't be dialled.
  std::string address;
  std::optional<Proof> proof;  // What the peer proved. Nothing if the link isn't encrypted, or not yet.
  PeerState::Role role{};      // What the peer is to this node.
  bool admitted = false;       // The node accepted the peer after its greeting.
  // When a hub's first list of keyspaces arrived, and the prefixes that it announced with it, if any.
  std::optional<std::chrono::milliseconds> listed{};
  std::optional<KeyspacePrefixes> prefixes{};
  bool is_guest = false;  // The peer is on a WebSocket of the daemon, so `remote` is unknown.
  bool is_ephemeral = false;
  std::chrono::milliseconds heard{0};  // When bytes last arrived.
  bool is_local = false;               // We have dialled an address of this machine.

  bool outbound() const { return !dialled.empty(); }
  bool is_device() const { return role == PeerState::Role::device; }
  // Returns whether the peer may learn who else is connected. Anybody may be able to sign up as a user.
  bool may_see_nodes() const { return !proof || !proof->name.starts_with(user_prefix); }
  // Returns whether the peer may take the addresses of other hubs off the lists.
  bool may_list_hubs() const { return !proof || proof->rules.of(hubs_keyspace) == Access::carry; }
  // Returns where the connection comes from, for people.
  std::string origin() const { return !is_guest ? to_string(remote) : proof ? proof->name : "a WebSocket"; }
  // Returns the address for people.
  std::string shown() const { return address.empty() ? origin() : address; }
};

// Values of a link that other threads may read.
struct LinkGauges {
  std::atomic<std::size_t> write_queue_bytes{0};
  std::atomic<std::int64_t> last_synced_ms{-1};  // Like PeerState::last_synced.
};

// A link of any transport, as reports see it.
struct LinkView {
  const LinkPeer& peer;
  std::shared_ptr<Replica::Link> replication;  // Null for a guest that never logged in.
  std::shared_ptr<LinkGauges> gauges;
};

}  // namespace syncline
