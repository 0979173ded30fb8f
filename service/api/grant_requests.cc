#include "service/api/grant_requests.h"

namespace syncline::service {
namespace {

// Under --dev, a caller without a token stands for the app's server.
bool operates_grants(const Call& call) {
  return call.caller.is_operator || (call.daemon.options.dev && call.caller.proof.name.empty());
}

}  // namespace

Result<GrantAnswer> ask_about_grants(const Call& call, const GrantRequest& request) {
  Daemon& daemon = call.daemon;
  const Proof& proof = call.caller.proof;
  if (const auto hub = daemon.grant_answerer()) {
    const bool sees_all = request.only_reads() && !proof.rules.is_limited();
    if (!request.only_reads() && !operates_grants(call))
      daemon.quotas.take_write(proof.name, 0, daemon.replica.now().monotonic);
    return hub->answer(request, proof.name, proof.rules, operates_grants(call) || sees_all,
                       call.wait_of("timeout"));
  }
  if (daemon.options.node.attach.empty())
    throw invalid("this hub has no grants: start it with --rules and a file that has roles");
  if (!request.only_reads() && !call.caller.is_operator)
    throw Refusal(Errc::denied,
                  "a device changes grants as its user, so this request needs the local socket");
  return ReplicaGrants(Grants(daemon.replica, call.wait_of("timeout"))).ask(request);
}

std::map<ActorPrefix, std::string> users_by_prefix(const Call& call) {
  std::map<ActorPrefix, std::string> users;
  if (!call.daemon.grant_answerer()) return users;
  const GrantAnswer answer = ask_about_grants(call, {GrantRequest::Kind::members, call.required("keyspace")})
                                 .value_or(GrantAnswer());
  for (const Grantee& each : answer.members) users[each.writes_as] = each.user;
  return users;
}

}  // namespace syncline::service
