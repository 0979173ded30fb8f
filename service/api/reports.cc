// Handles the requests that say how the daemon and its peers are.
#include <absl/strings/escaping.h>

#include <fstream>
#include <sstream>

#include "net/grants/grant_service.h"
#include "net/keys.h"
#include "service/access/file_findings.h"
#include "service/access/login_findings.h"
#include "service/access/user_view.h"
#include "service/api/call.h"
#include "service/attachments/file_report.h"
#include "service/grants/grant_status.h"
#include "service/status/expiring.h"
#include "service/status/groups.h"
#include "service/status/passes.h"
#include "service/status/refusals.h"
#include "service/status/wording.h"

namespace syncline::service {
namespace {

// A notice counts as a finding for this long.
constexpr std::chrono::hours notice_lifetime{1};

Json finding_to_json(const Finding& finding) {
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
    const std::size_t keys = keyspace ? daemon.census.count_keys(*keyspace) : 0;
    keyspaces.push_back({{"name", name},
                         {"keys", keys},
                         {"more_keys", keys == Census::keys_counted_max},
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

std::vector<PassProgress> passes_for(const Call& call) {
  const std::string prefix = call.request.parameter("prefix").value_or("");
  std::vector<PassProgress> passes = call.daemon.replica.passes();
  std::erase_if(passes, [&](const PassProgress& pass) {
    return !pass.keyspace.starts_with(prefix) || !call.caller.may(Access::read, pass.keyspace);
  });
  for (PassProgress& pass : passes)
    if (pass.problem && call.caller.is_user()) pass.problem->detail = hidden_detail;
  return passes;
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

std::optional<milliseconds> expiry_of(const Security& security) {
  std::ostringstream text;
  text << std::ifstream(security.token.empty() ? security.certificate : security.token).rdbuf();
  for (const KeyContent& content : inspect_keys(text.str()).value_or(std::vector<KeyContent>())) {
    if (content.kind == KeyContent::Kind::certificate || content.kind == KeyContent::Kind::token)
      return std::chrono::duration_cast<milliseconds>(content.expires.time_since_epoch());
  }
  return std::nullopt;
}

// Returns the size of the files in a folder. The newest data is in SQLite's log, beside the database.
std::uint64_t bytes_in(const std::string& folder) {
  std::uint64_t sum = 0;
  std::error_code error;
  for (const auto& file : std::filesystem::directory_iterator(folder, error))
    if (const auto size = file.file_size(error); !error) sum += size;
  return sum;
}

Symptoms symptoms_of(Daemon& daemon) {
  Replica& replica = daemon.replica;
  Symptoms symptoms{.now = replica.now().wall,
                    .health = replica.health(),
                    .members = replica.members().value_or(std::vector<Member>()),
                    .expires = expiry_of(daemon.options.node.security)};
  if (const auto writable = replica.check_writable(); !writable) symptoms.refusal = writable.error();
  std::error_code error;
  if (const auto space = std::filesystem::space(daemon.options.folder, error); !error)
    symptoms.free_bytes = space.available;
  return symptoms;
}

std::deque<RecentNotices::Dated> notices_for(const Call& call) {
  call.daemon.take_notices();
  auto notices = call.daemon.notices.all();
  std::erase_if(notices,
                [&](const auto& each) { return !call.caller.may(Access::read, each.notice.keyspace); });
  if (!call.caller.is_user()) return notices;
  std::erase_if(notices, [](const auto& each) { return each.notice.kind == Notice::Kind::name_limited; });
  for (auto& each : notices) each.notice.detail = hidden_detail;
  return notices;
}

// Lists what a user gets, so that no new kind of finding reaches users by accident.
Json findings_for_user(const Survey& survey, const Symptoms& symptoms, const std::vector<VoterReport>& voters,
                       const std::vector<PassProgress>& passes) {
  Symptoms shown{.now = symptoms.now};
  if (symptoms.refusal) shown.refusal = Error{symptoms.refusal->code, hidden_detail};
  std::vector<Finding> found = diagnose(survey, shown);
  diagnose_passes(passes, found);
  for (const VoterReport& report : voters) report.diagnose(found);
  Json findings = Json::array();
  for (const Finding& finding : found) findings.push_back(finding_to_json(finding));
  return findings;
}

Json findings_to_json(const Call& call, const Survey& survey, const Symptoms& symptoms,
                      const std::vector<VoterReport>& voters, const std::vector<PassProgress>& passes,
                      const GroupReport& groups, const FilesReport& files) {
  if (call.caller.is_user()) return findings_for_user(survey, symptoms, voters, passes);
  std::vector<Finding> found = diagnose(survey, symptoms);
  groups.diagnose(found);
  files.diagnose(found);
  if (call.caller.is_operator || !call.caller.proof.rules.is_limited())
    diagnose_logins(call.daemon.gate.login_status(), symptoms.now, found);
  diagnose_deliveries(survey.undelivered, found);
  diagnose_expiry(call.expiry_reports(), found);
  if (call.caller.is_operator || !call.caller.proof.rules.is_limited()) {
    const bool has_names = !call.daemon.options.node.security.certificate.empty();
    call.daemon.write_rules.diagnose(has_names || call.daemon.gate.needs_tokens(), found);
  }
  diagnose_grants(call.daemon, found);
  diagnose_refused_work(call.refused_work(), found);
  diagnose_passes(passes, found);
  for (const BridgeReport& report : call.bridges()) report.diagnose(found);
  for (const VoterReport& report : voters) report.diagnose(found);
  diagnose_stranded_votes(call.daemon.replica, *call.daemon.node, voters, found);
  Json findings = Json::array();
  for (const Finding& finding : found) findings.push_back(finding_to_json(finding));
  for (const Finding& finding : file_findings(call.daemon.file_warnings(), call.caller))
    findings.push_back(finding_to_json(finding));
  if (call.daemon.is_joining)
    findings.push_back(
        finding_to_json({LogLevel::warning, "This new replica hasn't received its cluster's data yet",
                         "Wait until it is equal to a peer."}));
  std::set<Notice::Kind> kinds;
  for (const PassProgress& pass : passes)  // Its own finding says more than the failed commit.
    if (pass.problem && pass.problem->code == Errc::disk_full) kinds.insert(Notice::Kind::commit_failed);
  for (const auto& [time, notice] : notices_for(call)) {
    // The state of delivery says whether the refusal still holds.
    const bool is_refusal =
        notice.kind == Notice::Kind::change_refused || notice.kind == Notice::Kind::delivery_lost;
    if (is_refusal && !is_reserved(notice.keyspace) && !call.daemon.options.node.attach.empty()) continue;
    const Finding finding = explain(notice);
    if (finding.level > LogLevel::info && time > symptoms.now - notice_lifetime &&
        kinds.insert(notice.kind).second)
      findings.push_back(finding_to_json(finding));
  }
  return findings;
}

GroupReport groups_for(const Call& call, const Survey& survey) {
  const std::string prefix = call.request.parameter("prefix").value_or("");
  return {
      call.daemon.replica, *call.daemon.node, !call.daemon.options.node.attach.empty(), !survey.peers.empty(),
      [&](std::string_view name) { return name.starts_with(prefix) && call.caller.may(Access::read, name); }};
}

// Returns whether all peers have exchanged with this daemon what existed at the request's mark.
bool has_reached_mark(const Call& call, const Survey& survey) {
  Daemon& daemon = call.daemon;
  const std::string mark = call.required("mark");
  if (mark.empty() || mark.size() > Marks::id_bytes_max) throw invalid("a mark has 1 to 64 bytes");
  const std::string prefix = call.request.parameter("prefix").value_or("");
  const std::string id = fmt::format("{} {} {}{}", call.caller.proof.name, mark.size(), mark, prefix);
  const auto shows = [&](std::string_view name) {
    return name.starts_with(prefix) && call.caller.may(Access::read, name);
  };
  const auto needs_hub = [&](std::string_view name) {
    const auto keyspace = daemon.replica.find_keyspace(name);
    return shows(name) && (!keyspace || keyspace->delivery().obstacle != Obstacle::no_access);
  };
  const GroupReport groups(daemon.replica, *daemon.node, !daemon.options.node.attach.empty(),
                           !survey.peers.empty(), needs_hub);
  const auto is_away = [](const Survey::Peer& peer) { return peer.overall.state == Standing::State::away; };
  Marks& marks = call.caller.is_user() ? daemon.marks_of_users : daemon.marks;
  return marks.is_reached(id, daemon.replica, *daemon.node, shows) && !daemon.is_joining &&
         groups.is_whole() && std::none_of(survey.peers.begin(), survey.peers.end(), is_away);
}

Json caller_to_json(const Caller& caller) {
  if (caller.proof.name.empty()) return nullptr;
  const auto& prefix = caller.proof.rules.writer().bytes;
  return {{"name", caller.proof.name},
          {"writes_as", absl::BytesToHexString(std::string(prefix.begin(), prefix.end()))}};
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
               {"queued_bytes", link.write_queue_bytes},
               {"last_error", for_operator(link.last_error)},
               {"keyspaces", Json::array()}});
  if (link.prefixes) json["prefixes"] = *link.prefixes;
  if (link.last_synced.count() >= 0) json["synced_ms"] = (now.monotonic - link.last_synced).count();
  for (const Standing& standing : peer.by_keyspace)
    json["keyspaces"].push_back(standing_to_json(standing, now.wall));
  return json;
}

Survey Call::survey(std::size_t devices) const {
  const std::string prefix = request.parameter("prefix").value_or("");
  const std::optional<std::string> only = request.parameter("keyspace");
  if (prefix.empty() && !only && !caller.proof.rules.is_limited())
    return daemon.census.take(*daemon.node, {}, devices);
  const auto shows = [&](std::string_view name) {
    return name.starts_with(prefix) && (!only || name == *only) && caller.may(Access::read, name);
  };
  Survey survey = daemon.census.take(*daemon.node, shows, devices);
  if (!caller.is_operator) survey.refused.clear();
  for (Survey::Peer& peer : survey.peers)
    if (!caller.is_operator) peer.link.prefixes.reset();  // They may name other customers.
  for (Survey::Peer& peer : survey.peers)
    if (!caller.may_see(peer.link.last_error)) peer.link.last_error = "an error in another keyspace";
  if (caller.is_user()) narrow_to_user(survey, caller.proof.name);
  if (!survey.is_partial) return survey;
  // The devices of one customer must not learn the names of another customer's devices.
  std::erase_if(survey.peers, [](const Survey::Peer& peer) {
    return peer.link.role == PeerState::Role::device && peer.link.copies.empty();
  });
  return survey;
}

std::vector<VoterReport> Call::voters() const {
  const std::string prefix = request.parameter("prefix").value_or("");
  const auto hub = daemon.grants();
  const GrantReport grants = hub ? hub->report() : GrantReport();
  return report_voters(daemon.replica, *daemon.node, [&](std::string_view name) {
    // No token may read the grants. A lone hub takes their vote by itself.
    if (name == grants.keyspace && (caller.is_operator || grants.state == GrantReport::State::alone))
      return name.starts_with(prefix) && grants.state != GrantReport::State::alone;
    return name.starts_with(prefix) && caller.may(Access::read, name);
  });
}

std::vector<BridgeReport> Call::bridges() const {
  const std::string prefix = request.parameter("prefix").value_or("");
  std::vector<BridgeReport> reports = daemon.bridges.reports();
  std::erase_if(reports, [&](const BridgeReport& report) {
    const std::string& keyspace = report.bridge->keyspace;
    return !keyspace.starts_with(prefix) || !caller.may(Access::read, keyspace);
  });
  if (!caller.is_operator && caller.proof.rules.is_limited())
    for (BridgeReport& report : reports) report.hide_details();
  for (BridgeReport& report : reports)
    if (caller.is_user() && !report.hub.empty()) report.hub = "a hub";
  return reports;
}

std::vector<ExpiryReport> Call::expiry_reports() const {
  if (!daemon.expiry) return {};
  const std::string prefix = request.parameter("prefix").value_or("");
  std::vector<ExpiryReport> reports = daemon.expiry->reports();
  std::erase_if(reports, [&](const ExpiryReport& report) {
    return !report.keyspace.starts_with(prefix) || !caller.may(Access::read, report.keyspace);
  });
  return reports;
}

Json health_to_json(const FileHealth& health) {
  return {{"bytes", health.pages * 4096},
          {"scrubs", health.scrubs},
          {"repaired_pages", health.mended_pages},
          {"damaged_pages", health.damaged_pages},
          {"quarantined", health.quarantined.size()},
          {"removed", health.is_removed},
          {"migrated_percent", health.migrated_percent}};
}

Response get_status(Call& call) {
  Daemon& daemon = call.daemon;
  const bool is_ready = daemon.check_ready().has_value();
  const bool is_brief = call.has("brief");
  // A user's devices may be anywhere among all.
  const std::size_t devices = call.caller.is_user() ? daemon.options.node.devices_max : Census::devices_max;
  const Survey survey = is_brief ? call.brief_survey() : call.survey(devices);
  const Symptoms symptoms = symptoms_of(daemon);
  const std::vector<VoterReport> voters = call.voters();
  const std::vector<PassProgress> passes = passes_for(call);
  const GroupReport groups = groups_for(call, survey);
  const FilesReport files(call);
  const auto is_equal = [](const Survey::Peer& peer) { return peer.overall.state == Standing::State::equal; };
  Json store = health_to_json(symptoms.health);
  store["id"] = daemon.replica.member_id();
  store["bytes"] = bytes_in(daemon.options.folder);
  if (symptoms.free_bytes) store["free_bytes"] = *symptoms.free_bytes;
  if (call.caller.is_user()) store = Json{{"id", daemon.replica.member_id()}};
  const auto respond = [&](Json status) {
    if (!files.is_empty()) status["files"] = files.json();
    if (call.caller.is_operator || !call.caller.proof.rules.is_limited())
      if (Json in_use = daemon.write_rules.status(); !in_use.is_null()) status["rules"] = std::move(in_use);
    if (Json grants = grants_status(call); !grants.is_null()) status["grants"] = std::move(grants);
    if (call.has("mark")) status["mark_reached"] = has_reached_mark(call, survey);
    return json_response(is_brief ? briefly(call, survey, std::move(status)) : std::move(status));
  };
  return respond({{"cluster", daemon.options.node.cluster},
                  {"address", call.caller.is_user() ? std::string() : daemon.node->address()},
                  {"caller", caller_to_json(call.caller)},
                  {"ready", is_ready},
                  {"equal", !daemon.is_joining && groups.is_whole() &&
                                std::all_of(survey.peers.begin(), survey.peers.end(), is_equal)},
                  {"summary", summary_of(survey, symptoms.now) + groups.remark()},
                  {"keyspaces", is_brief ? Json() : keyspaces_to_json(daemon, survey)},
                  {"keyspaces_total", survey.keyspaces_total},
                  {"unheld", groups.names()},
                  {"unheld_total", groups.total()},
                  {"peers", is_brief ? Json() : peers_to_json(survey, daemon.replica.now())},
                  {"peers_total", survey.peers.size()},
                  {"passes", passes_to_json(passes)},
                  {"bridges", bridges_to_json(call.bridges())},
                  {"store", store},
                  {"agreed", agreed_to_json(voters)},
                  {"findings", findings_to_json(call, survey, symptoms, voters, passes, groups, files)}});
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

}  // namespace syncline::service
