// Shows the guests of a node (guest_link.h) wherever its other devices show: in the log, on the Board, and in
// the Roster.
//
// Use this class on the loop's thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>

#include "net/mesh/reporter.h"
#include "net/mesh/roster_talk.h"

namespace syncline {

class Guests {
 public:
  struct Guest {
    LinkPeer peer;
    std::shared_ptr<Replica::Link> link;  // Null if the peer never logged in.
    std::shared_ptr<LinkGauges> gauges;
    std::function<void()> wake{};

    LinkView view() const { return {peer, link, gauges}; }
  };

  // Both arguments must outlive this object.
  Guests(Reporter& reporter, RosterTalk& roster) : reporter_(reporter), roster_(roster) {}

  void handle_admitted(const Guest& guest);
  void handle_event(std::uint64_t link, const SessionEvent& event);
  // Also takes a guest that was never admitted.
  void handle_ended(const Guest& guest, const Error& reason);
  // Makes all guests look at their access, at adoptions and at this node's tags.
  void wake() const {
    for (const auto& [_, guest] : admitted_) guest.wake();
  }
  // Takes all guests off the Board, because the node stops.
  void close();

 private:
  Reporter& reporter_;
  RosterTalk& roster_;
  std::map<std::uint64_t, Guest> admitted_;  // By the numbers of their links.
  std::multiset<NodeId> nodes_;              // A device may be back before its old link has ended.
};

}  // namespace syncline
