// What a server beside a node needs to bring devices to it.
//
// Internal to net/ and service/. Any thread may use it, also after the node has stopped.
#pragma once

#include <functional>
#include <memory>

#include "net/admission/admission.h"
#include "sync/tuning.h"

namespace syncline {

class Board;
class Guests;
class Roster;

struct Entrance {
  // Like Node::start(), for a server that may check the names of devices itself. So it leaves
  // check_rules_bind() to the caller. With `serves_machine`, a node without credentials takes peers of all
  // accounts.
  static Result<Node> start_node(Replica& replica, NodeOptions options, bool serves_machine = false);
  // The result lives as long as the node.
  static const Entrance& of(const Node& node);

  std::shared_ptr<PeerAdmission> admission;
  std::shared_ptr<Board> board;
  std::shared_ptr<const Roster> roster;
  SessionSetup session;  // For the link of a guest.
  // Runs a function on the node's thread, unless the node stops first.
  std::function<void(std::function<void(Guests&)>)> post;
  bool is_device = false;  // The node itself is one.
  // Links to the hubs that are apart, so that Replica::offered() has their keyspaces for a few ticks. Waits
  // for their lists, for two ticks at most.
  std::function<void()> visit_hubs;
};

}  // namespace syncline
