// Keeps the Roster up to date: reports the links of this node to it, and exchanges lists with other nodes.
//
// A hub sends its own devices to all other hubs, and all nodes to those of its devices that ask. It gathers
// changes for a tick, so a thousand devices that come or go at once make one message for each peer.
// Each node sends its own tags to all its peers at once. The device of a user neither gets nor gives tags.
//
// In a cluster with relays, the sender alone decides which part of its list a hub gets. It restarts the list
// whenever that part changes, and the receiver takes all that comes. So no message is lost to a race of
// roles.
//
// Use this class on the loop's thread only.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>

#include "net/mesh/links.h"
#include "net/peers/roster.h"
#include "net/peers/topology.h"

namespace syncline {

class RosterTalk {
 public:
  // All arguments must outlive this object.
  RosterTalk(const Replica& replica, const NodeOptions& options, Topology& topology, const TcpLinks& links);
  ~RosterTalk() { roster_->clear(); }
  RosterTalk(const RosterTalk&) = delete;
  RosterTalk& operator=(const RosterTalk&) = delete;

  // Other threads may keep it longer than this object.
  const std::shared_ptr<Roster>& roster() const { return roster_; }

  void handle_admitted(TcpLink& link);
  // This node is a device, and this hub sends it all changes from now on.
  void handle_active_hub(TcpLink& hub);
  // The peer has chosen a feed, sent its lists, or left the cluster for good.
  void handle_event(const LinkPeer& peer, const Feed& feed);
  void handle_event(TcpLink& link, const NodeList& list);
  void handle_event(const LinkPeer& peer, const PeerLeft& left);
  void handle_tags(const LinkPeer& peer, const NodeList::Tags& tags);
  // `silence` is how long the link was dead before it ended.
  void handle_ended(const LinkPeer& peer, std::chrono::milliseconds silence = {});
  // Like handle_ended(), if another link to the peer goes on.
  void forget_link(std::uint64_t link);

  // Sets what a hub that takes part in the choice of relays is to this one. Returns whether that is news.
  // Then the link may have frames to send.
  bool set_tie(TcpLink& link, LinkPace::Peer role);
  // Tells the topology which hubs are listed, once the cluster has had relays. Returns whether there was
  // news.
  bool tell_topology(Roster::Milliseconds loop_time);

  // Sends this node's tags to the peers that lack them. Call it after Roster::set_own_tags().
  void tell_tags();
  // Sends what changed to each peer that gets lists. Call it once a tick.
  void tell_all();
  // Calls NodeOptions::on_node for what happened since the last call.
  void report();

 private:
  // How far a peer was told; see Roster::news().
  using Told = std::optional<std::uint64_t>;
  struct Tie {
    NodeId node{};
    LinkPace::Peer role = LinkPace::Peer::other;
    std::uint64_t departures_told = 0;
  };
  // A hub that has left for good.
  struct Departed {
    NodeId node{};
    bool is_first_hand = false;
  };

  Roster::Milliseconds now() const { return replica_.now().monotonic; }
  void list_self(const NodeId& hub);
  NodeList::Entry entry_of(const LinkPeer& peer) const;
  // Returns whether there was something to tell. Then the link has frames to send.
  bool tell(TcpLink& link, Told& told);
  bool tell_tags(TcpLink& link);
  bool tell_departures(TcpLink& link, Tie& tie);
  void forget(const NodeId& node);
  bool has_left(const NodeId& node) const;
  void note_departure(const NodeId& node, bool is_first_hand);
  void follow_ties(const NodeId& node);

  const Replica& replica_;
  const NodeOptions& options_;
  Topology& topology_;
  const TcpLinks& links_;
  const std::shared_ptr<Roster> roster_;
  std::map<std::uint64_t, Told> told_;   // The peers that get lists, by the numbers of their links.
  std::optional<std::uint64_t> active_;  // The link to the hub that sends this device all changes.
  std::deque<NodeId> left_;              // The last nodes that left for good. New hubs hear of them.
  // By the numbers of the links: the revision of this node's tags that a peer has, and the peer's tags.
  std::map<std::uint64_t, std::uint64_t> tags_told_;
  std::map<std::uint64_t, NodeList::Tags> peer_tags_;
  bool owes_tags_ = false;  // A peer that doesn't read may lack this node's tags.

  std::map<std::uint64_t, Tie> ties_;  // By the numbers of the links.
  Told topology_told_;
  std::deque<Departed> departures_;   // The last ones, for relays and followers.
  std::uint64_t departures_end_ = 0;  // How many there were in all.
};

}  // namespace syncline
