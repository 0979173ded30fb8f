// The asynchronous forms of rare calls. They run their blocking forms, and take turns on one thread.
#include <string>
#include <utility>

#include "store/async/shared_replica.h"
#include "store/grants.h"

namespace syncline {
namespace {

template <class T, class Call, class... Arguments>
PendingCall block_on_replica(const detail::ReplicaHandle& state, std::chrono::milliseconds timeout,
                             Completion<T> done, const Call& call, const Arguments&... arguments) {
  const SharedReplica replica(state);
  return Promise<T>(state, std::move(done)).block(timeout, [=](std::chrono::milliseconds left) {
    return std::invoke(call, *replica, arguments..., left);
  });
}

template <class T, class Call, class... Arguments>
PendingCall block_on_grants(const detail::ReplicaHandle& state, std::chrono::milliseconds timeout,
                            Completion<T> done, const Call& call, const Arguments&... arguments) {
  return block_on_replica(state, timeout, std::move(done),
                          [=](Replica& replica, std::chrono::milliseconds left) {
                            return std::invoke(call, Grants(replica, left), arguments...);
                          });
}

}  // namespace

PendingCall Replica::last_copies_async(std::chrono::milliseconds timeout,
                                       Completion<std::vector<LastCopy>> done) {
  return block_on_replica(state_, timeout, std::move(done), &Replica::last_copies);
}

PendingCall Replica::hand_over_async(std::string_view prefix, std::chrono::milliseconds timeout,
                                     Completion<std::size_t> done) {
  return block_on_replica(state_, timeout, std::move(done), &Replica::hand_over, std::string(prefix));
}

PendingCall Replica::set_voters_async(std::string_view keyspace, const std::vector<ActorId>& voters,
                                      std::chrono::milliseconds timeout, Completion<void> done) {
  return block_on_replica(state_, timeout, std::move(done), &Replica::set_voters, std::string(keyspace),
                          voters);
}

PendingCall Replica::found_async(std::string_view keyspace, const std::shared_ptr<Order>& order,
                                 std::chrono::milliseconds timeout, Completion<void> done) {
  const auto call = [](Replica& replica, const auto&... arguments) { return replica.found(arguments...); };
  return block_on_replica(state_, timeout, std::move(done), call, std::string(keyspace), order);
}

PendingCall Replica::trim_order_async(std::string_view keyspace, std::chrono::milliseconds timeout,
                                      Completion<std::uint64_t> done) {
  return block_on_replica(state_, timeout, std::move(done), &Replica::trim_order, std::string(keyspace));
}

PendingCall Grants::set_async(std::string_view keyspace, std::string_view user, std::string_view role,
                              Completion<void> done) const {
  return block_on_grants(state_, timeout_, std::move(done), &Grants::set, std::string(keyspace),
                         std::string(user), std::string(role));
}

PendingCall Grants::remove_async(std::string_view keyspace, std::string_view user,
                                 Completion<void> done) const {
  return block_on_grants(state_, timeout_, std::move(done), &Grants::remove, std::string(keyspace),
                         std::string(user));
}

PendingCall Grants::invite_async(std::string_view keyspace, std::string_view role,
                                 std::chrono::milliseconds ttl, Completion<Invitation> done) const {
  return block_on_grants(state_, timeout_, std::move(done), &Grants::invite, std::string(keyspace),
                         std::string(role), ttl);
}

PendingCall Grants::invitations_async(std::string_view keyspace,
                                      Completion<std::vector<OpenInvitation>> done) const {
  return block_on_grants(state_, timeout_, std::move(done), &Grants::invitations, std::string(keyspace));
}

PendingCall Grants::revoke_async(std::string_view keyspace, std::string_view invitation,
                                 Completion<void> done) const {
  return block_on_grants(state_, timeout_, std::move(done), &Grants::revoke, std::string(keyspace),
                         std::string(invitation));
}

PendingCall Grants::accept_async(std::string_view code, Completion<Grant> done) const {
  return block_on_grants(state_, timeout_, std::move(done), &Grants::accept, std::string(code));
}

PendingCall Grants::of_async(std::string_view keyspace, Completion<std::vector<Grantee>> done) const {
  return block_on_grants(state_, timeout_, std::move(done), &Grants::of, std::string(keyspace));
}

PendingCall Grants::writers_async(std::string_view keyspace, Completion<std::vector<Grantee>> done) const {
  return block_on_grants(state_, timeout_, std::move(done), &Grants::writers, std::string(keyspace));
}

PendingCall Grants::delete_keyspace_async(std::string_view keyspace, Completion<void> done) const {
  return block_on_grants(state_, timeout_, std::move(done), &Grants::delete_keyspace, std::string(keyspace));
}

PendingCall Grants::delete_user_async(std::string_view user, Completion<UserDeletion> done) const {
  return block_on_grants(state_, timeout_, std::move(done), &Grants::delete_user, std::string(user));
}

PendingCall Grants::preview_delete_user_async(std::string_view user, Completion<UserDeletion> done) const {
  return block_on_grants(state_, timeout_, std::move(done), &Grants::preview_delete_user, std::string(user));
}

}  // namespace syncline
