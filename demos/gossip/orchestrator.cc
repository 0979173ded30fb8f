#include "demos/gossip/orchestrator.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <map>

#include "demos/gossip/attachments.h"
#include "demos/gossip/revocation.h"
#include "demos/gossip/survivors.h"

namespace gossip {
namespace {

using namespace std::chrono_literals;
using syncline::Result;
using syncline::Version;
using Clock = std::chrono::steady_clock;

// How long to wait for changes of the killed peer before healing the cut early.
constexpr auto cut_patience = 1s;
// How long to wait for a repair if digests differ although versions are equal.
constexpr auto repair_patience = 10s;
constexpr std::size_t differences_max = 20;
constexpr std::size_t named_peers_max = 10;  // More names don't fit the line with the state.

std::string names_of(const std::vector<Peer*>& peers) {
  std::string names;
  for (const Peer* const peer : peers) names += (names.empty() ? "" : " ") + peer->name();
  return names;
}

}  // namespace

Orchestrator::Orchestrator(const Plan& plan, const Options& options, std::uint64_t seed, Screen& screen,
                           std::function<bool()> interrupted)
    : plan_(plan),
      options_(options),
      seed_(seed),
      hubs_(options.hubs.value_or(plan.peers)),
      loop_(plan, options, screen, std::move(interrupted)),
      network_(plan.peers, hubs_) {}

Result<Report> Orchestrator::run() {
  const auto total = plan_.changes.size();
  const bool cuts = options_.partition != Options::Partition::none;
  const bool has_devices = hubs_ < plan_.peers;
  Status ok = has_devices ? make_credentials() : Status();
  if (ok) ok = start_hubs();
  if (ok && has_devices) ok = start_devices();
  if (ok) ok = replay_until(total / 3);
  if (ok && cuts) ok = cut();
  if (ok) ok = replay_until(total / 2);
  if (ok && options_.kill && !options_.are_instances) ok = kill_one();
  if (ok) ok = replay_until(total * 2 / 3);
  if (ok && network_.is_cut()) ok = heal();
  if (ok && options_.kill && options_.are_instances) ok = kill_relays();
  if (ok && options_.churn) ok = churn();
  if (ok) ok = replay_until(total);
  if (ok) ok = settle();
  if (ok) ok = prove();
  if (ok) count_all_traffic();
  if (ok && has_devices) ok = revoke_one();
  if (!ok) return tl::unexpected(ok.error());
  finish_report();
  if (options_.web) keep_dashboard();
  // Instances that all stop at once would each report that their data ends. The fleet's end kills them.
  if (!options_.are_instances) loop_.fleet().stop();
  return std::move(report_);
}

// ---- the steps of a run ----

Orchestrator::Status Orchestrator::make_credentials() {
  auto made = Credentials::make(cluster(), hubs_, plan_.peers);
  if (!made) return tl::unexpected(made.error());
  credentials_ = std::move(*made);
  loop_.event("Each peer gets a certificate. Devices write only under their names");
  return {};
}

Orchestrator::Status Orchestrator::start_hubs() {
  Fleet& fleet = loop_.fleet();
  for (std::size_t i = 0; i < hubs_; ++i) {
    const auto peer = spawn(i, false);
    if (!peer) return tl::unexpected(peer.error());
  }
  auto ok = loop_.wait_until("the peers to start",
                             [&] { return fleet.all_of([](const Peer& peer) { return peer.ready; }); });
  if (!ok) return ok;
  if (options_.web) loop_.event("Open the dashboard of peer 1: " + fleet.find(0)->dashboard);
  // Each peer gets the address of an earlier one. It learns the others by gossip.
  for (std::size_t i = 1; i < hubs_; ++i) {
    join(*fleet.find(i), *fleet.find(pick(i, fmt::format("join {}", i))));
  }
  if (options_.are_instances) return await_relays().map([](const auto& /*relays*/) {});
  ok = loop_.wait_until("the peers to meet", [&] {
    loop_.ask_all();
    return fleet.all_of([&](const Peer& peer) { return peer.status.connected.size() + 1 >= hubs_; });
  });
  if (ok) {
    loop_.event(fmt::format("All {} {} are connected. At the start, each knew one address", hubs_,
                            hubs_ == plan_.peers ? "peers" : "hubs"));
  }
  return ok;
}

// Each instance that isn't a relay has just two links, and both lead to relays.
Result<std::vector<Peer*>> Orchestrator::await_relays() {
  constexpr std::size_t relays_max = 4;
  std::vector<Peer*> relays;
  const auto is_relay = [](const Peer* peer) { return peer->status.connected.size() > 2; };
  const auto ok = loop_.wait_until("the instances to choose relays", [&] {
    loop_.ask_all();
    relays = loop_.fleet().running();
    std::erase_if(relays, std::not_fn(is_relay));
    return relays.size() <= relays_max && loop_.fleet().all_of([&](const Peer& peer) {
      return peer.status.listed == hubs_ && peer.status.connected.size() >= 2;
    });
  });
  if (!ok) return tl::unexpected(ok.error());
  loop_.event(fmt::format("RELAYS: peers {}. Each other one has two links, and all list {} instances",
                          names_of(relays), hubs_));
  return relays;
}

Orchestrator::Status Orchestrator::start_devices() {
  for (std::size_t i = hubs_; i < plan_.peers; ++i) {
    const auto peer = spawn(i, false);
    if (!peer) return tl::unexpected(peer.error());
  }
  auto ok = loop_.wait_until("the devices to connect", [&] {
    loop_.ask_all();
    return loop_.fleet().all_of([](const Peer& peer) { return peer.status.connected.size() >= 2; });
  });
  if (ok) {
    loop_.event(
        fmt::format("All {} devices have two hubs each. At the start, each knew one", plan_.peers - hubs_));
  }
  return ok;
}

Orchestrator::Status Orchestrator::replay_until(std::size_t done) {
  loop_.replay().start();
  const Schedule& schedule = loop_.replay().schedule();
  while (schedule.done() < done) {
    auto ok = loop_.turn();
    if (!ok) return ok;
    if (!network_.is_cut() || !schedule.only_waiting()) continue;
    const auto before = schedule.done();
    ok = loop_.fresh_statuses();
    if (!ok) return ok;
    if (schedule.done() == before && schedule.only_waiting() && !waiting_can_go_on()) {
      loop_.event(fmt::format("{} changes wait for changes of the other side",
                              grouped(schedule.total() - schedule.done())));
      return {};
    }
  }
  return {};
}

// Returns whether a waiting change only needs changes that its own side has.
bool Orchestrator::waiting_can_go_on() {
  std::array<Version, 2> sides;
  for (const auto* peer : loop_.fleet().running()) {
    // A device can't pass on what it got from the other side before the cut.
    if (!peer->is_device) sides.at(network_.side(peer->number)).merge(peer->status.version);
  }
  const Schedule& schedule = loop_.replay().schedule();
  const auto waiting = schedule.waiting_at_peers();
  return std::any_of(waiting.begin(), waiting.end(), [&](std::size_t position) {
    const auto tokens = schedule.tokens(position);
    const Version& here = sides.at(network_.side(plan_.changes[position].peer));
    return std::all_of(tokens.begin(), tokens.end(),
                       [&](const Version& token) { return here.includes(token); });
  });
}

Orchestrator::Status Orchestrator::cut() {
  if (options_.partition == Options::Partition::isolate) {
    network_.isolate(seed_);
  } else {
    network_.halve(seed_);
  }
  // Send no changes before the cut is in force, so that the sides really differ from here on.
  loop_.replay().pause();
  auto ok = apply_cut();
  if (!ok) return ok;
  loop_.replay().resume();
  std::array<std::vector<std::string>, 2> sides;
  for (const auto* peer : loop_.fleet().running()) {
    sides.at(network_.side(peer->number)).push_back(peer->name());
  }
  loop_.set_state(plan_.peers > named_peers_max
                      ? fmt::format("cut into {} and {}", sides[0].size(), sides[1].size())
                      : fmt::format("cut {} | {}", fmt::join(sides[0], " "), fmt::join(sides[1], " ")));
  loop_.event(fmt::format("CUT: no network between peers {} and peers {}", fmt::join(sides[0], " "),
                          fmt::join(sides[1], " ")));
  return {};
}

Orchestrator::Status Orchestrator::kill_one() {
  const auto victims = possible_victims();
  if (victims.empty()) return {};
  auto ok = loop_.fresh_statuses();  // The status of the killed peer will be gone.
  if (!ok) return ok;
  Peer& victim = *victims[pick(victims.size(), "victim")];
  count_traffic(victim);
  // Otherwise, it comes back with these changes.
  if (options_.data.empty()) report_.received += loop_.replay().received_by(victim);
  const auto number = victim.number;
  killed_address_ = victim.address;
  loop_.event(fmt::format("KILL: peer {} (process {}) gets SIGKILL", victim.name(), victim.pid));
  report_.killed = victim.name();
  const auto actor = loop_.kill(victim);
  loop_.set_state(
      fmt::format("{}{}peer {} killed", loop_.state(), loop_.state().empty() ? "" : ", ", number + 1));
  ok = follow_devices(killed_address_);
  if (!ok) return ok;

  Schedule& schedule = loop_.replay().schedule();
  if (!options_.data.empty()) {
    report_.own_store = true;
    schedule.handle_return(number);
    return replace(number);
  }
  const auto known = ask_survivors(killed_address_, *actor);
  if (!known) return tl::unexpected(known.error());
  report_.redone = schedule.handle_death(number, actor, *known);
  return replace(number, report_.redone);
}

Orchestrator::Status Orchestrator::kill_relays() {
  struct Victim {
    std::size_t number = 0;
    std::string address;
    std::optional<syncline::ActorId> actor;
    std::uint64_t known = 0;
    std::size_t lost = 0;
  };
  const auto relays = await_relays();
  if (!relays) return tl::unexpected(relays.error());
  report_.killed = names_of(*relays);
  loop_.event(fmt::format("KILL: all relays get SIGKILL: peers {}", *report_.killed));
  loop_.set_state("all relays killed");
  std::vector<Victim> victims;
  for (Peer* const relay : *relays) {
    count_traffic(*relay);
    report_.received += loop_.replay().received_by(*relay);
    victims.push_back({relay->number, relay->address, std::nullopt});
    victims.back().actor = loop_.kill(*relay);
  }
  for (Victim& victim : victims) {
    const auto known = ask_survivors(victim.address, victim.actor.value_or(syncline::ActorId()));
    if (!known) return tl::unexpected(known.error());
    victim.known = *known;
  }
  // All replacements must run before the next turn of the loop, which sends them their changes.
  for (Victim& victim : victims) {
    victim.lost = loop_.replay().schedule().handle_death(victim.number, victim.actor, victim.known);
    report_.redone += victim.lost;
    if (const auto spawned = spawn(victim.number, true); !spawned) return tl::unexpected(spawned.error());
  }
  for (const Victim& victim : victims)
    if (auto ok = introduce(victim.number, victim.lost); !ok) return ok;
  return await_relays().map([](const auto& /*successors*/) {});
}

// Returns the peers that have written. If there are devices, returns only hubs, and only those whose devices
// can reach another hub.
std::vector<Peer*> Orchestrator::possible_victims() {
  const auto all = loop_.fleet().running();
  auto victims = all;
  std::erase_if(victims, [&](const Peer* peer) {
    const bool is_needed =
        hubs_ < plan_.peers && std::none_of(all.begin(), all.end(), [&](const Peer* other) {
          return other != peer && !other->is_device && network_.can_reach(other->number, peer->number);
        });
    return !peer->actor || peer->is_device || is_needed || !peer->dashboard.empty();
  });
  return victims;
}

// Waits until the devices of a killed hub get their changes from other hubs.
Orchestrator::Status Orchestrator::follow_devices(const std::string& killed) {
  const auto peers = loop_.fleet().running();
  const auto devices = devices_at(killed, peers);
  if (devices.empty()) return {};
  auto ok = loop_.wait_until("the devices of the killed hub to choose another one", [&] {
    loop_.ask_all();
    return std::all_of(devices.begin(), devices.end(),
                       [&](const Peer* device) { return hub_of(*device, peers) != nullptr; });
  });
  if (ok) {
    loop_.event("Its devices get their changes from other hubs now: " + shown_hubs_of(devices, peers));
  }
  return ok;
}

// Returns how many changes of `actor` the other peers have. May have to heal the network for that.
Result<std::uint64_t> Orchestrator::ask_survivors(const std::string& address,
                                                  const syncline::ActorId& actor) {
  const std::string what = "the other peers to report what they have from the killed peer";
  Survivors survivors(loop_.fleet().running(), address, actor);
  const auto answered = [&] {
    loop_.ask_all();
    return survivors.have_answered(loop_.fleet().running(), network_.is_cut());
  };
  loop_.replay().pause();  // So that no new change starts to wait.
  const auto patience = Clock::now() + cut_patience;
  auto ok =
      loop_.wait_until(what, [&] { return answered() || (network_.is_cut() && Clock::now() > patience); });
  if (ok && !answered()) {
    loop_.event("Only the other side knows what the killed peer wrote last");
    ok = heal();
    if (ok) ok = loop_.wait_until(what, answered);
  }
  loop_.replay().resume();
  if (!ok) return tl::unexpected(ok.error());
  return survivors.known();
}

Orchestrator::Status Orchestrator::replace(std::size_t number, std::size_t repeated) {
  const auto spawned = spawn(number, true);
  if (!spawned) return tl::unexpected(spawned.error());
  return introduce(number, repeated);
}

Orchestrator::Status Orchestrator::introduce(std::size_t number, std::size_t repeated) {
  Peer& peer = *loop_.fleet().find(number);
  auto ok = loop_.wait_until(
      "a peer to start", [&] { return loop_.fleet().all_of([](const Peer& each) { return each.ready; }); });
  if (ok) ok = apply_cut();
  if (!ok) return ok;
  // Any address will do, but a peer on the same side can answer at once.
  auto others = loop_.fleet().running();
  std::erase_if(others, [&](const Peer* other) { return other == &peer || other->is_device; });
  auto near = others;
  std::erase_if(near,
                [&](const Peer* other) { return network_.side(other->number) != network_.side(number); });
  if (!near.empty()) others = near;
  const Peer& other = *others[pick(others.size(), "join again")];
  join(peer, other);
  loop_.event(report_.own_store ? fmt::format("Peer {} is back with its own store, and dials peer {}",
                                              peer.name(), other.name())
                                : fmt::format("Peer {} replaces it and dials peer {}. Changes to repeat: {}",
                                              peer.name(), other.name(), repeated));
  return {};
}

Orchestrator::Status Orchestrator::heal() {
  auto ok = loop_.fresh_statuses();
  if (!ok) return ok;
  const Version all = joint_version(loop_.fleet().running());
  network_.heal();
  const auto healed = Clock::now();
  for (auto* peer : loop_.fleet().running()) send_cut(*peer);
  loop_.set_state("healed");
  loop_.event("HEAL: the network is back");
  ok = loop_.reach_all(all, "the healed peers to have each other's changes");
  if (!ok) return ok;
  report_.heal_seconds = std::chrono::duration<double>(Clock::now() - healed).count();
  loop_.event(fmt::format("After {:.0f} ms each peer has the changes of the other side",
                          *report_.heal_seconds * 1000));
  return {};
}

Orchestrator::Status Orchestrator::churn() {
  const std::size_t first = loop_.replay().schedule().done();
  Status ok;
  for (std::size_t number = options_.web ? 1 : 0; ok && number < hubs_; ++number) {
    ok = replay_until(first + (plan_.changes.size() - first) * number / hubs_);
    if (ok) ok = retire(*loop_.fleet().find(number));
    if (ok) ok = replace(number);
    if (!ok) break;
    ok = loop_.wait_until("the new peer to meet the others", [&] {
      loop_.ask_all();
      const auto& peers = loop_.fleet().find(number)->status.connected;
      return peers.size() + 1 >= hubs_ + static_cast<std::size_t>(std::ranges::count(peers, ""));
    });
  }
  return ok;
}

// No change of a peer that has left is repeated. So the proof fails if it took one along.
Orchestrator::Status Orchestrator::retire(Peer& peer) {
  auto ok = loop_.fresh_statuses();
  if (!ok) return ok;
  count_traffic(peer);
  report_.received += loop_.replay().received_by(peer);
  peer.channel.send(MessageWriter(MessageKind::leave).take());
  ok = loop_.wait_until("a peer to leave", [&] { return peer.has_left; });
  if (!ok) return ok;
  loop_.event(fmt::format("LEAVE: peer {} has handed its data over, and ends", peer.name()));
  const std::size_t number = peer.number;
  loop_.kill(peer);
  loop_.replay().schedule().handle_return(number);
  return {};
}

Orchestrator::Status Orchestrator::settle() {
  report_.replay_seconds = loop_.replay().seconds();
  auto ok = loop_.fresh_statuses();
  if (ok) ok = loop_.reach_all(joint_version(loop_.fleet().running()), "all peers to have all changes");
  if (!ok) return ok;
  report_.settle_seconds = loop_.replay().seconds_since_last();
  loop_.set_state("settled");
  // Peers with equal versions should have equal states. If not, they detect and repair it.
  const auto deadline = Clock::now() + repair_patience;
  do {
    ok = loop_.fresh_statuses();
    report_.digests_equal = are_equal(loop_.fleet().running());
  } while (ok && !report_.digests_equal && Clock::now() < deadline);
  if (ok) loop_.event(report_.digests_equal ? "All peers hold equal data" : "THE PEERS HOLD DIFFERENT DATA");
  return ok;
}

Orchestrator::Status Orchestrator::prove() {
  const auto all = loop_.fleet().running();
  // Differences, and the peers that have them.
  std::map<std::vector<std::string>, std::vector<std::string>> found;
  std::map<std::size_t, std::vector<std::string>> by_peer;
  auto ok = loop_.read_contents([&](const Peer& peer, const Contents& contents) {
    by_peer[peer.number] = differences(plan_.expected, contents, differences_max);
  });
  if (!ok) return ok;
  for (const auto* peer : all) found[by_peer[peer->number]].push_back(peer->name());
  for (const auto& [lines, names] : found) {
    const std::string where = names.size() == all.size() ? std::string("every peer")
                                                         : fmt::format("peer {}", fmt::join(names, " "));
    for (const auto& line : lines) report_.differences.push_back(fmt::format("{}: {}", where, line));
  }
  report_.digest = all.front()->status.digest;
  if (report_.digests_equal) {
    report_.checks.push_back(fmt::format("digests of version and data: {}... at each of {} peers",
                                         short_digest(report_.digest), all.size()));
  } else {
    for (const auto* peer : all) {
      report_.differences.push_back(
          fmt::format("peer {} has the digest {}", peer->name(), short_digest(peer->status.digest)));
    }
  }
  if (hubs_ < plan_.peers) count_arrivals();
  if (report_.differences.empty())
    report_.checks.insert(report_.checks.end(), plan_.claims.begin(), plan_.claims.end());
  return {};
}

// Counts the changes that each hub and each device has.
void Orchestrator::count_arrivals() {
  const Schedule& schedule = loop_.replay().schedule();
  for (const auto* peer : loop_.fleet().running()) {
    const auto known = schedule.known(peer->status.version);
    if (known == schedule.total()) continue;
    report_.differences.push_back(
        fmt::format("peer {} has {} of {} changes", peer->name(), grouped(known), grouped(schedule.total())));
  }
  if (!report_.differences.empty()) return;
  report_.checks.push_back(fmt::format("changes that arrived: {} at each of {} hubs and {} devices",
                                       grouped(schedule.total()), hubs_, plan_.peers - hubs_));
}

void Orchestrator::count_all_traffic() {
  for (const auto* peer : loop_.fleet().running()) {
    count_traffic(*peer);
    report_.received += loop_.replay().received_by(*peer);
  }
}

Orchestrator::Status Orchestrator::revoke_one() {
  Peer& device = *loop_.fleet().find(hubs_ + pick(plan_.peers - hubs_, "revoked"));
  return revoke_device(device, *credentials_, loop_, report_);
}

void Orchestrator::finish_report() {
  const Replay& replay = loop_.replay();
  report_.source = plan_.source;
  report_.seed = seed_;
  report_.peers = plan_.peers;
  report_.changes = plan_.changes.size();
  report_.waited = replay.schedule().waited();
  report_.made_before = replay.made_before();
  report_.bytes_own = own_bytes(plan_);
  report_.peer_views = loop_.show().peers;
  report_.events = loop_.events();
}

void Orchestrator::keep_dashboard() {
  Peer& shown = *loop_.fleet().find(0);
  // The replacement of the killed peer has another port.
  if (!killed_address_.empty())
    shown.channel.send(MessageWriter(MessageKind::forget).text(killed_address_).take());
  loop_.event("The dashboard stays until Ctrl-C: " + shown.dashboard);
  // A timeout only means that no change is left to make.
  for (Status ok; ok || ok.error().code == syncline::Errc::timeout;) ok = loop_.turn();
}

void Orchestrator::count_traffic(const Peer& peer) {
  report_.bytes_sent += peer.status.bytes_out;
  report_.pushed += peer.status.pushed;
  report_.duplicates += peer.status.duplicates;
}

// ---- messages to peers ----

Result<Peer*> Orchestrator::spawn(std::size_t number, bool replacement) {
  auto peer = loop_.fleet().spawn(number);
  if (!peer) return peer;
  (*peer)->replacement = replacement;
  (*peer)->is_device = number >= hubs_;
  PeerSetup setup{.cluster = cluster(),
                  .web = options_.web && number == 0,
                  .ephemeral = options_.churn,
                  .is_instance = options_.are_instances};
  if (credentials_) setup.security = credentials_->of(number);
  if (!options_.keep.empty()) {
    setup.log = fmt::format("{}/peer-{}{}.log", options_.keep, number + 1, replacement ? "-replacement" : "");
  }
  if (!options_.data.empty()) setup.store = fmt::format("{}/peer-{}.db", options_.data, number + 1);
  if ((*peer)->is_device) {
    setup.attach = {loop_.fleet().find(pick(hubs_, fmt::format("attach {}", number)))->address};
  }
  (*peer)->channel.send(encode(setup));
  return peer;
}

std::string Orchestrator::cluster() const { return fmt::format("gossip-{:016x}", seed_); }

void Orchestrator::join(Peer& peer, const Peer& other) {
  peer.channel.send(MessageWriter(MessageKind::join).text(other.address).take());
}

Orchestrator::Status Orchestrator::apply_cut() {
  for (auto* peer : loop_.fleet().running()) send_cut(*peer);
  return loop_.wait_until("the cut to be in force", [this] {
    return loop_.fleet().all_of([](const Peer& peer) { return peer.cuts_done == peer.cuts; });
  });
}

void Orchestrator::send_cut(Peer& peer) {
  std::vector<std::string> refused;
  for (const auto* other : loop_.fleet().running()) {
    if (!other->is_device && !network_.can_reach(other->number, peer.number))
      refused.push_back(other->address);
  }
  MessageWriter out(MessageKind::block);
  out.number(refused.size());
  for (const auto& address : refused) out.text(address);
  ++peer.cuts;
  peer.channel.send(out.take());
}

std::size_t Orchestrator::pick(std::size_t below, std::string_view what) const {
  return hash_of(what, seed_) % below;
}

}  // namespace gossip
