// Handles GET /metrics, in the text format of Prometheus.
#include <absl/strings/escaping.h>
#include <absl/strings/str_replace.h>

#include "net/grants/grant_service.h"
#include "net/text/printable.h"
#include "service/attachments/file_report.h"
#include "service/health/health.h"
#include "service/reports/reports.h"

namespace syncline::service {
namespace {

// Returns a name with control characters in Base64, like one that isn't UTF-8. Escapes could give two names
// one label. The format has its own escape for a line break.
std::string label_value(const std::string& name) {
  return printable(name, {.kept = "\n"}) == name ? member_name(name) : "$base64:" + absl::Base64Escape(name);
}

class Exposition {
 public:
  // Begins a metric. It is a counter if its name ends with "_total", and otherwise a gauge.
  Exposition& metric(std::string_view name, std::string_view help) {
    name_ = fmt::format("syncline_{}", name);
    text_ += fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n", name_, help,
                         name.ends_with("_total") ? "counter" : "gauge");
    return *this;
  }
  Exposition& is(std::uint64_t count, const Fields& labels = {}) {
    return sample(std::to_string(count), labels);
  }
  Exposition& is(milliseconds age, const Fields& labels = {}) {
    return sample(fmt::format("{:.3f}", std::chrono::duration<double>(age).count()), labels);
  }
  void traffic(std::uint64_t in, std::uint64_t out) {
    is(in, {{"direction", "in"}}).is(out, {{"direction", "out"}});
  }
  std::string take() { return std::move(text_); }

 private:
  Exposition& sample(const std::string& value, const Fields& labels) {
    std::string list;
    for (const auto& [label, bytes] : labels) {
      const std::string text =
          absl::StrReplaceAll(label_value(bytes), {{"\\", "\\\\"}, {"\"", "\\\""}, {"\n", "\\n"}});
      append_item(list, fmt::format("{}=\"{}\"", label, text));
    }
    text_ += fmt::format("{}{} {}\n", name_, list.empty() ? "" : "{" + list + "}", value);
    return *this;
  }

  std::string name_;
  std::string text_;
};

void expose_checks(Exposition& out, const Health& health) {
  out.metric("healthy", "1 if syncline doctor finds nothing wrong.").is(health.is_well() ? 1 : 0);
  out.metric("check_ok", "1 if the check has no warning and no error.");
  for (const Check& check : health.checks()) out.is(check.is_well() ? 1 : 0, {{"check", check.claim().name}});
  out.metric("check_age_seconds", "Time since the check last got its evidence.");
  for (const Check& check : health.checks())
    if (check.age()) out.is(*check.age(), {{"check", check.claim().name}});
}

// Names only hubs. 5,000 devices with 100 keyspaces would make 500,000 series.
void expose_peers(Exposition& out, const Survey& survey, milliseconds now) {
  std::map<std::string, const Survey::Peer*> hubs;
  for (const Survey::Peer& peer : survey.peers)
    if (peer.link.role != PeerState::Role::device)
      hubs.emplace(peer.link.address.empty() ? peer.label : peer.link.address, &peer);
  out.metric("peer_in_sync", "1 if the hub is connected and has equal data.");
  for (const auto& [label, hub] : hubs)
    out.is(hub->overall.state == Standing::State::equal ? 1 : 0, {{"peer", label}});
  out.metric("peer_synced_age_seconds", "Time since the hub last had equal data.");
  for (const auto& [label, hub] : hubs)
    if (hub->link.last_synced.count() >= 0) out.is(now - hub->link.last_synced, {{"peer", label}});
  out.metric("peer_lacks_changes", "Changes that the hub isn't known to have, in the first 100 keyspaces.");
  for (const auto& [label, hub] : hubs) {
    for (std::size_t i = 0; i < survey.keyspaces.size(); ++i)
      if (const auto& lag = hub->by_keyspace[i].lag)
        out.is(lag->changes, {{"peer", label}, {"keyspace", survey.keyspaces[i]}});
  }
}

void expose_voters(Exposition& out, const std::vector<VoterReport>& reports) {
  const auto gauge = [&](std::string_view name, std::string_view help, auto value_of) {
    out.metric(name, help);
    for (const VoterReport& each : reports)
      out.is(std::uint64_t{value_of(each)}, {{"keyspace", each.keyspace()}});
  };
  gauge("voters", "Voters of the agreed keyspace.",
        [](const VoterReport& each) { return each.reach().size(); });
  gauge("voters_connected", "Voters that are known to run and to be connected.",
        [](const VoterReport& each) { return each.count(VoterReport::Reach::connected); });
  gauge("is_voter", "1 if this daemon votes.", [](const VoterReport& each) { return each.is_voter(); });
  gauge("can_decide",
        "0 if a majority of the voters is missing, or didn't decide a change in the last minute.",
        [](const VoterReport& each) { return each.can_decide(); });
}

void expose_bridges(Exposition& out, const std::vector<BridgeReport>& reports) {
  if (reports.empty()) return;
  const auto labels = [](const BridgeReport& each) {
    return Fields{{"bridge", each.bridge->name}, {"kind", std::string(each.bridge->kind.name)}};
  };
  out.metric("bridge_up", "1 if the bridge works, here or on a connected hub.");
  for (const BridgeReport& each : reports)
    out.is(each.state == BridgeReport::State::running ? 1 : 0, labels(each));
  out.metric("bridge_here", "1 if this daemon runs the bridge.");
  for (const BridgeReport& each : reports) out.is(each.is_here ? 1 : 0, labels(each));
  out.metric("bridge_standby_hubs", "Connected hubs that could take the bridge over.");
  for (const BridgeReport& each : reports) out.is(each.standby, labels(each));
  out.metric("bridge_age_seconds", "Time since the bridge's copy was last known to be complete.");
  for (const BridgeReport& each : reports)
    if (each.age) out.is(*each.age, labels(each));
  constexpr std::pair<const char*, const char*> counters[] = {
      {"failures", "Attempts of the bridge that failed."},
      {"updates", "Changes that the mirror made."},
      {"full_reads", "Times that the mirror read all keys."},
      {"messages", "Messages that were sent to Kafka, or taken from it."},
      {"too_large", "Keys that the export left out."},
      {"oversized", "Values that the mirror left out."},
      {"expired", "Messages that Kafka deleted before the import read them."},
      {"skipped", "Messages that the import couldn't store."},
      {"trimmed", "Old positions that were deleted from the order."},
      {"accepted", "Edits that PostgreSQL has applied."},
      {"rejected", "Edits that PostgreSQL has rejected."},
      {"undone", "Writes without an edit record that the bridge has undone."}};
  for (const auto& [name, help] : counters) {
    out.metric(fmt::format("bridge_{}_total", name), help);
    for (const BridgeReport& each : reports)
      if (const auto count = each.counts.find(name); count != each.counts.end())
        out.is(count->second, labels(each));
  }
  constexpr std::pair<const char*, const char*> levels[] = {
      {"waiting_edits", "Edits on this hub that PostgreSQL hasn't judged yet."},
      {"open_rejections", "Rejections that no app has dismissed."},
      {"skipped_rows", "Rows that no document can hold."}};
  for (const auto& [name, help] : levels) {
    out.metric(fmt::format("bridge_{}", name), help);
    for (const BridgeReport& each : reports)
      if (const auto level = each.levels.find(name); level != each.levels.end())
        out.is(level->second, labels(each));
  }
}

void expose_expiry(Exposition& out, const std::vector<ExpiryReport>& reports) {
  ExpiryReport all;
  for (const ExpiryReport& each : reports) {
    all.erased += each.erased;
    all.expired += each.expired;
    all.horizon_age = std::max(all.horizon_age, each.horizon_age);
  }
  out.metric("expiry_erased_total", "Expired keys that this daemon erased.").is(all.erased);
  out.metric("expiry_waiting_keys", "Expired keys that are hidden, but not erased yet.").is(all.expired);
  out.metric("expiry_horizon_age_seconds", "How far erasing is behind the clock.").is(all.horizon_age);
}

void expose_files(Exposition& out, const FilesReport& report) {
  const AttachmentReport& all = report.total();
  out.metric("files", "Attached files that are here.").is(all.files);
  out.metric("files_bytes", "Size of the attached files that are here.").is(all.bytes);
  out.metric("files_unsent", "Files that wait for a hub.").is(all.unsent);
  out.metric("files_unsent_bytes", "Size of the files that wait for a hub.").is(all.unsent_bytes);
  out.metric("files_fetching", "Files that are on their way here.").is(all.fetching);
  out.metric("files_missing", "Wanted files that no connected peer has.").is(all.missing);
  out.metric("files_refused", "Files whose transfer was refused.").is(all.refused);
  out.metric("files_damaged", "Files that wait for a sound copy.").is(all.damaged);
  out.metric("files_unreferenced", "Files that no value refers to.").is(all.unreferenced);
  out.metric("files_storage_up", "0 if the folder or the bucket fails.")
      .is(report.has_storage_error() ? 0 : 1);
}

void expose_grants(Exposition& out, const GrantReport& report) {
  out.metric("grants_ready", "1 if this hub serves the keyspaces with roles.")
      .is(report.serves_users() ? 1 : 0);
  out.metric("grants_changes_total", "Requests to change grants that succeeded.").is(report.changes);
  out.metric("grants_refusals_total", "Requests to change grants that failed.").is(report.refusals);
  out.metric("grants_dropped_total", "Deleted keyspaces that this hub dropped.").is(report.dropped);
}

void expose_node(Exposition& out, const NodeMetrics& metrics) {
  const auto& [links, roster, addresses, traffic, engine, store] = metrics;
  out.metric("links", "Connected peers.")
      .is(links.hubs, {{"role", "hub"}})
      .is(links.devices, {{"role", "device"}});
  out.metric("links_lost_total", "Links that broke.").is(links.lost);
  out.metric("links_refused_total", "Links that ended before the peer was accepted.").is(links.refused);
  out.metric("lag_seconds", "Age of the oldest change that a connected peer lacks.").is(links.time_behind);
  out.metric("write_queue_bytes", "Bytes that wait for peers to read them.").is(links.write_queue_bytes);
  out.metric("traffic_bytes_total", "Bytes on links, before encryption.")
      .traffic(traffic.bytes_in, traffic.bytes_out);
  out.metric("traffic_frames_total", "Frames on links.").traffic(traffic.frames_in, traffic.frames_out);
  out.metric("traffic_changes_total", "Changes that were pushed.")
      .traffic(traffic.changes_in, traffic.changes_out);
  out.metric("traffic_passes_total", "Transfers of state.").traffic(traffic.passes_in, traffic.passes_out);
  out.metric("changes_total", "Changes that were applied.")
      .is(engine.changes_local, {{"origin", "local"}})
      .is(engine.changes_remote, {{"origin", "remote"}});
  out.metric("rules_refused_total", "Writes here, and work of devices, that the write rules refused.")
      .is(engine.updates_forbidden, {{"origin", "local"}})
      .is(engine.changes_forbidden, {{"origin", "remote"}});
  out.metric("divergence_total", "Times that equal versions had unequal data.")
      .is(engine.divergence_detected);
  out.metric("clock_drift_total", "Changes whose time was too far ahead.").is(engine.clock_drift);
  out.metric("commits_failed_total", "Commits that the disk refused.").is(engine.commits_failed);
  out.metric("leaves_quarantined", "Damaged values that wait for a peer's copy.")
      .is(store.quarantined.size());
  out.metric("store_migrated_percent", "How much of the store has today's format.")
      .is(static_cast<std::uint64_t>(store.migrated_percent));
  out.metric("pages_damaged", "Pages of the store whose content is lost.").is(store.damaged_pages);
  out.metric("store_bytes", "Size of the store.").is(store.pages * 4096);
}

// Names no provider, because tenants may be customers.
void expose_logins(Exposition& out, const LoginStatus& status) {
  out.metric("logins_refused_total", "Tokens of users that were refused.");
  for (const LoginStatus::Refusals& each : status.refusals) out.is(each.count, {{"reason", each.reason}});
  std::uint64_t failures = 0;
  std::uint64_t troubled = 0;
  for (const LoginStatus::Keys& keys : status.keys) {
    failures += keys.failures;
    if (!keys.trouble.empty()) ++troubled;
  }
  out.metric("login_key_failures_total", "Key sets that couldn't be fetched or read.").is(failures);
  out.metric("login_key_sets_troubled", "Key sets that can't be fetched, read or kept now.").is(troubled);
}

void expose_daemon(Exposition& out, Daemon& daemon) {
  const ServerMetrics& http = daemon.server->metrics();
  out.metric("ready", "1 if /readyz succeeds.").is(daemon.check_ready() ? 1 : 0);
  out.metric("store_format", "The format of the store's file, or 0 without one.")
      .is(static_cast<std::uint64_t>(daemon.replica.disk_format()));
  out.metric("rules_differing_hubs", "Linked hubs that have other rules than this one.")
      .is(daemon.write_rules.differing_hubs().size());
  out.metric("http_connections", "Open connections, with streams of events.").is(http.connections);
  out.metric("ws_links", "Peers on WebSockets.").is(http.websockets);
  out.metric("http_requests_total", "Requests.").is(http.requests);
  out.metric("http_overloads_total", "Connections and requests for which there was no room.")
      .is(http.overloads + daemon.disk_workers.refused() + daemon.waiting_workers.refused() +
          daemon.key_workers.refused() + daemon.read_workers.refused() + daemon.small_writes.refused() +
          daemon.file_workers.refused());
  out.metric("events_bytes", "Memory of the changes that are kept for readers.").is(daemon.journals.bytes());
  out.metric("leases", "Leases that the daemon holds for callers.").is(daemon.leases.size());
}

}  // namespace

Response get_metrics(Call& call) {
  Daemon& daemon = call.daemon;
  const Health health(call, call.survey(0));
  const Survey& survey = health.survey();
  Exposition out;
  expose_checks(out, health);
  expose_peers(out, survey, daemon.replica.now().monotonic);
  out.metric("stability_age_seconds", "Age of the oldest data that a member hasn't acknowledged.");
  for (const std::string& name : survey.keyspaces) {
    const auto keyspace = daemon.replica.find_keyspace(name);  // It may have been dropped since the survey.
    if (const auto age = keyspace ? keyspace->stability().age : std::nullopt)
      out.is(*age, {{"keyspace", name}});
  }
  out.metric("keyspaces", "Keyspaces here.").is(survey.keyspaces_total);
  const Troubles troubles = troubles_of(health.diagnosis(), survey);
  out.metric("keyspaces_troubled", "Keyspaces in which a peer is late, or whose changes are held up.")
      .is(static_cast<std::uint64_t>(std::count_if(troubles.begin(), troubles.end(), [&](const auto& each) {
        return !is_reserved(each.first) && call.caller.may(Access::read, each.first);
      })));
  expose_voters(out, health.voters());
  expose_bridges(out, health.bridges());
  if (daemon.expiry) expose_expiry(out, call.expiry_reports());
  if (!call.caller.is_user()) {
    expose_node(out, daemon.node->metrics());
    expose_daemon(out, daemon);
    expose_files(out, health.files());
    if (const auto hub = daemon.grants()) expose_grants(out, hub->report());
    expose_logins(out, daemon.gate.login_status());
  }
  return {.body = out.take(), .type = "text/plain; version=0.0.4; charset=utf-8"};
}

}  // namespace syncline::service
