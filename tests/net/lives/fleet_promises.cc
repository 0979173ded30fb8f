// Checks that calls which reach all hubs in a full mesh also do so with relays. The network must be sound.
#include <fmt/core.h>

#include <algorithm>

#include "tests/net/lives/fleet.h"

namespace syncline::lives {
namespace {

using namespace std::chrono_literals;

template <class Work>
auto in_keyspace(Host& host, const char* name, const Work& work) {
  return host.call([&](Replica& replica, Node& /*node*/) { return work(replica.keyspace(name)); });
}

bool sees_stranded_rights(Host* hub) {
  return std::ranges::count(hub->findings(), Finding::Code::rights_stranded, &Finding::code) > 0;
}

}  // namespace

// Each hub in turn gets a right that only one follower has. That one warns only when an asker is gone.
void Fleet::check_rights() {
  Host& holder = *all_of(Role::follower).at(0);
  in_keyspace(holder, "shop", [](Keyspace shop) {
    shop.update([](Update& tx) { tx.at<BoundedCounter>("stock").add(1'000); }).value();
  });
  site_.world().pass_time(5s);
  for (Host* const hub : site_.running_hubs()) {
    const bool has_got = in_keyspace(*hub, "shop", [](const Keyspace& shop) {
      const auto stock = shop.at<BoundedCounter>("stock");
      return stock.request(1) && stock.wait_for_rights(1, 1s);
    });
    if (!has_got) oracle_.report("fleet/rights", hub->name() + " gets no rights from " + holder.name());
  }
  site_.world().pass_time(3s);
  if (std::ranges::any_of(site_.running_hubs(), sees_stranded_rights))
    oracle_.report("fleet/rights", "a hub takes the rights of a running one for stranded");
  take_other_({"kill", {all_of(Role::follower).back()->name()}});
  site_.world().pass_time(15s);
  if (!sees_stranded_rights(&holder)) oracle_.report("fleet/rights", "no hub misses a killed one's rights");
}

// No relay need have a link to all.
void Fleet::check_confirm_by_all() {
  const std::size_t others = site_.running_hubs().size() - 1;
  for (const Role role : {Role::follower, Role::relay}) {
    if (all_of(role).empty() || others == 0) continue;
    Host& writer = *all_of(role).back();
    const Writes write = ledger_.write(writer, Ledger::Sort::value);
    const bool is_confirmed = in_keyspace(writer, "app", [&](const Keyspace& app) {
      return app.confirm(app.version(), Quorum::hubs(others), 5s).has_value();
    });
    const auto has_it = [&](Host* hub) { return (ledger_.held_by(*hub) & write).any(); };
    if (!is_confirmed || !std::ranges::all_of(site_.running_hubs(), has_it))
      oracle_.report("fleet/confirm",
                     writer.name() + " can't confirm with all other hubs, or does so too early");
  }
}

// Holds also while the relays are frozen.
void Fleet::check_hand_over() {
  if (all_of(Role::follower).empty() || site_.running_hubs().size() < 2) return;
  Host& writer = *all_of(Role::follower).front();
  const Writes write = ledger_.write(writer, Ledger::Sort::value);
  const Micros began = site_.world().age();
  take_other_({"stop", {writer.name()}});
  const auto has_it = [&](Host* hub) { return (ledger_.held_by(*hub) & write).any(); };
  if (site_.world().age() - began > 6s || std::ranges::none_of(site_.running_hubs(), has_it))
    oracle_.report("fleet/hand-over", writer.name() + " finds no heir in time");
}

void Fleet::check_presence() {
  const std::vector<Host*> hubs = site_.running_hubs();
  const auto expect_others = [&](std::size_t count) {
    site_.world().pass_time(2s);
    for (Host* const hub : hubs) {
      const std::size_t seen =
          in_keyspace(*hub, "app", [](const Keyspace& app) { return app.others_present().size(); });
      if (seen != count)
        oracle_.report("fleet/presence", fmt::format("{} sees {} others, not {}", hub->name(), seen, count));
    }
  };
  for (Host* const hub : hubs)
    in_keyspace(*hub, "app", [](Keyspace app) { static_cast<void>(app.set_presence("here")); });
  expect_others(hubs.size() - 1);
  for (Host* const hub : hubs) in_keyspace(*hub, "app", [](Keyspace app) { app.clear_presence(); });
  expect_others(0);
}

void Fleet::check_files() {
  const Writes before = ledger_.of(Ledger::Sort::file);
  ledger_.attach(*all_of(Role::follower).at(0));
  const Writes file = ledger_.of(Ledger::Sort::file) & ~before;
  site_.world().pass_time(10s);
  for (Host* const hub : site_.running_hubs())
    if ((ledger_.held_by(*hub) & file).none())
      oracle_.report("fleet/files", hub->name() + " lacks the file of a follower");
}

void Fleet::check_agreement() {
  for (Host* const hub : instances()) {
    const auto agreed = in_keyspace(*hub, "agreed/jobs", [](Keyspace jobs) {
      return jobs.agree([](Update& tx) { tx.counter("checks").add(1); }, 100ms);
    });
    if (!agreed) oracle_.report("fleet/agreement", hub->name() + ": " + to_string(agreed.error()));
  }
}

// A wait must not last until the rare tick of a link.
void Fleet::check_waits() {
  const auto expect_prompt = [&](Host& hub, const char* what, const auto& wait) {
    ledger_.write(hub, Ledger::Sort::value);
    site_.world().pass_time(1ms);
    ledger_.write(hub, Ledger::Sort::value);
    if (const Result<void> done = hub.call(wait); !done)
      oracle_.report("fleet/waits", fmt::format("{} of {}: {}", what, hub.name(), to_string(done.error())));
  };
  for (Host* const hub : instances())
    expect_prompt(*hub, "the sync",
                  [](Replica& replica, Node& /*node*/) { return replica.wait_until_synced(500ms); });
  for (Host* const hub :
       {all_of(Role::follower).at(0), all_of(Role::follower).at(1), all_of(Role::relay).at(0)}) {
    expect_prompt(*hub, "the stop", [](Replica& /*replica*/, Node& node) { return node.stop_within(500ms); });
    take_other_({"kill", {hub->name()}});
  }
}

}  // namespace syncline::lives
