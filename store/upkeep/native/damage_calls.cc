// Gives up data that no peer repairs.
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "store/core/replica_state.h"
#include "store/disk/file/damage/quarantined_rows.h"
#include "store/disk/file/sqlite_store.h"
#include "store/disk/leaf_group.h"
#include "store/upkeep/upkeep_admin.h"
#include "sync/intake/replacing_lost.h"
#include "sync/names/names.h"
#include "sync/state/keyspace_queries.h"
#include "sync/state/keyspace_state.h"

namespace syncline {
namespace {

using KeyspaceLoss = UpkeepAdmin::Loss;

std::string key_at_leaf(std::string_view leaf) {
  LeafGroup group;
  parse_group(leaf, group);
  return std::move(group.key);
}

std::vector<std::string> keys_at_leaves(const std::set<std::string>& leaves) {
  std::vector<std::string> keys;
  for (const std::string& leaf : leaves)
    if (std::string key = key_at_leaf(leaf); keys.empty() || keys.back() != key)
      keys.push_back(std::move(key));
  return keys;
}

std::vector<KeyspaceLoss::Range> lost_key_ranges(const KeyspaceState& keyspace) {
  std::vector<KeyspaceLoss::Range> ranges;
  for (const LeafRange& range : lost_ranges(keyspace)) {
    KeyspaceLoss::Range keys{key_at_leaf(range.from), std::nullopt};
    if (!range.end.empty()) keys.last = key_at_leaf(range.end);
    if (keys.last != keys.key && (ranges.empty() || ranges.back().key != keys.key))
      ranges.push_back(std::move(keys));
  }
  return ranges;
}

// Returns the keyspace, after repairing what the store can repair by itself.
Result<KeyspaceState*> find_damage(const WriteAccess& access, ScrubbedFile& file, ReplicaLog& log,
                                   std::string_view name) {
  KeyspaceState* const keyspace = access.engine().find_keyspace(name);
  if (keyspace == nullptr)
    return failure(Errc::invalid_argument, "this replica has no keyspace \"" + std::string(name) + '"');
  file.report_damage(access.engine(), log);
  if (!file.store()) return keyspace;
  if (file.store()->counts().damaged_pages > 0)
    return failure(Errc::damaged,
                   "pages of the store are damaged, so the lost keys are unknown: make a backup, restore it, "
                   "and give the damage up there");
  mend_from_blocks(file.store()->database(), access.engine(), *keyspace);
  return keyspace;
}

bool has_loss(const KeyspaceState& keyspace) {
  return keyspace.leaves().lost().waiting() > 0 || keyspace.leaf_digests().is_distrusted();
}

// While leaves are lost, the digest can't show a stale page. The number of leaves and the log still may. The
// engine also takes a missing key near the damage for lost, so only the store's rows give that number.
Result<KeyspaceLoss> loss_of(const WriteAccess& access, const ScrubbedFile& file, Committer& committer,
                             const KeyspaceState& keyspace) {
  const LeafStore& leaves = keyspace.leaves();
  if (!has_loss(keyspace)) return KeyspaceLoss{.leaves = leaves.count(), .readable = leaves.count()};
  const auto readable = count_sound_leaves(keyspace);
  if (!readable) return tl::unexpected(readable.error());
  KeyspaceLoss loss{leaves.count(), *readable, lost_key_ranges(keyspace)};
  const auto copied = leaves_with_older_copies(keyspace);
  if (!copied) return tl::unexpected(copied.error());
  loss.from_peers = keys_at_leaves(*copied);
  if (committer.need_logs(access))  // Damaged logs must not block the way out.
    loss.outdated = keys_at_leaves(outdated_leaves(keyspace));
  loss.is_unsound = keyspace.leaf_digests().is_distrusted() || !loss.outdated.empty();
  if (loss.is_unsound || !file.store()) return loss;
  return count_quarantined_leaves(file.store()->database(), keyspace.name()).map([&](auto lost) {
    loss.is_unsound = lost && *lost > 0 && loss.readable + *lost < loss.leaves;
    return std::move(loss);
  });
}

}  // namespace

Result<KeyspaceLoss> UpkeepAdmin::measure_loss(std::string_view name) const {
  CallTurn turn(state_);
  auto access = turn.access();
  if (!access) return turn.fail(access.error());
  auto loss = find_damage(*access, turn->file, turn->log, name).and_then([&](const KeyspaceState* keyspace) {
    return loss_of(*access, turn->file, turn->committer, *keyspace);
  });
  // If the store has failed, the next write reports it, too.
  static_cast<void>(turn->committer.commit(std::move(*access), Need::durable));
  return turn.finish(std::move(loss));
}

Result<void> Replica::give_up_damage(std::string_view name) {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  if (is_agreed(name) || has_votes(name))
    return failure(Errc::unsupported,
                   "voters must not decide on a part of \"" + std::string(name) +
                       "\": connect another hub, or drop the keyspace and fetch a backup's copy");
  CallTurn turn(state_);
  auto access = turn.access();
  if (!access) return turn.fail(access.error());
  const auto keyspace = find_damage(*access, turn->file, turn->log, name);
  if (!keyspace) return turn.fail(keyspace.error());
  if (const auto why = turn->committer.admit_removal(*access)) return turn.fail(*why);
  if (has_loss(**keyspace)) {
    const auto loss = loss_of(*access, turn->file, turn->committer, **keyspace);
    if (!loss) return turn.fail(loss.error());
    if (loss->is_unsound) {
      (*keyspace)->distrust();
      turn->log.add(LogLevel::warning, "other keys than the damaged ones are missing or outdated",
                    {{"keyspace", std::string(name)}, {"known", std::to_string(loss->outdated.size())}});
    }
    if (const auto done = access->engine().give_up_lost_at(**keyspace, access->now()); !done)
      return turn.fail(done.error());
    turn->links.wake_later();
  }
  return turn.finish(turn->committer.commit(std::move(*access), Need::durable).stored);
}

Result<void> Replica::give_up_lost_commits() {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  CallTurn turn(state_);
  if (const auto access = turn.access(); !access) return turn.fail(access.error());
  return turn.finish(turn->file.store() ? turn->file.store()->give_up_lost_commits() : Result<void>());
}

}  // namespace syncline
