// Sends requests to connected peers. RightsGiver answers theirs.
#include <string_view>
#include <utility>

#include "store/core/replica_state.h"

namespace syncline {
namespace {

Result<void> ask_peers(ReplicaLock& lock, Committer& committer, Links& links, KeyspaceSlot& slot,
                       std::string_view leaf, std::string_view request) {
  auto access = slot.enter(lock);
  if (!access) return tl::unexpected(access.error());
  // The replica couldn't store what it gets.
  if (const auto refused = committer.refusal(*access)) return tl::unexpected(*refused);
  // Peers will give rights to this id, so it must survive a restart.
  access->engine().reserve_actor(slot.keyspace(*access));
  // Peers must know what was spent before, and may only see what is on disk.
  if (auto stored = committer.commit(std::move(*access), Need::durable).stored; !stored) return stored;
  bool asked = false;
  for (const auto& link : links.all())
    if (link->session) asked = link->session->ask(slot.name, leaf, request) || asked;
  if (!asked) return failure(Errc::no_peer, "no connected peer has the keyspace and can be asked now");
  links.wake_later();
  return {};
}

}  // namespace

Result<void> Keyspace::ask(std::string_view leaf, std::string_view request) const {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  CallTurn turn(state_);
  return turn.finish(ask_peers(turn.lock(), turn->committer, turn->links, *slot_, leaf, request));
}

}  // namespace syncline
