// Narrows what the daemon knows to what one caller may see.
#include "service/api/call.h"

#include "service/access/user_view.h"
#include "store/health/health_admin.h"

namespace syncline::service {

std::vector<std::string> Call::readable(std::vector<std::string> names) const {
  const std::string prefix = request.parameter("prefix").value_or("");
  std::erase_if(names, [&](const std::string& name) {
    return !name.starts_with(prefix) || is_reserved(name) || !caller.may(Access::read, name);
  });
  return names;
}

Survey Call::survey(std::size_t devices) const {
  const std::string prefix = request.parameter("prefix").value_or("");
  const std::optional<std::string> only = request.parameter("keyspace");
  const auto shows = [&](std::string_view name) {
    return name.starts_with(prefix) && (!only || name == *only) && caller.may(Access::read, name);
  };
  const bool sees_all = prefix.empty() && !only && !caller.proof.rules.is_limited();
  Survey survey = sees_all ? daemon.census.take(*daemon.node, {}, devices)
                           : daemon.census.take(*daemon.node, shows, devices);
  std::vector<Stall> stalls = HealthAdmin(daemon.replica).open_stalls();
  std::erase_if(stalls, [&](const Stall& each) { return !sees_all && !shows(each.keyspace); });
  add_refusals_and_stalls(refused_work(), std::move(stalls), survey);
  if (sees_all) return survey;
  if (!caller.is_operator) survey.refused.clear();
  for (Survey::Peer& peer : survey.peers)
    if (!caller.is_operator) peer.link.prefixes.reset();  // They may name other customers.
  for (Survey::Peer& peer : survey.peers)
    if (!caller.may_see(peer.link.last_error)) peer.link.last_error = "an error in another keyspace";
  if (caller.is_user()) narrow_to_user(survey, caller.proof.name);
  if (!survey.is_partial) return survey;
  // The devices of one customer must not learn the names of another customer's devices.
  std::erase_if(survey.peers, [](const Survey::Peer& peer) {
    return peer.link.role == PeerState::Role::device && peer.link.copies.empty() && peer.stalls.empty();
  });
  return survey;
}

Survey Call::brief_survey() const {
  bool is_partial = false;
  if (has("prefix") || caller.proof.rules.is_limited()) {
    std::vector<std::string> names = daemon.replica.keyspaces();
    std::erase_if(names, is_reserved);
    const std::size_t total = names.size();
    is_partial = readable(std::move(names)).size() < total;
  }
  // Only their copies tell which devices such a caller may see.
  return survey(is_partial ? daemon.options.node.devices_max : 0);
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

}  // namespace syncline::service
