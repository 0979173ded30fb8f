#include "service/health/health.h"

#include <algorithm>
#include <set>
#include <utility>

#include "service/access/file_findings.h"
#include "service/access/login_findings.h"
#include "service/access/user_view.h"
#include "service/attachments/file_words.h"
#include "service/health/own_codes.h"
#include "service/health/shown_findings.h"
#include "service/restore/restore_report.h"
#include "store/agreed/voter_admin.h"
#include "store/health/unsent_work.h"
#include "sync/names/names.h"

namespace syncline::service {
namespace {

using namespace std::chrono_literals;

std::vector<PassProgress> passes_for(const Call& call) {
  const std::string prefix = call.request.parameter("prefix").value_or("");
  std::vector<PassProgress> passes = call.daemon.replica.passes();
  std::erase_if(passes, [&](const PassProgress& pass) {
    return !pass.keyspace.starts_with(prefix) || !call.caller.may(Access::read, pass.keyspace);
  });
  return passes;
}

// Counts the keyspaces that no other hub has, if a hub is connected that opens only what its app names.
std::size_t count_only_here(const Survey& survey) {
  const auto is_hub = [](const Survey::Peer& peer) { return peer.link.role != PeerState::Role::device; };
  const auto has_no_prefixes = [&](const Survey::Peer& peer) {
    return is_hub(peer) && peer.link.prefixes.value_or(std::vector<std::string>()).empty();
  };
  if (std::ranges::none_of(survey.peers, has_no_prefixes)) return 0;
  std::size_t count = 0;
  for (std::size_t i = 0; i < survey.keyspaces.size(); ++i) {
    const auto may_have = [&](const Survey::Peer& peer) {
      return is_hub(peer) &&
             (i >= peer.by_keyspace.size() || peer.by_keyspace[i].state != Standing::State::absent);
    };
    if (!is_reserved(survey.keyspaces[i]) && std::ranges::none_of(survey.peers, may_have)) ++count;
  }
  return count;
}

void give_code(std::vector<Remark>& remarks, std::string_view code) {
  for (Remark& each : remarks)
    if (each.code.empty()) each.code = code;
}

}  // namespace

std::deque<RecentNotices::Dated> notices_for(const Call& call) {
  call.daemon.take_notices();
  auto notices = call.daemon.notices.all();
  std::erase_if(notices,
                [&](const auto& each) { return !call.caller.may(Access::read, each.notice.keyspace); });
  // It names a device and its key.
  if (!call.caller.is_operator && call.caller.proof.rules.is_limited())
    std::erase_if(notices,
                  [](const auto& each) { return each.notice.kind == Notice::Kind::change_forbidden; });
  if (!call.caller.is_user()) return notices;
  std::erase_if(notices, [](const auto& each) { return each.notice.kind == Notice::Kind::name_limited; });
  for (auto& each : notices) each.notice.detail = hidden_detail;
  return notices;
}

Troubles troubles_of(const Diagnosis& diagnosis, const Survey& survey) {
  Troubles troubles = diagnosis.troubles();
  for (const Survey::Peer& peer : survey.peers) {
    if (peer.link.ephemeral) continue;
    for (std::size_t i = 0; i < peer.by_keyspace.size(); ++i) {
      const Standing& standing = peer.by_keyspace[i];
      if (standing.state == Standing::State::away && standing.lag && standing.lag->changes > 0)
        troubles[survey.keyspaces[i]].add({Trouble::Kind::away, 1, *standing.lag});
    }
  }
  return troubles;
}

Health::Health(const Call& call, Survey survey)
    : call_(call),
      daemon_(call.daemon),
      survey_(std::move(survey)),
      diagnosis_(daemon_.replica, view_of(call)),
      store_(daemon_.replica.health()),
      voters_(diagnosis_.voters()),
      passes_(passes_for(call)),
      bridges_(call.bridges()),
      files_(call) {
  if (voters_.size() > Census::keyspaces_max) {
    std::stable_partition(voters_.begin(), voters_.end(),
                          [](const VoterReport& each) { return !each.findings().empty(); });
    voters_.erase(voters_.begin() + Census::keyspaces_max, voters_.end());
  }
  std::vector<Finding> found = diagnosis_.take_findings();
  for (const Finding& each : found)
    if (each.code == Finding::Code::hub_indirect) indirect_.push_back(each.subject);
  remarks_ = remarks_for(call, survey_, std::move(found));

  add({"store", "the store takes writes", 1min,
       "A commit may be waiting for the disk. Check the disk, and then restart the daemon."});
  add({"peers", "each peer is equal or advancing", 1min,
       "The daemon is overloaded or stuck. Check its machine, and restart it."});
  add({"voters", "grants and agreed changes can be decided", 7min, "Run on each voter: syncline doctor"});
  if (call.caller.is_user()) return;
  std::vector<Remark> of_restore;
  diagnose_restore(call_, of_restore);
  add({"data", "the data fits its checksums and digests", 48h, "Run: syncline scrub"}, std::move(of_restore),
      to_string(Finding::Code::restored));
  add({"files", "the attached files exist or are arriving", 1h,
       "See their states with syncline file list KEYSPACE, and run syncline doctor on the hubs."});
  check_bridges();
  check_setup();
}

// ---- the verdicts ----

std::vector<Remark> Health::findings() const {
  std::vector<Remark> all;
  for (const Check& check : checks_) all.insert(all.end(), check.findings().begin(), check.findings().end());
  for (Remark& each : all)
    if (call_.caller.is_user())
      each.advice = "Keep the app's data on your devices. If this lasts, tell the app's operator.";
  return all;
}

bool Health::is_well() const {
  return std::all_of(checks_.begin(), checks_.end(), std::mem_fn(&Check::is_well));
}

std::string Health::reservation() const {
  if (survey_.peers.empty()) return {};
  if (store_.is_removed) return "this one is on no disk";
  if (store_.damaged_pages > 0 || !store_.unsound.empty()) return "this one is damaged";
  if (const std::uint64_t count = files_.unequal(); count > 0)
    return "a hub still lacks " + file_count_text(count);
  return {};
}

bool Health::is_attaching() const { return diagnosis_.facts().around.value_or(Surroundings()).is_attaching; }

// An ephemeral hub that is away has probably ended, unless this replica may be the lost one.
bool Health::is_excused(const Survey::Peer& peer) const {
  const HealthFacts& facts = diagnosis_.facts();
  const bool is_cut_off = facts.is_cut_off || (!facts.is_hub && facts.hubs.empty());
  const bool may_be_lost = is_cut_off || !facts.passed_over.empty();
  return peer.link.ephemeral && peer.overall.state == Standing::State::away && !may_be_lost;
}

// What only a device offers doesn't count, so that no device can keep a hub from being equal.
bool Health::is_equal() const {
  const auto has_all = [this](const Survey::Peer& peer) {
    return peer.overall.state == Standing::State::equal || is_excused(peer);
  };
  const auto is_here = [&](const std::string& name) {
    return daemon_.replica.find_keyspace(name).has_value();
  };
  const std::shared_ptr<UnsentWork> work = call_.has("mark") ? work_of_mark() : nullptr;
  return !diagnosis_.facts().is_joining && !is_attaching() &&
         std::ranges::none_of(diagnosis_.unheld(), is_here) && reservation().empty() &&
         std::ranges::all_of(survey_.peers, has_all) &&
         (!work || HealthAdmin(daemon_.replica).has_arrived(*work));
}

Health::Strictness Health::strictness() const {
  const std::optional<std::string> word = call_.request.parameter("strict");
  if (!word) return Strictness::own_work;
  if (word == "false") return Strictness::none;
  if (word->empty() || word == "true" || word == "1") return Strictness::all_work;
  throw invalid(fmt::format("strict takes true or false, not \"{}\"", *word));
}

// The library uses the terms under its lock, where the caller's rights can't be looked up.
PointTerms Health::terms_of_mark() const {
  // On a hub, the refused work is that of its devices.
  const Strictness needed = diagnosis_.facts().is_hub ? Strictness::all_work : Strictness::own_work;
  PointTerms terms{.counts = std::not_fn(has_votes), .excuses_refusals = strictness() < needed};
  if (!call_.has("prefix") && !call_.caller.proof.rules.is_limited()) return terms;
  std::vector<std::string> names = daemon_.replica.keyspaces();
  names.emplace_back(members_keyspace);
  std::erase_if(names, [&](const std::string& name) { return has_votes(name) || !diagnosis_.shows(name); });
  terms.counts = [shown = std::set<std::string, std::less<>>(names.begin(), names.end())](
                     std::string_view name) { return shown.contains(name); };
  return terms;
}

// Returns null unless the mark covers any own work. The only hub of a cluster has delivered its own.
std::shared_ptr<UnsentWork> Health::work_of_mark() const {
  const auto is_other_hub = [this](const Survey::Peer& peer) {
    return peer.link.role != PeerState::Role::device && !is_excused(peer);
  };
  const bool is_only_hub = diagnosis_.facts().is_hub && std::ranges::none_of(survey_.peers, is_other_hub);
  if (strictness() < (is_only_hub ? Strictness::all_work : Strictness::own_work)) return nullptr;
  std::vector<std::string> names = call_.readable(daemon_.replica.keyspaces());
  return names.empty() ? nullptr : std::make_shared<UnsentWork>(std::move(names));
}

Result<void> Health::check_mark() const {
  const std::string mark = call_.required("mark");
  if (mark.empty() || mark.size() > Marks::id_bytes_max) throw invalid("a mark has 1 to 64 bytes");
  const std::string id = fmt::format("{} {} {} {}{}", call_.caller.proof.name, static_cast<int>(strictness()),
                                     mark.size(), mark, call_.request.parameter("prefix").value_or(""));
  // A user's marks must not wake the devices of others.
  const bool is_user = call_.caller.is_user();
  Marks& marks = is_user ? daemon_.marks_of_users : daemon_.marks;
  const SyncScope::Asks asks = is_user ? SyncScope::Asks::hubs : SyncScope::Asks::all_peers;
  const auto is_missed = [this](const Survey::Peer& peer) {
    return peer.overall.state == Standing::State::away && std::ranges::count(indirect_, peer.address) == 0 &&
           !is_excused(peer);
  };
  if (auto synced = marks.check(
          id, daemon_.replica, {.asks = asks, .terms = terms_of_mark(), .needs_peer = false}, work_of_mark());
      !synced) {
    // Without a link, the absent peer is the reason why own work waits.
    const auto missed = std::ranges::find_if(survey_.peers, is_missed);
    if (diagnosis_.facts().has_links || missed == survey_.peers.end() || synced.error().code != Errc::timeout)
      return synced;
    return failure(Errc::timeout, peer_text(*missed, daemon_.replica.now().wall));
  }
  // Maintenance must not go on to the next hub while a voter is about to return.
  if (auto seated = is_user ? Result<void>() : VoterAdmin(daemon_.replica).check_seats(); !seated)
    return seated;
  for (const VoterReport& report : voters_)
    if (!is_user && diagnosis_.facts().is_hub && report.lacks_votes())
      return failure(
          Errc::timeout,
          fmt::format("a voter of \"{}\" runs without its vote: see syncline doctor", report.keyspace()));
  // Unlike the library, a hub also answers for the changes of its devices.
  const bool covers_all = strictness() == Strictness::all_work;
  if (covers_all && !survey_.refused_work.empty())
    return failure(Errc::timeout, refusal_text(survey_.refused_work.front()));
  if (covers_all && !diagnosis_.undelivered().empty())
    return failure(Errc::timeout, refusal_text(diagnosis_.undelivered().front()));
  for (const Survey::Peer& peer : survey_.peers)
    if (is_missed(peer) || !peer.stalls.empty())
      return failure(Errc::timeout, peer_text(peer, daemon_.replica.now().wall));
  for (const std::string& name : diagnosis_.unheld()) {
    const auto keyspace = daemon_.replica.find_keyspace(name);
    if (keyspace && (covers_all || keyspace->delivery().obstacle != Obstacle::no_access))
      return failure(Errc::timeout, fmt::format("no connected hub replicates \"{}\"", name));
  }
  const std::string why = reservation();
  return why.empty() ? Result<void>() : failure(Errc::timeout, why);
}

std::string Health::summary() const {
  const std::vector<Delivery>& undelivered = diagnosis_.undelivered();
  const std::string text = undelivered.empty()
                               ? summary_of(survey_, daemon_.replica.now().wall, reservation())
                               : refusal_text(undelivered.front());
  if (const std::size_t count = diagnosis_.unheld().size(); count > 0)
    return fmt::format("{}; no connected hub replicates {} keyspace{}", text, count, count == 1 ? "" : "s");
  if (const std::size_t count = call_.caller.is_operator ? count_only_here(survey_) : 0; count > 0)
    return fmt::format("{}; no other hub has a copy of {} keyspace{}", text, count, count == 1 ? "" : "s");
  if (diagnosis_.facts().around.value_or(Surroundings()).is_follower)
    return text + "; this instance follows relays, and compares itself with no other";
  if (survey_.peers.empty() && diagnosis_.facts().around.value_or(Surroundings()).has_parted)
    return text + "; the other hubs have no data to exchange with it";
  return is_attaching() ? text + "; this device is connecting to further hubs" : text;
}

// ---- the checks ----

void Health::add(Claim claim, std::vector<Remark> own, std::string_view code) {
  give_code(own, code);
  if (auto of_library = remarks_.extract(claim.name))
    own.insert(own.begin(), of_library.mapped().begin(), of_library.mapped().end());
  // A claim without patience was checked just now.
  const Evidence::Ages ages =
      claim.patience == 0ms ? Evidence::Ages{0ms, 0ms}
                            : daemon_.prober.evidence().ages_of(claim.name, daemon_.replica.now().monotonic);
  checks_.emplace_back(std::move(claim), ages, std::move(own));
}

void Health::check_bridges() {
  for (const BridgeReport& report : bridges_) {
    std::vector<Remark> found;
    report.diagnose(found);
    const std::string& name = report.bridge->name;
    for (Remark& each : found) each.subject = name;
    add({"bridge " + name, fmt::format("the bridge \"{}\" advances", name), report.patience(),
         "Check its servers, and read the log of this daemon."},
        std::move(found), own_codes::bridge);
  }
}

void Health::check_setup() {
  std::vector<Remark> found = file_findings(daemon_.file_warnings(), daemon_.reload_failure(), call_.caller);
  give_code(found, own_codes::configuration);
  if (call_.caller.is_operator || !call_.caller.proof.rules.is_limited()) {
    diagnose_logins(daemon_.gate.login_status(), daemon_.replica.now().wall, found);
    give_code(found, own_codes::logins);
    const bool has_names = !daemon_.options.node.security.certificate.empty();
    daemon_.write_rules.diagnose(has_names || daemon_.gate.needs_tokens(), found);
  }
  add({"setup", "the credentials, rules and members work", 0ms, ""}, std::move(found), own_codes::rules);
}

}  // namespace syncline::service
