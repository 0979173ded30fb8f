#include "service/reports/reports.h"

#include <absl/strings/escaping.h>

#include <filesystem>

#include "service/access/user_view.h"
#include "service/attachments/file_report.h"
#include "service/grants/grant_status.h"
#include "service/health/health.h"
#include "service/restore/restore_report.h"
#include "service/status/passes.h"
#include "service/status/wording.h"

namespace syncline::service {
namespace {

Json finding_to_json(const Remark& finding) {
  constexpr const char* levels[] = {"debug", "info", "warning", "error"};
  return {{"level", levels[static_cast<int>(finding.level)]},
          {"what", for_operator(finding.what)},
          {"advice", finding.advice}};
}

Json standing_to_json(const Standing& standing, milliseconds now) {
  constexpr const char* states[] = {"absent", "equal", "comparing", "behind", "refused", "away"};
  Json json = {{"state", states[static_cast<int>(standing.state)]}};
  if (standing.digest) json["digest"] = digest_text(*standing.digest);
  if (standing.lag) json["lacks"] = standing.lag->changes;
  if (standing.lag && standing.lag->since)
    json["since_ms"] = std::max(now - *standing.lag->since, milliseconds(0)).count();
  return json;
}

// Lists all hubs and the first devices.
Json peers_to_json(const Survey& survey, const Time& now) {
  Json peers = Json::array();
  std::size_t devices = 0;
  for (const Survey::Peer& peer : survey.peers)
    if (peer.link.role != PeerState::Role::device || ++devices <= Census::devices_max)
      peers.push_back(peer_to_json(peer, now));
  return peers;
}

Json keyspaces_to_json(Daemon& daemon, const Survey& survey) {
  Json keyspaces = Json::array();
  for (const std::string& name : survey.keyspaces) {
    const auto keyspace = daemon.replica.find_keyspace(name);  // It may have been dropped since the survey.
    const KeyCount count = keyspace ? daemon.census.count_keys(*keyspace) : KeyCount();
    keyspaces.push_back({{"name", name},
                         {"keys", count.keys},
                         {"more_keys", count.has_more},
                         {"digest", digest_text(keyspace ? keyspace->digests().state : Digest())}});
  }
  return keyspaces;
}

Json agreed_to_json(const std::vector<VoterReport>& reports) {
  constexpr const char* states[] = {"connected", "away", "silent", "unknown"};
  Json agreed = Json::array();
  for (const VoterReport& report : reports) {
    Json voters = Json::array();
    for (std::size_t i = 0; i < report.reach().size(); ++i) {
      const Voter& voter = report.voting().voters[i];
      voters.push_back({{"id", to_string(voter.id)},
                        {"store", voter.store},
                        {"state", states[static_cast<int>(report.reach()[i])]}});
    }
    agreed.push_back({{"keyspace", report.keyspace()},
                      {"can_decide", report.can_decide()},
                      {"is_voter", report.is_voter()},
                      {"founded_twice", report.voting().is_founded_twice},
                      {"voters", voters}});
  }
  return agreed;
}

Json passes_to_json(const std::vector<PassProgress>& passes) {
  Json all = Json::array();
  for (const PassProgress& pass : std::span(passes).first(std::min(passes.size(), Census::keyspaces_max))) {
    Json& json = all.emplace_back(Json{{"keyspace", pass.keyspace},
                                       {"stage", stage_name(pass.stage)},
                                       {"bytes", pass.bytes},
                                       {"bytes_per_second", pass.bytes_per_second},
                                       {"text", progress_text(pass)}});
    if (pass.share) json["share"] = *pass.share;
    if (pass.stage == PassProgress::Stage::paused) json["retry_ms"] = pass.retry_in.count();
  }
  return all;
}

Json bridges_to_json(const std::vector<BridgeReport>& reports) {
  Json all = Json::array();
  for (const BridgeReport& report : reports) {
    Json& json = all.emplace_back(Json{{"name", report.bridge->name},
                                       {"kind", report.bridge->kind.name},
                                       {"keyspace", report.bridge->keyspace},
                                       {"state", report.state_name()},
                                       {"here", report.is_here},
                                       {"hub", report.hub},
                                       {"standby", report.standby},
                                       {"error", for_operator(report.error)},
                                       {"counts", report.counts},
                                       {"text", for_operator(report.text())}});
    if (!report.levels.empty()) json["levels"] = report.levels;
    if (report.age) json["age_ms"] = report.age->count();
  }
  return all;
}

// Returns the size of the files in a folder. The newest data is in SQLite's log, beside the database.
std::uint64_t bytes_in(const std::string& folder) {
  std::uint64_t sum = 0;
  std::error_code error;
  for (const auto& file : std::filesystem::directory_iterator(folder, error))
    if (const auto size = file.file_size(error); !error) sum += size;
  return sum;
}

Json findings_to_json(const Health& health) {
  Json findings = Json::array();
  for (const Remark& finding : health.findings())
    findings.emplace_back(finding_to_json(finding))
        .update({{"code", finding.code}, {"subject", finding.subject}});
  return findings;
}

Json checks_to_json(const Health& health) {
  Json checks = Json::array();
  for (const Check& check : health.checks()) {
    Json& json = checks.emplace_back(
        Json{{"name", check.claim().name}, {"claim", check.claim().text}, {"ok", check.is_well()}});
    if (check.age()) json["checked_ms"] = check.age()->count();
  }
  return checks;
}

const char* held_data_name(HeldData held) {
  return held == HeldData::cluster ? "cluster" : held == HeldData::own ? "own" : "none";
}

Json caller_to_json(const Caller& caller) {
  if (caller.proof.name.empty()) return nullptr;
  const auto& prefix = caller.proof.rules.writer().bytes;
  return {{"name", caller.proof.name},
          {"writes_as", absl::BytesToHexString(std::string(prefix.begin(), prefix.end()))}};
}

Json health_to_json(const FileHealth& health) {
  return {{"bytes", health.pages * 4096},
          {"scrubs", health.scrubs},
          {"repaired_pages", health.mended_pages},
          {"damaged_pages", health.damaged_pages},
          {"quarantined", health.quarantined.size()},
          {"unsound", health.unsound.size()},
          {"lost_commits", health.has_lost_commits},
          {"rebuilds", health.rebuilds},
          {"removed", health.is_removed},
          {"migrated_percent", health.migrated_percent}};
}

}  // namespace

Json peer_to_json(const Survey::Peer& peer, const Time& now) {
  constexpr const char* roles[] = {"hub", "reserve hub", "device"};
  const PeerState& link = peer.link;
  Json json = standing_to_json(peer.overall, now.wall);
  json.update({{"peer", peer.label},
               {"address", link.address},
               {"store", link.store},
               {"role", roles[static_cast<int>(link.role)]},
               {"encrypted", link.encrypted},
               {"by_websocket", link.by_websocket},
               {"queued_bytes", link.write_queue_bytes},
               {"last_error", for_operator(link.last_error)},
               {"keyspaces", Json::array()}});
  if (link.prefixes) json["prefixes"] = *link.prefixes;
  if (!peer.stalls.empty()) json["stalled"] = stall_text(peer.stalls);
  if (link.last_synced.count() >= 0) json["synced_ms"] = (now.monotonic - link.last_synced).count();
  for (const Standing& standing : peer.by_keyspace)
    json["keyspaces"].push_back(standing_to_json(standing, now.wall));
  return json;
}

Response get_status(Call& call) {
  Daemon& daemon = call.daemon;
  const bool is_ready = daemon.check_ready().has_value();
  const bool is_brief = call.has("brief");
  // A user's devices may be anywhere among all.
  const std::size_t devices = call.caller.is_user() ? daemon.options.node.devices_max : Census::devices_max;
  const Health health(call, is_brief ? call.brief_survey() : call.survey(devices));
  const Survey& survey = health.survey();
  const std::vector<std::string>& unheld = health.diagnosis().unheld();
  Json store = health_to_json(health.store());
  store["id"] = daemon.replica.member_id();
  store["format"] = daemon.replica.disk_format();
  store["origin"] = origin_to_json(health.store().origin);
  store["bytes"] = bytes_in(daemon.options.folder);
  std::error_code error;
  if (const auto space = std::filesystem::space(daemon.options.folder, error); !error)
    store["free_bytes"] = space.available;
  if (call.caller.is_user()) store = Json{{"id", daemon.replica.member_id()}};
  const auto respond = [&](Json status) {
    if (!health.files().is_empty()) status["files"] = health.files().json();
    if (call.caller.is_operator || !call.caller.proof.rules.is_limited())
      if (Json in_use = daemon.write_rules.status(); !in_use.is_null()) status["rules"] = std::move(in_use);
    if (const auto around = HealthAdmin(daemon.replica).surroundings();
        around && around->fleet_size > 0 &&
        (call.caller.is_operator || !call.caller.proof.rules.is_limited()))
      status["fleet"] = {
          {"hubs", around->listed + 1}, {"is_relay", !around->is_follower}, {"relays", around->relays}};
    if (Json grants = grants_status(call); !grants.is_null()) status["grants"] = std::move(grants);
    if (call.caller.is_operator || !call.caller.proof.rules.is_limited())
      if (const auto count = daemon.replica.count_set_aside(); count) status["set_aside"] = *count;
    if (call.has("mark")) {
      const Result<void> reached = health.check_mark();
      status["mark_reached"] = reached.has_value();
      // It may name the device of another customer.
      if (!reached && (call.caller.is_operator || !call.caller.proof.rules.is_limited()))
        status["mark_cause"] = for_operator(reached.error().detail);
    }
    return json_response(is_brief ? briefly(call, survey, std::move(status)) : std::move(status));
  };
  return respond({{"cluster", daemon.options.node.cluster},
                  {"address", call.caller.is_user() ? std::string() : daemon.node->address()},
                  {"caller", caller_to_json(call.caller)},
                  {"ready", is_ready},
                  {"data", held_data_name(HealthAdmin(daemon.replica).held_data())},
                  {"equal", health.is_equal()},
                  {"healthy", health.is_well()},
                  {"checks", checks_to_json(health)},
                  {"summary", health.summary()},
                  {"keyspaces", is_brief ? Json() : keyspaces_to_json(daemon, survey)},
                  {"keyspaces_total", survey.keyspaces_total},
                  {"unheld", std::span(unheld).first(std::min(unheld.size(), Census::keyspaces_max))},
                  {"unheld_total", unheld.size()},
                  {"peers", is_brief ? Json() : peers_to_json(survey, daemon.replica.now())},
                  {"peers_total", survey.peers.size()},
                  {"passes", passes_to_json(health.passes())},
                  {"bridges", bridges_to_json(health.bridges())},
                  {"store", store},
                  {"agreed", agreed_to_json(health.voters())},
                  {"findings", findings_to_json(health)}});
}

Response get_notices(Call& call) {
  Json notices = Json::array();
  auto newest = notices_for(call);
  if (call.has("limit")) newest.resize(std::min(newest.size(), call.count_of("limit")));
  for (const auto& [time, notice] : newest)
    notices.emplace_back(finding_to_json(explain(notice)))
        .update({{"time", time.count()}, {"keyspace", notice.keyspace}});
  return json_response({{"notices", notices}});
}

Response post_scrub(Call& call) {
  const FileHealth found = or_refuse(call.daemon.replica.scrub());
  Json health = health_to_json(found);
  if (const DamagedData damage{found.quarantined, found.unsound}; !damage.empty())
    health["damage"] = damage_to_json(damage);
  if (const FilesReport files(call); !files.is_empty())
    health.update({{"files", files.total().files},
                   {"files_damaged", files.total().damaged},
                   {"files_missing", files.total().missing},
                   {"files_awaited", files.total().awaited}});
  return json_response(health);
}

}  // namespace syncline::service
