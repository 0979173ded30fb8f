#include "service/daemon/daemon.h"

#include <algorithm>
#include <cstdio>
#include <fstream>

#include "net/admission/entrance.h"
#include "net/peers/check_options.h"
#include "service/daemon/restore_steps.h"
#include "store/core/access/interruption.h"
#include "store/health/departure.h"
#include "sync/delivery/delivery_tracker.h"

namespace syncline::service {
namespace {

// At a stop, running writes get this time to finish, also with their confirmations.
constexpr std::chrono::seconds finishing_time{2};
// Then all waits end, and the responses get this time to leave.
constexpr std::chrono::seconds answering_time{1};

// The last hub of a cluster expects `no_peer`. But if connected hubs didn't take its writes, it wasn't the
// last.
Result<void> leave_at_stop(Replica& replica, Node& node, bool force) {
  const bool had_hub = std::ranges::any_of(node.peers(), [](const PeerState& peer) {
    return peer.state == PeerState::State::connected && peer.role != PeerState::Role::device;
  });
  Result<void> left = node.leave_with(ServiceOptions::leaving_time, {.force = force});
  const auto has_unsent = [&](const std::string& name) {
    return has_delivery(name) && replica.keyspace(name).pending() > 0;
  };
  if (!left && left.error().code == Errc::no_peer && had_hub &&
      std::ranges::any_of(replica.keyspaces(), has_unsent))
    left.error().code = Errc::denied;
  return left;
}

// A daemon of 0.5 or before kept the mark of an unfinished first sync itself.
void hand_over_joining_mark(const Replica& replica, const ServiceOptions& options) {
  const std::string mark = options.folder + "/joining";
  if (options.folder.empty() || !std::ifstream(mark).is_open()) return;
  if (const std::string store = HealthAdmin(replica).facts().store_path; !store.empty())
    std::rename(mark.c_str(), HealthAdmin::joining_mark(store).c_str());
}

// This file outlasts the folder of the attached files. Daemons without it needn't search for references.
std::string files_mark(const ServiceOptions& options) { return options.folder + "/has-files"; }

void note_use_of_files(const Replica& replica, const ServiceOptions& options) {
  if (options.folder.empty() || std::ifstream(files_mark(options)).is_open()) return;
  if (!replica.files().reports().empty()) std::ofstream(files_mark(options)).flush();
}

bool only_gate_takes_tokens(const ServiceOptions& options) {
  const Security& security = options.node.security;
  return (!security.tokens.empty() || security.takes_logins()) && security.certificate.empty() &&
         options.node.attach.empty();
}

// Fails if the voters or the members still need this replica.
Result<void> check_duties(const Replica& replica) {
  const HealthAdmin health(replica);
  for (const std::string& name : health.own_votes()) {
    // The hubs choose the voters of their own elections, as long as a majority is left.
    if (name.starts_with("agreed/syncline.") && replica.voters(name).size() > 2) continue;
    return failure(
        Errc::invalid_argument,
        fmt::format("this hub votes in \"{0}\": first name the others with syncline voters {0} ID...", name));
  }
  return health.check_majorities(true);
}

}  // namespace

Daemon::Daemon(Replica& its_replica, ServiceOptions its_options)
    : shared(its_replica),
      options(std::move(its_options)),
      gate(replica, options.node.cluster, options.node.security, options.origins, options.behind_proxy,
           options.dev),
      quotas(options.node.device_bytes_per_second),
      journals(replica, options.folder.empty() ? "" : options.folder + "/cursors"),
      census(replica) {
  hand_over_joining_mark(replica, options);
}

void Daemon::tick() {
  take_notices();
  quotas.forget_unused(replica.now().monotonic);
  journals.tick();
  census.tick(*node);
  prober.tick();
  const EngineMetrics counts = replica.metrics();
  trends.add(replica.now().monotonic, counts.changes_local + counts.changes_remote, census.lag());
  catalog.tick();
  note_use_of_files(replica, options);
  // If all workers are busy, the next tick tries again.
  if (const auto now = replica.now().monotonic; leases.has_expired(now))
    static_cast<void>(waiting_workers.run([this, now] { leases.take_expired(now); }));
}

void Daemon::look_for_lost_files() {
  if (options.folder.empty() || !std::ifstream(files_mark(options)).is_open()) return;
  if (replica.files().reports().empty())
    static_cast<void>(waiting_workers.run([this] { static_cast<void>(replica.files().search()); }));
}

void Daemon::take_notices() {
  for (Notice& notice : replica.notices()) {
    notice_forked_grants(*this, notice);
    notices.add({replica.now().wall, std::move(notice)});
  }
}

Result<void> Daemon::check_ready() {
  if (writes.is_closed()) return failure(Errc::closed, "this daemon is leaving");
  if (writes.is_shut()) return failure(Errc::closed, "this daemon is stopping");
  if (auto ready = replica.check_ready(); !ready) return ready;
  if (const auto hub = grants();
      hub && gate.takes_logins() && hub->report().state == GrantReport::State::behind)
    return failure(Errc::no_peer, "this hub hasn't caught up with the grants yet");
  return {};
}

Result<void> Daemon::await_data(std::chrono::milliseconds deadline) {
  if (!lacks_data) return {};
  const auto time_left = deadline - replica.now().monotonic;
  if (time_left.count() > 0)
    static_cast<void>(node->wait_until_ready(time_left));  // Other faults don't count.
  if (HealthAdmin(replica).is_joining())
    return failure(
        Errc::no_peer,
        "this new daemon hasn't received its cluster's data yet: try again, or run syncline doctor. If "
        "the cluster is new, run syncline bootstrap on a hub");
  lacks_data = false;
  return {};
}

std::vector<std::string> Daemon::offered() const {
  if (node) Entrance::of(*node).visit_hubs();
  return replica.offered();
}

Result<void> Daemon::reload() {
  Result<void> reloaded = read_files_again();
  const std::lock_guard lock(reload_mutex_);
  reload_failure_ = reloaded ? "" : reloaded.error().detail;
  return reloaded;
}

std::string Daemon::reload_failure() const {
  const std::lock_guard lock(reload_mutex_);
  return reload_failure_;
}

Result<void> Daemon::read_files_again() {
  if (options.on_reload) options.on_reload();
  if (auto checked = bridges.check_files(); !checked) return checked;
  const auto file = write_rules.read();
  if (!file) return tl::unexpected(file.error());
  log_lost_roles();
  bridges.reload();
  if (!options.node.security.enabled() && !gate.needs_tokens()) {
    write_rules.use(*file);
    return use_roles();
  }
  // The gate reads the node's files. So if one file is wrong, nothing has changed yet.
  return server->reload([&] {
    Result<void> reloaded = options.node.security.enabled() ? node->reload() : Result<void>();
    if (reloaded) reloaded = gate.reload();
    if (reloaded) reloaded = use_roles();
    if (reloaded) log_for_gate(gate.warnings());
    if (reloaded) write_rules.use(*file);
    return reloaded;
  });
}

Result<std::vector<std::string>> Daemon::lost_roles() const {
  return write_rules.read().map([hub = grants()](const RulesInUse::File& file) {
    return hub && file ? hub->roles_lost_by(*file) : std::vector<std::string>();
  });
}

void Daemon::log_lost_roles() const {
  for (const std::string& each : lost_roles().value_or(std::vector<std::string>()))
    replica.log(LogLevel::warning, each, {});
}

NodeOptions Daemon::node_options() const {
  NodeOptions of_node = options.node;
  if (!only_gate_takes_tokens(options)) return of_node;
  // The node won't see the logins. That of --dev is no sign of data that must last.
  if (needs_bootstrap(of_node) && !options.dev && !HealthAdmin(replica).is_in_memory())
    of_node.bootstrap_after = NodeOptions::never;
  Security& security = of_node.security;
  security.tokens.clear();
  security.policy.clear();
  security.jwt = {};
  security.check_token = nullptr;
  return of_node;
}

std::vector<std::string> Daemon::file_warnings() const {
  return only_gate_takes_tokens(options) ? gate.warnings() : node->file_warnings();
}

void Daemon::log_for_gate(const std::vector<std::string>& warnings) {
  if (!only_gate_takes_tokens(options)) return;
  for (const std::string& warning : warnings) replica.log(LogLevel::warning, warning, {});
}

Result<void> Daemon::start_expiry() {
  if (options.rules.empty()) return {};
  auto started = Expiry::start(replica, options.rules);
  if (!started) return tl::unexpected(started.error());
  for (const BridgeSettings& bridge : options.bridges.bridges)
    if (bridge.kind.role == BridgeRole::mirror && started->covers(bridge.keyspace))
      return failure(Errc::invalid_argument, "a mirror would bring expired keys back: take \"" +
                                                 bridge.keyspace + "\" out of the rules");
  expiry = std::move(*started);
  return {};
}

const Expiry* Daemon::expiry_of(std::string_view keyspace) const {
  return expiry && expiry->covers(keyspace) ? &*expiry : nullptr;
}

Result<void> Daemon::use_roles() {
  const Security& security = options.node.security;
  PeerAdmission& admission = *Entrance::of(*node).admission;
  if (security.rules.empty()) return admission.use_roles(nullptr);
  const Credentials::Files files = admission.credentials()->files();
  auto in_use = files && files->rules() ? files->rules() : read_rules_file(security.rules);
  if (!in_use) return tl::unexpected(in_use.error());
  // Without a policy, --dev lets each user write everything, so roles would mean nothing.
  return admission.use_roles(*std::move(in_use), options.dev && security.policy.empty());
}

std::shared_ptr<GrantService> Daemon::grants() const {
  return node ? Entrance::of(*node).admission->credentials()->grants() : nullptr;
}

std::shared_ptr<GrantAnswerer> Daemon::grant_answerer() const {
  return node ? Entrance::of(*node).admission->credentials()->grant_answerer() : nullptr;
}

Result<std::vector<LastCopy>> Daemon::begin_leaving(std::chrono::milliseconds timeout, LeaveOptions chosen,
                                                    const std::function<bool()>& is_cancelled) {
  if (!node || !options.on_leave)
    return failure(Errc::unsupported, "only the program around this service can stop it");
  const std::unique_lock turn(leaving, std::try_to_lock);
  if (!turn || writes.is_closed()) return failure(Errc::closed, "this daemon is leaving already");
  const HealthAdmin health(replica);
  const auto deadline = replica.now().monotonic + timeout;
  const auto time_left = [&] {
    return std::max<std::chrono::milliseconds>(deadline - replica.now().monotonic, std::chrono::seconds(2));
  };
  Departure departure({.node = Entrance::of(*node).session.node});
  const auto gives_up = [&] { return ends_waits || is_cancelled(); };
  const Interruption interruption(gives_up);
  const auto check_wanted = [&]() -> Result<void> {
    if (ends_waits) return failure(Errc::closed, "this daemon is stopping, and hasn't left");
    if (is_cancelled()) return failure(Errc::aborted, "the caller has cancelled the request");
    return {};
  };
  // The long part of the proof comes first, so that a refusal costs the callers no write.
  Result<void> ready;
  if (!chosen.force) ready = check_duties(replica).and_then([&] { return health.prove(departure, timeout); });
  if (ready) ready = check_wanted();
  if (ready) {
    health.pause_intake(true);
    if (!writes.close(time_left()) && !chosen.force)
      ready = failure(Errc::timeout, "requests that write are still running: end them, or allow more time");
    departure.renew();
  }
  if (ready)
    ready = chosen.force ? health.decide(departure, time_left()) : health.prove(departure, time_left());
  if (ready) ready = check_wanted();
  if (ready && std::ranges::any_of(replica.members().value_or(std::vector<Member>()), &Member::self))
    ready = replica.remove_member(replica.member_id());
  if (!ready) {
    health.end(departure, true);
    health.pause_intake(false);
    writes.open();
    return tl::unexpected(ready.error());
  }
  leaves = true;
  options.on_leave();
  return departure.last_copies();
}

void Daemon::stop() {
  if (server) server->stop_accepting();
  writes.shut(finishing_time);
  ends_waits = true;
  if (server) server->stop(answering_time);
  prober.stop();
  early_workers.stop();
  disk_workers.stop();
  read_workers.stop();
  small_writes.stop();
  journals.tick();
  // The calls below may take minutes, such as a purge, and none of them can answer any more.
  if (leaves) bridges.stop();
  // After begin_leaving(), only the end of the membership is left to deliver.
  if (node && leaves) options.on_left(leave_at_stop(replica, *node, writes.is_closed()));
  waiting_workers.stop();
  key_workers.stop();
  file_workers.stop();
  query_turns.stop();
  expiry.reset();
  catalog.stop();
  leases.abandon();
  bridges.stop();
  if (node) node->stop();
  note_use_of_files(replica, options);
}

}  // namespace syncline::service
