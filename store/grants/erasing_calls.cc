// Removes what one name wrote.
#include <limits>
#include <set>
#include <string>
#include <utility>

#include "store/core/access/write_inside.h"
#include "store/core/keyspaces/former_data.h"
#include "store/core/replica_state.h"
#include "store/edits/judge_access.h"
#include "store/keyspace.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/names/names.h"
#include "sync/transaction/erasing.h"

namespace syncline {
namespace {

// Returns the rejection_code_field() of each waiting edit by these writers.
std::set<std::string> code_fields_of_edits(Update& update, const ActorPrefix& writers) {
  std::set<std::string> fields;
  for (const StoredEdit& edit : JudgeAccess::edits(update, std::numeric_limits<std::size_t>::max()))
    if (writers.begins(edit.actor)) fields.insert(rejection_code_field({edit.actor, edit.counter}));
  return fields;
}

// Like Erasing::write(), but gives each removed edit a code. Without one, it would read as accepted.
std::size_t erase_with_edits(Update& update, Erasing& erasing, const ActorPrefix& writers) {
  const std::set<std::string> before = code_fields_of_edits(update, writers);
  const std::size_t erased = erasing.write(update.leaves());
  if (before.empty()) return erased;
  const std::set<std::string> after = code_fields_of_edits(update, writers);
  for (const std::string& field : before)
    if (!after.contains(field)) update.map(rejection_codes_key).set(field, "denied");
  return erased;
}

}  // namespace

Result<std::size_t> Keyspace::erase_by(const ActorPrefix& writers) {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  if (name() == members_keyspace || has_votes(name())) return tl::unexpected(system_error());
  write_gathered(state_, *slot_);
  Erasing erasing(writers);
  std::size_t erased = 0;
  // Others may use the replica between two parts.
  while (!erasing.finished()) {
    CallTurn turn(state_);
    auto access = slot_->enter(turn.lock());
    if (!access) return turn.fail(access.error());
    KeyspaceState* const keyspace = slot_->find(*access);
    if (const auto why = turn->committer.admit_removal(*access)) return turn.fail(*why);
    if (awaits_former_data(*access, turn->links, name())) return turn.fail(former_data_error(name()));
    if (is_judged() && access->engine().delivery_desk().is_device(*keyspace))
      return turn.fail({Errc::unsupported, "a device can't erase by name in judged keyspace \"" + name() +
                                               "\": do that on a hub"});
    Transaction transaction = access->engine().begin(*keyspace, access->now());
    transaction.make_no_edit_record();  // A record would empty the columns that the writers once set.
    std::size_t more = 0;
    if (is_judged()) {
      write_inside(*access, transaction, [&](Update& tx) { more = erase_with_edits(tx, erasing, writers); });
    } else {
      more = erasing.write(transaction);
    }
    if (const auto written = access->engine().commit(std::move(transaction)); !written)
      return turn.fail(written.error());
    if (const auto stored = turn->committer.commit(std::move(*access), Need::when_due).stored; !stored)
      return turn.fail(stored.error());
    erased += more;
    turn->links.wake_later();
    turn.finish();
  }
  return erased;
}

}  // namespace syncline
