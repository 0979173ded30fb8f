#include "service/grants/grant_status.h"

#include "net/grants/grant_service.h"

namespace syncline::service {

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

void diagnose_grants(const Daemon& daemon, std::vector<Finding>& found) {
  for (const Grant& each : Grants(daemon.replica).entries()) {
    if (!each.evicts() || !daemon.replica.find_keyspace(each.keyspace)) continue;
    found.push_back(
        {LogLevel::warning,
         fmt::format("This device has lost \"{}\", but can't set its work there aside", each.keyspace),
         "Make room on the disk, or with syncline set-aside and syncline dismiss."});
    break;
  }
  const auto hub = daemon.grants();
  if (!hub) return;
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
  if (report.drop_error)
    found.push_back({LogLevel::warning,
                     "This hub still has a deleted keyspace: " + std::string(name(report.drop_error->code)),
                     "Check the disk. The daemon keeps trying."});
}

}  // namespace syncline::service
