// Events that a replica polls from its engine: changes in watched keyspaces, and requests and offers of
// peers.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "crdt/dot.h"

namespace syncline {

struct ChangedLeaf {
  std::string leaf;
  std::string before;  // Its stored value before. Empty if there was none.
};

// A change in a watched keyspace, or a merged pass, with the leaves that it touched. It comes after the
// commit, in the order of commits.
struct LeavesChanged {
  std::string keyspace;
  // The actor that made the change, and the writer's timestamp. Nothing and 0 for a pass, because it brings
  // the result of many changes.
  std::optional<ActorId> origin;
  std::uint64_t hlc = 0;
  bool local = false;  // Made by this replica.
  std::vector<ChangedLeaf>
      leaves;  // Each leaf once, in the order of writing. Empty if only the version grew.
  // If own changes moved to a fresh actor, the version first went back to these counters...
  std::vector<Dot> lowered;
  std::vector<Dot> raised;    // ...and then it grew to these.
  bool is_too_large = false;  // It touched more leaves than any watcher needs, so `leaves` is empty.
};

// A peer asks for a change that this replica may be able to make, see Session::ask(). The code of the data
// type decides whether to make it. The peer doesn't wait for an answer.
struct Asked {
  std::string keyspace;
  ActorId asker;                        // The actor for which the peer asks.
  std::string leaf;                     // The object's leaf key with an empty element.
  std::string request;                  // In a format of the data type.
  std::array<std::uint8_t, 16> node{};  // Session::peer_node() of the link that brought the request.
};

// A peer lists keyspaces that this replica doesn't have. Their names come again if another peer lists them,
// or the same peer over a new link.
struct KeyspacesOffered {
  std::vector<std::string> names;  // In the order of the peer's list.
};

// A vote with a proposal, on its way to other voters before its maker's disk has it.
struct EarlyVote {
  std::string keyspace;  // The one with the votes.
  std::string vote;
};

}  // namespace syncline
