// The calls that need a hub.
#include <algorithm>
#include <utility>

#include "store/core/replica_state.h"
#include "store/grants/replica_grants.h"
#include "store/system/machine.h"
#include "sync/grants/grant_bytes.h"

namespace syncline {
namespace {

GrantRequest grant_request(GrantRequest::Kind kind, std::string_view keyspace, std::string_view user = {},
                           std::string_view role = {}) {
  return {kind, std::string(keyspace), std::string(user), std::string(role)};
}

Result<void> without_answer(const Result<GrantAnswer>& answer) {
  return answer ? Result<void>() : tl::unexpected(answer.error());
}

template <class Part>
Result<Part> part_of_answer(const Result<GrantAnswer>& answer, Part GrantAnswer::*part) {
  if (!answer) return tl::unexpected(answer.error());
  return (*answer).*part;
}

}  // namespace

Result<GrantAnswer> ReplicaGrants::ask(GrantRequest request) const {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  if (std::max({request.keyspace.size(), request.user.size(), request.role.size(), request.code.size()}) >
      grant_text_bytes_max)
    return failure(Errc::invalid_argument, "a keyspace, user, role or code has more than 1024 bytes");
  std::shared_ptr<GrantAuthority> authority;
  {
    auto lock = state_->gate.lock();
    const auto access = lock.access();
    if (!access) return tl::unexpected(access.error());
    authority = state_->grant_authority.lock();
    if (!authority && access->engine().is_hub())
      return failure(Errc::invalid_argument, "this hub has no grants: start it with logins");
  }
  if (authority) return authority->operate(request, timeout_);
  if (const auto drawn = os::draw_random(&request.id, sizeof request.id); !drawn)
    return tl::unexpected(drawn.error());
  return ask_hub(request);
}

Result<GrantAnswer> ReplicaGrants::ask_hub(const GrantRequest& request) const {
  const auto deadline =
      std::chrono::steady_clock::now() + std::min<std::chrono::milliseconds>(timeout_, Grants::ttl_max);
  auto lock = state_->gate.lock();
  if (!lock.is_open()) return tl::unexpected(closed_error());
  // The call ends under the lock, so no link sends it after this function has given up.
  const auto call = std::make_shared<GrantCall>(GrantCall{.request = request_bytes(request)});
  KnownGrants& desk = lock.open_access().engine().grants();
  desk.add_call(call);
  state_->links.wake_later();
  state_->notifier.wake_links(lock);
  const auto wait_until = [&](const auto& is_done) {
    for (bool in_time = true; in_time && lock.is_open() && !is_done();)
      in_time = lock.wait_for_change(deadline);
  };
  wait_until([&] { return !call->answer.empty(); });
  if (call->answer.empty()) {
    if (!lock.is_open()) return tl::unexpected(closed_error());
    if (call->was_sent)
      return failure(Errc::timeout, "the hub didn't answer in time; a change may still take effect");
    const bool has_hub = std::ranges::any_of(
        state_->links.all(), [](const auto& link) { return link->session && link->session->is_to_hub(); });
    return failure(Errc::no_peer, has_hub ? "the connected hub answers no requests about grants: give it "
                                            "logins, or rules that have roles"
                                          : "no hub is connected: try again when this device is online");
  }
  Result<GrantAnswer> answer = read_grant_answer(call->answer);
  if (answer && request.kind == GrantRequest::Kind::accept && answer->grants.size() != 1)
    return failure(Errc::malformed, "the hub's answer names no keyspace");
  if (!answer || request.only_reads() || answer->grants.empty()) return answer;
  // The hub also sends the user's new entry. The caller's next step usually needs it.
  const Grant& changed = answer->grants.front();
  wait_until([&] {
    return desk.entry(changed.keyspace).value_or(Grant()).serial >= changed.serial &&
           !desk.duties().contains(changed.keyspace);
  });
  return answer;
}

Result<void> Grants::set(std::string_view keyspace, std::string_view user, std::string_view role) const {
  return without_answer(
      ReplicaGrants(*this).ask(grant_request(GrantRequest::Kind::set, keyspace, user, role)));
}

Result<void> Grants::remove(std::string_view keyspace, std::string_view user) const {
  return without_answer(ReplicaGrants(*this).ask(grant_request(GrantRequest::Kind::remove, keyspace, user)));
}

Result<Invitation> Grants::invite(std::string_view keyspace, std::string_view role,
                                  std::chrono::milliseconds ttl) const {
  GrantRequest request = grant_request(GrantRequest::Kind::invite, keyspace, {}, role);
  request.ttl = ttl;
  return part_of_answer(ReplicaGrants(*this).ask(std::move(request)), &GrantAnswer::invitation);
}

Result<Grant> Grants::accept(std::string_view code) const {
  const auto answer =
      ReplicaGrants(*this).ask({.kind = GrantRequest::Kind::accept, .code = std::string(code)});
  if (!answer) return tl::unexpected(answer.error());
  return answer->grants.front();
}

Result<std::vector<OpenInvitation>> Grants::invitations(std::string_view keyspace) const {
  return part_of_answer(ReplicaGrants(*this).ask(grant_request(GrantRequest::Kind::invitations, keyspace)),
                        &GrantAnswer::invitations);
}

Result<void> Grants::revoke(std::string_view keyspace, std::string_view invitation) const {
  GrantRequest request = grant_request(GrantRequest::Kind::revoke, keyspace);
  request.code = invitation;
  return without_answer(ReplicaGrants(*this).ask(std::move(request)));
}

Result<std::vector<Grantee>> Grants::of(std::string_view keyspace) const {
  auto all = writers(keyspace);
  if (all) std::erase_if(*all, [](const Grantee& each) { return each.role.empty(); });
  return all;
}

Result<std::vector<Grantee>> Grants::writers(std::string_view keyspace) const {
  return part_of_answer(ReplicaGrants(*this).ask(grant_request(GrantRequest::Kind::members, keyspace)),
                        &GrantAnswer::members);
}

Result<void> Grants::delete_keyspace(std::string_view keyspace) const {
  return without_answer(
      ReplicaGrants(*this).ask(grant_request(GrantRequest::Kind::delete_keyspace, keyspace)));
}

Result<UserDeletion> Grants::delete_user(std::string_view user) const {
  return part_of_answer(ReplicaGrants(*this).ask(grant_request(GrantRequest::Kind::delete_user, {}, user)),
                        &GrantAnswer::deletion);
}

Result<UserDeletion> Grants::preview_delete_user(std::string_view user) const {
  return part_of_answer(ReplicaGrants(*this).ask(grant_request(GrantRequest::Kind::preview_user, {}, user)),
                        &GrantAnswer::deletion);
}

}  // namespace syncline
