// The calls that finish this replica's recovery of an agreed keyspace, and that follow a hub's.
#include <string>
#include <utility>
#include <vector>

#include "store/agreed/voter_admin.h"
#include "store/calls/replica_state.h"
#include "sync/names/names.h"

namespace syncline {

void VoterAdmin::finish_recoveries() const {
  CallTurn turn(state_);
  if (!turn.is_open()) return turn.finish();
  for (const std::string& name : OrderChanges::unfinished(turn.open_access()))
    static_cast<void>(turn->order_changes().finish(turn.lock(), name));
  turn.finish();
}

std::vector<std::string> VoterAdmin::follow_recoveries() const {
  CallTurn turn(state_);
  std::vector<std::string> emptied;
  if (!turn.is_open()) return turn.finish(std::move(emptied));
  for (const std::string& name : turn.open_access().engine().keyspace_names_under(agreed_prefix))
    if (turn.is_open() && turn->order_changes().is_replaced(turn.open_access(), name) &&
        turn->order_changes().follow(turn.lock(), name))
      emptied.insert(emptied.end(), {name, votes_about(name)});
  if (!turn.is_open()) return turn.finish(std::move(emptied));
  for (const std::string& name : turn->order_changes().followed(turn.open_access()))
    static_cast<void>(turn->order_changes().review_aside(turn.lock(), name));
  return turn.finish(std::move(emptied));
}

}  // namespace syncline
