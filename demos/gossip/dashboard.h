// The dashboard of --web. It needs all of the daemon, which takes long to build. So only the program
// gossip_web has it, and gossip hands over to that.
#pragma once

#include <syncline/net.h>

#include <memory>
#include <string>

namespace gossip {

struct RunningNode {
  std::shared_ptr<syncline::Node> node;
  std::string dashboard;  // Its URL, or nothing.
};

// Null unless the program has dashboard.cc.
inline syncline::Result<RunningNode> (*start_with_dashboard)(syncline::Replica&,
                                                             const syncline::NodeOptions&) = nullptr;

}  // namespace gossip
