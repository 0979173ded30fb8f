#include "sync/replica/spare_ids.h"

#include <algorithm>
#include <utility>

#include "crdt/hlc.h"
#include "sync/names/seed_id.h"
#include "sync/pass/loss_marks.h"

namespace syncline {
namespace {

std::uint64_t counter_in(const KeyspaceState& keyspace, const ActorId& id) {
  return keyspace.version()[keyspace.actors().find(id)];
}

// A writer adds to its own totals, so it must be able to read them.
bool has_sound_leaves(const KeyspaceState& keyspace) {
  return keyspace.leaves().lost().empty() && !keyspace.leaf_digests().is_distrusted();
}

// A share that was given up may still come back from a peer. A write under its id would replace it there.
bool may_lack_shares(const KeyspaceState& keyspace, std::chrono::milliseconds wall) {
  bool has_recent_mark = false;
  const auto scanned =
      keyspace.leaves().scan_sound(loss_marks_prefix, [&](std::string_view leaf, std::string_view value) {
        if (!leaf.starts_with(loss_marks_prefix)) return false;
        for_each_live_in(value, [&](const IndexedLive& mark) {
          if (std::chrono::abs(wall - Hlc::to_wall(mark.payload.stamp)) <= LossMarks::lifetime)
            has_recent_mark = true;
        });
        return !has_recent_mark;
      });
  return has_recent_mark || !scanned;
}

bool writes_under(const OpenKeyspace& keyspace, const ActorId& id) {
  const std::uint32_t actor = keyspace.actors().find(id);
  return actor != ActorTable::none && (actor == keyspace.self() || keyspace.writers.lent().has(actor));
}

}  // namespace

// ---- the option, and clones ----

void SpareIds::begin(Millis wall) {
  look(wall);
  looked_at_ = wall;
}

void SpareIds::end() {
  distrust();
  looked_at_.reset();
  refuses_until_ = Millis(0);
  waits_until_.reset();
}

// The monotonic clock of a virtual machine often stands still during its pause. The time of day doesn't.
void SpareIds::look(Millis wall) {
  if (!is_on()) return;
  const Millis pause = std::chrono::abs(wall - std::exchange(*looked_at_, wall));
  if (pause > pause_max()) distrust();
}

void SpareIds::distrust() {
  if (!is_on()) return;
  pools_.clear();
  for (const auto& keyspace : keyspaces_.all()) keyspace->writers.keep_back();
  refuses_until_ = *looked_at_ + pause_max();
}

bool SpareIds::covers(std::string_view keyspace) const {
  return is_on() && may_have_spare_ids(keyspace) && !judged_.covers(keyspace);
}

// A lasting replica keeps its id, so it only holds spare ones for others.
bool SpareIds::inherits_in(const OpenKeyspace& keyspace) const {
  return covers(keyspace.name()) && (names_.is_ephemeral || keyspace.in_memory());
}

// ---- the own ids ----

std::uint32_t SpareIds::first_writer(OpenKeyspace& keyspace, Millis wall) {
  if (!inherits_in(keyspace)) return own_.writer(keyspace);
  look(wall);
  const SpareId* const spare = find_for_self(keyspace);
  if (spare != nullptr && has_sound_leaves(keyspace) && !may_lack_shares(keyspace, wall)) {
    const Dot last = take(*spare).last;
    keyspace.writers.inherit({keyspace.actors().find(last.actor), last.counter});
    own_.note_named_writer(keyspace);
  } else {
    own_.writer(keyspace);
  }
  keyspace.writers.allow_handing_on();
  return keyspace.self();
}

bool SpareIds::is_inherited(const KeyspaceState& keyspace) const {
  return keyspaces_.of(keyspace).writers.is_inherited();
}

std::vector<SpareId> SpareIds::retire(Millis wall) {
  look(wall);
  std::vector<SpareId> retired;
  for (const auto& each : keyspaces_.all()) {
    OpenKeyspace& keyspace = *each;
    if (!covers(keyspace.name()) || !keyspace.writers.may_hand_on() || !keyspace.held.empty()) continue;
    const std::uint32_t self = keyspace.self();
    const bool is_named = keyspace.writers.is_mine_now(self);
    if (keyspace.version()[self] == 0 || is_named != own_name().has_value()) continue;
    retired.push_back({keyspace.name(), {keyspace.actors()[self], keyspace.version()[self]}, is_named});
    keyspace.writers.forget_self();
  }
  return retired;
}

// ---- the spare ids ----

void SpareIds::add(const SpareId& id, Millis wall) {
  look(wall);
  OpenKeyspace* const keyspace = keyspaces_.find(id.keyspace);
  if (keyspace == nullptr || !covers(id.keyspace) || wall < refuses_until_) return;
  const ActorId& actor = id.last.actor;
  if (has_seed_mark(actor) || is_derived_actor(actor) || is_common_actor(actor)) return;
  // In each of the next cases, the id was in two places.
  if (writes_under(*keyspace, actor)) return keyspace->writers.keep_back();
  const auto [known, is_new] = pools_[id.keyspace].try_emplace(actor, id);
  if (!is_new || counter_in(*keyspace, actor) > id.last.counter) take(known->second);
}

// Returns the least id of this name whose changes are all here. So the same few ids do most of the writing.
const SpareId* SpareIds::find(const OpenKeyspace& keyspace, const std::optional<ActorPrefix>& name,
                              Filter fits) const {
  const auto pool = pools_.find(keyspace.name());
  if (pool == pools_.end()) return nullptr;
  ActorId least;
  if (name) std::ranges::copy(name->bytes, least.bytes.begin());
  for (auto each = pool->second.lower_bound(least); each != pool->second.end(); ++each) {
    const SpareId& id = each->second;
    if (name && !name->begins(id.last.actor)) break;
    const bool is_here = counter_in(keyspace, id.last.actor) == id.last.counter;
    if (is_here && id.is_named == name.has_value() && fits(id)) return &id;
  }
  return nullptr;
}

const SpareId* SpareIds::find_for_self(const OpenKeyspace& keyspace) const {
  if (!inherits_in(keyspace) || keyspace.self() != ActorTable::none) return nullptr;
  return find(keyspace, own_name(), [](const SpareId& /*id*/) { return true; });
}

SpareId SpareIds::take(const SpareId& id) {
  const auto pool = pools_.find(id.keyspace);
  SpareId taken = std::move(pool->second.extract(id.last.actor).mapped());
  if (pool->second.empty()) pools_.erase(pool);
  return taken;
}

std::optional<SpareId> SpareIds::take_one(std::string_view keyspace, const std::optional<ActorPrefix>& name,
                                          Filter may_have, Millis wall) {
  look(wall);
  const OpenKeyspace* const here = keyspaces_.find(keyspace);
  if (here == nullptr || !covers(keyspace)) return std::nullopt;
  const SpareId* const needed = find_for_self(*here);
  const SpareId* const found = find(*here, name, [&](const SpareId& id) {
    const IndexedDot last{here->actors().find(id.last.actor), id.last.counter};
    return &id != needed && here->persisted_version().contains(last) && may_have(id);
  });
  return found != nullptr ? std::optional(take(*found)) : std::nullopt;
}

std::vector<SpareId> SpareIds::take_all(Filter may_have, Millis wall) {
  look(wall);
  std::vector<SpareId> taken;
  for (const auto& [keyspace, pool] : pools_)
    for (const auto& [actor, id] : pool)
      if (covers(keyspace) && may_have(id)) taken.push_back(id);
  for (const SpareId& id : taken) take(id);
  return taken;
}

// ---- asking the hubs ----

// An id counts before its changes have arrived.
bool SpareIds::lacks_id(const OpenKeyspace& keyspace) const {
  if (!inherits_in(keyspace) || keyspace.self() != ActorTable::none) return false;
  const auto pool = pools_.find(keyspace.name());
  return pool == pools_.end() || std::ranges::none_of(pool->second, [this](const auto& each) {
           return own_name() ? own_name()->begins(each.first) : !each.second.is_named;
         });
}

bool SpareIds::is_worth_waiting(Millis now) {
  if (!is_on()) return false;
  if (!waits_until_) waits_until_ = now + readiness_patience;
  return now < *waits_until_ && std::ranges::any_of(keyspaces_.all(), [this](const auto& keyspace) {
           return keyspace->actors().size() > 0 && lacks_id(*keyspace);
         });
}

// ---- erased counters ----

// A change that is made while a link is open never moves to another actor (sync/own/own_work.h).
Version SpareIds::writable(const KeyspaceState& keyspace, Millis wall) {
  look(wall);
  const auto pool = pools_.find(keyspace.name());
  const OpenKeyspace& here = keyspaces_.of(keyspace);
  if (pool == pools_.end() || !covers(here.name()) || !has_sound_leaves(here)) return {};
  if (!here.own_work.has_link() || !here.own_work.all_sent() || !here.held.empty()) return {};
  const Access access = here.deliveries.access();
  std::vector<Version::Entry> ids;
  for (const auto& [actor, id] : pool->second) {
    const bool is_own = own_name() && own_name()->begins(actor);
    const bool may_write = access == Access::carry || (access == Access::write && is_own);
    if (may_write && counter_in(here, actor) == id.last.counter) ids.emplace_back(actor, id.last.counter);
  }
  return Version::of(std::move(ids));
}

Result<void> SpareIds::remove_as(KeyspaceState& keyspace, const ActorId& id, std::vector<std::string> leaves,
                                 Millis wall) {
  OpenKeyspace& here = keyspaces_.of(keyspace);
  std::ranges::sort(leaves);
  std::vector<std::vector<IndexedRange>> removed;
  std::vector<RowView> rows;
  for (const std::string& leaf : leaves) {
    const auto found = here.leaves().find_for_write(leaf);
    if (!found) return tl::unexpected(found.error());
    std::vector<IndexedRange>& dots = removed.emplace_back();
    for_each_run_in(found->value, [&](const IndexedLive& live) {
      dots.push_back({live.dot.actor, live.dot.counter, live.count});
    });
    rows.push_back({leaf, dots, false, 0, {}});
  }
  Dot& last = pools_.find(here.name())->second.find(id)->second.last;
  const std::uint32_t actor = here.actors().find(id);
  SYNCLINE_ASSERT(here.version()[actor] == last.counter);
  const std::vector<IndexedDot> dependencies = here.dependencies_of(actor);
  const ChangeView change{actor, last.counter + 1, clock_.next_present(wall), dependencies,
                          rows,  need_runs(rows)};
  if (auto applied = here.changes.apply(change, Origin::here); !applied) return applied;
  last.counter = change.last();
  reports_.note_own_change();
  reports_.queue_events(here);
  return {};
}

std::optional<std::string> SpareIds::next_keyspace() {
  if (pools_.empty()) return std::nullopt;
  const auto next = pools_.upper_bound(visited_);
  return visited_ = (next != pools_.end() ? next : pools_.begin())->first;
}

}  // namespace syncline
