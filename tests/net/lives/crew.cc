#include "tests/net/lives/crew.h"

#include <algorithm>
#include <filesystem>
#include <utility>

namespace syncline::lives {
namespace {

void copy_attached_files(const std::string& from, const std::string& to) {
  for (const std::string& path : attached_files_in(from)) {
    const std::filesystem::path copy = to + path.substr(from.size());
    std::filesystem::create_directories(copy.parent_path());
    std::filesystem::copy_file(path, copy);
  }
}

}  // namespace

// ---- starting and stopping ----

void Crew::launch(Host& host, Host::Plan plan, bool is_restored) {
  if (host.is_on()) return;
  oracle_.observe();
  site_.publish_names(&host);
  plan.node.on_peer = [this, &host](const PeerState& peer) {
    if (peer.state == PeerState::State::connected) oracle_.handle_link(host, peer.store);
    if (peer.last_error.starts_with("timeout")) oracle_.check_timeout(host, peer);
  };
  const bool may_fail = std::filesystem::exists(host.folder()) &&
                        (host.store().empty() ? !is_restored : oracle_.is_damaged(host));
  if (const Result<void> started = host.start(plan); !started) {
    if (!may_fail) oracle_.report("start/fails", host.name() + ": " + to_string(started.error()));
    host.wipe();
    SYNCLINE_ASSERT(host.start(std::move(plan)));
    is_restored = false;
  }
  stores_.emplace(&host, host.store());
  oracle_.handle_start(host, is_restored);
  oracle_.handle_change();
  if (!oracle_.was_ready(host)) watch_readiness(host);
}

void Crew::watch_readiness(Host& host) {
  const auto is_settled = [this, &host, store = host.store()] {
    if (!host.is_on() || host.store() != store || oracle_.was_ready(host)) return true;
    if (host.runs()) host.is_ready() ? oracle_.check_ready() : oracle_.handle_unready(host);
    return false;
  };
  virt::Scheduler& scheduler = virt::Scheduler::get();
  scheduler.detach(
      scheduler.start([this, is_settled] { site_.world().wait_until(is_settled, virt::never); }));
}

bool Crew::bootstrap(Host& host) {
  if (!host.runs() || !host.kind().is_hub) return false;
  const bool has_begun = host.call([](Replica& /*replica*/, Node& node) { return node.bootstrap().value(); });
  if (has_begun) oracle_.handle_bootstrap(host);
  return has_begun;
}

void Crew::begin_first_cluster() {
  if (oracle_.has_cluster_begun()) return;
  for (Host* const hub : site_.running_hubs())
    if (hub->awaits_operator() && !hub->plan().node.bootstrap_after && bootstrap(*hub))
      return oracle_.observe();
}

bool Crew::has_lasting_link(Host& host) {
  return std::ranges::any_of(site_.running_hubs(), [&](Host* hub) {
    return hub != &host && site_.can_link(host, *hub) &&
           std::ranges::count(host.linked_stores(), hub->store()) > 0 &&
           std::ranges::count(hub->linked_stores(), host.store()) > 0;
  });
}

// A request may still be running when the app stops its node.
void Crew::write_after_stop(Host& host) {
  const auto write = [](Replica& replica, Node& /*node*/) {
    return replica.keyspace("app").update([](Update& tx) { tx.counter("late").add(1); });
  };
  if (host.call(write))
    oracle_.report("copy/write-after-stop", host.name() + " takes a write that no peer and no disk will get");
}

void Crew::shut_down(Host& host) {
  if (!host.runs()) return;
  const bool must_tell = host.kind().is_hub && !host.kind().is_lasting() && has_lasting_link(host);
  host.begin_stop();
  const Oracle::Parting parting{&host, "shut-down", oracle_.look_at(host)};
  const std::size_t errors = host.errors();
  host.close();
  if (must_tell && host.errors() == errors) oracle_.check_stop_in_memory(parting);
  site_.publish_names();
}

// Hubs read their copies again only for a lasting one, and not for a device that a policy limits.
Writes Crew::writes_to_prove(Host& host) {
  const bool is_limited = !host.kind().is_hub && site_.keyring().links() == Keyring::Links::certificates;
  return host.kind().is_lasting() && !is_limited ? oracle_.look_at(host) : oracle_.look_trustingly_at(host);
}

void Crew::part(std::vector<Host*> hosts, bool leaves) {
  std::erase_if(hosts, [](const Host* each) { return !each->runs(); });
  hosts.erase(std::unique(hosts.begin(), hosts.end()), hosts.end());
  const bool must_tell = hosts.size() == 1 && !leaves && hosts[0]->kind().is_hub &&
                         !hosts[0]->kind().has_file && has_lasting_link(*hosts[0]);
  for (Host* const host : hosts) host->begin_stop();
  std::vector<Oracle::Parting> partings;
  std::vector<virt::Fiber*> calls;
  calls.reserve(hosts.size());
  for (Host* const host : hosts) {
    calls.push_back(virt::Scheduler::get().start([&, host] {
      const Writes writes = writes_to_prove(*host);
      const Result<void> result = host->call([&](Replica& /*replica*/, Node& node) {
        return leaves ? node.leave_within(patience) : node.stop_within(patience);
      });
      site_.tell(host->name() + ": " + (result ? "succeeds" : to_string(result.error())));
      oracle_.look_at(*host);
      if (host->kind().is_ephemeral) write_after_stop(*host);
      if (must_tell && result) oracle_.check_stop_in_memory({host, "stop", writes});
      if (leaves && result) oracle_.handle_retired(host->store());
      if (result && (leaves || host->kind().is_ephemeral))
        partings.push_back({host, leaves ? "leave" : "stop", writes});
    }));
  }
  for (virt::Fiber* const call : calls) virt::Scheduler::get().join(call);
  oracle_.check_partings(partings);
  for (Host* const host : hosts) host->close();
  for (const Oracle::Parting& each : partings) each.host->wipe();
  site_.publish_names();
  for (Host* const host : hosts)
    if (leaves && !host->store().empty()) start(*host);
}

void Crew::discard(Host& host) {
  if (!host.runs()) return;
  host.begin_stop();
  const Writes writes = writes_to_prove(host);
  const auto last = host.call([](Replica& replica, Node& /*node*/) { return replica.last_copies(patience); });
  if (!last || !last->empty()) return host.cancel_stop();
  oracle_.check_partings({{&host, "discard", writes}});
  host.wipe();
  site_.publish_names();
}

void Crew::kill(Host& host) {
  oracle_.observe();
  host.kill();
  site_.publish_names();
}

void Crew::restart(Host& host, const std::function<void()>& meanwhile) {
  if (!host.runs() || !host.kind().is_lasting()) return;
  oracle_.observe();
  oracle_.handle_restart(host);
  host.close();
  meanwhile();
  start(host);
}

void Crew::correct(Host& host) {
  if (!site_.correct_names(host)) return;
  oracle_.observe();
  const bool was_on = host.is_on();
  const bool has_other_data =
      !host.store().empty() && host.plan().node.cluster != Keyring::cluster && oracle_.was_ready(host);
  host.close();
  if (has_other_data) host.wipe();
  if (was_on) start(host);
}

// ---- giving up a keyspace ----

void Crew::hand_over(Host& host) {
  if (!host.runs() || !host.kind().is_lasting() || !host.kind().is_hub) return;
  oracle_.observe();
  host.close();
  Host::Plan plan = site_.plan_for(host);
  plan.replica.hold = {"other"};
  launch(host, plan, false);
  host.begin_stop();
  const Writes writes = oracle_.look_at(host) & oracle_.ledger().in("app");
  const auto dropped =
      host.call([](Replica& replica, Node& /*node*/) { return replica.hand_over("app", patience); });
  site_.tell(host.name() + ": " + (dropped ? "succeeds" : to_string(dropped.error())));
  if (dropped.value_or(0) > 0) {
    oracle_.handle_drop(host);
    oracle_.check_partings({{&host, "hand-over", writes}});
  }
  host.close();
  start(host);
}

void Crew::drop_on_device(Host& host, const std::string& call, const std::function<void(Replica&)>& drop) {
  if (!host.runs() || host.kind().is_hub) return;
  oracle_.observe();
  const Writes before = oracle_.look_trustingly_at(host);
  host.call([&](Replica& replica, Node& /*node*/) { drop(replica); });
  oracle_.check_device_drop(host, call, before);
}

void Crew::start_over(Host& host) {
  drop_on_device(host, "start-over", [](Replica& replica) { static_cast<void>(replica.start_over("app")); });
}

void Crew::drop(Host& host) {
  drop_on_device(host, "drop", [](Replica& replica) {
    if (replica.drop_keyspace("app")) replica.keyspace("app");
  });
}

void Crew::evict(Host& host) {
  drop_on_device(host, "evict", [](Replica& replica) {
    for (const AttachmentStatus& each : replica.files().list("app"))
      static_cast<void>(replica.files().file("app", each.reference).evict());
  });
}

// ---- disks ----

bool Crew::back_up(Host& host, const BackupOptions& options) {
  if (!host.runs()) return false;
  const std::string folder = site_.folder() + "/backup-" + std::to_string(++backups_);
  std::filesystem::create_directories(folder);
  if (!host.call([&](Replica& replica, Node& /*node*/) {
        const Subscription paused = replica.files().pause_deletion();  // The files are copied below.
        return replica.backup_with(folder + "/replica.db", options);
      }))
    return false;
  copy_attached_files(host.files(), folder + "/replica.db-files");
  last_backup_ = folder;
  options.force ? oracle_.observe() : oracle_.check_backup(host);
  is_backup_of_ready_ = oracle_.was_ready(host) || oracle_.is_damaged(host);
  return true;
}

void Crew::restore(Host& host) {
  if (last_backup_.empty() || !host.kind().is_lasting()) return;
  kill(host);
  host.wipe();
  std::filesystem::copy(last_backup_, host.folder(), std::filesystem::copy_options::recursive);
  launch(host, site_.plan_for(host), is_backup_of_ready_);
  host.call([](Replica& replica, Node& /*node*/) { static_cast<void>(replica.scrub()); });
}

void Crew::move(Host& host) {
  restart(host, [&] {
    const std::string copy = host.folder() + ".new";
    std::filesystem::copy(host.folder(), copy, std::filesystem::copy_options::recursive);
    std::filesystem::remove_all(host.folder());
    std::filesystem::rename(copy, host.folder());
  });
}

// ---- lists ----

void Crew::name_members(Host& host) {
  if (!host.runs() || !host.kind().is_hub) return;
  for (const Host* const hub : site_.running_hubs())
    if (!hub->kind().is_ephemeral)
      host.call(
          [&](Replica& replica, Node& /*node*/) { static_cast<void>(replica.add_member(hub->store())); });
}

bool Crew::name_voters(Host& host) {
  constexpr const char* jobs = "agreed/jobs";
  if (!host.runs() || !host.kind().is_hub || !host.kind().is_lasting()) return false;
  if (!has_founded_) {
    has_founded_ =
        host.call([&](Replica& replica, Node& /*node*/) { return replica.found(jobs).has_value(); });
    site_.world().pass_time(std::chrono::seconds(2));
  }
  std::vector<ActorId> voters;
  for (Host* const hub : site_.running_hubs()) {
    if (!hub->kind().is_lasting()) continue;
    hub->call([&](Replica& replica, Node& /*node*/) {
      if (replica.voters(jobs).empty()) return;
      if (const auto id = replica.voter_id(jobs)) voters.push_back(*id);
    });
  }
  return host.call([&](Replica& replica, Node& /*node*/) {
    return replica.set_voters(jobs, voters, std::chrono::seconds(5)).has_value();
  });
}

void Crew::recover(Host& host) {
  if (host.runs())
    host.call([](Replica& replica, Node& /*node*/) { static_cast<void>(replica.recover("agreed/jobs")); });
}

void Crew::forget(const std::string& address) {
  for (Host* const host : site_.running())
    host->call([&](Replica& /*replica*/, Node& node) { SYNCLINE_ASSERT(node.forget(address)); });
  for (auto [each, end] = stores_.equal_range(site_.host_at(address)); each != end; ++each)
    oracle_.handle_retired(each->second);
}

void Crew::forget_former_owner(Host& host, const std::string& address) {
  host.call([&](Replica& /*replica*/, Node& node) { SYNCLINE_ASSERT(node.forget(address)); });
}

}  // namespace syncline::lives
