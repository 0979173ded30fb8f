#include "sync/own/deliveries.h"

#include <algorithm>
#include <compare>
#include <utility>

#include "crdt/moved_totals.h"
#include "fmt/core.h"
#include "sync/engine_impl.h"
#include "sync/keyspace/taking_back.h"
#include "sync/rules/own_change.h"

namespace syncline {
namespace {

constexpr const char* name_of(Access access) {
  constexpr const char* names[] = {"nothing", "only read", "read and write", "read, write and carry"};
  return names[static_cast<std::size_t>(access)];
}

// Drops the change that a move has just made from the log if it is too large for a push.
void leave_to_pass(OpenKeyspace& keyspace, std::size_t bytes_max) {
  const auto number = keyspace.log().find_number(keyspace.self(), 1);
  if (!number || keyspace.log()[*number].size() <= bytes_max) return;
  keyspace.prints.add_own();
  keyspace.truncate_log(*number);
}

}  // namespace

bool Deliveries::set_access(Access access) {
  if (std::exchange(access_, access) == access) return false;
  keyspace_.note_change();  // Sessions with other hubs may have to deliver changes now.
  keyspace_.note_unrecorded();
  return true;
}

std::optional<std::uint64_t> Deliveries::note_received(std::uint64_t store, const LocalVersion& hub) {
  const auto known =
      std::find_if(hubs_.begin(), hubs_.end(), [&](const Hub& each) { return each.store == store; });
  if (known != hubs_.end()) {
    std::rotate(known, known + 1, hubs_.end());
  } else {
    if (hubs_.size() == hubs_max) hubs_.erase(hubs_.begin());
    hubs_.push_back({store, {}});
  }
  hubs_.back().version.merge(hub);
  std::optional<std::uint64_t> lacking;
  for (const IndexedDot& entry : keyspace_.persisted_version().since(hub)) {
    if (!writers_.is_mine(entry.actor)) continue;
    const auto number = keyspace_.log().find_number(entry.actor, hub[entry.actor] + 1);
    if (number && keyspace_.log()[*number].whole) lacking = std::min(lacking.value_or(*number), *number);
  }
  return lacking;
}

std::size_t Deliveries::count_hubs(const IndexedDot& dot) const {
  return static_cast<std::size_t>(
      std::count_if(hubs_.begin(), hubs_.end(), [&](const Hub& each) { return each.version.contains(dot); }));
}

void Engine::Impl::note_access(OpenKeyspace& keyspace, Access access) {
  if (!names.writes_as) return;  // This replica is a hub itself.
  if (keyspace.deliveries.set_access(access))
    notice(Notice::Kind::access_changed, keyspace, fmt::format("this replica may now {}", name_of(access)));
}

Result<void> Engine::write_as(const ActorPrefix& prefix, Time now, std::vector<ActorPrefix> former,
                              const std::vector<std::string>& kept) {
  Impl& impl = *impl_;
  impl.names.wrote_as = std::move(former);
  if (impl.names.writes_as == prefix) return {};
  impl.names.writes_as = prefix;
  for (const auto& each : impl.keyspaces.all()) {
    OpenKeyspace& keyspace = *each;
    if (is_local_keyspace(keyspace.name())) continue;
    if (std::binary_search(kept.begin(), kept.end(), keyspace.name())) continue;
    const auto& unsent = keyspace.own_work.unsent();
    const bool moves = std::any_of(unsent.begin(), unsent.end(), [&](const OwnWork::Unsent& stretch) {
      return !keyspace.writers.is_mine_now(stretch.actor);
    });
    if (moves) {
      const auto moved =
          TakingBack(keyspace).run(keyspace.log().begin(), impl.ids.draw_writer(prefix),
                                   impl.clock.next_present(now.wall), impl.names.is_hub ? 0 : SIZE_MAX);
      if (!moved) return tl::unexpected(moved.error());
      if (!impl.names.is_hub) leave_to_pass(keyspace, impl.options.change_bytes_max);
      impl.metrics.changes_moved += *moved;
      if (!keyspace.in_memory()) ++impl.moves;
      impl.begin_sessions_anew();
      impl.queue_events(keyspace);
    } else if (keyspace.self() != ActorTable::none && !keyspace.writers.is_mine_now(keyspace.self())) {
      keyspace.writers.forget_self();
    }
    if (keyspace.self() != ActorTable::none) impl.note_named_writer(keyspace);
  }
  return {};
}

Access Engine::access(const KeyspaceState& keyspace) const { return opened(keyspace).deliveries.access(); }

std::vector<Dot> Engine::refused(const KeyspaceState& keyspace) const {
  std::vector<Dot> dots;
  if (opened(keyspace).deliveries.access() >= Access::write) return dots;
  for (std::uint64_t number = keyspace.log().begin(); number < keyspace.log().end(); ++number) {
    const LogEntry entry = keyspace.log()[number];
    if (opened(keyspace).deliveries.is_open(entry))
      dots.push_back({keyspace.actors()[entry.actor], entry.last()});
  }
  return dots;
}

// Only its owner can write a share of a counter, so such a share stays removed. So does a part of a text or
// list, because its place depends on its dot. Of several values at one leaf, the newest returns.
Result<void> Engine::Impl::write_again(OpenKeyspace& keyspace, std::vector<OnlyHere> dots, Time now) {
  if (keyspace.deliveries.access() < Access::write) return {};
  std::sort(dots.begin(), dots.end(), [](const auto& a, const auto& b) {
    return a.leaf != b.leaf ? a.leaf < b.leaf : a.stamp > b.stamp;
  });
  std::vector<RowView> rows;
  for (const OnlyHere& each : dots)
    if (!MovedTotals::concern(each.leaf) && sequence::object_of_any_page(each.leaf).empty() &&
        (rows.empty() || rows.back().leaf != each.leaf))
      rows.push_back({each.leaf, {}, true, each.stamp, each.payload});
  rules::skip_forbidden_keys(write_rules.judge_in(keyspace), rows);
  if (rows.empty()) return {};
  const std::uint32_t self = writer(keyspace);
  const std::vector<IndexedDot> dependencies = keyspace.dependencies();
  ++metrics.changes_local;
  return keyspace.changes.apply(
      {self, keyspace.version()[self] + 1, clock.next_present(now.wall), dependencies, rows}, Origin::here);
}

}  // namespace syncline
