#include "net/mesh/relay_talk.h"

#include <algorithm>
#include <utility>

#include "net/peers/relay_switch.h"
#include "net/peers/tuning.h"
#include "store/expiry/deadlines.h"
#include "store/open/peer_link.h"

namespace syncline {
namespace {

// Links between relays end their rounds so much sooner, so that a change needs one round for both hops.
constexpr std::chrono::milliseconds lead_between_relays{20};
constexpr int tick_factor_max = 4;

}  // namespace

bool RelayTalk::takes_part(const Replica& replica, const NodeOptions& options, const Topology& topology) {
  return are_relays_enabled() && !topology.is_device() && !topology.address().empty() &&
         options.keyspaces.empty() && KeyspacePrefixes(replica.held_prefixes()).covers("");
}

RelayTalk::RelayTalk(Replica& replica, const NodeOptions& options, Topology& topology, const TcpLinks& links,
                     RosterTalk& roster)
    : replica_(replica),
      options_(options),
      topology_(topology),
      links_(links),
      roster_(roster),
      choice_(topology.node(), !options.ephemeral, tuning_of(options).seed) {}

// ---- events ----

void RelayTalk::handle_listed(TcpLink& link, Milliseconds now) {
  const LinkPeer& peer = link.peer();
  has_news_ = true;
  // A hub that a policy limits can't pass on all changes.
  const bool can_relay = !peer.address.empty() && peer.address.size() <= RelayNote::address_bytes_max &&
                         !(peer.proof && peer.proof->rules.is_limited());
  const bool is_outsider = !can_relay || !link.serves_relays();
  choice_.handle_linked(peer.link, {.node = *peer.node, .address = can_relay ? peer.address : std::string()},
                        is_outsider, !peer.is_ephemeral, now);
  if (!is_outsider) return link.begin_notes();
  if (!topology_.fleet().plan().has_relays()) return;
  // It keeps a full mesh, and lists only the hubs to which it has a link.
  std::vector<std::string> addresses;
  for (const auto& [node, address] : topology_.fleet().listed()) {
    if (node != topology_.node() && node != peer.node && addresses.size() < options_.peers_max)
      addresses.push_back(address);
  }
  with_session(link.replication(), &Session::send_addresses, std::move(addresses));
  link.send_frames();
}

void RelayTalk::handle_note(const LinkPeer& peer, RelayNote note) {
  choice_.handle_note(peer.link, std::move(note));
  has_news_ = true;
}

void RelayTalk::handle_feed(const LinkPeer& peer, const Feed& feed) {
  if (peer.is_device()) return slow_device(links_.at(peer.link));
  choice_.handle_feed(peer.link, feed.kind);
  has_news_ = true;
}

bool RelayTalk::handle_ended(const LinkPeer& peer, Milliseconds now) {
  if (peer.is_device()) return false;
  has_news_ = true;
  // A dial has only succeeded once the hub has sent its first list.
  if (peer.outbound() && !peer.listed && !links_.peers().lead_to(peer.dialled))
    choice_.handle_dial_failure(peer.dialled);
  const RelayChoice::Ending ending = choice_.handle_ended(peer.link);
  if (ending == RelayChoice::Ending::unplanned) return false;
  topology_.handle_parted(peer, ending == RelayChoice::Ending::full, now);
  return true;
}

void RelayTalk::handle_dial_failure(const std::string& address) {
  choice_.handle_dial_failure(address);
  has_news_ = true;
}

void RelayTalk::leave() {
  choice_.leave();
  has_news_ = true;
}

// ---- decisions ----

// A review takes time in proportion to the links, and a large relay has events all the time.
std::optional<RelayTalk::Milliseconds> RelayTalk::due_in() const {
  if (!has_news_) return std::nullopt;
  return Milliseconds(1 + static_cast<Milliseconds::rep>(links_.peers().hubs().size() / 4));
}

RelayChoice::Facts RelayTalk::facts(Milliseconds now) const {
  RelayChoice::Facts all{.now = now, .wall = replica_.now().wall};
  const JoiningState joining =
      topology_.is_joining() ? HealthAdmin(replica_).joining_state() : JoiningState::settled;
  all.is_new = joining != JoiningState::settled;
  all.is_loading = joining == JoiningState::loading;
  if (choice_.is_relay()) all.listed = roster_.roster()->sure_hubs();
  if (choice_.is_relay() && topology_.fleet().is_on()) all.is_cut_off = topology_.is_cut_off(links_.peers());
  for (const auto& [link, hub] : links_.peers().hubs()) {
    if (links_.at(link).is_overdue()) all.silent.insert(link);
    // The choice doesn't know yet that this hub is no instance.
    if (hub->admitted && !hub->listed && !hub->is_ephemeral && all.listed > 1) --all.listed;
  }
  return all;
}

LinkPace RelayTalk::pace_of(const RelayChoice::Tie& tie) const {
  using enum LinkPace::Peer;
  // Each tick must still arrive before the peer has used half of `dead_after`.
  const int slow = static_cast<int>(
      std::clamp<std::int64_t>(options_.dead_after * 2 / 5 / options_.tick_interval, 1, tick_factor_max));
  LinkPace pace{.peer = tie.peer};
  if (tie.peer == reserve) pace.tick_factor = slow * TcpLink::reserve_factor;
  if (!topology_.fleet().plan().has_relays()) return pace;
  pace.grace_for_rounds = 2 * round;
  if (tie.keeps_mesh_pace || tie.peer == other || tie.peer == reserve) return pace;
  pace.tick_factor = slow;
  pace.round = tie.peer == active_relay ? own_round : round;
  if (tie.peer != active_relay) pace.lead = tie.peer == follower ? Milliseconds(0) : lead_between_relays;
  if (tie.carries_own_changes) pace.own_round = own_round;
  return pace;
}

// Otherwise the device and its reserve hub would fetch from each other what is on its way through the relays.
void RelayTalk::slow_device(TcpLink& link) const {
  if (topology_.fleet().is_on()) link.set_pace(Feed::Kind::below, {.grace_for_rounds = 4 * round});
}

void RelayTalk::apply(const RelayChoice::Tie& tie) {
  TcpLink* const link = links_.find(tie.link);  // Sending on one link may have ended another.
  if (link == nullptr) return;
  if (tie.note) link->send_note(*tie.note);
  const bool has_new_pace = link->set_pace(tie.feed, pace_of(tie));
  const bool has_new_list = link->takes_notes() && roster_.set_tie(*link, tie.peer);
  if (tie.note || has_new_pace || has_new_list) link->send_frames();
}

RelayTalk::Review RelayTalk::review(Milliseconds now) {
  has_news_ = false;
  const bool was_relay = choice_.is_relay();
  const bool had_relays = topology_.fleet().is_on();
  RelayChoice::Decision decision = choice_.decide(facts(now));
  if (choice_.is_relay() != was_relay)
    replica_.log(LogLevel::info, was_relay ? "this instance follows relays" : "this instance is a relay");
  Review done{.has_changed = topology_.follow(std::move(decision.plan), links_.peers(), now)};
  done.has_changed = roster_.tell_topology(now) || done.has_changed;
  for (const RelayChoice::Tie& tie : decision.ties) apply(tie);
  if (!had_relays && topology_.fleet().is_on())
    for (TcpLink* const link : links_.open())
      if (link->peer().admitted && link->peer().is_device()) slow_device(*link);
  for (const RelayChoice::Tie& tie : decision.ties)
    if (TcpLink* const link = tie.is_needless ? links_.find(tie.link) : nullptr)
      done.needless.push_back(link);
  return done;
}

// A hub that has just resigned, or whose cluster has shrunk, may still be asked.
void RelayTalk::answer_calls(Milliseconds now) {
  if (!topology_.fleet().is_on()) return;
  const HealthAdmin health(replica_);
  health.look(answers_);
  choice_.handle_demand(health.take_hub_demand(), now);
}

// The mark is the one by which expiry notes that ephemeral hubs use a keyspace. That is true here, and all
// readers and releases skip it. A lasting relay writes none, because its disk would hold up all its links.
std::optional<RelayTalk::Milliseconds> RelayTalk::write_marks() {
  using expiring::ClockMarks;
  if (!choice_.is_relay() || !options_.ephemeral || !topology_.fleet().plan().has_relays())
    return std::nullopt;
  frontiers_.set_relays(choice_.relays());
  const WideFrontiers::Found found = HealthAdmin(replica_).look(frontiers_);
  const auto mark = [](Update& tx) { ClockMarks::write(tx.leaves(), ClockMarks::ephemeral, {}); };
  for (const std::string& name : found.to_mark)  // Without its mark, a keyspace only needs more bytes.
    if (auto keyspace = replica_.find_keyspace(name)) static_cast<void>(keyspace->update(mark));
  if (!found.is_busy) return std::nullopt;
  // Each mark comes just before a round ends: first that to other relays, and then that to the followers.
  constexpr Milliseconds ahead{3};
  const Milliseconds wall = replica_.now().wall;
  const auto until = [&](Milliseconds lead) { return round - (wall + lead + 2 * ahead) % round + ahead; };
  return std::min(until(Milliseconds(0)), until(lead_between_relays));
}

}  // namespace syncline
