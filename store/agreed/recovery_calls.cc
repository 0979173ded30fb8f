// The calls that give up an order of an agreed keyspace: by hand, to finish a recovery, or to follow a hub's.
#include <string>
#include <utility>
#include <vector>

#include "store/agreed/order_changes.h"
#include "store/agreed/voter_admin.h"
#include "store/agreed/voter_facts.h"
#include "store/attachments/file_connector.h"
#include "store/core/replica_state.h"
#include "store/dropping/copy_proof.h"
#include "sync/names/names.h"

namespace syncline {

Result<std::string> Replica::rejoin(std::string_view name) {
  if (const auto checked = check_agreed(name); !checked) return tl::unexpected(checked.error());
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  CallTurn turn(state_);
  auto access = turn->committer.await_idle(turn.lock());
  if (!access) return turn.fail(access.error());
  if (const auto refused = turn->committer.refusal(*access)) return turn.fail(*refused);
  auto given_up = read_to_rejoin(*access, turn->agreements, turn->links, name);
  if (!given_up) return turn.fail(given_up.error());
  const std::string keyspace(name);
  const bool has_heir = is_kept_by_hub(*access, turn->links, turn->files, turn->log, keyspace);
  const Result<void> left = turn->order_changes().give_up(
      std::move(*access), keyspace, has_heir ? "{}" : *given_up, turn->links.has_rival_order(name));
  if (!left) return turn.fail(left.error());
  return turn.finish(std::move(given_up));
}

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
