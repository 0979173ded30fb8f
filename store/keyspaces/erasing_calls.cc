// Removes what one name wrote.
#include "sync/own/erasing.h"

#include "store/dropping/former_data.h"
#include "store/keyspace.h"
#include "store/replica/replica_state.h"
#include "sync/agreed/names.h"

namespace syncline {

Result<std::size_t> Keyspace::erase_by(const ActorPrefix& writers) {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  if (name() == members_keyspace || has_votes(name())) return tl::unexpected(system_error());
  Erasing erasing(writers);
  std::size_t erased = 0;
  // Others may use the replica between two parts.
  while (!erasing.finished()) {
    Turn turn(state_);
    KeyspaceState* const keyspace = turn->find(*slot_);
    if (keyspace == nullptr) return turn.fail(slot_->problem);
    if (const auto why = turn->admit_removal()) return turn.fail(*why);
    if (awaits_former_data(*turn, name())) return turn.fail(former_data_error(name()));
    Transaction transaction = turn->engine->begin(*keyspace, turn->now());
    const std::size_t more = erasing.write(transaction);
    if (const auto written = turn->engine->commit(std::move(transaction)); !written)
      return turn.fail(written.error());
    if (const auto stored = turn->share_commit(); !stored) return turn.fail(stored.error());
    erased += more;
    turn->links.wake_later();
    turn.finish();
  }
  return erased;
}

}  // namespace syncline
