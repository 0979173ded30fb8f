#include "tests/net/lives/life.h"

#include <algorithm>
#include <map>
#include <stdexcept>

#include "tests/net/lives/alarms.h"
#include "tests/net/lives/choice.h"
#include "tests/net/lives/counting.h"
#include "tests/net/lives/disk_faults.h"
#include "tests/net/lives/ending.h"
#include "tests/net/lives/fleet.h"
#include "tests/net/lives/load.h"
#include "tests/net/lives/registry.h"
#include "tests/net/lives/spread.h"

namespace syncline::lives {
namespace {

class Life {
 public:
  Life(const Story& story, const std::string& folder, bool prints_log)
      : site_(story, folder, prints_log), counting_(story, site_, oracle_) {
    if (setting(story, "writes", "single") == "steady") write_steadily();
  }
  ~Life() {
    is_over_ = true;
    load_.stop_writers();
  }
  Life(const Life&) = delete;
  Life& operator=(const Life&) = delete;

  const Verdict& verdict() const { return oracle_.verdict(); }

  void take(const Step& step) {
    site_.tell("== " + text_of(step));
    if (step.verb != "start" && step.verb != "option") crew_.begin_first_cluster();
    const std::size_t hubs = hubs_on();
    if (!take_pause(step) && !take_request(step) && !take_plan(step) && !registry_.take(step) &&
        !load_.take(step) && !fleet_.take(step)) {
      const bool is_hiccup = take_hiccup(step);
      if (!is_hiccup && !take_operation(step) && !take_fault(step))
        throw std::invalid_argument("a story can't have the step \"" + text_of(step) + "\"");
      is_hiccup ? oracle_.handle_hiccup() : oracle_.handle_change();
      alarms_.handle_change();
    }
    if (hubs_on() < hubs) has_successor_ = false;
    oracle_.observe();
    if (!is_over_) alarms_.check();
    counting_.observe();
  }

 private:
  std::size_t hubs_on() {
    const auto is_hub_on = [](const Host* each) { return each->is_on() && each->kind().is_hub; };
    return static_cast<std::size_t>(std::ranges::count_if(site_.hosts(), is_hub_on));
  }
  Host& host_of(const Step& step, std::size_t place = 0) { return site_.host(step.words.at(place)); }
  std::vector<Host*> hosts_of(const Step& step) {
    std::vector<Host*> all;
    all.reserve(step.words.size());
    for (const std::string& name : step.words) all.push_back(&site_.host(name));
    return all;
  }

  // ---- time ----

  bool take_pause(const Step& step) {
    const auto is_ready = [this](const Host* host) { return !host->runs() || oracle_.was_ready(*host); };
    if (step.verb == "wait") {
      site_.world().pass_time(duration_of(step.words.at(0)));
      oracle_.observe();
      oracle_.check_health();
    } else if (step.verb == "await") {
      const auto after = host_of(step).plan().node.bootstrap_after.value_or(NodeOptions::never);
      const auto looking = after == NodeOptions::never ? ready_patience : after;
      site_.world().wait_until([&] { return is_ready(&host_of(step)); }, looking + ready_patience);
    } else if (step.verb == "settle") {
      site_.world().wait_until([&] { return std::ranges::all_of(site_.hosts(), is_ready); },
                               2 * ready_patience);
      site_.world().pass_time(std::chrono::seconds(1));
    } else if (step.verb == "spread") {
      watch_spreading(site_, oracle_);
    } else if (step.verb == "expect-healthy" || step.verb == "expect-warning") {
      oracle_.expect_health(host_of(step), step.verb == "expect-healthy");
    } else if (step.verb == "expect-ready" || step.verb == "expect-unready") {
      if (Host& host = host_of(step); host.runs() && host.is_ready() != (step.verb == "expect-ready"))
        oracle_.report("story/ready", host.name() + (host.is_ready() ? " is ready" : " isn't ready"));
    } else if (step.verb == "expect-loaded") {
      if (Host& host = host_of(step); !host.is_ready() || host.has_logged("this hub began a cluster"))
        oracle_.report("story/loaded", host.name() + " hasn't loaded its data from another hub");
    } else if (step.verb == "calm") {
      is_over_ = true;
      load_.stop_writers();
      Ending(site_, ledger_, oracle_, crew_).run(has_successor_);
    } else {
      return step.verb == "set";
    }
    return true;
  }

  // ---- the app's users ----

  // An app takes requests only while it is ready. An app on a device also works offline.
  bool serves(Host& host) { return host.runs() && (!host.kind().is_hub || oracle_.was_ready(host)); }

  void write_steadily() {
    virt::Scheduler& scheduler = virt::Scheduler::get();
    scheduler.detach(scheduler.start([this, &scheduler] {
      for (std::size_t turn = 0; !is_over_; ++turn) {
        const std::vector<Host*> hosts = site_.running();
        if (!hosts.empty() && serves(*hosts[turn % hosts.size()]))
          ledger_.write(*hosts[turn % hosts.size()], Ledger::Sort::value);
        scheduler.pass_time(std::chrono::milliseconds(730));
      }
    }));
  }

  bool take_request(const Step& step) {
    using enum Ledger::Sort;
    const std::map<std::string, std::function<void(Host&)>> requests = {
        {"write", [this](Host& host) { ledger_.write(host, value); }},
        {"order", [this](Host& host) { ledger_.write(host, order); }},
        {"flag",
         [this](Host& host) {
           if (host.plan().keyspaces.size() > 1) ledger_.write(host, flag);
         }},
        {"serve-tenant", [this](Host& host) { ledger_.write(host, tenant); }},
        {"fill", [](Host& host) { Ledger::fill(host); }},
        {"revoke", [this](Host& host) { ledger_.write(host, timed); }},
        {"expire-at-once", [this](Host& host) { alarms_.write_brief_key(host); }},
        {"log-in", [this](Host& host) { ledger_.write(host, session); }},
        {"attach", [this](Host& host) { ledger_.attach(host); }},
        {"count", [this](Host& host) { counting_.count(host); }},
        {"uncount", [this](Host& host) { counting_.erase(host); }},
        {"ids", [&](Host& host) { counting_.check_ids(host, std::stoul(step.words.at(1))); }},
        {"sync", [this](Host& host) { sync(host, false); }},
        {"sync-strictly", [this](Host& host) { sync(host, true); }},
        {"deliver", [&](Host& host) { deliver(host, step.words.at(1)); }},
        {"confirm", [this](Host& host) { confirm(host); }}};
    if (step.verb == "write-early") {  // Some apps don't wait until they are ready.
      if (host_of(step).runs()) ledger_.write(host_of(step), value);
      return true;
    }
    if (step.verb == "ask-early") {
      oracle_.check_early_use(host_of(step));
      return true;
    }
    const auto request = requests.find(step.verb);
    if (request == requests.end()) return false;
    if (serves(host_of(step))) request->second(host_of(step));
    return true;
  }

  void sync(Host& host, bool is_strict) {
    // Only the strict wait covers the keyspaces that the policy denies to a device.
    Writes denied = ledger_.of(Ledger::Sort::order);
    if (!host.kind().is_hub && site_.keyring().links() == Keyring::Links::certificates)
      denied |= ledger_.of(Ledger::Sort::tenant);
    const Writes writes = ledger_.held_by(host) & ~(is_strict ? Writes() : denied);
    const std::vector<std::string> peers = host.linked_stores();
    const std::uint64_t connections = site_.world().network().connections();
    if (!host.call([&](Replica& /*replica*/, Node& node) {
          return node.wait_until_synced_with(call_patience, {.strict = is_strict});
        }))
      return;
    // A peer whose link ends during the wait doesn't count.
    if (site_.world().network().connections() == connections && host.linked_stores() == peers)
      oracle_.check_synced(host, peers, writes, is_strict ? "synced/strictly" : "synced/peer");
  }

  // Ends some work as the tutorials do: with the plain wait.
  void deliver(Host& host, const std::string& work) {
    using enum Ledger::Sort;
    const auto sort = choice<Ledger::Sort>(work, {{"order", order}, {"tenant", tenant}, {"file", file}});
    Writes writes;
    if (sort == file) {
      const Writes before = ledger_.of(file);
      ledger_.attach(host);
      writes = ledger_.of(file) & ~before;
    } else {
      writes = ledger_.write(host, sort);
    }
    if (!host.call([](Replica& /*replica*/, Node& node) { return node.wait_until_synced(call_patience); }))
      return;
    // A hub sends files only to other hubs.
    if (sort != file || !host.kind().is_hub || crew_.has_lasting_link(host))
      oracle_.check_delivered(host, writes);
  }

  void confirm(Host& host) {
    const Writes write = ledger_.write(host, Ledger::Sort::value);
    const Result<Reached> reached = host.call([](Replica& replica, Node& /*node*/) {
      const Keyspace app = replica.keyspace("app");
      return app.confirm(app.version(), Quorum::majority(), call_patience);
    });
    if (reached && write.any()) oracle_.check_confirmed(host, write, reached->held_by);
  }

  // ---- the operator ----

  // These concern only later starts.
  bool take_plan(const Step& step) {
    if (step.verb == "option") site_.set_option(host_of(step), step.words.at(1), step.words.at(2));
    if (step.verb == "upgrade") site_.upgrade();
    return step.verb == "option" || step.verb == "upgrade";
  }

  bool take_operation(const Step& step) {
    const std::map<std::string, std::function<void()>> operations = {
        {"start", [&] { start(step); }},
        {"stop", [&] { crew_.stop(hosts_of(step)); }},
        {"leave", [&] { crew_.leave(hosts_of(step)); }},
        {"shut-down", [&] { crew_.shut_down(host_of(step)); }},
        {"discard", [&] { crew_.discard(host_of(step)); }},
        {"bootstrap", [&] { crew_.bootstrap(host_of(step)); }},
        {"correct", [&] { crew_.correct(host_of(step)); }},
        {"drop", [&] { crew_.drop(host_of(step)); }},
        {"evict", [&] { crew_.evict(host_of(step)); }},
        {"restart", [&] { crew_.restart(host_of(step), [] {}); }},
        {"hand-over", [&] { crew_.hand_over(host_of(step)); }},
        {"start-over", [&] { crew_.start_over(host_of(step)); }},
        {"back-up", [&] { crew_.back_up(host_of(step)); }},
        {"force-backup", [&] { crew_.back_up(host_of(step), {.force = true}); }},
        {"restore", [&] { crew_.restore(host_of(step)); }},
        {"move", [&] { crew_.move(host_of(step)); }},
        {"members", [&] { crew_.name_members(host_of(step)); }},
        {"voters", [&] { crew_.name_voters(host_of(step)); }},
        {"recover", [&] { Crew::recover(host_of(step)); }},
        {"forget", [&] { forget(host_of(step)); }},
        {"rotate-secret", [&] { rotate_secret(); }},
        {"replace-secret", [&] { site_.keyring().set_secrets({site_.keyring().newest_secret() + 1}); }},
        {"policy", [&] { set_policy(step.words.at(0)); }}};
    const auto operation = operations.find(step.verb);
    if (operation != operations.end()) operation->second();
    return operation != operations.end();
  }

  void start(const Step& step) {
    Host& host = host_of(step);
    if (!host.has_kind()) host.set_kind(Kind::named(step.words.at(1)));
    if (host.store().empty() && host.kind().is_hub) has_successor_ = true;
    crew_.start(host);
  }

  void forget(const Host& host) {
    if (!host.is_on()) crew_.forget(site_.address_of(host));
  }

  // All hosts accept the new secret before any dials with it.
  void rotate_secret() {
    const int old = site_.keyring().newest_secret();
    for (const std::vector<int>& secrets : {std::vector{old, old + 1}, {old + 1, old}, {old + 1}}) {
      site_.keyring().set_secrets(secrets);
      site_.reload_all();
      site_.world().pass_time(std::chrono::milliseconds(300));
    }
  }

  void set_policy(const std::string& access) {
    site_.keyring().set_policy("device/* app " + access + "\n");
    if (site_.keyring().links() == Keyring::Links::certificates) site_.reload_all();
  }

  // ---- the world ----

  // These faults are no excuse for beginning a cluster beside its hubs.
  bool take_hiccup(const Step& step) {
    using enum virt::NameServer::Answers;
    if (step.verb == "reset" && host_of(step).is_on()) reset(host_of(step));
    if (step.verb != "outage") return step.verb == "reset";
    virt::NameServer& names = site_.world().names();
    const virt::Machine& machine = host_of(step).machine();
    const auto answers = choice<virt::NameServer::Answers>(
        step.words.at(1), {{"failing", failing}, {"masked", masked}, {"over", right}});
    if (names.answers(machine) == right || names.is_down_for(machine)) names.set_answers(machine, answers);
    return true;
  }

  bool take_fault(const Step& step) {
    virt::Network& network = site_.world().network();
    const auto mute = [&](std::size_t from, std::size_t to) {
      const virt::Machine& sender = host_of(step, from).machine();
      network.cut(sender, host_of(step, to).machine());
    };
    const std::map<std::string, std::function<void()>> faults = {
        {"kill", [&] { crew_.kill(host_of(step)); }},
        {"lose", [&] { lose(host_of(step)); }},
        {"wipe", [&] { crew_.kill(host_of(step)), host_of(step).wipe(); }},
        {"freeze", [&] { host_of(step).freeze(); }},
        {"thaw", [&] { host_of(step).thaw(); }},
        {"isolate",
         [&] {
           for (const Host* each : hosts_of(step)) network.set_side(each->machine(), 1);
         }},
        {"mute", [&] { mute(0, 1); }},
        {"cut", [&] { mute(0, 1), mute(1, 0); }},
        {"heal", [&] { network.heal(); }},
        {"throttle", [&] { network.set_rate(host_of(step).machine(), std::stoul(step.words.at(1))); }},
        {"distance", [&] { network.set_distance(host_of(step).machine(), duration_of(step.words.at(1))); }},
        {"clock", [&] { host_of(step).machine().set_clock_lead(duration_of(step.words.at(1))); }},
        {"dns", [&] { set_answers(host_of(step), step.words.at(1)); }},
        {"lose-files", [&] { disks_.lose_files(host_of(step)); }},
        {"lose-database", [&] { disks_.lose_database(host_of(step)); }},
        {"lose-write", [&] { disks_.lose_write(host_of(step)); }},
        {"overwrite", [&] { DiskFaults::overwrite(host_of(step)); }},
        {"damage-value", [&] { disks_.damage_value(host_of(step)); }}};
    const auto fault = faults.find(step.verb);
    if (fault != faults.end()) fault->second();
    return fault != faults.end();
  }

  // The network works again after a moment.
  void reset(Host& host) {
    host.reset_connections();
    constexpr std::chrono::milliseconds moment{1'500};
    site_.world().network().interrupt(host.machine(), moment);
    site_.world().pass_time(moment);
  }

  void lose(Host& host) {
    host.machine().set_up(false);
    crew_.kill(host);
    host.wipe();
  }

  void set_answers(const Host& host, const std::string& word) {
    using enum virt::NameServer::Answers;
    site_.world().names().set_answers(
        host.machine(),
        choice<virt::NameServer::Answers>(
            word,
            {{"right", right}, {"slow", slow}, {"partial", partial}, {"stale", stale}, {"absent", absent}}));
  }

  static constexpr std::chrono::seconds call_patience{3};
  static constexpr std::chrono::seconds ready_patience{20};

  bool is_over_ = false;  // Users write no more.
  Site site_;
  Ledger ledger_;
  Oracle oracle_{site_, ledger_};
  Alarms alarms_{site_, oracle_};
  Crew crew_{site_, oracle_};
  Counting counting_;
  Load load_{site_, oracle_, crew_};
  DiskFaults disks_{site_, ledger_, oracle_, crew_};
  Registry registry_{site_, ledger_, oracle_, [this](const Step& step) { take(step); }};
  Fleet fleet_{site_, ledger_, oracle_, [this](const Step& step) { take(step); }};
  bool has_successor_ = false;  // A new hub has started since the last one has ended.
};

}  // namespace

Verdict play(const Story& story, const std::string& folder, const PlayOptions& options) {
  Life life(story, folder, options.prints_log);
  for (const Step& step : story)
    if (!life.verdict().has(options.stop_at)) life.take(step);
  return {life.verdict().violations, virt::Scheduler::get().trace()};
}

}  // namespace syncline::lives
