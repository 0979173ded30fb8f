#include "service/status/census.h"

#include <algorithm>
#include <set>

#include "net/admission/entrance.h"
#include "net/peers/node_id.h"
#include "store/open/peer_link.h"
#include "sync/names/names.h"

namespace syncline::service {
namespace {

bool is_connected(const PeerState& link) { return link.state == PeerState::State::connected; }

// Returns what a peer lacks in all these keyspaces together.
Standing sum_of(const std::vector<Standing>& standings, const PeerState& link) {
  Standing sum{is_connected(link) ? Standing::State::equal : Standing::State::away};
  for (const Standing& each : standings) {
    sum.state = std::max(sum.state, each.state);
    if (!each.lag) continue;
    PeerLag& lag = sum.lag ? *sum.lag : sum.lag.emplace();
    lag.changes += each.lag->changes;
    if (each.lag->since) lag.since = std::min(*each.lag->since, lag.since.value_or(*each.lag->since));
  }
  return sum;
}

void mark_refused(const std::set<std::string>& refused, const std::vector<std::string>& keyspaces,
                  Survey::Peer& peer) {
  if (peer.overall.state != Standing::State::equal) peer.overall.state = Standing::State::refused;
  for (std::size_t i = 0; i < peer.by_keyspace.size(); ++i)
    if (refused.contains(keyspaces[i])) peer.by_keyspace[i].state = Standing::State::refused;
}

}  // namespace

void add_refusals_and_stalls(std::vector<RefusedWork> refused, std::vector<Stall> stalls, Survey& survey) {
  if (refused.empty() && stalls.empty()) return;
  struct Held {
    std::set<std::string> refused;
    std::vector<Stall> stalls;
  };
  std::map<std::pair<std::string, std::string>, Held> by_peer;  // By name and store.
  for (const RefusedWork& each : refused)
    by_peer[{each.device, store_of(each.node)}].refused.insert(each.keyspace);
  for (Stall& each : stalls) by_peer[{each.peer, each.store}].stalls.push_back(std::move(each));
  survey.refused_work = std::move(refused);
  for (Survey::Peer& peer : survey.peers) {
    const auto held = by_peer.find({peer.link.name, peer.link.store});
    if (held == by_peer.end() || peer.overall.state == Standing::State::away) continue;
    peer.stalls = held->second.stalls;
    if (!peer.stalls.empty()) peer.overall.state = std::max(peer.overall.state, Standing::State::comparing);
    if (!held->second.refused.empty()) mark_refused(held->second.refused, survey.keyspaces, peer);
  }
}

Survey Census::take(const Node& node, const std::function<bool(std::string_view)>& shows,
                    std::size_t devices) {
  Survey survey{.keyspaces = replica_.keyspaces()};
  std::erase_if(survey.keyspaces, has_votes);
  survey.is_partial = shows && std::erase_if(survey.keyspaces, std::not_fn(shows)) > 0;
  // Only a link's own verdict covers the keyspaces beyond the limit.
  const bool asks_link = !survey.is_partial || survey.keyspaces.size() > keyspaces_max;
  survey.keyspaces_total = survey.keyspaces.size();
  survey.keyspaces.resize(std::min(survey.keyspaces_total, keyspaces_max));

  const std::lock_guard lock(mutex_);
  std::map<std::string, PeerRow> hubs;
  for (PeerRow& row : Entrance::of(node).board->rows(survey.keyspaces, devices)) {
    PeerState& link = row.state;
    const bool is_device = link.role == PeerState::Role::device;
    if (link.state == PeerState::State::refused) {
      survey.refused.push_back(std::move(link));
    } else if (is_device || link.address.empty()) {
      const bool has_copies = !is_device || devices > 0;
      if (is_device && has_copies) --devices;
      if (is_connected(link))
        survey.peers.push_back(describe(std::move(row), survey.keyspaces, asks_link, has_copies));
    } else if (is_connected(link) ||
               !hubs.contains(link.address)) {  // A hub may have two links for a moment.
      recall(link);
      hubs[link.address] = row;
    }
  }
  if (!shows) hubs_.clear();
  auto place = survey.peers.begin();
  for (const auto& [address, row] : hubs) {
    // A device knows all hubs, but dials only two.
    const bool is_unused = node.address().empty() && !is_connected(row.state) && row.state.last_error.empty();
    if (!is_unused) place = survey.peers.insert(place, describe(row, survey.keyspaces, asks_link, true)) + 1;
    if (!shows) hubs_[address] = row.state;
  }
  return survey;
}

// A survey lists all keyspaces and links. With very many, it comes less often, so that an idle daemon stays
// idle.
void Census::tick(const Node& node) {
  if (ticks_to_skip_-- > 0) return;
  const Survey survey = take(node, {}, 0);
  ticks_to_skip_ = (survey.keyspaces_total + survey.peers.size() * (survey.keyspaces.size() + 10)) / 2'000;
  const std::chrono::milliseconds now = replica_.now().wall;
  lag_ = {};
  for (const Survey::Peer& peer : survey.peers)
    if (is_connected(peer.link)) lag_ = std::max(lag_, now - peer.link.lag.since.value_or(now));
}

void Census::forget(const std::string& keyspace) {
  const std::lock_guard lock(mutex_);
  keyspaces_.erase(keyspace);
}

// Adds what a hub that is away had when it was last connected.
void Census::recall(PeerState& link) const {
  const auto last = hubs_.find(link.address);
  if (is_connected(link) || last == hubs_.end()) return;
  link.name = last->second.name;
  link.store = last->second.store;
  link.last_synced = last->second.last_synced;
  link.copies = last->second.copies;
}

Survey::Peer Census::describe(PeerRow row, const std::vector<std::string>& keyspaces, bool asks_link,
                              bool has_copies) const {
  PeerState& link = row.state;
  Survey::Peer peer{.label = !link.name.empty()      ? link.name
                             : !link.address.empty() ? link.address
                             : link.by_websocket     ? "a WebSocket"
                                                     : link.store,
                    .address = link.address};
  const HealthAdmin health(replica_);
  if (has_copies)
    peer.by_keyspace = is_connected(link) ? health.standings(PeerLink::of(*row.link).state(), keyspaces)
                                          : health.standings(link.copies, keyspaces);
  peer.overall = sum_of(peer.by_keyspace, link);
  if (asks_link && is_connected(link) && !link.in_sync) {
    peer.overall.state = std::max(peer.overall.state, Standing::State::comparing);
    if (link.lag.changes > peer.overall.lag.value_or(PeerLag()).changes)
      peer.overall = {std::max(peer.overall.state, Standing::State::behind), link.lag};
  }
  peer.link = std::move(link);
  return peer;
}

KeyCount Census::count_keys(const Keyspace& keyspace) {
  const std::lock_guard lock(mutex_);
  Seen& seen = keyspaces_[keyspace.name()];
  const DigestPair now = keyspace.digests();
  if (std::exchange(seen.counted, now) == now) return seen.count;
  std::size_t keys = 0;
  std::optional<std::string> last;
  const auto walked = keyspace.for_each_key({}, [&](std::string_view key, Type) {
    if (key != last) ++keys;
    last = key;
    return keys < keys_counted_max;
  });
  if (!walked) seen.counted = {};  // A repair doesn't change the digests.
  return seen.count = {keys, !walked || keys == keys_counted_max};
}

}  // namespace syncline::service
