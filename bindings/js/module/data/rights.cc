// The calls for the rights of bounded counters. module/waits.cc has the request.
#include "store/core/operations/rights.h"

#include "bindings/js/module/data/address.h"
#include "bindings/js/module/keyspace_handle.h"

namespace syncline::web {

// Answers the actor's digits.
SYNCLINE_CALL(keyspace_reserve_actor) int keyspace_reserve_actor(KeyspaceHandle* handle) {
  const Result<ActorId> actor = handle->keyspace().reserve_actor();
  if (actor) answer().text(to_string(*actor));
  return status(actor);
}

// Takes an Address.
SYNCLINE_CALL(rights_read) int rights_read(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  const Result<std::string> json = operations::rights_json(handle->keyspace(), Address(in, kind).path());
  if (json) answer().json(*json);
  return status(json);
}

// Takes an Address, an actor, and the amount to give it. If that is null, takes over the actor's rights.
SYNCLINE_CALL(rights_move) int rights_move(KeyspaceHandle* handle, Address::Kind kind) {
  Input in;
  const Address address(in, kind);
  const Result<ActorId> actor = operations::actor_named(in.bytes());
  const Value amount = in.value();
  return handle->write([&](Transaction& transaction) {
    if (!actor) return transaction.fail(actor.error());
    operations::Action action = operations::TakeOverRights{*actor};
    if (amount.integer() != nullptr) action = operations::GiveRights{*actor, *amount.integer()};
    operations::apply(transaction, {address.path(), {Type::bounded_counter}, std::move(action)});
  });
}

}  // namespace syncline::web
