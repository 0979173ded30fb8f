#include "service/grants/grant_status.h"

#include <set>
#include <string>

#include "net/grants/grant_reader.h"
#include "net/grants/grant_service.h"

namespace syncline::service {
namespace {

// Counts the hubs that this one has met, and itself.
std::size_t count_known_hubs(const Daemon& daemon) {
  std::set<std::string> stores = {daemon.replica.member_id()};
  for (const NodeAddress& each : daemon.replica.addresses())
    if (each.address != daemon.node->address()) stores.insert(each.store);
  return stores.size();
}

void diagnose_grant_voters(const VoterReport& report, std::size_t hubs, std::vector<Finding>& found) {
  const std::size_t voters = report.reach().size();
  if (!report.can_decide()) {
    found.push_back(
        {LogLevel::error, "The grants can't be changed, so no user can be invited or removed",
         "If most voters are lost for good or were restored, run on one hub: syncline recover-grants"});
  } else if (voters > 0 && voters < 3 && voters < hubs) {
    found.push_back(
        {LogLevel::warning,
         fmt::format("The grants have {} among {} hubs, so the loss of one hub can stop all removals",
                     voters == 1 ? "one voter" : "two voters", hubs),
         fmt::format("{0}Get the id of each hub with `syncline voters {1}`, and run on a voter: syncline "
                     "voters {1} ID ID ID",
                     hubs < 3 ? "Add a third hub. " : "", report.keyspace())});
  }
}

// A hub tells a device of each removal. So a role that ends without one was undone, or the policy overrules
// it.
void diagnose_ignored_roles(Replica& replica, std::vector<Finding>& found) {
  for (const Grant& each : Grants(replica).mine()) {
    const auto keyspace = replica.find_keyspace(each.keyspace);
    if (!keyspace || keyspace->delivery().obstacle != Obstacle::no_access) continue;
    found.push_back(
        {LogLevel::warning,
         fmt::format("The hub doesn't honour this user's role in \"{}\", so this copy can't be compared",
                     each.keyspace),
         "If the hub was restored, this may be the last copy: give the role again. Otherwise check the hub's "
         "policy."});
    return;
  }
}

void diagnose_held_deletions(const Keyspace& grants, std::vector<Finding>& found) {
  // On error, the check of the data reports the damage.
  static_cast<void>(grants.for_each_key(granting::held_deletions, [&](std::string_view key, Type) {
    found.push_back({LogLevel::warning,
                     fmt::format("The user '{}' is shut out, but a restore has kept that user's keyspaces",
                                 key.substr(granting::held_deletions.size())),
                     "Finish the restore, and then repeat: syncline delete-user USER"});
    return false;
  }));
}

}  // namespace

Json grants_status(const Call& call) {
  constexpr const char* states[] = {"alone", "unfounded", "behind", "current"};
  const auto hub = call.daemon.grants();
  if (!hub) return Grants(call.daemon.replica).entries().empty() ? Json() : Json{{"state", "device"}};
  const GrantReport report = hub->report();
  Json json = {{"state", states[static_cast<std::size_t>(report.state)]}};
  if (!call.caller.is_user())
    json.update({{"keyspace", report.keyspace},
                 {"changes", report.changes},
                 {"refusals", report.refusals},
                 {"dropped", report.dropped}});
  return json;
}

void diagnose_grants(const Daemon& daemon, const std::vector<VoterReport>& voters,
                     std::vector<Finding>& found) {
  for (const Grant& each : Grants(daemon.replica).entries()) {
    if (!each.evicts() || !daemon.replica.find_keyspace(each.keyspace)) continue;
    found.push_back(
        {LogLevel::warning,
         fmt::format("This device has lost \"{}\", but can't set its work there aside", each.keyspace),
         "Make room on the disk, or with syncline set-aside and syncline dismiss."});
    break;
  }
  const auto hub = daemon.grants();
  if (!hub) return diagnose_ignored_roles(daemon.replica, found);
  const GrantReport report = hub->report();
  const bool has_users = daemon.gate.takes_logins();
  if (has_users && report.state == GrantReport::State::unfounded)
    found.push_back({LogLevel::error, "This hub lacks the grants, so users get no keyspace with roles",
                     fmt::format("Connect it to the other hubs. A limited hub needs a line of the policy "
                                 "with carry in {0}. In a new cluster, run once: syncline voters {0} --found",
                                 report.keyspace)});
  if (has_users && report.state == GrantReport::State::behind)
    found.push_back(
        {LogLevel::error,
         "This new or restored hub hasn't caught up with the grants, so users get no keyspace with roles",
         fmt::format("Connect it to a majority of the voters of {}.", report.keyspace)});
  for (const VoterReport& each : voters)
    if (each.keyspace() == report.keyspace) diagnose_grant_voters(each, count_known_hubs(daemon), found);
  if (const auto grants = daemon.replica.find_keyspace(report.keyspace))
    diagnose_held_deletions(*grants, found);
  if (report.drop_error)
    found.push_back({LogLevel::warning,
                     "This hub still has a deleted keyspace: " + std::string(name(report.drop_error->code)),
                     "Check the disk. The daemon keeps trying."});
}

}  // namespace syncline::service
