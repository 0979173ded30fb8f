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
  // A call ends early after so many adoptions. A device can claim any store, so this limits the memory.
  static constexpr std::size_t devices_max = 65'536;

  // Adds a call. `names` and `keyspace` are each a name, or the beginning of names followed by '*'. An
  // earlier call with equal names and keyspace begins again.
  void add(std::string names, std::string keyspace, Milliseconds until);
  // Returns the keyspaces in which the node takes a pass from this peer now. A pattern chooses from `listed`.
  std::vector<std::string> keyspaces_of(const LinkPeer& peer, Milliseconds now,
                                        const std::vector<std::string>& listed = {});
  // Returns whether a call with a pattern of keyspaces covers the peer.
  bool has_pattern_for(const LinkPeer& peer, Milliseconds now) const;
  // Records that the node has all that the peer had in the keyspace. A pattern counts only passes, because it
  // may cover millions of copies without news.
  void handle_adopted(const LinkPeer& peer, const std::string& keyspace, bool took_pass = true);

 private:
  using Device = std::pair<std::string, std::string>;  // Its name and its store. Copies share a name.
  struct Call {
    std::string names;
    std::string keyspace;
    Milliseconds until;
    std::set<std::pair<Device, std::string>> done;  // With the keyspace.

    bool covers(const LinkPeer& peer) const;
    bool covers(const std::string& name) const;
    bool is_pattern() const { return keyspace.ends_with('*'); }
  };
  static Device device_of(const LinkPeer& peer) { return {peer.proof->name, store_of(*peer.node)}; }

  std::vector<Call> calls_;
};

}  // namespace syncline
