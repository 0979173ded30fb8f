// The contents of messages, as values.
#pragma once

#include <syncline/net.h>

#include <cstdint>
#include <string>
#include <vector>

#include "demos/gossip/channel.h"
#include "demos/gossip/plan.h"

namespace gossip {

// What a peer needs to start.
struct PeerSetup {
  std::string cluster;
  std::string log;                  // The file for its log. Empty: none.
  std::string store;                // The file for its data. Empty: in memory.
  std::vector<std::string> attach;  // Addresses of hubs. If there are any, the peer is a device.
  bool web = false;                 // The peer serves the dashboard.
  syncline::Security security;      // Only the files of a certificate, and the policy.
  bool ephemeral = false;
  bool is_instance = false;  // It has the profile for services.
};

// The state of a peer, which it sends on request.
struct PeerStatus {
  syncline::Version version;
  std::string digest;                  // Both digests of the pair, as bytes.
  std::vector<std::string> connected;  // Addresses of the connected peers. Those of devices are empty.
  std::string hub;                     // For a device: the address of the hub that sends it all changes.
  std::uint64_t bytes_in = 0, bytes_out = 0;
  std::uint64_t pushed = 0;      // Changes of other peers that were pushed.
  std::uint64_t duplicates = 0;  // Pushed changes that the peer had already.
  std::uint64_t early = 0;       // Changes that wait for those on which they depend.
  std::uint64_t orders = 0;      // The counter of orders; see revocation.h.
  std::uint64_t refused = 0;     // Links that the peer didn't accept.
  std::uint64_t listed = 0;      // The nodes in its list, with itself.
};

// A change to make, and the versions that the peer must have before.
struct Task {
  std::size_t position = 0;
  std::vector<syncline::Version> tokens;
  std::vector<Operation> operations;
};

std::string encode(const PeerSetup& setup);
std::string encode(const PeerStatus& status);
std::string encode(const Task& task);
std::string encode(const Contents& contents);
std::string encode_version(MessageKind kind, std::uint64_t id, const syncline::Version& version);

// Both ends are this program, so a message should never be malformed. If it is, these fail with `malformed`
// and the program ends.
syncline::Result<PeerSetup> decode_setup(std::string body);
syncline::Result<PeerStatus> decode_status(std::string body);
syncline::Result<Task> decode_task(std::string body);
syncline::Result<Contents> decode_contents(std::string body);

}  // namespace gossip
