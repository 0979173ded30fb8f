// The calls that keep the rights of bounded counters usable when a writer's id ends.
#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "crdt/operation.h"
#include "store/core/replica_state.h"
#include "store/disk/file/sqlite_store.h"
#include "store/health/replica_health.h"
#include "sync/names/spare_id.h"
#include "sync/state/keyspace_state.h"

namespace syncline {
namespace {

constexpr std::chrono::milliseconds heir_patience{500};  // For one hub's acceptance.
constexpr std::size_t offers_max = 4;

// Returns nothing if the replica was closed, or `end` has come. Releases the lock after each slice.
std::optional<std::vector<RightsPlace>> find_own_rights(const detail::ReplicaHandle& state,
                                                        std::chrono::steady_clock::time_point end) {
  std::vector<std::pair<std::string, ActorId>> writers;
  if (auto lock = state->gate.lock(); lock.is_open()) {
    Engine& engine = lock.open_access().engine();
    for (const std::string& name : engine.keyspace_names())
      if (const auto self = engine.own_actor(*engine.find_keyspace(name)); self && may_have_spare_ids(name))
        writers.emplace_back(name, *self);
  }
  std::vector<RightsPlace> own;
  for (const auto& [name, self] : writers) {
    for (std::optional<std::string> from = ""; from;) {
      auto lock = state->gate.lock();
      if (!lock.is_open() || std::chrono::steady_clock::now() >= end) return std::nullopt;
      from = find_rights(lock.open_access().engine(), name, {&self, 1}, *from, own);
    }
  }
  return own;
}

std::vector<RightsPlace> find_rights_of(Engine& engine, const std::vector<ActorId>& former) {
  std::vector<RightsPlace> found;
  for (const std::string& name : engine.keyspace_names()) {
    std::vector<ActorId> holders = former;
    const ActorTable& actors = engine.find_keyspace(name)->actors();
    std::erase_if(holders, [&](const ActorId& each) { return actors.find(each) == ActorTable::none; });
    if (holders.empty() || !may_have_spare_ids(name)) continue;
    for (std::optional<std::string> from = ""; from;) from = find_rights(engine, name, holders, *from, found);
  }
  return found;
}

}  // namespace

bool HealthAdmin::hand_on_rights(std::chrono::milliseconds timeout) const {
  const auto end = std::chrono::steady_clock::now() + clamped_timeout(timeout);
  const auto own = find_own_rights(state_, end);
  if (!own || own->empty()) return false;
  RightsHeirs& heirs = state_->heirs;
  if (const auto lock = state_->gate.lock(); lock.is_open()) heirs.bequeath(*own);
  bool is_over = false;
  std::size_t unaccepted = 0;
  // Each acceptance ends the wait, so that the patience begins again.
  const auto why_not = [&](const WriteAccess&) {
    is_over = !heirs.offer();
    const std::size_t before = std::exchange(unaccepted, heirs.unaccepted_count());
    return is_over || unaccepted < before ? std::nullopt : std::optional(Error{Errc::timeout, {}});
  };
  for (std::size_t attempt = 0; attempt < offers_max && !is_over;) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(end - std::chrono::steady_clock::now());
    const auto patience = attempt + 1 < offers_max ? heir_patience : 4 * heir_patience;
    if (left.count() <= 0) break;
    if (state_->notifier.wait({nullptr, AwaitedState::Trigger::peers, why_not}, std::min(left, patience)))
      continue;
    if (const auto lock = state_->gate.lock(); lock.is_open()) heirs.retry();
    ++attempt;
  }
  CallTurn turn(state_);
  if (!turn.is_open()) return turn.finish(false);
  for (const std::string& name : heirs.unaccepted())
    turn->log.add(LogLevel::warning, "no hub has taken the rights of this replica's bounded counters",
                  {{"keyspace", name}});
  heirs.bequeath({});
  return turn.finish(true);
}

void HealthAdmin::find_former_rights() const {
  CallTurn turn(state_);
  SqliteStore* const store = turn.is_open() ? turn->file.store().get() : nullptr;
  const std::vector<ActorId> former =
      store != nullptr ? store->former_holders().all() : std::vector<ActorId>();
  if (former.empty()) return turn.finish();
  std::vector<RightsPlace> rights = find_rights_of(turn.open_access().engine(), former);
  if (rights.empty()) store->forget_former_holders();
  for (const RightsPlace& each : rights) turn->heirs.doubt(each, {});
  std::erase_if(rights,
                [&](const RightsPlace& each) { return !store->former_holders().continues(each.holder); });
  turn->heirs.inherit(std::move(rights));
  turn.finish();
  take_up_rights(false);
}

void HealthAdmin::take_up_rights(bool is_last_time) const {
  CallTurn turn(state_);
  if (!turn.is_open()) return turn.finish();
  const bool has_taken = turn->heirs.take_up(turn.open_access());
  if (is_last_time) turn->heirs.inherit({});
  // On error, the rights stay with the former id, and a finding says so.
  if (has_taken) static_cast<void>(turn->committer.commit(turn.open_access(), Need::durable));
  turn.finish();
}

std::vector<StrandedRights> HealthAdmin::stranded_rights() const {
  CallTurn turn(state_);
  std::vector<StrandedRights> stranded;
  if (!turn.is_open() || turn->heirs.doubted().empty()) return turn.finish(std::move(stranded));
  RightsHeirs::Doubted& doubted = turn->heirs.doubted();
  std::vector<std::string> stores;
  for (const auto& [rights, store] : doubted)
    if (!store.empty() && std::ranges::count(stores, store) == 0) stores.push_back(store);
  const std::vector<Reach> reach = turn->health->reach().find(stores, turn->keeper.now().monotonic);
  for (auto each = doubted.begin(); each != doubted.end();) {
    const auto& [rights, store] = *each;
    const auto at = static_cast<std::size_t>(std::ranges::find(stores, store) - stores.begin());
    const bool is_alive = at < reach.size() && reach[at].way != Reach::Way::none;
    const auto amount = is_alive ? std::nullopt : rights.amount(turn.open_access().engine());
    if (amount > 0)
      stranded.push_back(
          {rights.keyspace, place_text(Place::at(rights.place)), rights.holder, *amount, store});
    each = amount == 0 ? doubted.erase(each) : std::next(each);
  }
  return turn.finish(std::move(stranded));
}

}  // namespace syncline
