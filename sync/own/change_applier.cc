#include "sync/own/change_applier.h"

#include <algorithm>

#include "fmt/core.h"
#include "sync/rules/rules_file.h"

namespace syncline {

Result<void> ChangeApplier::apply(const ChangeView& change, Origin origin,
                                  std::span<const FoundLeaf* const> known) {
  auto written = keyspace_.write_change(change, begin_change(change, origin), known);
  if (written) end_change(change, origin);
  return written;
}

// A change that can go out at once gets no mark, so it needs no second commit. A seed can't count twice.
[[gnu::noinline]] void ChangeApplier::hold_unless_live(const ChangeView& change) {
  const bool is_live = writers_.work().has_link() && held_.empty() && deliveries_.access() >= Access::write &&
                       facts_.obstacle() != Obstacle::forbidden;
  if (!is_live && change.hlc != 0 && may_have_rules(keyspace_.name()))
    held_.hold({change.actor, change.first});
}

bool ChangeApplier::touches_lost(const ChangeView& change) const {
  const LostLeaves& lost = keyspace_.leaves().lost();
  return lost.waiting() > 0 && std::any_of(change.rows.begin(), change.rows.end(),
                                           [&](const RowView& row) { return lost.waits(row.leaf); });
}

Result<void> ChangeApplier::check_removed(const ChangeView& change) const {
  for (const RowView& row : change.rows)
    for (const IndexedRange& range : row.removed)
      if (!keyspace_.version().contains(range.last()))
        return failure(Errc::malformed, "a change removes what it doesn't depend on");
  return {};
}

// Returns whether the keyspace knows the actors of all dots that the change removes. If it doesn't, it never
// applied the change.
bool ChangeApplier::removes_only_known(const ChangeView& change) const {
  return std::all_of(change.rows.begin(), change.rows.end(), [this](const RowView& row) {
    return std::all_of(row.removed.begin(), row.removed.end(),
                       [this](const IndexedRange& range) { return range.actor < keyspace_.actors().size(); });
  });
}

Result<void> ChangeApplier::apply_from_peer(ChangeView change, const ActorId& actor, Origin origin) {
  const std::uint32_t known = keyspace_.actors().size();
  if (change.actor >= known) change.actor = keyspace_.actors().intern(actor);
  if (change.rows.size() == 1 && keyspace_.in_memory()) {
    apply_one_row(change, origin, keyspace_.leaves().find_in_memory(change.rows.front().leaf));
    return {};
  }
  auto applied = apply(change, origin);
  if (!applied) keyspace_.actors().truncate(known);
  return applied;
}

Result<Applied> ChangeApplier::apply_or_buffer(const ChangeView& change, std::span<const ActorId> strangers,
                                               Origin origin) {
  const std::uint64_t last = change.last();
  if (change.first <= keyspace_.version()[change.actor]) {
    const auto logged = keyspace_.log().find(change.actor, change.first);
    const bool other =
        logged && logged->whole &&
        (logged->first != change.first || !removes_only_known(change) ||
         content_hash(keyspace_, keyspace_.reader().read(*logged)) != content_hash(keyspace_, change));
    return other || last > keyspace_.version()[change.actor] ? Applied::reused : Applied::duplicate;
  }
  if (touches_lost(change)) return Applied::dropped;
  const ActorId actor =
      change.actor < keyspace_.actors().size() ? keyspace_.actors()[change.actor] : strangers.front();
  if (is_due(keyspace_, change)) {
    if (const auto checked = check_removed(change); !checked) return tl::unexpected(checked.error());
    const auto applied = apply_from_peer(change, actor, origin);
    if (!applied) return tl::unexpected(applied.error());
    return Applied::now;
  }
  if (early_.contains(actor, change.first)) return Applied::duplicate;
  return early_.add(actor, change, keyspace_.actors(), strangers, origin) ? Applied::waits : Applied::dropped;
}

// The log has a seed as an own change, so that this replica pushes it and keeps it until peers have it. But
// it is no own work in the sense of sync/own/own_work.h. A peer with the same dots has the same change, so a
// seed is never compared and never moves to a fresh actor.
Result<void> ChangeApplier::apply_seed(const Seed& seed) {
  const std::vector<RowView> rows = seed.rows();
  const ChangeView change{ActorTable::none, 1, 0, {}, rows, need_runs(rows)};
  if (touches_lost(change))
    return failure(Errc::damaged, fmt::format("the seed touches a damaged leaf of keyspace \"{}\": connect "
                                              "this replica to a peer, which repairs it",
                                              keyspace_.name()));
  return apply_from_peer(change, seed.actor(), Origin::here);
}

Result<std::size_t> ChangeApplier::drain_early() {
  std::size_t applied = 0;
  for (bool progress = true; progress;) {
    progress = false;
    for (auto it = early_.begin(); it != early_.end();) {
      // Only the first waiting change of each actor can be due.
      const ActorId actor = it->first.first;
      const auto done = take_early(it);
      if (!done) return tl::unexpected(done.error());
      applied += *done;
      progress = progress || *done > 0;
      it = early_.after(actor);
    }
  }
  return applied;
}

// Applies an actor's waiting changes from `it` on as long as it is their turn. Drops changes that are known
// by now. Also drops changes that no correct peer makes, for the link that brought them may be closed. Leaves
// `it` at the first change that stays, of this actor or the next.
Result<std::size_t> ChangeApplier::take_early(EarlyChanges::Iterator& it) {
  const ActorId actor = it->first.first;
  std::size_t applied = 0;
  while (it != early_.end() && it->first.first == actor) {
    const ChangeView change = early_.read(it->second, keyspace_.actors(), keyspace_.reader());
    if (change.first > keyspace_.version()[change.actor]) {
      if (!is_due(keyspace_, change) || touches_lost(change)) return applied;
      if (check_removed(change)) {
        const auto done = apply_from_peer(change, actor, it->second.entry.get().origin);
        if (!done) return tl::unexpected(done.error());
        ++applied;
      }
    }
    it = early_.erase(it);
  }
  return applied;
}

}  // namespace syncline
