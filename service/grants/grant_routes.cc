#include "service/grants/grant_routes.h"

#include <utility>

#include "net/grants/grant_service.h"
#include "service/api/forwarding.h"
#include "service/api/grant_requests.h"

namespace syncline::service {
namespace {

using GrantKind = GrantRequest::Kind;

Response grant_response(const calls::Answer& answer) {
  // Trying again doesn't help with these.
  if (!answer && (answer.error().code == Errc::aborted || answer.error().code == Errc::limit))
    throw Refusal(409, name(answer.error().code), answer.error().detail);
  return {.body = or_refuse(answer) + "\n"};
}

Response forward_grants(const Call& call, std::string_view name, Json given = Json::object()) {
  const auto as_caller = [&call](const GrantRequest& request) { return ask_about_grants(call, request); };
  return grant_response(forward(call, name, std::move(given), {.ask_grants = as_caller}));
}

}  // namespace

Response get_grants(Call& call) {
  if (call.has("keyspace") && call.has("user")) throw invalid("the query takes keyspace or user, not both");
  if (call.has("keyspace")) return forward_grants(call, "grants_of");
  if (!call.has("user") && !call.daemon.options.node.attach.empty())
    return {.body = fmt::format("{{\"grants\":{}}}\n", or_refuse(forward(call, "my_grants")))};
  const std::string& own = call.caller.proof.name;
  if (!call.has("user") && !own.starts_with(user_prefix))
    throw invalid("this caller is no user: name a keyspace or a user");
  const GrantRequest roles{.kind = GrantKind::roles,
                           .user = call.has("user") ? call.required("user") : own.substr(user_prefix.size())};
  return grant_response(ask_about_grants(call, roles).map([&](const GrantAnswer& answer) {
    return answer_json(roles, answer);
  }));
}

Response change_grant(Call& call) {
  const std::string role = call.request.method == "PUT" ? call.required("role") : "none";
  if (role.empty()) throw invalid("the role is empty: name one, or pass none to remove the user");
  return forward_grants(call, "grant", {{"role", role == "none" ? "" : role}});
}

Response post_invite(Call& call) {
  if (!call.has("ttl")) return forward_grants(call, "invite");
  return forward_grants(call, "invite", {{"ttl_ms", parse_duration("ttl", call.required("ttl")).count()}});
}

// Proxies log the query, so the body is the better place for the code.
Response post_accept(Call& call) {
  constexpr std::size_t body_bytes_max = 1'024;
  if (call.has("code")) return forward_grants(call, "accept");
  const std::string& text = call.request.body;
  const Json body = text.size() <= body_bytes_max ? Json::parse(text, nullptr, false) : Json();
  if (!body.is_object() || !body.contains("code") || !body.at("code").is_string())
    throw invalid(R"(the body must be {"code":"..."})");
  if (!call.daemon.gate.watch(call.caller)())  // A caller can take days to send the body.
    call.caller = call.daemon.gate.identify(call.request);
  return forward_grants(call, "accept", {{"code", body.at("code")}});
}

Response get_invitations(Call& call) { return forward_grants(call, "invitations"); }

Response delete_invitation(Call& call) {
  return forward_grants(call, "revoke", {{"invitation", call.required("id")}});
}

Response delete_granted_keyspace(Call& call) { return forward_grants(call, "delete_keyspace"); }

Response delete_user(Call& call) {
  Response response =
      forward_grants(call, is_meant(call, call.required("user")) ? "delete_user" : "preview_delete_user");
  const auto hub = call.daemon.grants();
  if (!hub) return response;
  Json answer = Json::parse(response.body);
  Json unchecked = Json::array();
  for (const Json& name : answer.at("left"))
    if (!name.is_string() || !hub->has_roles(name.get<std::string>())) unchecked.push_back(name);
  if (unchecked.empty()) return response;
  answer["without_roles"] = std::move(unchecked);
  return json_response(answer);
}

}  // namespace syncline::service
