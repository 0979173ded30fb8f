#include "net/mesh/roster_talk.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "store/open/peer_link.h"

namespace syncline {
namespace {

// For so many ticks, a node counts as connected after its last link died. The next tick removes it.
constexpr int grace_ticks = 4;
constexpr std::size_t left_max = 256;
// No change has this number, so Roster::news() restarts the list of a peer that was told so far.
constexpr std::uint64_t told_in_vain = UINT64_MAX;

// Peers refuse a list of nodes with anything but short ASCII, and the name of a user may have more.
std::string listed_name(std::string_view name) {
  std::string listed;
  for (const char c : name)
    listed += c > ' ' && c <= '~' ? std::string(1, c) : fmt::format("%{:02X}", static_cast<unsigned char>(c));
  return listed.substr(0, NodeList::text_bytes_max);
}

}  // namespace

RosterTalk::RosterTalk(const Replica& replica, const NodeOptions& options, Topology& topology,
                       const TcpLinks& links)
    : replica_(replica),
      options_(options),
      topology_(topology),
      links_(links),
      roster_(std::make_shared<Roster>(topology.node(), grace_ticks * options.tick_interval)) {
  roster_->set_own_tags(options.tags);
  if (!topology_.is_device()) list_self(topology_.node());
}

void RosterTalk::list_self(const NodeId& hub) {
  const NodeId& self = topology_.node();
  const NodeList::Entry entry{
      .node = self, .hub = hub, .name = listed_name(links_.own_name()), .address = topology_.address()};
  roster_->hear(self, {.present = {entry}}, now());
}

NodeList::Entry RosterTalk::entry_of(const LinkPeer& peer) const {
  const auto tags = peer_tags_.find(peer.link);
  return {.node = *peer.node,
          .hub = peer.is_device() ? topology_.node() : *peer.node,
          .name = peer.proof ? listed_name(peer.proof->name) : std::string(),
          .address = peer.address,
          .tags = tags == peer_tags_.end() ? NodeList::Tags() : tags->second};
}

void RosterTalk::handle_admitted(TcpLink& link) {
  const LinkPeer& peer = link.peer();
  std::erase_if(left_, [&](const NodeId& left) { return on_same_store(left, *peer.node); });
  tell_tags(link);
  if (peer.is_device()) return;  // It counts when it has chosen its feed.
  roster_->doubt(*peer.node, now());
  roster_->hear(*peer.node, {.present = {entry_of(peer)}}, now());
  if (topology_.is_device()) return;
  if (!left_.empty())
    with_session(link.replication(), &Session::send_node_list, {.left = {left_.begin(), left_.end()}});
  tell(link, told_[peer.link]);
}

void RosterTalk::handle_active_hub(TcpLink& hub) {
  if (std::exchange(active_, hub.peer().link) == hub.peer().link) return;
  list_self(*hub.peer().node);
  if (!options_.watch_nodes) return;
  with_session(hub.replication(), &Session::send_node_list, {.asks = true});
  hub.send_frames();  // The list of the former hub counts only a little longer.
}

void RosterTalk::handle_event(const LinkPeer& peer, const Feed& feed) {
  if (!peer.is_device() || topology_.is_device()) return;
  if (feed.kind == Feed::Kind::all) {
    roster_->hear(topology_.node(), {.present = {entry_of(peer)}}, now());
  } else {
    roster_->doubt_device(*peer.node, now());  // Its other hub lists it soon, so it only moves.
  }
}

// Devices only ask, and tell their tags. Hubs send their own devices to a hub, and all nodes to a device.
void RosterTalk::handle_event(TcpLink& link, const NodeList& list) {
  const LinkPeer& peer = link.peer();
  handle_tags(peer, list.tags);
  if (const auto told = told_.find(peer.link); list.asks && told != told_.end()) {
    told->second = told_in_vain;  // It gets the whole list again, at the next tick.
    return;
  }
  if (peer.is_device()) {
    if (list.asks && peer.may_see_nodes()) tell(link, told_[peer.link]);
    return;
  }
  const auto is_its_device = [&](const NodeList::Entry& each) {
    return each.hub == *peer.node && each.node != *peer.node;
  };
  if (ties_.contains(peer.link)) {
    NodeList corrected = list;
    // A hub that listens on all interfaces doesn't know its own address.
    for (NodeList::Entry& each : corrected.present)
      if (each.node == *peer.node) each.address = peer.address;
    roster_->hear(*peer.node, corrected, now());
  } else if (topology_.is_device() || std::ranges::all_of(list.present, is_its_device)) {
    roster_->hear(*peer.node, list, now());
  }
  if (!peer.may_list_hubs()) return;
  for (const NodeId& node : list.left)
    if (topology_.fleet().is_on() && !links_.peers().lead_to(node) && !has_left(node))
      note_departure(node, false);
  for (const NodeId& node : list.left)
    if (!links_.peers().lead_to(node)) forget(node);
}

// Anybody may be able to sign up as a user, and could then pose as an instance of a service.
void RosterTalk::handle_tags(const LinkPeer& peer, const NodeList::Tags& tags) {
  if (tags.revision == 0 || !peer.may_see_nodes()) return;
  peer_tags_[peer.link] = tags;  // On a link in reserve, the peer is listed only later.
  NodeList::Entry entry = entry_of(peer);
  entry.tags = tags;
  roster_->hear_tags(peer.is_device() ? topology_.node() : *peer.node, entry);
}

void RosterTalk::handle_event(const LinkPeer& peer, const PeerLeft&) {
  const NodeId& by = peer.is_device() ? topology_.node() : *peer.node;
  roster_->hear(by, {.gone = {*peer.node}}, now());
  if (!peer.is_device() && topology_.fleet().is_on()) note_departure(*peer.node, true);
  if (!peer.is_device()) forget(*peer.node);
}

bool RosterTalk::has_left(const NodeId& node) const {
  return std::ranges::any_of(left_,
                             [&](const NodeId& each) { return each.back() == node.back() && each == node; });
}

// Hubs without a link to that one would otherwise miss it, and count it against their majority.
void RosterTalk::note_departure(const NodeId& node, bool is_first_hand) {
  roster_->remove(node);
  departures_.push_back({node, is_first_hand});
  ++departures_end_;
  if (departures_.size() > NodeList::nodes_max) departures_.pop_front();
}

// ---- a cluster with relays ----

bool RosterTalk::set_tie(TcpLink& link, LinkPace::Peer role) {
  using enum LinkPace::Peer;
  const LinkPeer& peer = link.peer();
  Tie& tie = ties_.try_emplace(peer.link, Tie{*peer.node, other, departures_end_}).first->second;
  const LinkPace::Peer before = std::exchange(tie.role, role);
  if (before == role) return false;
  follow_ties(*peer.node);
  // This end has put the peer's list in doubt, but the peer may not have noticed the time in reserve.
  if (before == reserve) with_session(link.replication(), &Session::send_node_list, {.asks = true});
  told_[peer.link] = told_in_vain;
  if (role == reserve) with_session(link.replication(), &Session::send_node_list, {.restarts = true});
  tell(link, told_[peer.link]);
  return true;
}

// A link in reserve outlasts a frozen peer for long, so it lists nobody.
void RosterTalk::follow_ties(const NodeId& node) {
  bool is_follower = false;
  const LinkPeer* speaking = nullptr;
  const std::vector<const LinkPeer*> peers = links_.peers().of(node);
  for (const LinkPeer* const peer : peers) {
    const auto tie = ties_.find(peer->link);
    const LinkPace::Peer role = tie == ties_.end() ? LinkPace::Peer::other : tie->second.role;
    is_follower = is_follower || role == LinkPace::Peer::follower;
    if (peer->admitted && role != LinkPace::Peer::reserve) speaking = peer;
  }
  roster_->set_follower(node, is_follower, now());
  if (!topology_.fleet().is_on() || peers.empty() || has_left(node)) return;
  speaking != nullptr ? roster_->hear(node, {.present = {entry_of(*speaking)}}, now())
                      : roster_->doubt(node, now());
}

// Relays tell each other what they know first-hand, and their followers everything. So no news can circle.
bool RosterTalk::tell_departures(TcpLink& link, Tie& tie) {
  const bool is_follower = tie.role == LinkPace::Peer::follower;
  if (!is_follower && tie.role != LinkPace::Peer::fellow_relay) return false;
  const std::uint64_t missed = departures_end_ - std::exchange(tie.departures_told, departures_end_);
  const auto count = static_cast<std::ptrdiff_t>(std::min<std::uint64_t>(missed, departures_.size()));
  NodeList news;
  for (auto each = departures_.end() - count; each != departures_.end(); ++each)
    if (is_follower || each->is_first_hand) news.left.push_back(each->node);
  if (!news.left.empty()) with_session(link.replication(), &Session::send_node_list, news);
  return !news.left.empty();
}

bool RosterTalk::tell_topology(Roster::Milliseconds loop_time) {
  if (!topology_.fleet().is_on()) return false;
  bool has_news = false;
  std::set<NodeId> gone;
  for (const NodeList& news : roster_->news(Roster::Part::all, topology_told_, now())) {
    if (news.restarts)
      for (const auto& [node, _] : topology_.fleet().listed()) gone.insert(node);
    gone.insert(news.gone.begin(), news.gone.end());
    for (const NodeList::Entry& each : news.present) {
      if (each.hub != each.node || has_left(each.node)) continue;
      gone.erase(each.node);
      has_news = topology_.handle_listed_hub(each.node, each.address, loop_time) || has_news;
    }
  }
  for (const NodeId& node : gone) has_news = topology_.handle_unlisted_hub(node, loop_time) || has_news;
  return has_news;
}

// ---- the end of links ----

void RosterTalk::forget(const NodeId& node) {
  topology_.handle_left(node);
  // Each peer names all that it knows of, and nearly all ids differ in their last byte.
  std::erase_if(left_, [&](const NodeId& each) { return each.back() == node.back() && each == node; });
  left_.push_back(node);
  if (left_.size() > left_max) left_.pop_front();
}

void RosterTalk::forget_link(std::uint64_t link) {
  told_.erase(link);
  tags_told_.erase(link);
  peer_tags_.erase(link);
}

void RosterTalk::handle_ended(const LinkPeer& peer, std::chrono::milliseconds silence) {
  forget_link(peer.link);
  ties_.erase(peer.link);
  if (peer.admitted && !peer.is_device() && !topology_.is_device()) follow_ties(*peer.node);
  if (!peer.admitted || (peer.is_device() && links_.peers().lead_to(*peer.node))) return;
  // A second link to a hub has put its list in doubt, but the hub may have closed that link unused.
  for (const LinkPeer* const other : links_.peers().of(*peer.node)) {
    if (!other->admitted || other->is_device()) continue;
    if (!topology_.is_device())
      return with_session(links_.at(other->link).replication(), &Session::send_node_list, {.asks = true});
    if (options_.watch_nodes) active_.reset();  // So handle_active_hub() asks again.
    return;
  }
  // A hub's silence says nothing about the other nodes, and this device's next hub needs time to list them.
  if (topology_.is_device() && !peer.is_device()) roster_->doubt_list(*peer.node, now());
  const auto since = now() - silence;
  peer.is_device() ? roster_->doubt_device(*peer.node, since) : roster_->doubt(*peer.node, since);
  if (active_ == peer.link) roster_->doubt_device(topology_.node(), now());
}

void RosterTalk::tell_tags() {
  owes_tags_ = false;
  for (TcpLink* link : links_.open())
    if (!link->ended() && link->peer().admitted && tell_tags(*link)) link->send_frames();
}

// Like tell(), it lets nothing queue up for a peer that doesn't read.
bool RosterTalk::tell_tags(TcpLink& link) {
  if (!link.peer().may_see_nodes()) return false;
  const auto before = tags_told_.find(link.peer().link);
  std::uint64_t told = before == tags_told_.end() ? 0 : before->second;
  const std::optional<NodeList> tags = roster_->own_tags(told);
  if (!tags) return false;
  if (before != tags_told_.end() && link.gauges()->write_queue_bytes > 0) {
    owes_tags_ = true;
    return false;
  }
  with_session(link.replication(), &Session::send_node_list, *tags);
  tags_told_[link.peer().link] = told;
  return true;
}

void RosterTalk::tell_all() {
  roster_->expire(now());
  if (owes_tags_) tell_tags();
  std::vector<TcpLink*> ready;
  for (auto& [number, told] : told_)
    if (tell(links_.at(number), told)) ready.push_back(&links_.at(number));
  for (TcpLink* link : ready) link->send_frames();  // May end the link, and so change `told_`.
}

// A peer that doesn't read gets no more. It hears of everything later, so nothing queues up for it.
bool RosterTalk::tell(TcpLink& link, Told& told) {
  using enum LinkPace::Peer;
  if (link.gauges()->write_queue_bytes > 0) return false;
  const auto tie = ties_.find(link.peer().link);
  const LinkPace::Peer role = tie == ties_.end() ? other : tie->second.role;
  if (role == reserve) return false;
  const bool has_departures = tie != ties_.end() && tell_departures(link, tie->second);
  const Roster::Part part = link.peer().is_device() || role == follower ? Roster::Part::all
                            : role == fellow_relay                      ? Roster::Part::below
                                                                        : Roster::Part::own_devices;
  const auto news = roster_->news(part, told, now());
  for (const NodeList& each : news) with_session(link.replication(), &Session::send_node_list, each);
  return has_departures || !news.empty();
}

void RosterTalk::report() {
  for (const NodeEvent& event : roster_->take_events())
    if (options_.on_node) options_.on_node(event);
}

}  // namespace syncline
