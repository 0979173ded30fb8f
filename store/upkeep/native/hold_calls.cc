// The calls by which a server holds deletions back.
#include <algorithm>
#include <string>
#include <utility>

#include "store/attachments/file_connector.h"
#include "store/attachments/restore_pause.h"
#include "store/core/commit/told_store.h"
#include "store/core/replica_state.h"
#include "store/delivery/finished_restores.h"
#include "store/members/deletion_holds.h"
#include "store/upkeep/upkeep_admin.h"

namespace syncline {
namespace {

// Commits only if `edit` changes something.
Result<void> edit_deletion_holds(ReplicaLock& lock, Committer& committer, Links& links,
                                 absl::FunctionRef<void(DeletionHolds&)> edit) {
  auto access = lock.access();
  if (!access) return tl::unexpected(access.error());
  const auto before = read_deletion_holds(access->engine());
  if (!before) return tl::unexpected(before.error());
  DeletionHolds after = *before;
  edit(after);
  if (after == *before) return {};
  if (const auto refused = committer.refusal(*access)) return tl::unexpected(*refused);
  if (auto changed = change_deletion_holds(*access, *before, after); !changed) return changed;
  Result<void> stored = committer.commit(std::move(*access), Need::durable).stored;
  links.wake_later();
  return stored;
}

}  // namespace

Result<void> UpkeepAdmin::hold_deletions(std::string reason) const {
  CallTurn turn(state_);
  turn->files.await_references(!reason.empty());
  if (auto access = turn.access(); access && end_restore_pause(access->engine()))
    if (!turn->committer.refusal(*access) && save_told(access->engine()))  // Otherwise the next run ends it.
      static_cast<void>(turn->committer.commit(std::move(*access), Need::durable));
  turn->deletion_hold = std::move(reason);
  const auto edit = [&](DeletionHolds& holds) {
    holds.erase(member_id_of(turn->node));
    if (!turn->deletion_hold.empty()) holds.emplace(member_id_of(turn->node), turn->deletion_hold);
  };
  Result<void> edited = edit_deletion_holds(turn.lock(), turn->committer, turn->links, edit);
  if (turn.is_open()) turn->restores.announce(turn.open_access());
  return turn.finish(std::move(edited));
}

Result<void> UpkeepAdmin::check_may_delete() const {
  auto lock = state_->gate.lock();
  const auto access = lock.access();
  if (!access) return tl::unexpected(access.error());
  if (!state_->deletion_hold.empty()) return failure(Errc::aborted, state_->deletion_hold);
  return check_holds_of_others(access->engine(), state_->links, member_id_of(state_->node));
}

Result<DeletionHolds> UpkeepAdmin::holds_of_others() const {
  auto lock = state_->gate.lock();
  const auto access = lock.access();
  if (!access) return tl::unexpected(access.error());
  Result<DeletionHolds> holds = read_deletion_holds(access->engine());
  if (holds) holds->erase(member_id_of(state_->node));
  return holds;
}

Result<void> UpkeepAdmin::end_holds_of_absent() const {
  CallTurn turn(state_);
  const auto is_present = [&](const std::string& store) {
    return is_on_member(turn->node, store) ||
           std::any_of(turn->links.all().begin(), turn->links.all().end(), [&](const auto& link) {
             return link->session && link->session->is_to_hub() &&
                    is_on_member(link->session->peer_node(), store);
           });
  };
  const auto edit = [&](DeletionHolds& holds) {
    std::erase_if(holds, [&](const auto& each) { return !is_present(each.first); });
  };
  Result<void> edited = edit_deletion_holds(turn.lock(), turn->committer, turn->links, edit);
  if (turn.is_open()) turn->restores.announce(turn.open_access());
  return turn.finish(std::move(edited));
}

}  // namespace syncline
