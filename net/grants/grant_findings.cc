#include "net/grants/grant_findings.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "net/grants/grant_generations.h"
#include "net/grants/grant_reader.h"
#include "store/health/health_admin.h"

namespace syncline {
namespace {

// Counts the hubs that this one has met, and itself.
std::size_t count_known_hubs(const Replica& replica) {
  std::set<std::string> stores = {replica.member_id()};
  for (const NodeAddress& each : HealthAdmin(replica).addresses()) stores.insert(each.store);
  return stores.size();
}

void diagnose_grant_voters(const VoterReport& report, Diagnosis& diagnosis) {
  const std::size_t voters = report.reach().size();
  const std::size_t hubs = count_known_hubs(diagnosis.replica());
  if (!report.can_decide()) {
    diagnosis.add(Finding::Code::grants_undecidable, Finding::Level::error, report.keyspace(),
                  "The grants can't be changed, so no user can be invited or removed",
                  "If most voters are lost for good or were restored, recover the grants on one hub.");
  } else if (voters == 2 || (voters == 1 && hubs > 1)) {
    diagnosis.add(
        Finding::Code::grants_few_voters, Finding::Level::notice, report.keyspace(),
        voters == 1
            ? fmt::format("The grants have one voter among {} hubs, so its loss would stop all removals",
                          hubs)
            : "The grants have two voters, so the loss of either would stop all removals",
        "Make three hubs the voters of this keyspace. Two voters are more fragile than one.");
  }
}

void diagnose_held_deletions(const Keyspace& grants, Diagnosis& diagnosis) {
  // On error, the check of the data reports the damage.
  static_cast<void>(grants.for_each_key(granting::held_deletions, [&](std::string_view key, Type) {
    const std::string user(key.substr(granting::held_deletions.size()));
    diagnosis.add(
        Finding::Code::deletion_held, Finding::Level::warning, user,
        fmt::format("The user '{}' is shut out, but a restore has kept that user's keyspaces", user),
        "Finish the restore, and then delete the user again.");
    return false;
  }));
}

// Leaves out the entries that may still come from other hubs.
std::vector<NewerEntry> lost_entries(std::vector<NewerEntry> entries, const GrantService& hub,
                                     Diagnosis& diagnosis) {
  constexpr std::chrono::seconds spreading_time{5};  // For a change that another hub has just decided.
  if (entries.empty()) return entries;
  const GrantReport report = hub.report();
  if (!report.serves_users() || !diagnosis.shows(report.keyspace)) return {};
  const std::vector<VoterReport>& all = diagnosis.voters();
  const auto voters = std::ranges::find(all, report.keyspace, &VoterReport::keyspace);
  const bool decides_alone = report.state == GrantReport::State::alone ||
                             (voters != all.end() && voters->reach().size() == 1 && voters->is_voter());
  if (decides_alone) return entries;
  if (voters == all.end() || !voters->can_decide() ||
      !HealthAdmin(diagnosis.replica()).has_newest(report.keyspace))
    return {};
  const Time now = diagnosis.replica().now();
  std::erase_if(entries, [&](const NewerEntry& each) { return now.monotonic < each.heard + spreading_time; });
  return entries;
}

// A serial is a time. No new role could exceed one from the future, and thereby end the finding.
Finding::Level level_of_entry(const NewerEntry& entry, Diagnosis& diagnosis) {
  const std::chrono::milliseconds latest = diagnosis.replica().now().wall + diagnosis.facts().drift_max;
  const bool is_credible = !entry.is_doubted && std::cmp_less_equal(entry.serial, latest.count());
  return is_credible ? Finding::Level::warning : Finding::Level::notice;
}

void diagnose_older_grants(const std::vector<NewerEntry>& entries, Diagnosis& diagnosis) {
  const auto credible = std::ranges::find_if(entries, [&](const NewerEntry& each) {
    return level_of_entry(each, diagnosis) == Finding::Level::warning;
  });
  const NewerEntry& first = credible != entries.end() ? *credible : entries.front();
  diagnosis
      .add(
          Finding::Code::grants_outdated, level_of_entry(first, diagnosis), first.user,
          fmt::format(
              "A device of the user '{}' knows a later change of a role in \"{}\" than this hub{}, so "
              "removed users may have their roles again",
              first.user, first.keyspace,
              entries.size() > 1 ? fmt::format(" (like those of {} more)", entries.size() - 1) : ""),
          "If this hub's disk went back to a snapshot, close the replica, declare it as restored, and repeat "
          "the later changes of roles. If the device is wrong, set that user's role again.")
      .keyspace = first.keyspace;
}

}  // namespace

// The voters of other generations no longer matter, and a lone hub takes the vote by itself.
bool is_retired(const GrantReport& report, std::string_view keyspace) {
  if (keyspace == report.keyspace) return report.state == GrantReport::State::alone;
  return granting::first_generation_of(keyspace) == granting::first_generation_of(report.keyspace);
}

void diagnose_grants(const GrantReport& report, bool has_users, Diagnosis& diagnosis) {
  if (has_users && report.state == GrantReport::State::unfounded)
    diagnosis.add(
        Finding::Code::grants_missing, Finding::Level::error, report.keyspace,
        "This hub lacks the grants, so users get no keyspace with roles",
        "Connect it to the other hubs, whose policy must let it carry this keyspace. In a new cluster, "
        "found the keyspace once.");
  if (has_users && report.state == GrantReport::State::behind)
    diagnosis.add(
        Finding::Code::grants_behind, Finding::Level::error, report.keyspace,
        "This new or restored hub hasn't caught up with the grants, so users get no keyspace with roles",
        fmt::format("Connect it to a majority of the voters of {}.", report.keyspace));
  for (const VoterReport& each : diagnosis.voters())
    if (each.keyspace() == report.keyspace) diagnose_grant_voters(each, diagnosis);
  if (const auto grants = diagnosis.replica().find_keyspace(report.keyspace))
    diagnose_held_deletions(*grants, diagnosis);
  if (report.drop_error)
    diagnosis.add(Finding::Code::deletion_failed, Finding::Level::warning, {},
                  "This hub still has a deleted keyspace: " + std::string(name(report.drop_error->code)),
                  "Check the disk. The hub keeps trying.");
}

void diagnose_newer_entries(GrantService& hub, Diagnosis& diagnosis) {
  const std::vector<NewerEntry> entries = lost_entries(hub.newer_entries(), hub, diagnosis);
  if (!entries.empty()) diagnose_older_grants(entries, diagnosis);
  for (const NewerEntry& each : lost_entries(hub.lockouts(), hub, diagnosis)) {
    Finding& finding =
        diagnosis.add(Finding::Code::grants_outdated, level_of_entry(each, diagnosis), each.user,
                      fmt::format("A device of the user '{}' refuses \"{}\", because it knows a removal or a "
                                  "deletion that this hub lacks",
                                  each.user, each.keyspace),
                      "If this user shall have the keyspace, set the role again. Otherwise repeat the "
                      "removal or the deletion.");
    finding.keyspace = each.keyspace;
    finding.cause = Errc::denied;
  }
}

void diagnose_paused_roles(GrantService& hub, Diagnosis& diagnosis) {
  if (!hub.pauses_roles()) return;
  diagnosis.add(
      Finding::Code::restored, Finding::Level::warning, hub.report().keyspace,
      "The roles from before a restore are paused, so they give no access",
      "Set each role again that is still right, and remove the others. Revoke the older invitations.");
}

void diagnose_roles(Diagnosis& diagnosis) {
  Replica& replica = diagnosis.replica();
  for (const Grant& each : Grants(replica).entries()) {
    if (!each.evicts() || !replica.find_keyspace(each.keyspace)) continue;
    diagnosis
        .add(
            Finding::Code::eviction_stuck, Finding::Level::warning, each.keyspace,
            fmt::format("This device has lost \"{}\", but can't set its unsent changes aside", each.keyspace),
            "Make room on the disk, or dismiss other changes that were set aside.")
        .keyspace = each.keyspace;
    break;
  }
  // A hub tells a device of each removal. So a role that ends without one was undone, or the policy overrules
  // it.
  for (const Grant& each : Grants(replica).mine()) {
    const auto keyspace = replica.find_keyspace(each.keyspace);
    if (!keyspace || keyspace->delivery().obstacle != Obstacle::no_access) continue;
    diagnosis
        .add(Finding::Code::role_ignored, Finding::Level::warning, each.keyspace,
             fmt::format("The hub doesn't honour this user's role in \"{}\", so this copy can't be compared",
                         each.keyspace),
             "If the hub was restored, this may be the last copy: give the role again. Otherwise check the "
             "hub's policy.")
        .keyspace = each.keyspace;
    return;
  }
}

}  // namespace syncline
