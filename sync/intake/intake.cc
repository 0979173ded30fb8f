#include "sync/intake/intake.h"

#include <algorithm>
#include <utility>

#include "crdt/moved_totals.h"
#include "fmt/core.h"
#include "sync/edits/edit_record.h"
#include "sync/names/expiry_marks.h"
#include "sync/names/names.h"
#include "sync/pass/sliced_merge.h"
#include "sync/pass/stamps_ahead.h"
#include "sync/rules/own_change.h"

namespace syncline {
namespace {

// Hubs end the link of a peer that writes a mark of expiry without the right to carry.
void skip_marks_of_hubs(const OpenKeyspace& keyspace, std::vector<RowView>& rows) {
  if (keyspace.deliveries.access() < Access::carry)
    std::erase_if(rows, [](const RowView& row) { return row.leaf.starts_with(expiry_marks_prefix); });
}

}  // namespace

Result<void> Intake::check_order(const OpenKeyspace& keyspace, const ActorId& actor) const {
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

Result<void> Intake::check_orders(const OpenKeyspace& keyspace, const LocalVersion& version) const {
  for (const IndexedDot& entry : version.since({}))
    if (auto checked = check_order(keyspace, keyspace.actors()[entry.actor]); !checked) return checked;
  return {};
}

Result<Applied> Intake::receive_change(OpenKeyspace& keyspace, const ChangeView& change,
                                       std::span<const ActorId> strangers, Origin origin, Time now) {
  if (admission_.takes_nothing(keyspace) || keyspace.leaves().is_withheld()) return Applied::dropped;
  const bool strange = change.actor >= keyspace.actors().size();
  const ActorId& actor = strange ? strangers.front() : keyspace.actors()[change.actor];
  if (const auto checked = check_order(keyspace, actor); !checked) return tl::unexpected(checked.error());
  if (origin != Origin::here &&
      (change.actor == keyspace.self() || keyspace.writers.lent().has(change.actor))) {
    LocalVersion made;
    made.raise(change.actor, change.last());
    own_.check_amnesia(keyspace, made);
  }
  const auto first_dot = [dot = Dot{actor, change.first}] { return to_string(dot); };
  auto applied = keyspace.changes.apply_or_buffer(change, strangers, origin);
  if (!applied) return applied;
  switch (*applied) {
    case Applied::duplicate:
      ++reports_.metrics().changes_duplicate;
      return applied;
    case Applied::reused:
      ++reports_.metrics().dots_reused;
      reports_.notice(Notice::Kind::dot_reused, keyspace,
                      "two different changes have the dot " + first_dot());
      return applied;
    case Applied::dropped:
      ++reports_.metrics().early_dropped;
      reports_.notice(Notice::Kind::early_dropped, keyspace,
                      first_dot() + " can't be applied yet and was dropped: a later pass brings it");
      return applied;
    case Applied::waits:
    case Applied::now:
      break;
  }
  if (!clock_.observe(change.hlc, now.wall)) reports_.report_clock(keyspace, first_dot(), change.hlc, now);
  if (*applied == Applied::waits) return applied;
  reports_.note_remote_changes(1);
  reports_.note_news();
  // After a front's change, those of peers stay while own work hasn't been compared with a peer's.
  if (keyspace.changes.has_early() && (keyspace.own_work.all_sent() || keyspace.own_work.has_link())) {
    const auto drained = keyspace.changes.drain_early();
    if (!drained) return tl::unexpected(drained.error());
    reports_.note_remote_changes(*drained);
  }
  reports_.queue_events(keyspace);
  return applied;
}

Result<bool> Intake::merge_pass(OpenKeyspace& keyspace, StagedPass& pass, Time now) {
  if (keyspace.leaves().is_withheld() &&
      !(pass.full && pass.is_repair() && pass.version().includes(keyspace.version())))
    return false;
  const std::uint32_t actors_before = keyspace.actors().size();
  pass.use_actors_of(keyspace.actors());
  if (const auto checked = check_orders(keyspace, pass.version()); !checked) {
    keyspace.actors().truncate(actors_before);
    return tl::unexpected(checked.error());
  }
  own_.check_amnesia(keyspace, pass.version());
  const std::uint64_t stamp_limit = Hlc::limit_after(Hlc::from_wall(now.wall), options_.drift_max);
  const std::vector<StampedDot> ahead = pass.merge != nullptr
                                            ? pass.merge->stamps_ahead()
                                            : stamps_ahead(pass, keyspace.version(), stamp_limit);
  auto merged =
      pass.merge != nullptr
          ? pass.merge->finish(keyspace.mender)
          : PassMerge(keyspace, keyspace.deliveries, pass).run(keyspace.mender, Hlc::from_wall(now.wall));
  if (!merged || merged->disagrees)
    keyspace.actors().truncate(actors_before);  // Nothing of the pass was merged.
  if (!merged) return tl::unexpected(merged.error());
  if (merged->disagrees) {
    ++reports_.metrics().digest_misses;
    return false;
  }
  keyspace.writers.retire_if_foreign();
  if (keyspace.in_memory()) keyspace.passes.end_pause();  // Otherwise the disk must take the pass first.
  ++reports_.metrics().passes_merged;
  reports_.taken().has_pass = true;
  for (const auto& [dot, stamp] : ahead)
    reports_.report_clock(keyspace, to_string(Dot{keyspace.actors()[dot.actor], dot.counter}), stamp, now);
  reports_.note_news();
  if (pass.basis != nullptr) ++reports_.metrics().digest_passes;
  reports_.metrics().repair_kept += merged->kept;
  if (merged->kept > 0)
    reports_.notice(Notice::Kind::repair_kept, keyspace,
                    fmt::format("kept {} dots that only one side had", merged->kept));
  reports_.metrics().dots_reused += merged->reused;
  if (merged->reused > 0)
    reports_.notice(Notice::Kind::dot_reused, keyspace, "two leaves have the same dot: both are kept");
  reports_.metrics().leaves_mended += merged->mended;
  if (merged->mended > 0)
    reports_.notice(Notice::Kind::leaf_mended, keyspace,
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
Result<void> Intake::drain(OpenKeyspace& keyspace) {
  const auto drained = keyspace.changes.drain_early();
  if (!drained) return tl::unexpected(drained.error());
  reports_.note_remote_changes(*drained);
  reports_.queue_events(keyspace);
  return {};
}

// Removes dots that a repair brought back although our log says that they were removed. If only this replica
// dropped them, the other side would keep them. So an ordinary change removes them.
Result<void> Intake::remove_again(OpenKeyspace& keyspace,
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
  if (keyspace.deliveries.access() < Access::carry &&
      edits_.covers(keyspace.name()))  // Hubs would refuse it.
    std::erase_if(again, [](const RowView& row) { return row.leaf.starts_with(edit_prefix); });
  skip_marks_of_hubs(keyspace, again);
  return write_own(keyspace, again, now);
}

Result<void> Intake::receive_from_front(OpenKeyspace& keyspace, const ChangeView& change,
                                        std::span<const ActorId> strangers, std::uint64_t front, Time now) {
  // A change that waited could later collide with one of the slot's next front. So it is dropped instead,
  // and so is one that the log has no room for. The front sends it again.
  if (!is_due(keyspace, change) || keyspace.deliveries.is_backlog_full(options_.log_unsent_bytes_max))
    return {};
  const auto applied = receive_change(keyspace, change, strangers, Origin::here, now);
  if (!applied) return tl::unexpected(applied.error());
  if (*applied == Applied::now) keyspace.writers.note_front(change.actor, front);
  return {};
}

// Only its owner can write a share of a counter, so such a share stays removed. So does a part of a text or
// list, because its place depends on its dot. Of several values at one leaf, the newest returns.
Result<void> Intake::write_again(OpenKeyspace& keyspace, std::vector<OnlyHere> dots, Time now) {
  LeafValues removed;
  for (OnlyHere& each : dots)
    if (!each.before.empty()) removed.emplace(each.leaf, std::move(each.before));
  if (keyspace.deliveries.access() < Access::write) dots.clear();
  std::sort(dots.begin(), dots.end(), [](const auto& a, const auto& b) {
    return a.leaf != b.leaf ? a.leaf < b.leaf : a.stamp > b.stamp;
  });
  std::vector<RowView> rows;
  for (const OnlyHere& each : dots)
    if (!MovedTotals::concern(each.leaf) && sequence::object_of_any_page(each.leaf).empty() &&
        (rows.empty() || rows.back().leaf != each.leaf))
      rows.push_back({each.leaf, {}, true, each.stamp, each.payload});
  skip_marks_of_hubs(keyspace, rows);
  rules::skip_forbidden_keys(write_rules_.check_for(keyspace), rows);
  for (const RowView& row : rows) removed.erase(std::string(row.leaf));
  if (auto written = write_own(keyspace, rows, now); !written || removed.empty()) return written;
  return RemovedKeys::copy(keyspace, std::move(removed)).map([this](RemovedKeys keys) {
    removed_keys_.push_back(std::move(keys));
  });
}

Result<void> Intake::write_own(OpenKeyspace& keyspace, std::vector<RowView>& rows, Time now,
                               std::span<const FoundLeaf* const> known) {
  rules::skip_forbidden_keys(write_rules_.check_for(keyspace), rows);
  if (rows.empty()) return {};
  const std::uint32_t self = own_.writer(keyspace);
  const std::vector<IndexedDot> dependencies = keyspace.dependencies();
  reports_.note_own_change();
  return keyspace.changes.apply(
      {self, keyspace.version()[self] + 1, clock_.next_present(now.wall), dependencies, rows}, Origin::here,
      known);
}

}  // namespace syncline
