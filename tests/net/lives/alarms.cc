#include "tests/net/lives/alarms.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "store/health/health_admin.h"
#include "tests/support/random.h"

namespace syncline::lives {
namespace {

// The first hubs are killed and replaced. Then one of the successors freezes. All use letters from the end.
std::string freeze_after_kills(Random& random) {
  const char* const end = random.chance(2, 3) ? "lose" : "kill";
  const char* const pause = random.chance(1, 2) ? "1s" : "20s";
  return fmt::format(
      "start v ephemeral; start w ephemeral; await v; await w; wait 1s; {0} v; {0} w; wait 1s; "
      "start x ephemeral; start y ephemeral; await x; await y; wait {1}; freeze x; wait 20s; wait 6s; thaw x",
      end, pause);
}

// A partition may not outlast `forget_after`, so it ends before.
std::string slow_clock(Random& random) {
  return fmt::format("heal; clock z -24h; start z {}; await z; expire-at-once a; expire-at-once z; wait {}s",
                     random.chance(2, 3) ? "ephemeral" : "lasting", Alarms::expiry_time.count());
}

}  // namespace

void add_alarms(Story& story, std::uint64_t seed) {
  Random random(seed ^ 0xa1a2'3500U);
  if (random.chance(1, 2)) return;
  const bool has_slow_clock = random.chance(1, 4);  // Its minutes cost as much as several other lives.
  const Story move = parse_story(has_slow_clock ? slow_clock(random) : freeze_after_kills(random));
  story.insert(story.end() - 1, move.begin(), move.end());
  if (has_slow_clock && setting(story, "expiry", "off") == "off")
    story.insert(story.begin(), {"set", {"expiry", "on"}});
}

void Alarms::write_brief_key(Host& host) {
  const auto now = (virt::Scheduler::epoch + virt::Scheduler::get().now()) / std::chrono::seconds(1);
  const std::string key = fmt::format("revoked/{}/brief", now);
  host.call([&](Replica& replica, Node& /*node*/) {
    static_cast<void>(replica.keyspace("app").update([&](Update& tx) {
      tx.leaves().show_expired();  // The host's clock may be beyond the deadline.
      tx.reg(key).set(true);
    }));
  });
  handle_change();
}

void Alarms::check() {
  for (const Host* const host : site_.hosts()) hosts_[host->store()] = host;
  for (Host* const hub : site_.running_hubs()) {
    check_counted(*hub);
    if (site_.world().age() - changed_at_ >= expiry_time) check_erased(*hub);
  }
}

void Alarms::check_counted(Host& hub) {
  const auto around =
      hub.call([](Replica& replica, Node& /*node*/) { return HealthAdmin(replica).surroundings(); });
  if (!around) return;
  Counted& counted = counted_[hub.call([](Replica&, Node&) { return &virt::Scheduler::get().process(); })];
  const std::set<std::string> now(around->met.begin(), around->met.end());
  for (const std::string& store : std::exchange(counted.now, now)) {
    if (now.contains(store) || oracle_.exists(store)) continue;
    const Host& ended = *hosts_.at(store);
    const bool is_named = rests_on_names(hub, ended);
    // A lasting hub stays missed until the operator has forgotten its name, too.
    if (!is_named || !ended.kind().is_lasting()) counted.dead[store] = is_named;
  }
  for (const std::string& store : now) {
    const auto dead = counted.dead.extract(store);
    if (dead && !(dead.mapped() && may_be_listed(hub, *hosts_.at(store))))
      oracle_.report("alarm/dead-hub-counts-again", hub.name() + " misses a hub that it had found dead");
  }
}

// Returns whether the hub still dials that machine, and has no other sign of the end than a missing record.
bool Alarms::rests_on_names(Host& hub, const Host& ended) {
  const std::vector<PeerState> peers =
      hub.call([](Replica& /*replica*/, Node& node) { return node.peers(); });
  return site_.has_names() && std::ranges::any_of(peers, [&](const PeerState& peer) {
           return site_.host_at(peer.address) == &ended && peer.fault != LinkFault::nobody_listens &&
                  peer.fault != LinkFault::wrong_cluster;
         });
}

// A record doesn't say whether the old hub is back, or a new one has its address.
bool Alarms::may_be_listed(const Host& hub, const Host& ended) {
  return ended.is_on() || site_.world().names().answers(hub.machine()) != virt::NameServer::Answers::right;
}

void Alarms::check_erased(Host& hub) {
  if (!site_.has_expiry() || hub.machine().clock_lead() != Micros(0) || !is_healthy(hub.findings())) return;
  hub.call([&](Replica& replica, Node& /*node*/) {
    static_cast<void>(replica.keyspace("app").read([&](Reader& reader) {
      reader.show_expired();
      for (const std::string& key : reader.keys({.prefix = "revoked/"}))
        if (key.ends_with("/brief"))
          oracle_.report("healthy/expiry-stands",
                         fmt::format("{} is healthy, but still has {}", hub.name(), key));
    }));
  });
}

}  // namespace syncline::lives
