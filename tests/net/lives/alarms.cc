#include "tests/net/lives/alarms.h"

#include <fmt/core.h>

#include <utility>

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

Story with_alarms(Story story, std::uint64_t seed) {
  constexpr std::uint64_t first_seed = 100'000;
  Random random(seed ^ 0xa1a2'3500U);
  if (seed < first_seed || random.chance(1, 2)) return story;
  const bool has_slow_clock = random.chance(1, 4);  // Its minutes cost as much as several other lives.
  const Story move = parse_story(has_slow_clock ? slow_clock(random) : freeze_after_kills(random));
  story.insert(story.end() - 1, move.begin(), move.end());
  if (has_slow_clock && setting(story, "expiry", "off") == "off")
    story.insert(story.begin(), {"set", {"expiry", "on"}});
  return story;
}

void Alarms::write_brief_key(Host& host) {
  const auto now = (virt::Scheduler::epoch + virt::Scheduler::get().now()) / std::chrono::seconds(1);
  const std::string key = fmt::format("revoked/{}/brief", now);
  host.call([&](Replica& replica, Node& /*node*/) {
    static_cast<void>(replica.keyspace("app").update([&](Update& tx) { tx.reg(key).set(true); }));
  });
  handle_change();
}

void Alarms::check() {
  std::set<std::string> counted_by_any;
  for (const auto& [hub, counted] : counted_) counted_by_any.insert(counted.now.begin(), counted.now.end());
  std::erase_if(counted_, [](const auto& each) { return !each.first->is_on(); });
  for (Host* const hub : site_.running_hubs()) {
    check_counted(*hub, counted_by_any);
    if (site_.world().age() - changed_at_ >= expiry_time) check_erased(*hub);
  }
}

// A hub may take over the doubt of a peer that has never stopped counting the dead one.
void Alarms::check_counted(Host& hub, const std::set<std::string>& counted_by_any) {
  const auto around =
      hub.call([](Replica& replica, Node& /*node*/) { return HealthAdmin(replica).surroundings(); });
  if (!around) return;
  Counted& counted = counted_[&hub];
  const std::set<std::string> now(around->met.begin(), around->met.end());
  for (const std::string& store : std::exchange(counted.now, now))
    if (!now.contains(store) && !oracle_.exists(store)) counted.dead.insert(store);
  for (const std::string& store : now)
    if (counted.dead.erase(store) > 0 && !counted_by_any.contains(store))
      oracle_.report("alarm/dead-hub-counts-again", hub.name() + " misses a hub that it had found dead");
}

void Alarms::check_erased(Host& hub) {
  if (!site_.has_expiry() || hub.machine().clock_lead() != Micros(0) || !is_healthy(hub.findings())) return;
  hub.call([&](Replica& replica, Node& /*node*/) {
    static_cast<void>(replica.keyspace("app").for_each_key("revoked/", [&](std::string_view key, Type) {
      if (key.ends_with("/brief"))
        oracle_.report("healthy/expiry-stands",
                       fmt::format("{} is healthy, but still has {}", hub.name(), key));
      return true;
    }));
  });
}

}  // namespace syncline::lives
