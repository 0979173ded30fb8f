#include "service/status/marks.h"

#include <algorithm>

#include "net/admission/entrance.h"
#include "service/status/census.h"
#include "sync/names/names.h"

namespace syncline::service {
namespace {

// One call looks at about so many keyspaces of new links. The other links get their marks in later calls.
constexpr std::size_t marked_at_once_max = 200'000;
// A hub that has sent so many frames since the mark is running, and so could have opened a new keyspace.
constexpr std::uint64_t frames_of_a_live_hub = 3;

bool leads_to_device(const PeerRow& peer) { return peer.state.role == PeerState::Role::device; }

// Returns whether the peer is a hub that may be about to open a keyspace that it doesn't have.
bool may_soon_open(const PeerRow& peer, const std::string& name) {
  const HeldPrefixes& held = peer.state.prefixes;
  const auto covers = [&](const std::string& prefix) { return name.starts_with(prefix); };
  return !leads_to_device(peer) && (!held || std::any_of(held->begin(), held->end(), covers));
}

// Returns whether the peer is a hub whose prefixes are known, and leave out all that this hub holds.
bool holds_only_others(const PeerState& peer, const KeyspacePrefixes& held) {
  return held.is_narrow() && peer.prefixes && !peer.prefixes->empty() &&
         !held.overlaps(KeyspacePrefixes(*peer.prefixes));
}

bool knows_own_group(const Node& node, const KeyspacePrefixes& held) {
  const std::vector<PeerState> peers = node.peers();
  return std::any_of(peers.begin(), peers.end(), [&](const PeerState& peer) {
    return !peer.address.empty() && peer.prefixes && held.overlaps(KeyspacePrefixes(*peer.prefixes));
  });
}

std::vector<std::string> keyspaces_to_mark(const Replica& replica) {
  std::vector<std::string> names = replica.keyspaces();
  std::erase_if(names, has_votes);
  names.emplace_back(members_keyspace);
  return names;
}

}  // namespace

LinkProbe::LinkProbe(const Replica& replica, const PeerRow& peer, std::uint64_t number)
    : number_(number), since_(replica.now().monotonic), frames_(peer.link->metrics().frames_in) {}

bool LinkProbe::is_answered(const Replica& replica, const PeerRow& peer) const {
  constexpr std::chrono::seconds time_to_compare{1};
  if (peer.link->probe(number_) >= number_) return true;
  return replica.now().monotonic >= since_ + time_to_compare &&
         peer.link->metrics().frames_in >= frames_ + frames_of_a_live_hub;
}

LinkMark::LinkMark(Replica& replica, const PeerRow& peer, const std::vector<std::string>& keyspaces,
                   bool is_device)
    : is_own_hub_(is_device && !leads_to_device(peer)),
      since_(replica.now().monotonic),
      frames_(peer.link->metrics().frames_in) {
  for (const std::string& name : keyspaces) {
    std::optional<PeerCopy> copy = peer.link->peer_copy(name);
    // A keyspace that the peer has just brought is shared only once this side has listed it, too.
    if (copy ? copy->equal : !may_soon_open(peer, name) && !peer.link->peer_lists({&name, 1}).front())
      continue;
    if (const auto keyspace = replica.find_keyspace(name)) goals_[name].ours = keyspace->version();
  }
}

bool LinkMark::is_reached(Replica& replica, const PeerRow& peer) {
  const bool had_time = replica.now().monotonic >= since_ + Census::opening_time &&
                        peer.link->metrics().frames_in >= frames_ + frames_of_a_live_hub;
  for (auto goal = goals_.begin(); goal != goals_.end();) {
    const auto keyspace = replica.find_keyspace(goal->first);
    goal =
        !keyspace || is_met(*keyspace, peer, had_time, goal->second) ? goals_.erase(goal) : std::next(goal);
  }
  return goals_.empty();
}

bool LinkMark::is_met(const Keyspace& keyspace, const PeerRow& peer, bool had_time, Goal& goal) const {
  const std::optional<PeerCopy> copy = peer.link->peer_copy(keyspace.name());
  const Delivery delivery = is_own_hub_ ? keyspace.delivery() : Delivery();
  const bool is_refused_there = delivery.state == Delivery::State::refused;
  if (!copy) return is_refused_there || (had_time && delivery.waiting == 0 && peer.link->established());
  if (copy->equal) return true;
  if (!copy->version) return false;
  if (!goal.theirs) goal.theirs = copy->version;
  const Version here = keyspace.version();
  const bool has_sent = copy->version->includes(goal.ours);
  const bool has_received = here.includes(*goal.theirs);
  if (is_refused_there) return has_received;
  if (peer.link->refuses(keyspace.name())) return has_sent;
  // Without later writes, both sides must become equal. Equal versions can hide damaged data.
  Version both = goal.ours;
  both.merge(*goal.theirs);
  return has_sent && has_received && !both.includes(here);
}

bool FirstSync::has_come(Replica& replica, const Node& node) {
  const Entrance& entrance = Entrance::of(node);
  const Surroundings around = entrance.board->surroundings();
  Board::Rows links = entrance.board->links();
  // A hub of another group has no data for this one. It only tells whether this group has other hubs.
  if (const KeyspacePrefixes held(replica.held_prefixes());
      !entrance.is_device && knows_own_group(node, held)) {
    std::erase_if(links, [&](const auto& each) { return holds_only_others(each.second->state, held); });
  } else if (around.is_founder || around.has_parted) {
    return true;
  }
  const std::lock_guard lock(mutex_);
  std::erase_if(hubs_, [&](const auto& each) { return !links.contains(each.first); });
  for (const auto& [number, peer] : links) {
    if (leads_to_device(*peer) || peer->state.state != PeerState::State::connected) continue;
    if (peer->gauges->last_synced_ms >= 0) return true;
    if (peer->link->lists_revision() == 0) continue;
    LinkMark& mark =
        hubs_.try_emplace(number, replica, *peer, keyspaces_to_mark(replica), Entrance::of(node).is_device)
            .first->second;
    if (mark.is_reached(replica, *peer)) return true;
  }
  return false;
}

Marks::Mark& Marks::find(const std::string& id) {
  const auto found =
      std::find_if(marks_.begin(), marks_.end(), [&](const auto& each) { return each.first == id; });
  if (found != marks_.end()) {
    std::rotate(found, std::next(found), marks_.end());
  } else {
    if (marks_.size() == count_max) marks_.pop_front();
    marks_.emplace_back(id, Mark());
  }
  return marks_.back().second;
}

bool Marks::has_heard(Mark& mark, std::uint64_t number, const PeerRow& peer, const Replica& replica) const {
  if (mark.links.contains(number) || (asks_ == Asks::hubs && leads_to_device(peer))) return true;
  return mark.probes.try_emplace(number, replica, peer, mark.probe).first->second.is_answered(replica, peer);
}

bool Marks::is_reached(const std::string& id, Replica& replica, const Node& node, const Shows& shows) {
  Board::Rows links = Entrance::of(node).board->links();
  std::erase_if(links,
                [](const auto& each) { return each.second->state.state != PeerState::State::connected; });
  const std::lock_guard lock(mutex_);
  Mark& mark = find(id);
  // Devices come and go all the time, so only those count that were there at first.
  if (!mark.stores) {
    mark.probe = Entrance::of(node).board->begin_probe();
    mark.stores.emplace();
    for (const auto& [_, peer] : links) mark.stores->insert(peer->state.store);
  }
  std::erase_if(links, [&](const auto& each) {
    return leads_to_device(*each.second) && !mark.stores->contains(each.second->state.store);
  });
  std::erase_if(mark.links, [&](const auto& each) { return !links.contains(each.first); });
  std::erase_if(mark.probes, [&](const auto& each) { return !links.contains(each.first); });
  // A peer's lists open its keyspaces here, so their names are read only after its answer.
  const auto is_unknown = [&](const auto& each) {
    return each.second->link->lists_revision() == 0 || !has_heard(mark, each.first, *each.second, replica);
  };
  bool is_reached = std::erase_if(links, is_unknown) == 0;
  std::vector<std::string> names = keyspaces_to_mark(replica);
  std::erase_if(names, std::not_fn(shows));

  const bool is_device = Entrance::of(node).is_device;
  std::size_t marked = 0;
  for (const auto& [number, peer] : links) {
    if (leads_to_device(*peer) && peer->link->in_sync()) {
      mark.links.try_emplace(number, replica, *peer, std::vector<std::string>(), is_device);
    } else if (marked < marked_at_once_max &&
               mark.links.try_emplace(number, replica, *peer, names, is_device).second) {
      marked += names.size();
    }
    const auto link = mark.links.find(number);
    if (link == mark.links.end() || !link->second.is_reached(replica, *peer)) is_reached = false;
  }
  return is_reached;
}

}  // namespace syncline::service
