#include "tests/net/lives/registry.h"

#include <fmt/core.h>

#include <algorithm>
#include <vector>

#include "tests/support/random.h"

namespace syncline::lives {
namespace {

std::vector<NodeInfo> nodes_listed_by(Host& host) {
  return host.call([](Replica& /*replica*/, Node& node) { return node.nodes(); });
}

bool lists_store(const std::vector<NodeInfo>& nodes, const std::string& store) {
  return std::ranges::count(nodes, store, &NodeInfo::store) > 0;
}

std::vector<PeerState> connected_hubs_of(Host& host) {
  std::vector<PeerState> peers = host.call([](Replica& /*replica*/, Node& node) { return node.peers(); });
  std::erase_if(peers, [](const PeerState& peer) {
    return peer.state != PeerState::State::connected || peer.role == PeerState::Role::device;
  });
  return peers;
}

}  // namespace

void add_registry_steps(Story& story, std::uint64_t seed) {
  Random random(seed ^ 0x7a65'7a65'7a65'7a65U);
  if (random.chance(1, 2)) return;
  const auto any = [&](const std::vector<std::string>& words) { return words[random.below(words.size())]; };
  Story longer = {{"set", {"nodes", "watched"}}};
  std::vector<std::string> machines;
  bool has_settled = false;
  for (const Step& step : story) {
    if (step.verb == "start") machines.push_back(step.words.at(0));
    longer.push_back(step);
    if (step.verb == "calm") longer.push_back({"check-lists"});
    has_settled = has_settled || step.verb == "settle";
    if (!has_settled || step.verb == "calm" || random.chance(2, 3)) continue;
    const std::string name = any(machines);
    const std::size_t way = random.below(8);
    if (way < 3) {
      longer.push_back({"tag", {name}});
    } else if (way < 6) {
      longer.push_back({"confirm-hubs", {name, any({"1", "1", "2", "3"})}});
    } else {
      longer.push_back({"fail-over", {name, any({"stop", "leave", "kill", "lose", "freeze"})}});
    }
  }
  story = std::move(longer);
}

bool Registry::take(const Step& step) {
  const std::map<std::string, std::function<void(Host&)>> moves = {
      {"confirm-hubs", [&](Host& host) { confirm(host, std::stoul(step.words.at(1))); }},
      {"tag", [&](Host& host) { tag(host); }},
      {"fail-over", [&](Host& host) { fail_over(host, step.words.at(1)); }}};
  if (step.verb == "check-lists") {
    check_lists();
  } else if (const auto move = moves.find(step.verb); move == moves.end()) {
    return false;
  } else if (Host& host = site_.host(step.words.at(0)); host.runs()) {
    move->second(host);
  }
  check_authors();
  return true;
}

// ---- confirmed writes ----

std::set<const Host*> Registry::prompt_hubs(Host& host) {
  std::set<const Host*> hubs;
  // A policy may deny the write.
  if (oracle_.is_damaged(host) ||
      (!host.kind().is_hub && site_.keyring().links() == Keyring::Links::certificates))
    return hubs;
  const virt::Network& network = site_.world().network();
  for (const PeerState& peer : connected_hubs_of(host)) {
    for (const Host* const hub : site_.running_hubs())
      if (hub->store() == peer.store && peer.in_sync && site_.can_link(host, *hub) &&
          !oracle_.is_damaged(*hub) && !network.is_slow(hub->machine()) && !network.is_slow(host.machine()))
        hubs.insert(hub);
  }
  return hubs;
}

void Registry::confirm(Host& host, std::size_t hubs) {
  if (host.kind().is_hub && !oracle_.was_ready(host)) return;
  const std::size_t prompt = prompt_hubs(host).size();
  const Writes write = ledger_.write(host, Ledger::Sort::value);
  if (write.none()) return;
  const Result<Reached> reached = host.call([&](Replica& replica, Node& /*node*/) {
    const Keyspace app = replica.keyspace("app");
    return app.confirm(app.version(), Quorum::hubs(hubs), std::chrono::seconds(5));
  });
  site_.tell(host.name() + ": " + (reached ? "succeeds" : to_string(reached.error())));
  if (!reached && prompt >= hubs)
    oracle_.report("confirmed/held-up", fmt::format("{} hubs can answer {}, but: {}", prompt, host.name(),
                                                    to_string(reached.error())));
  if (!reached) return;
  const auto holders = static_cast<std::size_t>(std::ranges::count_if(site_.running_hubs(), [&](Host* hub) {
    return hub != &host && (ledger_.held_by(*hub) & write).any();
  }));
  if (holders < std::max(hubs, reached->held_by))
    oracle_.report("confirmed/hubs", fmt::format("{} says that {} other hubs have {}, but {} do", host.name(),
                                                 reached->held_by, ledger_.describe(write), holders));
}

// ---- tags and lists ----

void Registry::tag(Host& host) {
  const NodeTags tags = {{"host", host.name()}, {"number", std::to_string(authors_.size())}};
  authors_[tags] = host.store();
  host.call([&](Replica& /*replica*/, Node& node) { SYNCLINE_ASSERT(node.set_tags(tags)); });
}

void Registry::check_authors() {
  for (Host* const host : site_.running()) {
    for (const NodeInfo& node : nodes_listed_by(*host)) {
      const auto author = authors_.find(node.tags);
      if (!node.tags.empty() && (author == authors_.end() || author->second != node.store))
        oracle_.report("nodes/author",
                       fmt::format("{} shows tags that {} never had", host->name(), node.store));
    }
  }
}

// Ends the device's active hub. It must go on listing each hub that its reserve hub reaches.
void Registry::fail_over(Host& device, const std::string& verb) {
  Host* active = nullptr;
  Host* reserve = nullptr;
  for (const PeerState& peer : device.kind().is_hub ? std::vector<PeerState>() : connected_hubs_of(device)) {
    for (Host* const hub : site_.running_hubs())
      if (hub->store() == peer.store && site_.can_link(device, *hub))
        (peer.role == PeerState::Role::hub ? active : reserve) = hub;
  }
  if (active == nullptr || reserve == nullptr) return;
  std::vector<Host*> staying = site_.running_hubs();
  std::erase_if(staying, [&](Host* hub) {
    // The device may turn to any hub.
    const auto reaches_it = [&](Host* other) {
      return other == hub ||
             (site_.can_link(*other, *hub) && std::ranges::count(other->linked_stores(), hub->store()) > 0);
    };
    return hub == active || !lists_store(nodes_listed_by(device), hub->store()) ||
           !std::ranges::all_of(site_.running_hubs(), reaches_it);
  });
  take_other_({verb, {active->name()}});
  const auto misses_one = [&] {
    const std::vector<NodeInfo> nodes = nodes_listed_by(device);
    return std::ranges::any_of(staying, [&](const Host* hub) { return !lists_store(nodes, hub->store()); });
  };
  for (int look = 0; look < 400; ++look) {
    site_.world().pass_time(std::chrono::milliseconds(50));
    if (misses_one())
      return oracle_.report("nodes/fail-over",
                            fmt::format("{} has lost other hubs with {}", device.name(), active->name()));
  }
}

// After `calm`, all nodes list each other with the tags that each shows for itself.
void Registry::check_lists() {
  site_.world().pass_time(std::chrono::seconds(20));
  if (!oracle_.verdict().violations.empty()) return;
  for (Host* const subject : site_.running()) {
    const std::vector<NodeInfo> own = nodes_listed_by(*subject);
    const auto self = std::ranges::find(own, subject->store(), &NodeInfo::store);
    if (self == own.end()) continue;  // A device without a hub.
    for (Host* const host : site_.running()) {
      const std::vector<NodeInfo> nodes = nodes_listed_by(*host);
      const auto is_right = [&](const NodeInfo& node) {
        return node.store == self->store && node.tags == self->tags;
      };
      if (!nodes.empty() && std::ranges::none_of(nodes, is_right))
        oracle_.report("nodes/tags",
                       fmt::format("{} doesn't list {} with its tags", host->name(), subject->name()));
    }
  }
}

}  // namespace syncline::lives
