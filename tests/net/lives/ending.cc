#include "tests/net/lives/ending.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "tests/net/lives/remedies.h"

namespace syncline::lives {

void Ending::run(bool has_successor) {
  using std::chrono::seconds;
  constexpr seconds round_time{10};  // The operator looks so often.
  const auto rounds_max = 24 + 2 * site_.lag() / round_time;
  end_faults();
  if (site_.takes_defaults()) return await_equality();
  const auto is_missed = [](const Host* each) {
    return each->kind().is_hub && !each->kind().is_ephemeral && !each->is_on();
  };
  if (has_successor && std::ranges::none_of(site_.hosts(), is_missed)) await_end_of_doubt();
  Remedies remedies(site_, ledger_, oracle_, crew_);
  bool has_scrubbed = false;
  for (int round = 1; round <= rounds_max; ++round) {
    for (seconds waited{0}; waited < round_time; waited += seconds(2)) {
      site_.world().pass_time(seconds(2));
      if (!find_trouble()) return oracle_.observe();
    }
    oracle_.observe();
    oracle_.check_health();
    // The daily scrub would end the check that new peers can load, so it comes after that.
    const auto is_ready = [this](const Host* host) { return oracle_.was_ready(*host); };
    const bool is_time = round >= 3 && (std::ranges::all_of(site_.running(), is_ready) ||
                                        round * round_time > Oracle::load_time + site_.lag() + round_time);
    if (is_time && !std::exchange(has_scrubbed, true)) scrub_damaged();
    remedies.follow();
  }
  if (const auto trouble = find_trouble()) oracle_.report(trouble->check, trouble->detail);
}

void Ending::end_faults() {
  site_.world().network().heal();
  for (Host* const host : site_.hosts()) {
    host->thaw();
    host->machine().set_clock_lead(Micros(0));
    site_.world().names().set_answers(host->machine(), virt::NameServer::Answers::right);
  }
  site_.keyring().set_secrets({site_.keyring().newest_secret()});
  site_.keyring().set_policy("device/* app write\ndevice/* orders write\n");
  site_.reload_all();
  for (Host* const host : site_.hosts()) {
    crew_.correct(*host);
    if (!host->store().empty()) crew_.start(*host);
  }
  if (site_.running_hubs().empty()) {
    Host& added = site_.host("successor");
    added.set_kind(Kind::named("lasting"));
    crew_.start(added);
  }
  oracle_.handle_change();
}

// Without remedies, only the replicas that are ready and linked must agree. Under a policy, a hub takes no
// changes of others from a device.
void Ending::await_equality() {
  const bool has_policy = site_.keyring().links() == Keyring::Links::certificates;
  const auto find_any = [&]() -> std::optional<Violation> {
    for (Host* const hub : site_.running_hubs())
      for (Host* const other : has_policy ? site_.running_hubs() : site_.running()) {
        if (!hub->is_ready() || !other->is_ready() ||
            std::ranges::count(hub->linked_stores(), other->store()) == 0)
          continue;
        if (auto difference = find_difference(*hub, *other)) return difference;
      }
    return std::nullopt;
  };
  for (int round = 0; round < 8; ++round) {
    site_.world().pass_time(Oracle::health_time);
    oracle_.observe();
    oracle_.check_health();
    if (!find_any()) return;
  }
  if (const auto difference = find_any()) oracle_.report(difference->check, difference->detail);
}

void Ending::await_end_of_doubt() {
  const auto is_cut_off = [](Host* hub) {
    return std::ranges::count(hub->findings(), Finding::Code::cut_off, &Finding::code) > 0;
  };
  const std::vector<Host*> hubs = site_.running_hubs();
  const Micros end = site_.world().age() + Site::forget_after + Oracle::health_time + site_.lag();
  while (site_.world().age() < end) {
    if (std::ranges::none_of(hubs, is_cut_off)) return;
    site_.world().pass_time(std::chrono::seconds(2));
  }
  for (Host* const hub : hubs) {
    const std::vector<std::string> linked = hub->linked_stores();
    const auto is_linked = [&](const Host* each) {
      return each == hub || std::ranges::count(linked, each->store()) > 0;
    };
    if (is_cut_off(hub) && std::ranges::all_of(hubs, is_linked))
      oracle_.report("end/doubt-stays",
                     hub->name() + " stays cut off, although all hubs that exist are linked");
  }
}

void Ending::scrub_damaged() {
  for (Host* const host : site_.running())
    if (oracle_.is_damaged(*host))
      host->call([](Replica& replica, Node& /*node*/) {
        if (!replica.scrub()) static_cast<void>(replica.files().scrub());
      });
}

std::optional<Violation> Ending::find_trouble() {
  const std::vector<Host*> hosts = site_.running();
  for (Host* const host : hosts) {
    for (const Finding& each : host->findings())
      if (each.level != Finding::Level::notice)
        return Violation{fmt::format("end/{}", to_string(each.code)), host->name() + ": " + each.what};
    if (!host->is_ready()) return Violation{"end/not-ready", host->name() + " isn't ready"};
  }
  for (Host* const other : hosts) {
    if (hosts.size() > 1 && other->linked_stores().empty())
      return Violation{"end/no-link", other->name() + " has no link"};
    for (Host* const hub : site_.running_hubs())
      if (auto difference = hub == other ? std::nullopt : find_difference(*hub, *other)) return difference;
  }
  return std::nullopt;
}

std::optional<Violation> Ending::find_difference(Host& hub, Host& other) {
  const auto digests = [](Host& host, const char* name) {
    return host.call([&](Replica& replica, Node& /*node*/) {
      const std::optional<Keyspace> keyspace = replica.find_keyspace(name);
      return keyspace && !keyspace->version().empty() ? std::optional(keyspace->digests()) : std::nullopt;
    });
  };
  Writes common;
  for (const char* const name : {"app", "orders", "flags", "tenant/1", "agreed/jobs"}) {
    const auto ours = digests(hub, name);
    const auto theirs = digests(other, name);
    if ((!ours && !hub.wants(name)) || (!theirs && !other.wants(name))) continue;
    if (theirs != ours)
      return Violation{"end/unequal", fmt::format("{} and {} differ in {}", hub.name(), other.name(), name)};
    common |= ledger_.in(name);
  }
  const Writes ours = ledger_.held_by(hub);
  const Writes theirs = ledger_.held_by(other);
  const Writes files = ledger_.of(Ledger::Sort::file);
  // Only hubs need all files.
  const Writes optional = other.kind().is_hub ? Writes() : files;
  const Writes wanted = common & (~files | ledger_.files_named_by(ours));
  const Writes different = ((theirs & ~ours) | (ours & ~theirs & ~optional)) & wanted;
  if (different.none()) return std::nullopt;
  return Violation{"end/other-values", fmt::format("{} and {} have equal digests, but differ in {}",
                                                   hub.name(), other.name(), ledger_.describe(different))};
}

}  // namespace syncline::lives
