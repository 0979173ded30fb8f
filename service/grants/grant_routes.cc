#include "service/grants/grant_routes.h"

#include <utility>

#include "net/grants/grant_service.h"

namespace syncline::service {
namespace {

using GrantKind = GrantRequest::Kind;

// Under --dev, a caller without a token stands for the app's server.
bool operates_grants(const Call& call) {
  return call.caller.is_operator || (call.daemon.options.dev && call.caller.proof.name.empty());
}

Result<GrantAnswer> ask_about_grants(const Call& call, const GrantRequest& request) {
  Daemon& daemon = call.daemon;
  const Proof& proof = call.caller.proof;
  if (const auto hub = daemon.grants()) {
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

Response grant_response(const Call& call, const GrantRequest& request) {
  Result<GrantAnswer> answer = ask_about_grants(call, request);
  // Trying again doesn't help with these.
  if (!answer && (answer.error().code == Errc::aborted || answer.error().code == Errc::limit))
    throw Refusal(409, name(answer.error().code), answer.error().detail);
  return {.body = answer_json(request, or_refuse(std::move(answer))) + "\n"};
}

}  // namespace

Response get_grants(Call& call) {
  if (call.has("keyspace") && call.has("user")) throw invalid("the query takes keyspace or user, not both");
  if (call.has("keyspace")) return grant_response(call, {GrantKind::members, call.required("keyspace")});
  if (!call.has("user") && !call.daemon.options.node.attach.empty())
    return {.body = answer_json({GrantKind::roles}, {Grants(call.daemon.replica).mine()}) + "\n"};
  const std::string& own = call.caller.proof.name;
  if (!call.has("user") && !own.starts_with(user_prefix))
    throw invalid("this caller is no user: name a keyspace or a user");
  return grant_response(call,
                        {.kind = GrantKind::roles,
                         .user = call.has("user") ? call.required("user") : own.substr(user_prefix.size())});
}

Response change_grant(Call& call) {
  const std::string role = call.request.method == "PUT" ? call.required("role") : "none";
  return grant_response(call, {role == "none" ? GrantKind::remove : GrantKind::set, call.required("keyspace"),
                               call.required("user"), role});
}

Response post_invite(Call& call) {
  const milliseconds ttl =
      call.has("ttl") ? parse_duration("ttl", call.required("ttl")) : Grants::ttl_default;
  return grant_response(call, {.kind = GrantKind::invite,
                               .keyspace = call.required("keyspace"),
                               .role = call.required("role"),
                               .ttl = ttl});
}

// Proxies log the query, so the body is the better place for the code.
Response post_accept(Call& call) {
  constexpr std::size_t body_bytes_max = 1'024;
  if (call.has("code"))
    return grant_response(call, {.kind = GrantKind::accept, .code = call.required("code")});
  const std::string& text = call.request.body;
  const Json body = text.size() <= body_bytes_max ? Json::parse(text, nullptr, false) : Json();
  if (!body.is_object() || !body.contains("code") || !body.at("code").is_string())
    throw invalid(R"(the body must be {"code":"..."})");
  if (!call.daemon.gate.watch(call.caller)())  // A caller can take days to send the body.
    call.caller = call.daemon.gate.identify(call.request);
  return grant_response(call, {.kind = GrantKind::accept, .code = body.at("code").get<std::string>()});
}

Response get_invitations(Call& call) {
  return grant_response(call, {GrantKind::invitations, call.required("keyspace")});
}

Response delete_invitation(Call& call) {
  return grant_response(
      call, {.kind = GrantKind::revoke, .keyspace = call.required("keyspace"), .code = call.required("id")});
}

Response delete_granted_keyspace(Call& call) {
  return grant_response(call, {GrantKind::delete_keyspace, call.required("keyspace")});
}

Response delete_user(Call& call) {
  const std::string user = call.required("user");
  return grant_response(
      call, {.kind = is_meant(call, user) ? GrantKind::delete_user : GrantKind::preview_user, .user = user});
}

std::map<ActorPrefix, std::string> users_by_prefix(const Call& call) {
  std::map<ActorPrefix, std::string> users;
  if (!call.daemon.grants()) return users;
  const GrantAnswer answer =
      ask_about_grants(call, {GrantKind::members, call.required("keyspace")}).value_or(GrantAnswer());
  for (const Grantee& each : answer.members) users[each.writes_as] = each.user;
  return users;
}

}  // namespace syncline::service
