// Roles and invitations; see docs/users/grants.md. store/grants/grant_request.cc prints the records.
#pragma once

#include "calls/signature.h"
#include "store/grants/grant_request.h"

namespace syncline::calls {

template <class Table>
void add_grant_calls(Table& table) {
  table.record("Grant", "A role of this device's user.",
               {{"keyspace", "string"},
                {"role", "string"},
                {"access", "Access"},
                {"manages", "bool", "Whether the role may invite, and change the roles of others."}});
  table.record(
      "RoleChange", "A user's role after a change.",
      {{"keyspace", "string"}, {"user", "string"}, {"role", "string?", "There is none after a removal."}});
  table.record("Grantee", "A user who has or had a role in a keyspace.",
               {{"user", "string"},
                {"role", "string?", "There is none after a removal."},
                {"writes_as", "string", "Begins the user's `writer` in events, conflicts and writes."}});
  table.record(
      "Grantees", "The users of a keyspace, sorted by name.",
      {{"members", "[Grantee]"}, {"former", "[Grantee]", "Removed users, and writers without a role."}});
  table.record("Invitation", "A new invitation.",
               {{"code", "string", "Hubs keep only its hash, so they can't show it again."},
                {"expires_ms", "integer", "In milliseconds since 1970."}});
  table.record("OpenInvitation", "An invitation that can still be accepted.",
               {{"id", "string", "Can revoke the invitation, but not accept it."},
                {"role", "string"},
                {"maker", "string?", "The inviting user. There is none for an operator."},
                {"expires_ms", "integer", "In milliseconds since 1970."}});
  table.record("OpenInvitations", "The open invitations of a keyspace, sorted by their end.",
               {{"invitations", "[OpenInvitation]"}});
  table.record("UserDeletion", "What the deletion of a user does to the user's keyspaces.",
               {{"deleted", "[string]", "No other user has a role or changes in these."},
                {"left", "[string]", "The other users keep these."},
                {"needs_owner", "[string]", "Other users have roles in these, but none may manage."}});

  table.portable_answer(
      {"my_grants", "Returns the roles of this device's user, also offline.", {}, "[Grant]"},
      [](const auto& call) { return grants_json(Grants(call.replica()).mine()); });
  table.watch({"watch_grants", "Reports that `my_grants` may have changed.", {}, "object"},
              [](const auto& call, const auto& emit) {
                return Grants(call.replica()).watch([emit] { emit(R"({"grants":true})"); });
              });

  // Adds a call that asks a hub. `request_of` makes the request.
  const auto request = [&table](const Signature& signature, auto request_of) {
    table.wait(signature, [request_of](const auto& call) {
      const GrantRequest asked = request_of(call);
      return call.ask_grants(asked).map(
          [&](const GrantAnswer& answer) { return answer_json(asked, answer); });
    });
  };
  using Kind = GrantRequest::Kind;
  request({"grant",
           "Gives a user a role. An empty role removes the user.",
           {any_keyspace, {"user"}, {"role"}},
           "RoleChange"},
          [](const auto& call) -> GrantRequest {
            return {call.text("role").empty() ? Kind::remove : Kind::set, call.text("keyspace"),
                    call.text("user"), call.text("role")};
          });
  request({"grants_of", "Returns the present and former users.", {any_keyspace}, "Grantees"},
          [](const auto& call) {
            return GrantRequest{Kind::members, call.text("keyspace")};
          });
  request({"invite",
           "Returns a code that gives this role to one user.",
           {any_keyspace, {"role"}, {"ttl_ms", Takes::count, "604800000"}},
           "Invitation"},
          [](const auto& call) -> GrantRequest {
            return {.kind = Kind::invite,
                    .keyspace = call.text("keyspace"),
                    .role = call.text("role"),
                    .ttl = call.duration("ttl_ms")};
          });
  request({"accept", "Accepts an invitation.", {{"code"}}, "Grant"},
          [](const auto& call) { return GrantRequest{.kind = Kind::accept, .code = call.text("code")}; });
  request({"invitations", "Returns the open invitations.", {any_keyspace}, "OpenInvitations"},
          [](const auto& call) {
            return GrantRequest{Kind::invitations, call.text("keyspace")};
          });
  request(
      {"revoke", "Ends an invitation, given its id or its code.", {any_keyspace, {"invitation"}}, "object"},
      [](const auto& call) -> GrantRequest {
        return {.kind = Kind::revoke, .keyspace = call.text("keyspace"), .code = call.text("invitation")};
      });
  request(
      {"delete_keyspace", "Makes all hubs and devices drop a keyspace for ever.", {any_keyspace}, "object"},
      [](const auto& call) {
        return GrantRequest{Kind::delete_keyspace, call.text("keyspace")};
      });
  request(
      {"delete_user", "Shuts a user out for ever. Only an operator may.", {{"user"}}, "UserDeletion"},
      [](const auto& call) { return GrantRequest{.kind = Kind::delete_user, .user = call.text("user")}; });
  request(
      {"preview_delete_user", "Returns what `delete_user` would do.", {{"user"}}, "UserDeletion"},
      [](const auto& call) { return GrantRequest{.kind = Kind::preview_user, .user = call.text("user")}; });
}

}  // namespace syncline::calls
