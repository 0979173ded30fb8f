// Tells the Topology what hubs hold and what a device wishes for, and passes on what hubs hold to other
// nodes.
//
// Use this class on the loop's thread only.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "net/mesh/links.h"
#include "net/peers/topology.h"

namespace syncline {

class GroupTalk {
 public:
  using Milliseconds = std::chrono::milliseconds;

  // All arguments must outlive this object.
  GroupTalk(const Replica& replica, const NodeOptions& options, Topology& topology, const TcpLinks& links);

  // Sends the peer the addresses of other hubs, with what they hold.
  void handle_admitted(TcpLink& link);
  void handle_ended(const LinkPeer& peer);
  void learn(const PeersLearned& learned, Milliseconds now);
  // Returns a link to a hub whose first list has arrived, once, or null.
  TcpLink* take_listed(Milliseconds now);
  // Tells the devices of this node, and the other hubs of its group, what this hub holds.
  void introduce(const LinkPeer& hub);

  // ---- on a device ----
  // Works out the needs again if they may have changed. Returns whether it did. With many keyspaces, it does
  // so less often.
  bool survey(Milliseconds now);

  struct Review {
    std::vector<TcpLink*> taking_over;  // Reserve hubs whose active hub is late.
    TcpLink* refusing = nullptr;  // A reserve hub that refuses the device, as the rest of its group does.
    TcpLink* needless = nullptr;
  };
  // Returns what to change about the device's hubs. Call it once a tick.
  Review review(Milliseconds now);

 private:
  using Pair = std::pair<std::uint64_t, std::uint64_t>;  // The numbers of two links, the smaller one first.

  std::uint64_t revision() const;
  HubNeeds::Wishes wishes() const;
  std::vector<std::pair<TcpLink*, TcpLink*>> active_and_reserve() const;
  TcpLink* find_refusing() const;

  const Replica& replica_;
  const NodeOptions& options_;
  Topology& topology_;
  const TcpLinks& links_;
  std::set<std::uint64_t> unlisted_;  // Links to hubs whose first list hasn't arrived.

  bool must_survey_ = true;     // Links or prefixes have changed.
  std::uint64_t revision_ = 0;  // Of the lists at the last survey.
  Milliseconds surveyed_at_{0};
  Milliseconds rests_until_{0};  // Changes of the lists wait until then.
  std::map<Pair, HubChoice> choices_;
};

}  // namespace syncline
