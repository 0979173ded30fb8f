// Takes in what peers bring: single changes, and whole passes.
#include <algorithm>
#include <utility>

#include "fmt/core.h"
#include "sync/agreed/names.h"
#include "sync/edits/edit_record.h"
#include "sync/engine_impl.h"
#include "sync/keyspace/taking_back.h"
#include "sync/pass/sliced_merge.h"
#include "sync/pass/stamps_ahead.h"
#include "sync/rules/own_change.h"

namespace syncline {

Result<void> Engine::Impl::check_order(const OpenKeyspace& keyspace, const ActorId& actor) const {
  if (!is_agreed(keyspace.name())) return {};
  if (!is_common_actor(actor))
    return failure(Errc::malformed,
                   fmt::format("a change of \"{}\" that its voters didn't decide", keyspace.name()));
  for (std::uint32_t known = 0; known < keyspace.actors().size(); ++known) {
    if (keyspace.version()[known] == 0 || keyspace.actors()[known] == actor) continue;
    return failure(Errc::malformed, fmt::format("\"{}\" was founded twice, so there are two orders: drop the "
                                                "keyspace on the replicas that shall follow the other one",
                                                keyspace.name()));
  }
  return {};
}

Result<void> Engine::Impl::check_orders(const OpenKeyspace& keyspace, const LocalVersion& version) const {
  for (const IndexedDot& entry : version.since({}))
    if (auto checked = check_order(keyspace, keyspace.actors()[entry.actor]); !checked) return checked;
  return {};
}

Result<Applied> Engine::Impl::receive_change(OpenKeyspace& keyspace, const ChangeView& change,
                                             std::span<const ActorId> strangers, Origin origin, Time now) {
  if (takes_nothing(keyspace)) return Applied::dropped;
  const bool strange = change.actor >= keyspace.actors().size();
  const ActorId& actor = strange ? strangers.front() : keyspace.actors()[change.actor];
  if (const auto checked = check_order(keyspace, actor); !checked) return tl::unexpected(checked.error());
  if (origin != Origin::here &&
      (change.actor == keyspace.self() || keyspace.writers.lent().has(change.actor))) {
    LocalVersion made;
    made.raise(change.actor, change.last());
    check_amnesia(keyspace, made);
  }
  const auto first_dot = [dot = Dot{actor, change.first}] { return to_string(dot); };
  auto applied = keyspace.changes.apply_or_buffer(change, strangers, origin);
  if (!applied) return applied;
  switch (*applied) {
    case Applied::duplicate:
      ++metrics.changes_duplicate;
      return applied;
    case Applied::reused:
      ++metrics.dots_reused;
      notice(Notice::Kind::dot_reused, keyspace, "two different changes have the dot " + first_dot());
      return applied;
    case Applied::dropped:
      ++metrics.early_dropped;
      notice(Notice::Kind::early_dropped, keyspace,
             first_dot() + " can't be applied yet and was dropped: a later pass brings it");
      return applied;
    case Applied::waits:
    case Applied::now:
      break;
  }
  if (!clock.observe(change.hlc, now.wall)) report_clock(keyspace, first_dot(), change.hlc, now);
  if (*applied == Applied::waits) return applied;
  ++metrics.changes_remote;
  ++news;
  // After a front's change, those of peers stay while own work hasn't been compared with a peer's.
  if (keyspace.changes.has_early() && (keyspace.own_work.all_sent() || keyspace.own_work.has_link())) {
    const auto drained = keyspace.changes.drain_early();
    if (!drained) return tl::unexpected(drained.error());
    metrics.changes_remote += *drained;
  }
  queue_events(keyspace);
  return applied;
}

Result<bool> Engine::Impl::merge_pass(OpenKeyspace& keyspace, StagedPass& pass, Time now) {
  const std::uint32_t actors_before = keyspace.actors().size();
  pass.use_actors_of(keyspace.actors());
  if (const auto checked = check_orders(keyspace, pass.version()); !checked) {
    keyspace.actors().truncate(actors_before);
    return tl::unexpected(checked.error());
  }
  check_amnesia(keyspace, pass.version());
  const std::uint64_t stamp_limit = Hlc::limit_after(Hlc::from_wall(now.wall), options.drift_max);
  const std::vector<StampedDot> ahead = pass.merge != nullptr
                                            ? pass.merge->stamps_ahead()
                                            : stamps_ahead(pass, keyspace.version(), stamp_limit);
  auto merged = pass.merge != nullptr ? pass.merge->finish(keyspace.mender)
                                      : PassMerge(keyspace, keyspace.deliveries, pass).run(keyspace.mender);
  if (!merged || merged->disagrees)
    keyspace.actors().truncate(actors_before);  // Nothing of the pass was merged.
  if (!merged) return tl::unexpected(merged.error());
  if (merged->disagrees) {
    ++metrics.digest_misses;
    return false;
  }
  keyspace.writers.retire_if_foreign();
  if (keyspace.in_memory()) keyspace.passes.end_pause();  // Otherwise the disk must take the pass first.
  ++metrics.passes_merged;
  for (const auto& [dot, stamp] : ahead)
    report_clock(keyspace, to_string(Dot{keyspace.actors()[dot.actor], dot.counter}), stamp, now);
  ++news;
  if (pass.basis != nullptr) ++metrics.digest_passes;
  metrics.repair_kept += merged->kept;
  if (merged->kept > 0)
    notice(Notice::Kind::repair_kept, keyspace,
           fmt::format("kept {} dots that only one side had", merged->kept));
  metrics.dots_reused += merged->reused;
  if (merged->reused > 0)
    notice(Notice::Kind::dot_reused, keyspace, "two leaves have the same dot: both are kept");
  metrics.leaves_mended += merged->mended;
  if (merged->mended > 0)
    notice(Notice::Kind::leaf_mended, keyspace,
           fmt::format("repaired {} leaves with a peer's data", merged->mended));
  if (!merged->resurrected.empty())
    if (const auto done = remove_again(keyspace, merged->resurrected, now); !done)
      return tl::unexpected(done.error());
  if (!merged->only_here.empty())
    if (const auto done = write_again(keyspace, std::move(merged->only_here), now); !done)
      return tl::unexpected(done.error());
  if (const auto drained = drain(keyspace); !drained) return tl::unexpected(drained.error());
  return true;
}

// Applies the changes that waited for a pass.
Result<void> Engine::Impl::drain(OpenKeyspace& keyspace) {
  const auto drained = keyspace.changes.drain_early();
  if (!drained) return tl::unexpected(drained.error());
  metrics.changes_remote += *drained;
  queue_events(keyspace);
  return {};
}

// Removes dots that a repair brought back although our log says that they were removed. If only this replica
// dropped them, the other side would keep them. So an ordinary change removes them.
Result<void> Engine::Impl::remove_again(OpenKeyspace& keyspace,
                                        std::vector<std::pair<std::string, IndexedDot>> dots, Time now) {
  if (keyspace.deliveries.access() < Access::write || is_agreed(keyspace.name())) return {};
  std::sort(dots.begin(), dots.end());
  std::vector<IndexedRange> gone;
  gone.reserve(dots.size());
  for (const auto& [leaf, dot] : dots) gone.push_back({dot.actor, dot.counter});
  std::vector<RowView> again;
  for (std::size_t i = 0; i < dots.size();) {
    std::size_t end = i;
    while (end < dots.size() && dots[end].first == dots[i].first) ++end;
    again.push_back({dots[i].first, {gone.data() + i, end - i}, false, 0, {}});
    i = end;
  }
  if (keyspace.deliveries.access() < Access::carry && edits.covers(keyspace.name()))  // Hubs would refuse it.
    std::erase_if(again, [](const RowView& row) { return row.leaf.starts_with(edit_prefix); });
  rules::skip_forbidden_keys(write_rules.judge_in(keyspace), again);
  if (again.empty()) return {};
  const std::uint32_t self = writer(keyspace);
  const std::vector<IndexedDot> dependencies = keyspace.dependencies();
  ++metrics.changes_local;
  return keyspace.changes.apply(
      {self, keyspace.version()[self] + 1, clock.next_present(now.wall), dependencies, again}, Origin::here);
}

void Engine::Impl::check_amnesia(OpenKeyspace& keyspace, const LocalVersion& peer) {
  if (keyspace.own_work.borrowed_at()) return;  // The keeper watches over the actor.
  check_lent(keyspace, peer);
  if (keyspace.self() == ActorTable::none || peer[keyspace.self()] == 0) return;
  if (peer[keyspace.self()] <= keyspace.version()[keyspace.self()]) return;
  if (!keyspace.own_work.all_sent()) return;  // compare_own_work() decides about these.
  notice(Notice::Kind::amnesia, keyspace,
         "a peer has " + to_string(Dot{keyspace.actors()[keyspace.self()], peer[keyspace.self()]}) +
             " of our actor, which this store never wrote: from now on it writes under a fresh actor");
  keyspace.writers.forget_self();
  // If the other store has a copy of this memory, it would draw the same ids.
  ids.diverge(clock.last());
}

void Engine::Impl::begin_sessions_anew() {
  ++generation;
  for (const auto& keyspace : keyspaces.all()) {
    keyspace->end_sessions();
    keyspace->passes.end();
  }
}

Result<bool> Engine::Impl::compare_own_work(OpenKeyspace& keyspace, const std::vector<Prints::Known>& theirs,
                                            Time now) {
  if (keyspace.log().expects_older())
    return failure(Errc::storage,
                   "can't compare changes with the peer, because the recent log can't be read");
  const auto conflict = keyspace.prints.find_conflict(theirs);
  if (!conflict) return true;
  // The other store may be a copy of our memory, and would draw the same ids.
  ids.diverge(keyspace.prints.newest_own());
  const ActorId fresh = ids.draw_writer(names.writes_as);
  const auto moved = TakingBack(keyspace).run(*conflict, fresh, clock.next_present(now.wall));
  if (!moved) return tl::unexpected(moved.error());
  metrics.changes_moved += *moved;
  sent_rounds.clear();
  notice(Notice::Kind::amnesia, keyspace,
         fmt::format("another store wrote under our actor, and a peer has its changes: moved {} changes that "
                     "no peer had to a fresh actor, {}",
                     *moved, to_string(fresh)));
  if (!keyspace.in_memory()) ++moves;
  begin_sessions_anew();
  queue_events(keyspace);
  return false;
}

bool Engine::is_moving() const { return impl_->moves > 0; }

}  // namespace syncline
