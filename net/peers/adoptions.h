// Keeps the calls of Node::adopt() that are still in force, and which devices each one has covered.
//
// It has no socket and no clock; all times are from one monotonic clock.
#pragma once

#include <chrono>
#include <cstddef>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "net/peers/link_peer.h"

namespace syncline {

class Adoptions {
 public:
  using Milliseconds = std::chrono::milliseconds;
  // A call ends early after so many devices. A device can claim any store, so this limits the memory.
  static constexpr std::size_t devices_max = 65'536;

  // Adds a call. `names` is a name, or the beginning of names followed by '*'. An earlier call with equal
  // names and keyspace begins again.
  void add(std::string names, std::string keyspace, Milliseconds until);
  // Returns the keyspaces in which the node takes a pass from this peer now.
  std::vector<std::string> keyspaces_of(const LinkPeer& peer, Milliseconds now);
  // Records that the node has all that the peer had in the keyspace.
  void handle_adopted(const LinkPeer& peer, const std::string& keyspace);

 private:
  using Device = std::pair<std::string, std::string>;  // Its name and its store. Copies share a name.
  struct Call {
    std::string names;
    std::string keyspace;
    Milliseconds until;
    std::set<Device> done;

    bool covers(const LinkPeer& peer) const;
  };
  static Device device_of(const LinkPeer& peer) { return {peer.proof->name, store_of(*peer.node)}; }

  std::vector<Call> calls_;
};

}  // namespace syncline
