#include "service/bridges/election.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "service/data/refusal.h"
#include "store/health/health_admin.h"

namespace syncline::service {
namespace {

constexpr std::chrono::milliseconds election_period{500};
// A claim stands this long, so that hubs which start together can meet.
constexpr std::chrono::seconds claim_time{3};
constexpr std::chrono::seconds election_patience{2};

}  // namespace

// The other hubs that the node knows.
struct Election::Hubs {
  explicit Hubs(const Node& node) {
    for (PeerState& peer : node.peers()) {
      if (peer.role == PeerState::Role::device || peer.state == PeerState::State::refused || peer.ephemeral)
        continue;
      if (peer.state == PeerState::State::connected) {
        connected[peer.store] = std::move(peer);
      } else if (peer.outbound) {
        away.insert(peer.address);
      }
    }
  }

  std::map<std::string, PeerState> connected;  // By store.
  std::set<std::string> away;                  // Addresses.
};

Election::Election(Replica& replica, const Node& node, const ElectionSettings& settings, bool joins,
                   KeptOrder* order)
    : replica_(replica),
      node_(node),
      settings_(settings),
      joins_(joins),
      order_(order),
      self_(replica.member_id()),
      tag_(roll_tag(settings.keyspace)) {}

void Election::start() {
  or_refuse(worker_.repeat("sl-bridge", [this] {
    look();
    return election_period;
  }));
}

void Election::set_duty(const std::string& job_key, Duty duty) {
  bool is_new = false;
  duties_.change([&](std::map<std::string, Duty>& duties) {
    is_new = std::exchange(duties[roll_tag(job_key)], duty) != duty;
  });
  if (is_new) worker_.wake();
}

// The stored addresses count too, because the node may not have listed them yet.
bool Election::is_alone(const Hubs& hubs) const {
  if (joins_ || order_ != nullptr || !settings_.is_managed()) return false;
  const std::vector<NodeAddress> known = HealthAdmin(replica_).addresses();
  return hubs.connected.empty() && hubs.away.empty() &&
         std::all_of(known.begin(), known.end(),
                     [&](const NodeAddress& each) { return each.store == self_; });
}

void Election::look() {
  const Hubs hubs(node_);
  View view;
  const auto show = [&] { view_.change([&](View& shown) { shown = view; }); };
  const auto found = replica_.find_keyspace(settings_.keyspace);
  const bool is_founded = found && !found->version().empty();
  if (!is_founded && is_alone(hubs)) {
    view.stage = Stage::alone;
    return show();
  }
  replica_.keyspace(settings_.keyspace);  // Opens it, even if the daemon holds only some keyspaces.
  const auto roll = read_roll(replica_.keyspace(roll_keyspace));
  if (!roll) {
    view.obstacle = roll.error().detail;
    view.advice = "Check the health of this daemon's disk.";
    return show();
  }
  for (const auto& [store, hub] : hubs.connected) {
    view.hubs[store] = !hub.name.empty() ? hub.name : !hub.address.empty() ? hub.address : store;
    if (const auto entry = roll->find(store); entry != roll->end()) view.others.insert(*entry);
  }
  if (!is_founded) {
    voter_.reset();
    try_to_found(hubs, *roll, view);
    return show();
  }
  const Voting voting = replica_.voting(settings_.keyspace);
  view.stage = Stage::open;
  view.voters = voting.voters.size();
  show();
  const bool is_voter = std::any_of(voting.voters.begin(), voting.voters.end(), [&](const Voter& voter) {
    return voter.state == Voter::State::self && voter.id == voter_;
  });
  if (!voting.voters.empty() && !is_voter) {
    if (const auto id = replica_.voter_id(settings_.keyspace)) voter_ = *id;
  }
  publish(*roll, claim_ && !voter_);
  if (settings_.is_managed() && is_voter) improve_voters(voting, view);
}

// If the disk refuses the entry, the next look tries again.
void Election::publish(const Roll& roll, bool claims) {
  const RollEntry entry{tag_, claims, voter_, duties_.get()};
  const Keyspace keyspace = replica_.keyspace(roll_keyspace);
  const auto stored = roll.find(self_);
  const bool is_stored = (stored != roll.end() && stored->second == entry) ||
                         write_roll_entry(keyspace, self_, entry).has_value();
  if (!claims || !is_stored) {
    claim_.reset();
  } else if (!claim_) {
    claim_ = Claim{std::chrono::steady_clock::now(), point_with_hubs(std::string(roll_keyspace), false)};
  }
}

void Election::try_to_found(const Hubs& hubs, const Roll& roll, View& view) {
  if (settings_.is_managed() && order_ == nullptr) return claim_and_found(hubs, roll, view);
  publish(roll, false);
  view.obstacle = fmt::format("the keyspace of the election, \"{}\", isn't founded", settings_.keyspace);
  if (!settings_.is_managed()) {
    view.advice = "If it is new, run once, on one hub: " + founding_command(settings_.keyspace);
    return;
  }
  view.advice = "Repair the bridge to the system that decides this keyspace.";
  // The order lets only one hub succeed, and the others then get the keyspace from it.
  if (order_->report().state == BridgeReport::State::unfounded && !order_->found(election_patience))
    order_->reload();
}

void Election::claim_and_found(const Hubs& hubs, const Roll& roll, View& view) {
  const std::size_t reached = hubs.connected.size() + 1;
  const bool has_majority = reached > hubs.away.size();
  publish(roll, has_majority && should_claim(roll, self_, tag_));
  if (!has_majority) {
    view.obstacle = fmt::format("the first election needs most hubs, but only {} of {} {} connected", reached,
                                reached + hubs.away.size(), reached == 1 ? "is" : "are");
    view.advice =
        "Start the other hubs. If one is gone for good, take it out of join, and run: syncline "
        "forget ADDRESS";
    return;
  }
  if (const auto founder = other_founder(roll, self_, tag_)) {
    if (hubs.connected.contains(*founder)) return;
    view.obstacle = fmt::format("the hub with the store {} began the election, and is away", *founder);
    view.advice = fmt::format(
        "Start it. If it is gone for good, give all hubs a new keyspace in [election], "
        "such as \"{}-2\".",
        ElectionSettings::usual_keyspace);
    return;
  }
  if (!claim_ || std::chrono::steady_clock::now() < claim_->since + claim_time) return;
  // A claim may have arrived since `roll` was read. So this reads it again after the comparison.
  if (!HealthAdmin(replica_).check(claim_->exchange)) return;
  const auto newest = read_roll(replica_.keyspace(roll_keyspace));
  if (!newest || other_founder(*newest, self_, tag_)) return;
  if (const auto founded = replica_.found(settings_.keyspace); !founded) {
    view.obstacle = founded.error().detail;
    view.advice = "Check the health of this daemon's disk.";
    return;
  }
  replica_.log(LogLevel::info, "founded the election of bridges", {{"keyspace", settings_.keyspace}});
  worker_.wake();
}

void Election::improve_voters(const Voting& voting, const View& view) {
  std::vector<ActorId> candidates;
  for (const auto& [store, entry] : view.others) {
    if (entry.election != tag_ || !entry.voter) continue;
    candidates.push_back(*entry.voter);
    const auto has_id = [id = *entry.voter](const Voter& voter) { return voter.id == id; };
    // Only the first of the connected voters acts.
    if (store < self_ && std::any_of(voting.voters.begin(), voting.voters.end(), has_id)) {
      incomplete_since_.reset();
      return;
    }
  }
  const auto voters = better_voters(voting.voters, candidates);
  const Instant now = std::chrono::steady_clock::now();
  incomplete_since_ = voters ? std::optional(incomplete_since_.value_or(now)) : std::nullopt;
  if (!voters) return;
  // A voter that only restarts keeps its place.
  if (voters->size() == voting.voters.size() && now < *incomplete_since_ + settings_.lease) return;
  if (replica_.set_voters(settings_.keyspace, *voters, election_patience))
    replica_.log(LogLevel::info, "named the voters of the election of bridges",
                 {{"voters", std::to_string(voters->size())}});
}

}  // namespace syncline::service
