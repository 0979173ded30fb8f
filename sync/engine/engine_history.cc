// Finds the leaves that changed after a version: in the recent log, or else by their live dots.
#include <algorithm>
#include <utility>

#include "sync/engine/engine_impl.h"

namespace syncline {
namespace {

LocalVersion counters_in(const KeyspaceState& keyspace, const Version& version) {
  LocalVersion counters;
  for (const auto& [id, counter] : version.entries())
    if (const std::uint32_t actor = keyspace.actors().find(id); actor != ActorTable::none)
      counters.raise(actor, counter);
  return counters;
}

// Appends the leaves of these dots. Returns false if the log lacks one of them.
bool append_logged(const RecentLog& log, const IndexedRange& dots, std::vector<std::string>& leaves) {
  if (!log.covers(dots.actor, dots.counter, dots.last().counter)) return false;
  log.for_each_name(dots.actor, dots.counter, dots.last().counter,
                    [&](const RowName& name) { leaves.emplace_back(name.leaf); });
  return true;
}

std::vector<std::string> each_leaf_once(std::vector<std::string> leaves) {
  std::sort(leaves.begin(), leaves.end());
  leaves.erase(std::unique(leaves.begin(), leaves.end()), leaves.end());
  return leaves;
}

}  // namespace

Result<std::vector<std::string>> Engine::touched_since(const KeyspaceState& keyspace,
                                                       const Version& since) const {
  const LocalVersion& last = impl_->shows_persisted ? keyspace.persisted_version() : keyspace.version();
  const LocalVersion seen = counters_in(keyspace, since);
  std::vector<std::string> leaves;
  for (const auto& [actor, counter] : last.since(seen))
    if (!append_logged(keyspace.log(), {actor, seen[actor] + 1, counter - seen[actor]}, leaves))
      return failure(Errc::version_too_old, "the log doesn't reach back to that version: read all keys");
  return each_leaf_once(std::move(leaves));
}

// No peer is ahead in the present actor, so that shows a rollback which the store didn't notice. A peer can
// be ahead in an actor from before a restore, such as the store that this one was copied from. So that actor
// counts only until a peer has sent later changes of it.
Result<void> Engine::check_none_lost(const KeyspaceState& keyspace, const Version& since) const {
  const std::uint32_t self = impl_->keyspaces.of(keyspace).self();
  for (const auto& [id, counter] : since.entries()) {
    const std::uint32_t actor = keyspace.actors().find(id);
    if (actor == ActorTable::none || counter <= keyspace.version()[actor]) continue;
    if (actor == self || impl_->restored_writers.contains({id, keyspace.version()[actor]}))
      return failure(Errc::version_too_old,
                     "that version has changes that this store has lost, as by a restore: read all keys");
  }
  return {};
}

Result<std::vector<std::string>> Engine::changed_since(const KeyspaceState& keyspace,
                                                       const Version& since) const {
  if (const auto checked = check_none_lost(keyspace, since); !checked) return tl::unexpected(checked.error());
  auto touched = touched_since(keyspace, since);
  if (touched) return touched;

  const LocalVersion seen = counters_in(keyspace, since);
  std::vector<std::string> leaves;
  if (!since.empty()) {  // A reader that has seen nothing needs no erasures.
    const LocalVersion& last = impl_->shows_persisted ? keyspace.persisted_version() : keyspace.version();
    for (const IndexedRange& dots : keyspace.erasures().between(seen, last))
      if (!append_logged(keyspace.log(), dots, leaves)) return touched;
  }
  const auto scanned = scan(keyspace, {}, [&](std::string_view leaf, std::string_view value) {
    bool is_new = false;
    for_each_run_in(value, [&](const IndexedLive& run) {
      is_new = is_new || !seen.contains({run.dot.actor, run.end() - 1});
    });
    if (is_new) leaves.emplace_back(leaf);
    return true;
  });
  if (!scanned) return tl::unexpected(scanned.error());
  return each_leaf_once(std::move(leaves));
}

}  // namespace syncline
