// The C functions for roles and invitations.
#include <algorithm>

#include "bindings/call.h"
#include "bindings/handles.h"
#include "store/grants/replica_grants.h"

using namespace syncline;
using namespace syncline::bindings;

namespace {

using GrantKind = GrantRequest::Kind;

std::string copy_of(sl_text text) { return std::string(view(text)); }

std::string ask_for_grants(sl_replica* replica, std::uint32_t timeout_ms, const GrantRequest& request) {
  const Grants grants(unwrap(replica), std::chrono::milliseconds(timeout_ms));
  return answer_json(request, take(ReplicaGrants(grants).ask(request)));
}

}  // namespace

sl_code sl_my_grants(sl_replica* replica, sl_bytes* json) {
  return call([&] {
    sl_bytes& out = required(json, "json");
    out = copy_out(grants_json(Grants(unwrap(replica)).mine()));
  });
}

sl_code sl_watch_grants(sl_replica* replica, sl_watcher notify, void* context,
                        sl_subscription** subscription) {
  return call([&] {
    sl_subscription*& out = required(subscription, "subscription");
    required(notify, "notify");
    Subscription watch =
        Grants(unwrap(replica)).watch([notify, context] { notify(context, sl_str(R"({"grants":true})")); });
    out = new sl_subscription{.subscription = std::move(watch)};
  });
}

sl_code sl_grant(sl_replica* replica, sl_text keyspace, sl_text user, sl_text role, uint32_t timeout_ms) {
  return call_and_wait([&] {
    ask_for_grants(replica, timeout_ms,
                   {role.size == 0 ? GrantKind::remove : GrantKind::set, copy_of(keyspace), copy_of(user),
                    copy_of(role)});
  });
}

sl_code sl_grants_of(sl_replica* replica, sl_text keyspace, uint32_t timeout_ms, sl_bytes* json) {
  return call_and_wait([&] {
    sl_bytes& out = required(json, "json");
    out = copy_out(ask_for_grants(replica, timeout_ms, {GrantKind::members, copy_of(keyspace)}));
  });
}

sl_code sl_invite(sl_replica* replica, sl_text keyspace, sl_text role, uint64_t ttl_ms, uint32_t timeout_ms,
                  sl_bytes* json) {
  return call_and_wait([&] {
    sl_bytes& out = required(json, "json");
    out = copy_out(ask_for_grants(replica, timeout_ms,
                                  {.kind = GrantKind::invite,
                                   .keyspace = copy_of(keyspace),
                                   .role = copy_of(role),
                                   .ttl = std::chrono::milliseconds(static_cast<std::int64_t>(
                                       std::min<std::uint64_t>(ttl_ms, INT64_MAX)))}));
  });
}

sl_code sl_accept(sl_replica* replica, sl_text code, uint32_t timeout_ms, sl_bytes* json) {
  return call_and_wait([&] {
    sl_bytes& out = required(json, "json");
    out = copy_out(ask_for_grants(replica, timeout_ms, {.kind = GrantKind::accept, .code = copy_of(code)}));
  });
}

sl_code sl_invitations(sl_replica* replica, sl_text keyspace, uint32_t timeout_ms, sl_bytes* json) {
  return call_and_wait([&] {
    sl_bytes& out = required(json, "json");
    out = copy_out(ask_for_grants(replica, timeout_ms, {GrantKind::invitations, copy_of(keyspace)}));
  });
}

sl_code sl_revoke(sl_replica* replica, sl_text keyspace, sl_text invitation, uint32_t timeout_ms) {
  return call_and_wait([&] {
    ask_for_grants(replica, timeout_ms,
                   {.kind = GrantKind::revoke, .keyspace = copy_of(keyspace), .code = copy_of(invitation)});
  });
}

sl_code sl_delete_keyspace(sl_replica* replica, sl_text keyspace, uint32_t timeout_ms) {
  return call_and_wait([&] {
    ask_for_grants(replica, timeout_ms, {GrantKind::delete_keyspace, copy_of(keyspace)});
  });
}

sl_code sl_delete_user(sl_replica* replica, sl_text user, uint32_t timeout_ms, sl_bytes* json) {
  return call_and_wait([&] {
    sl_bytes& out = required(json, "json");
    out = copy_out(
        ask_for_grants(replica, timeout_ms, {.kind = GrantKind::delete_user, .user = copy_of(user)}));
  });
}

sl_code sl_preview_delete_user(sl_replica* replica, sl_text user, uint32_t timeout_ms, sl_bytes* json) {
  return call_and_wait([&] {
    sl_bytes& out = required(json, "json");
    out = copy_out(
        ask_for_grants(replica, timeout_ms, {.kind = GrantKind::preview_user, .user = copy_of(user)}));
  });
}
