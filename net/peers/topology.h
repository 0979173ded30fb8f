// Decides which links a node has: which addresses it dials, which connections it accepts, and which of two
// links to one peer it keeps.
//
// The topology only decides. It has no socket and no clock; all times are from one monotonic clock. Mesh
// reports to it what happened, and does what it decides.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "net/node.h"
#include "net/peers/address_book.h"
#include "net/peers/balancers.h"
#include "net/peers/failed_handshakes.h"
#include "net/peers/fleet_view.h"
#include "net/peers/hub_needs.h"
#include "net/peers/hub_ranking.h"
#include "net/peers/link_peers.h"
#include "net/peers/met_hubs.h"
#include "net/peers/refused_links.h"
#include "net/peers/seed_names.h"
#include "net/peers/slow_lookups.h"
#include "net/tcp/link_error.h"
#include "store/health/surroundings.h"
#include "sync/link/hub_choice.h"

namespace syncline {

class Topology {
 public:
  using Milliseconds = std::chrono::milliseconds;
  // Hubs that are apart meet again after so many ticks at most, in case only one of them can dial the other.
  // A joined hub comes sooner, because it knows no address after the loss of its store.
  static constexpr int revisit_ticks = 3'600;
  static constexpr int revisit_joined_ticks = 300;
  // A hub resolves each joined name again after so many ticks, and sooner while it is alone or misses a
  // record.
  static constexpr int resolve_ticks = 30;
  static constexpr int resolve_soon_ticks = 3;

  // `node` and `address` are those of this node. The address is empty if it can't be dialled. `options` must
  // outlive the topology. `port` is the one on which the node listens.
  Topology(const NodeId& node, std::string address, const NodeOptions& options, std::uint16_t port = 0);

  // Returns whether this node is a device, which only dials, and keeps two links to each group of hubs.
  bool is_device() const { return !options_.attach.empty(); }
  const NodeId& node() const { return node_; }
  const std::string& address() const { return address_; }
  // Returns whether there are other hubs that aren't apart, though perhaps without a link.
  bool knows_hubs() const;

  // Adds an address to dial, like NodeOptions::join.
  void join(const std::string& address, Milliseconds now) { add(address, true, now); }
  // Adds the addresses of hubs that a device may choose from, like NodeOptions::attach.
  void attach(const std::vector<std::string>& hubs, Milliseconds now);
  // Adds the addresses that a peer sent, if they are well-formed and the book has room.
  void learn(const std::vector<std::string>& addresses, Milliseconds now);
  // Like learn(), for hubs that hold these prefixes. A linked hub's own word counts instead.
  void learn_group(const std::vector<std::string>& addresses, const KeyspacePrefixes& prefixes,
                   const LinkPeers& links, Milliseconds now);
  // Sets what this node holds itself. Call it before it learns of others.
  void hold(KeyspacePrefixes prefixes) { held_ = std::move(prefixes); }
  const KeyspacePrefixes& held() const { return held_; }
  // Replaces the addresses with which this node has no link. If one is no longer among them, all addresses
  // are dialled soon.
  void block(std::set<std::string> addresses, Milliseconds now);
  bool is_blocked(const LinkPeer& peer) const;

  struct Dials {
    std::vector<std::string> due;      // To dial now.
    std::optional<Milliseconds> next;  // When the next address is due, if there is one.
  };
  // Returns what to dial. Dial all of it, and report each end to handle_dialled().
  Dials take_due(const LinkPeers& links, Milliseconds now);
  // Takes what a name that is being dialled has resolved to. Returns false if that ends the dial.
  bool handle_resolved(const std::string& name, std::vector<std::string> records, const LinkPeers& links,
                       Milliseconds now);
  // For a device: puts the records of a name that is being dialled into the order in which it tries them.
  void arrange(const std::string& name, DialOrder& records, const LinkPeers& links, Milliseconds now);
  // Records that dialling ended, or was cancelled.
  void handle_dialled(const std::string& address);
  void handle_dial_failure(const std::string& address, const LinkError& reason, Milliseconds now);

  // Returns whether a connection from this address may start a handshake. `closing` counts the sockets of
  // ended links that aren't closed yet.
  bool has_room_for(const sockaddr_storage& remote, const LinkPeers& links, std::size_t closing) const;
  // Returns whether so many handshakes have failed that this address must wait.
  bool must_wait(const sockaddr_storage& remote, Milliseconds now) const {
    return !failed_.allow(host_of(remote), now);
  }
  // Records that the peer's greeting arrived. Returns why this node doesn't want the link, or nothing.
  std::optional<std::string> handle_greeted(const LinkPeer& peer, Milliseconds now);
  enum class Surplus { none, older, newer };
  // Returns which of two links is one too many, because both lead to the same node. `newer` was greeted last.
  Surplus surplus(const LinkPeer& older, const LinkPeer& newer) const;
  // Returns the numbers of the links to close, because they lead to the node that has just greeted. The
  // newcomer's own link may be the last of them.
  std::vector<std::uint64_t> duplicates(const LinkPeer& newcomer, const LinkPeers& links) const;
  // Records that a hub's first list has arrived. Ask is_overfull() again then.
  void handle_listed(const LinkPeer& hub, Milliseconds now);
  // Returns whether there are more peers of the newcomer's kind than allowed. The hubs of this node's own
  // groups are a kind of their own. PeerAdmission counts the devices.
  bool is_overfull(const LinkPeer& newcomer, const LinkPeers& links) const;
  // For a device: returns what a hub is to it. In each group, the one with the older link sends all
  // changes, unless prefer() named the other.
  PeerState::Role role_of(const LinkPeer& peer, const LinkPeers& links) const;
  void prefer(const LinkPeer& hub) { needs_.prefer(hub); }
  HubNeeds& needs() { return needs_; }
  // For a device: see Node::is_attaching().
  bool is_attaching(const LinkPeers& links) const;
  HubChoice& hub_choice() { return hub_choice_; }
  HubRanking& ranking() { return ranking_; }
  // For a device: returns the hubs without a link that it could switch to, the best first.
  HubNeeds::Candidates spare_hubs(const LinkPeers& links, Milliseconds now);
  // For a device: makes all other hubs due before this one. Returns false if it knows none without a link.
  bool put_last(const LinkPeer& hub, const std::string& reason, const LinkPeers& links, Milliseconds now);
  // Returns the addresses of other peers, to send to this one.
  std::vector<std::string> addresses_for(const LinkPeer& peer, const LinkPeers& links) const;
  // Records that a link ended because of its peer. `links` are those that are left.
  void handle_failure(const LinkPeer& peer, const LinkError& reason, const LinkPeers& links,
                      Milliseconds now);

  // From now on, dials absent hubs four times a tick, and resolves joined names at each tick.
  void hurry() { is_hurried_ = true; }
  // Doesn't dial the address for this long, because its server has asked for that.
  void postpone(const std::string& address, Milliseconds pause, Milliseconds now);

  // Records the end of a visit; see HubVisits.
  void part_from(const LinkPeer& hub, Milliseconds now);
  bool is_apart(const std::string& address) const;
  // Returns whether a visit is due, and has neither brought the hub's list nor failed.
  bool owes_visit(Milliseconds now) const;
  Surroundings surroundings(const LinkPeers& links) const;
  // Returns them as they are before the first dial.
  Surroundings first_surroundings() const;

  // Records that the replica has its cluster's data. Until then, a hub notes refusals, and with
  // NodeOptions::bootstrap_after it dials and resolves more often.
  void handle_settled() { is_joining_ = false; }
  bool is_joining() const { return is_joining_; }
  // Records whether the replica has found a hub with data. Until it has, a hub dials balancers more often.
  // Returns whether that is news.
  bool set_loading(bool is_loading) { return std::exchange(is_loading_, is_loading) != is_loading; }
  // Takes over the doubts of a hub from which the replica has loaded. Call forget_absent() afterwards.
  void inherit(const HubDoubts& told, Milliseconds now);

  // Records that a hub has said goodbye for good.
  void handle_left(const NodeId& node);
  // Like AddressBook::forget().
  bool forget(const std::string& address);
  // Like forget(), but goes on dialling the joined address, because a new hub there may know of no other.
  // Returns whether anything has changed.
  bool stop_missing(const std::string& address, Milliseconds now);
  // Forgets what NodeOptions::forget_after allows. Returns whether there was any. Call it every second or so.
  bool forget_absent(const LinkPeers& links, Milliseconds now);
  // Call it before surroundings(), so that a hub that it has shown as ended doesn't count again.
  void note_ended_hubs(const LinkPeers& links) { met_.note_signs(view_of(links)); }
  // Returns whether the hub at this address is ephemeral, or is unknown in a cluster with such hubs.
  bool may_vanish(const std::string& address) const;

  // Returns whether this hub reaches at most half of all, in a cluster with ephemeral hubs.
  bool is_cut_off(const LinkPeers& links) const { return is_cut_off(view_of(links)); }

  // ---- a cluster with relays; each bool says whether the addresses or the count of hubs have changed ----
  const FleetView& fleet() const { return fleet_; }
  bool follow(FleetPlan plan, const LinkPeers& links, Milliseconds now);
  // Record that a hub has appeared in the list of nodes, or has dropped out. Call them once fleet() is on.
  bool handle_listed_hub(const NodeId& node, const std::string& address, Milliseconds now);
  bool handle_unlisted_hub(const NodeId& node, Milliseconds now);
  // Records the end of a link that neither hub needed, or for which the peer had no room.
  void handle_parted(const LinkPeer& hub, bool was_full, Milliseconds now);

  // Returns the peers without a link, as Node::peers() shows them. Each store stands once, with its last
  // address.
  std::vector<PeerState> unlinked(const LinkPeers& links) const;
  // Sets the state's error to why the last dial or link to its address ended, if one did.
  void add_last_error(PeerState& state) const;

  AddressBook& book() { return book_; }
  const AddressBook& book() const { return book_; }

 private:
  void add(const std::string& address, bool joined, Milliseconds now);
  // Returns whether a link to this address, or to the node behind it, exists.
  static bool has_tenant(const AddressBook::Entry& entry, const LinkPeers& links);
  static bool is_linked(const std::string& address, const AddressBook::Entry& entry, const LinkPeers& links);
  bool is_former(const AddressBook::Entry& entry, const LinkPeers& links) const;
  bool is_kin(const std::optional<KeyspacePrefixes>& prefixes) const;
  bool may_dial(const std::string& address, const AddressBook::Entry& entry, const LinkPeers& links) const;
  void meet(const std::string& address, const LinkPeer& peer, bool reached, Milliseconds now);
  // topology_seeds.cc
  void note_answer(const LinkPeer& peer, Milliseconds now);
  void add_due_balancers(Dials& dials, const LinkPeers& links, Milliseconds now);
  std::optional<RefusedLink> refusal(const LinkPeers& links) const;
  bool needs_no_link(const std::string& address, const LinkPeers& links) const;
  bool is_vacated(const std::string& address, const AddressBook::Entry& entry) const;
  bool has_answered(const std::string& address, const LinkPeers& links) const;
  bool reaches_all(const std::string& name, const LinkPeers& links) const;
  MetHubs::View view_of(const LinkPeers& links) const;
  bool is_looking() const { return is_joining_ && options_.bootstrap_after; }
  bool add_missed(const MissedHub& hub, const NodeId& node, Milliseconds now);
  HubDoubts doubts(const MetHubs::View& view, bool is_cut_off) const;
  void add_due_lookups(Dials& dials, const LinkPeers& links, Milliseconds now);
  bool holds_dial(const std::string& address, const AddressBook::Entry& entry) const;
  void put_in_order(HubNeeds::Candidates& due, const LinkPeers& links, Milliseconds now) const;
  void note_failure(const std::string& address, const LinkPeer& peer, const LinkError& reason,
                    const LinkPeers& links, Milliseconds now);
  bool is_cut_off(const MetHubs::View& view) const;
  // topology_fleet.cc
  void note_lasting_relays(Milliseconds now);
  bool is_listed(const std::string& address, const AddressBook::Entry& entry) const;
  bool forget_listed(const LinkPeers& links, Milliseconds now);
  bool is_served_by_relays(const std::string& address, const AddressBook::Entry& entry) const;
  bool names_many_hubs() const;
  void ration_visits(HubNeeds::Candidates& due, Dials& dials, Milliseconds now);

  const NodeId node_;
  const std::string address_;
  const std::uint16_t port_;
  const NodeOptions& options_;
  AddressBook book_;
  std::set<std::string> blocked_;
  SeedNames names_;
  std::set<std::string> refreshing_;  // Names whose running dial is only a lookup.
  std::set<std::string> unresolved_;  // Joined names whose name server has failed at the last lookup.
  SlowLookups slow_;
  Balancers balancers_;
  bool is_joining_;
  bool is_loading_ = true;
  RefusedLinks refused_;
  MetHubs met_;
  bool has_met_ephemeral_ = false;
  bool is_hurried_ = false;
  FailedHandshakes failed_;
  HubChoice hub_choice_;
  HubRanking ranking_;
  KeyspacePrefixes held_;
  HubNeeds needs_;
  FleetView fleet_;
  bool has_named_many_ = false;  // names_many_hubs() has been true.
};

}  // namespace syncline
