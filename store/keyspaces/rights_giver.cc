// Sends requests to connected peers, and answers theirs.
#include "crdt/asking.h"

#include <utility>

#include "store/access/guarded.h"
#include "store/replica/replica_state.h"

namespace syncline {

namespace {

Result<void> ask_peers(ReplicaState& state, KeyspaceSlot& slot, std::string_view leaf,
                       std::string_view request) {
  KeyspaceState* const keyspace = state.find(slot);
  if (keyspace == nullptr) return tl::unexpected(slot.problem);
  // The replica couldn't store what it gets.
  if (const auto refused = state.refusal()) return tl::unexpected(*refused);
  state.engine->reserve_actor(*keyspace);  // Peers will give rights to this id, so it must survive a restart.
  // Peers must know what was spent before, and may only see what is on disk.
  if (const auto stored = state.share_commit(ReplicaState::Commit::now); !stored) return stored;
  bool asked = false;
  for (const auto& link : state.links.all())
    if (link->session) asked = link->session->ask(slot.name, leaf, request) || asked;
  if (!asked) return failure(Errc::no_peer, "no connected peer has the keyspace and can be asked now");
  state.links.wake_later();
  return {};
}

}  // namespace

Result<void> Keyspace::ask(std::string_view leaf, std::string_view request) const {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  Turn turn(state_);
  return turn.finish(ask_peers(*turn, *slot_, leaf, request));
}

// Returns whether the replica made a change for the request.
bool ReplicaState::answer(const Asked& asked) {
  const auto found = slots.find(asked.keyspace);
  const auto object = object_leaf(asked.leaf);
  KeyspaceState* const keyspace = found == slots.end() ? nullptr : find(found->second);
  // A replica that never wrote here has nothing to give.
  if (keyspace == nullptr || !object || !engine->own_actor(*keyspace) || refusal()) return false;
  Transaction transaction = engine->begin(*keyspace, now());
  const auto rule = [&](std::int64_t lacking, std::int64_t held) {
    if (!give_rights) return rights_to_give(lacking, held);
    RightsAsked rights{asked.keyspace, {}, {}, asked.asker, lacking, held};
    PathNames names = path_names(object->place);
    rights.key = std::move(names.key);
    for (auto& [map, name] : names.names) rights.path.push_back(std::move(name));
    const Inside caller(mutex);
    std::int64_t given = 0;
    if (const auto thrown = guarded([&] { given = give_rights(rights); }); thrown)
      log.add(LogLevel::error, "give_rights threw", {{"what", *thrown}});
    return given;
  };
  if (!answer_request(transaction, Place::at(object->place), object->type, asked.asker, asked.request, rule))
    return false;
  return engine->commit(std::move(transaction)).has_value();
}

}  // namespace syncline
