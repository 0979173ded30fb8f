#include "store/health/diagnosis.h"

#include <algorithm>
#include <utility>

#include "store/core/keyspaces/keyspace_admin.h"
#include "store/health/health_admin.h"
#include "sync/names/names.h"

namespace syncline {
namespace {

// The daemons elect the hub of each bridge in these keyspaces, which belong to no group.
bool is_of_bridges(std::string_view keyspace) {
  return keyspace == "syncline.bridges" || keyspace.starts_with("agreed/syncline.bridges");
}

}  // namespace

void Trouble::add(const Trouble& more) {
  kind = std::max(kind, more.kind);
  peers += more.peers;
  lag.changes = std::max(lag.changes, more.lag.changes);
  if (more.lag.since) lag.since = std::min(*more.lag.since, lag.since.value_or(*more.lag.since));
}

Diagnosis::Diagnosis(Replica& replica, View view)
    : replica_(replica),
      view_(std::move(view)),
      facts_(HealthAdmin(replica).facts()),
      stalls_(HealthAdmin(replica).open_stalls()),
      refused_(replica.refused_work()),
      passes_(replica.passes()) {
  std::erase_if(stalls_, [&](const Stall& each) { return !shows(each.keyspace); });
  if (view_.shows_refusal) std::erase_if(refused_, std::not_fn(view_.shows_refusal));
  std::erase_if(passes_, [&](const PassProgress& each) { return !shows(each.keyspace); });
  for (Delivery& each :
       !facts_.is_hub || facts_.was_refused ? replica.deliveries() : std::vector<Delivery>()) {
    if (!each.obstacle || !shows(each.keyspace)) continue;
    const bool is_held_up =
        each.state == Delivery::State::refused || each.obstacle == Obstacle::hub_lost_data;
    if (is_held_up || !facts_.is_hub) (is_held_up ? undelivered_ : hindered_).push_back(std::move(each));
  }
  find_unheld();
}

void Diagnosis::find_unheld() {
  if (!facts_.around) return;
  const Surroundings& around = *facts_.around;
  const bool runs_alone = facts_.is_hub && !facts_.has_links && !around.has_unlinked && !around.has_parted;
  if (runs_alone) return;
  unheld_ = replica_.unheld();
  std::erase_if(unheld_, [&](const std::string& name) {
    const bool is_held_apart = around.held_apart.covers(name) && !replica_.find_keyspace(name);
    return !shows(name) || is_held_apart || is_of_bridges(name);
  });
}

Finding& Diagnosis::add(Code code, Level level, std::string subject, std::string what, std::string remedy) {
  return found_.emplace_back(Finding{code, level, std::move(subject), std::move(what), std::move(remedy)});
}

bool Diagnosis::has(Code code) const { return std::ranges::count(found_, code, &Finding::code) > 0; }

std::vector<Finding> Diagnosis::take_findings() {
  if (!facts_.is_open) return {};
  if (const auto hang = HealthAdmin(replica_).disk_hang()) return {hanging_disk_finding(*hang)};
  const FileHealth file = replica_.health();
  check_store(file);
  check_damage(file);
  for (const auto& source : facts_.sources) source->diagnose(*this);
  check_stalls();
  check_deliveries();
  check_refusals();
  check_passes();
  check_staleness();
  check_groups();
  check_joining();
  check_doubts();
  check_voters();
  check_past();
  check_file_room();
  check_files();
  check_clocks();
  check_members();
  check_writers();
  check_ids();
  check_rights();
  protect_good_copies(file);
  return std::exchange(found_, {});
}

// ---- voters ----

// Returns those of the stores that a linked hub has a link to, sorted.
std::vector<std::string> Diagnosis::connected_among(const std::vector<std::string>& stores) const {
  std::vector<std::string> connected;
  const std::vector<Reach> reach = HealthAdmin(replica_).reach(stores);
  for (std::size_t i = 0; i < stores.size(); ++i)
    if (reach[i].way != Reach::Way::none) connected.push_back(stores[i]);
  if (connected.size() < stores.size())
    for (const auto& source : facts_.sources) source->add_connected(connected);
  std::ranges::sort(connected);
  return connected;
}

const std::vector<VoterReport>& Diagnosis::voters() {
  if (voters_) return *voters_;
  std::vector<std::pair<std::string, Voting>> votings;
  std::vector<std::string> unlinked;
  for (const std::string& name : facts_.agreed) {
    const auto retires = [&](const auto& source) { return source->retires(name); };
    if (!shows(name) || std::ranges::any_of(facts_.sources, retires)) continue;
    Voting voting = replica_.voting(name);
    for (const Voter& voter : voting.voters)
      if (voter.state == Voter::State::unlinked && std::ranges::count(unlinked, voter.store) == 0)
        unlinked.push_back(voter.store);
    if (!voting.voters.empty() || voting.is_founded_twice) votings.emplace_back(name, std::move(voting));
  }
  const VoterReport::View view{.now = replica_.now().monotonic,
                               .stores = connected_among(unlinked),
                               .is_device = !facts_.is_hub,
                               .has_link = facts_.has_links};
  std::vector<VoterReport>& reports = voters_.emplace();
  for (auto& [name, voting] : votings) reports.emplace_back(std::move(name), std::move(voting), view);
  return reports;
}

void Diagnosis::check_voters() {
  // A replica that was opened without a transport, such as by a tool, can't know where its voters are.
  if (!facts_.around && !facts_.has_links) return;
  for (const VoterReport& report : voters()) {
    for (Finding& each : report.findings()) {
      if (each.code == Code::voters_missing && facts_.is_hub) explain_replaced_voters(report, each);
      found_.push_back(std::move(each));
    }
  }
}

// A new disk has a new store. Its hub runs at the old address, so it would be no use to start that voter.
void Diagnosis::explain_replaced_voters(const VoterReport& report, Finding& missing) const {
  const std::vector<NodeAddress> addresses = HealthAdmin(replica_).addresses();
  for (std::size_t i = 0; i < report.reach().size(); ++i) {
    const std::string& store = report.voting().voters[i].store;
    if (report.reach()[i] != VoterReport::Reach::away || store.empty() ||
        std::ranges::count(addresses, store, &NodeAddress::store) > 0)
      continue;
    missing.store = store;
    missing.cause = Errc::no_peer;
    missing.remedy = "No known hub has the store of a missing voter. ";
    missing.remedy +=
        missing.level == Level::error
            ? "Connect the voters that still exist. If most are lost for good or were restored, "
              "recover the keyspace on one hub."
            : "If it is a device or only stopped, connect it. If it has a new disk or was "
              "restored, get its new id as a voter, and set all voters on another one.";
    return;
  }
}

// ---- by keyspace ----

Troubles Diagnosis::troubles() const {
  using enum Trouble::Kind;
  Troubles troubles;
  const std::chrono::milliseconds long_ago = replica_.now().wall - Trouble::patience;
  for (const auto& [name, lag] : KeyspaceAdmin(replica_).lags())
    if (lag.behind > 0 && lag.worst.since.value_or(long_ago) <= long_ago)
      troubles[name].add({behind, lag.behind, lag.worst});
  for (const Delivery& each : undelivered_) troubles[each.keyspace].add({refused});
  for (const Delivery& each : hindered_) {
    if (each.obstacle == Obstacle::needs_login || each.obstacle == Obstacle::stalled) continue;
    const bool is_own = each.obstacle == Obstacle::store_stopped || each.obstacle == Obstacle::damaged;
    troubles[each.keyspace].add({is_own ? stalled : Trouble::Kind::unheld});
  }
  for (const RefusedWork& each : refused_) troubles[each.keyspace].add({refused});
  for (const std::string& name : unheld_) troubles[name].add({Trouble::Kind::unheld});
  for (const PassProgress& pass : passes_)
    troubles[pass.keyspace].add({pass.stage == PassProgress::Stage::paused ? paused : receiving});
  for (const Stall& each : stalls_) troubles[each.keyspace].add({stalled});
  troubles.erase(std::string());
  return troubles;
}

}  // namespace syncline
