#include "tests/net/lives/fleet.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "net/peers/relay_choice.h"
#include "store/health/health_admin.h"
#include "tests/net/lives/choice.h"

namespace syncline::lives {
namespace {

Surroundings surroundings_of(Host& hub) {
  return hub.call([](Replica& replica, Node& /*node*/) { return HealthAdmin(replica).surroundings(); })
      .value_or(Surroundings());
}

NodeMetrics metrics_of(Host& host) {
  return host.call([](Replica& /*replica*/, Node& node) { return node.metrics(); });
}

}  // namespace

bool Fleet::take(const Step& step) {
  const auto number = [&] { return std::stoul(step.words.at(0)); };
  const std::map<std::string, std::function<void()>> steps = {
      {"grow", [&] { grow(number()); }},
      {"shrink", [&] { shrink(number(), step.words.at(1)); }},
      {"replace-all", [&] { replace_all(number()); }},
      {"relays", [&] { take_on_each(Role::relay, step); }},
      {"followers", [&] { take_on_each(Role::follower, step); }},
      {"cut-relays", [&] { cut_off_from_first_relay(Role::relay, number()); }},
      {"cut-followers", [&] { cut_off_from_first_relay(Role::follower, number()); }},
      {"outsiders",
       [&] {
         site_.start_outsiders(choice<bool>(step.words.at(0), {{"on", true}, {"off", false}}));
       }},
      {"guard-marks",
       [&] {
         site_.keyring().set_policy("device/* app write\ndevice/* busy write\n");
         site_.keyring().set_rules(R"({"busy": {"keys": {"n": {"write": ["*"]}}}})");
       }},
      {"check-nodes", [&] { check_lists(); }},
      {"check-shape", [&] { check_shape(); }},
      {"check-pushes", [&] { check_pushes(); }},
      {"check-own-writes", [&] { check_own_writes(); }},
      {"check-confirm", [&] { check_confirm(number()); }},
      {"check-confirm-by-all", [&] { check_confirm_by_all(); }},
      {"check-hand-over", [&] { check_hand_over(); }},
      {"check-marks", [&] { check_marks(); }},
      {"check-rights", [&] { check_rights(); }},
      {"check-presence", [&] { check_presence(); }},
      {"check-files", [&] { check_files(); }},
      {"check-agreement", [&] { check_agreement(); }},
      {"check-waits", [&] { check_waits(); }},
      {"check-expiry", [&] { check_expiry(); }}};
  const auto found = steps.find(step.verb);
  if (found == steps.end()) return false;
  if (!step.verb.starts_with("check-") || oracle_.verdict().violations.empty()) found->second();
  return true;
}

// ---- who is who ----

std::vector<Host*> Fleet::all_of(Role role) {
  std::vector<Host*> hubs = site_.running_hubs();
  std::erase_if(hubs, [&](Host* hub) {
    return !hub->plan().chooses_relays || surroundings_of(*hub).is_follower != (role == Role::follower);
  });
  return hubs;
}

std::vector<Host*> Fleet::instances() {
  std::vector<Host*> hubs = site_.running_hubs();
  std::erase_if(hubs, [](const Host* hub) { return !hub->kind().is_ephemeral; });
  return hubs;
}

// ---- steps ----

// Turns "relays 2 clock 1h" into "clock a 1h" and "clock b 1h".
void Fleet::take_on_each(Role role, const Step& step) {
  std::vector<Host*> hubs = all_of(role);
  hubs.resize(std::min<std::size_t>(hubs.size(), std::stoul(step.words.at(0))));
  for (const Host* const hub : hubs) {
    Step single{step.words.at(1), {hub->name()}};
    single.words.insert(single.words.end(), step.words.begin() + 2, step.words.end());
    take_other_(single);
  }
}

void Fleet::cut_off_from_first_relay(Role role, std::size_t count) {
  const std::vector<Host*> relays = all_of(Role::relay);
  for (const Host* const hub : relays.empty() ? relays : all_of(role)) {
    if (hub == relays.front() || count == 0) continue;
    take_other_({"cut", {relays.front()->name(), hub->name()}});
    --count;
  }
}

Step Fleet::start_next() { return {"start", {fmt::format("n{:03}", ++started_), "ephemeral"}}; }

void Fleet::grow(std::size_t size) {
  for (std::size_t count = instances().size(); count < size; ++count) take_other_(start_next());
}

// The newest instances end.
void Fleet::shrink(std::size_t size, const std::string& verb) {
  Step together{verb};
  const std::vector<Host*> all = instances();
  for (std::size_t i = size; i < all.size(); ++i) together.words.push_back(all[i]->name());
  if (verb == "stop") return take_other_(together);
  for (const std::string& name : together.words) take_other_({verb, {name}});
}

void Fleet::replace_all(std::size_t batch) {
  const std::vector<Host*> old = instances();
  for (std::size_t first = 0; first < old.size(); first += batch) {
    Step stop{"stop"};
    std::vector<std::string> fresh;
    for (std::size_t i = first; i < std::min(first + batch, old.size()); ++i) {
      const Step start = start_next();
      take_other_(start);
      fresh.push_back(start.words.front());
      stop.words.push_back(old[i]->name());
    }
    for (const std::string& name : fresh) take_other_({"await", {name}});
    take_other_({"write", {stop.words.front()}});
    take_other_(stop);
  }
}

// ---- checks for a network without faults ----

// Each hub lists just the nodes that run, each as its kind and with its tags.
void Fleet::check_lists() {
  const auto listed_by = [](Host& host) {
    std::map<std::string, std::pair<bool, NodeTags>> nodes;
    for (const NodeInfo& each : host.call([](Replica& /*replica*/, Node& node) { return node.nodes(); }))
      nodes[each.store] = {each.is_hub(), each.tags};
    return nodes;
  };
  std::map<std::string, std::pair<bool, NodeTags>> running;
  for (Host* const host : site_.running())
    running[host->store()] = {host->kind().is_hub, listed_by(*host)[host->store()].second};
  for (Host* const hub : site_.running_hubs()) {
    const auto listed = listed_by(*hub);
    if (listed != running)
      oracle_.report("fleet/lists", fmt::format("{} lists {} nodes, and {} run; or a kind or a tag is wrong",
                                                hub->name(), listed.size(), running.size()));
  }
}

void Fleet::check_shape() {
  const std::vector<Host*> hubs = site_.running_hubs();
  const std::vector<Host*> relays = all_of(Role::relay);
  const std::vector<Host*> followers = all_of(Role::follower);
  const std::size_t size = instances().size();
  const std::size_t outsiders = hubs.size() - relays.size() - followers.size();
  const bool is_mesh = size <= FleetPlan::mesh_max;
  for (Host* const hub : is_mesh ? hubs : followers) {
    const std::size_t links = metrics_of(*hub).links.hubs;
    if (links != (is_mesh ? hubs.size() - 1 : std::min<std::size_t>(2, relays.size()) + outsiders))
      oracle_.report("fleet/links",
                     fmt::format("{} has {} links among {} instances", hub->name(), links, size));
  }
  for (Host* const hub : is_mesh ? hubs : std::vector<Host*>())
    if (surroundings_of(*hub).fleet_size > 0)
      oracle_.report("fleet/rounds", fmt::format("{} sends in rounds among {} instances", hub->name(), size));
  const std::size_t lasting = hubs.size() - size;
  if (!is_mesh && (relays.size() < std::min(RelayChoice::wanted_relays(size), hubs.size() - outsiders) ||
                   relays.size() > std::max(RelayChoice::allowed_relays(size), lasting)))
    oracle_.report("fleet/relays", fmt::format("{} instances have {} relays", size, relays.size()));
}

// A write reaches all hubs within a few rounds. Only a new link may need a state transfer, as when a device
// moves to another hub.
void Fleet::check_pushes() {
  const auto transfers = [this] {
    std::uint64_t sum = 0;
    for (Host* const host : site_.running())
      if (host->plan().chooses_relays || !host->kind().is_hub) sum += metrics_of(*host).traffic.passes_in;
    return sum;
  };
  const std::uint64_t before = transfers();
  const auto links_of_devices = [this] {
    std::vector<std::string> stores;
    for (Host* const host : site_.running())
      if (!host->kind().is_hub) std::ranges::copy(host->linked_stores(), std::back_inserter(stores));
    return stores;
  };
  const std::vector<std::string> links = links_of_devices();
  Writes writes;
  for (Host* const hub : site_.running_hubs()) writes |= ledger_.write(*hub, Ledger::Sort::value);
  site_.world().pass_time(std::chrono::milliseconds(1'200));
  for (Host* const hub : site_.running_hubs())
    if (const Writes lacking = writes & ~ledger_.held_by(*hub); lacking.any())
      oracle_.report("fleet/late", fmt::format("{} lacks {}", hub->name(), ledger_.describe(lacking)));
  if (transfers() != before && links_of_devices() == links)
    oracle_.report("fleet/unpushed", "a write has needed a state transfer");
}

// The first write begins a round. The second must not wait for its end. Needs the default delay.
void Fleet::check_own_writes() {
  for (Host* const hub : site_.running_hubs()) {
    ledger_.write(*hub, Ledger::Sort::value);
    site_.world().pass_time(std::chrono::milliseconds(1));
    const Writes write = ledger_.write(*hub, Ledger::Sort::value);
    site_.world().pass_time(std::chrono::milliseconds(23));
    const auto has_it = [&](Host* other) { return other != hub && (ledger_.held_by(*other) & write).any(); };
    if (std::ranges::none_of(site_.running_hubs(), has_it))
      oracle_.report("fleet/held-back", hub->name() + " has kept its own write for more than 20 ms");
  }
}

// A follower can confirm with so many hubs, but not with more than there are beside it.
void Fleet::check_confirm(std::size_t hubs) {
  Host& follower = *all_of(Role::follower).at(0);
  const auto confirms = [&](std::size_t count) {
    ledger_.write(follower, Ledger::Sort::value);
    return follower.call([&](Replica& replica, Node& /*node*/) {
      const Keyspace app = replica.keyspace("app");
      return app.confirm(app.version(), Quorum::hubs(count), std::chrono::seconds(1)).has_value();
    });
  };
  if (!confirms(hubs) || confirms(site_.running_hubs().size()))
    oracle_.report("fleet/confirm", follower.name() + " counts too few hubs, or itself");
}

// All write at once for a while. Marks must come, show nowhere, and stop with the writes. A device needs
// `guard-marks`, whose rules forbid all but the count.
void Fleet::check_marks() {
  Host& reader = *all_of(Role::follower).at(0);
  const auto on_busy = [](Host& host, const auto& work) {
    return host.call([&](Replica& replica, Node& /*node*/) { return work(replica.keyspace("busy")); });
  };
  const auto changes = [&] {
    const Version version = on_busy(reader, [](const Keyspace& busy) { return busy.version(); });
    std::uint64_t sum = 0;
    for (const auto& [actor, counter] : version.entries()) sum += counter;
    return sum;
  };
  bool has_seen_mark = false;
  std::optional<Subscription> watch = on_busy(reader, [&](Keyspace busy) {
    return busy.watch("", [&](const EventBatch& batch) {
      const auto is_count = [](const Event& each) { return each.key == "n"; };
      has_seen_mark = has_seen_mark || batch.events.empty() || !std::ranges::all_of(batch.events, is_count);
    });
  });
  // The first change of a keyspace travels by state transfers.
  const auto count = [](Keyspace busy) { return busy.update([](Update& tx) { tx.counter("n").add(1); }); };
  std::uint64_t writes = on_busy(reader, count) ? 1 : 0;
  for (Host* const host : site_.running()) on_busy(*host, [](const Keyspace& /*opened*/) { return true; });
  site_.world().pass_time(std::chrono::seconds(3));
  for (int round = 0; round < 24; ++round) {
    for (Host* const host : site_.running()) {
      if (on_busy(*host, count)) ++writes;
      if (round == 12 && !host->kind().is_hub) take_other_({"reset", {host->name()}});
    }
    site_.world().pass_time(std::chrono::milliseconds(125));
  }
  site_.world().pass_time(std::chrono::seconds(2));
  const std::uint64_t with_marks = changes();
  site_.world().pass_time(std::chrono::seconds(5));
  const std::string exported = on_busy(reader, [](const Keyspace& busy) { return busy.to_json().value(); });
  if (with_marks <= writes) oracle_.report("fleet/no-marks", "the relays have written no mark");
  if (changes() != with_marks) oracle_.report("fleet/endless-marks", "marks go on without writes");
  if (has_seen_mark || exported.find("syncline.expiry") != std::string::npos)
    oracle_.report("fleet/visible-marks", "a watcher or an export shows a mark");
  for (Host* const host : site_.running()) {
    const bool is_right = on_busy(*host, [&](const Keyspace& busy) {
      return std::cmp_equal(busy.counter("n").total().value(), 1 + 24 * site_.running().size()) &&
             busy.may_write("other").value() == host->kind().is_hub;
    });
    if (!is_right) oracle_.report("fleet/ruled-marks", host->name() + " lacks a count, or its rules");
  }
  reader.call([&](Replica& /*replica*/, Node& /*node*/) { watch.reset(); });
}

void Fleet::check_expiry() {
  const std::vector<Host*> hubs = site_.running_hubs();
  const auto misses_members = [](Host* hub) {
    return std::ranges::count(hub->findings(), Finding::Code::members_missing, &Finding::code) > 0;
  };
  // Expiry waits for the clocks of all members, until the operator removes the lost ones.
  if (!site_.has_expiry() || hubs.empty() || std::ranges::all_of(hubs, misses_members)) return;
  take_other_({"expire-at-once", {hubs.back()->name()}});
  const auto has_key = [](Host* hub) {
    bool found = false;
    hub->call([&](Replica& replica, Node& /*node*/) {
      static_cast<void>(replica.keyspace("app").read([&](Reader& reader) {
        reader.show_expired();
        for (const std::string& key : reader.keys({.prefix = "revoked/"})) found |= key.ends_with("/brief");
      }));
    });
    return found;
  };
  if (!site_.world().wait_until([&] { return std::ranges::none_of(hubs, has_key); },
                                std::chrono::seconds(90)))
    oracle_.report("fleet/expiry-stands", "a key that is over stays for 90 s");
}

}  // namespace syncline::lives
