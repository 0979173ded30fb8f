#include "store/delivery/finished_restores.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "store/delivery/only_here.h"
#include "store/members/deletion_holds.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/names/names.h"
#include "sync/replica/known_grants.h"

namespace syncline {
namespace {

constexpr std::string_view followed_restore_fact = "restore followed";

}  // namespace

void FinishedRestores::announce(const WriteAccess& access) {
  Engine& engine = access.engine();
  const KeyspaceState* const notes = engine.is_hub() ? engine.find_keyspace(hubs_keyspace) : nullptr;
  if (notes == nullptr || engine.version(*notes) == announced_at_) return;
  announced_at_ = engine.version(*notes);
  const std::uint64_t time = read_end_of_holds(engine);
  if (time == engine.grants().finished_restore()) return;
  engine.grants().set_finished_restore(time);
  links_.wake_all_later();
}

void FinishedRestores::follow(ReplicaLock& lock) {
  constexpr std::chrono::seconds pause(5);  // Each try reads the whole keyspace.
  if (!lock.is_open()) return;
  Engine& engine = lock.open_access().engine();
  if (engine.grants().heard_restore() == 0) return;
  const std::string restore = std::to_string(engine.grants().heard_restore());
  const std::chrono::milliseconds now = lock.open_access().now().monotonic;
  if (engine.told().find(followed_restore_fact) == restore || now < retry_at_) return;
  bool is_settled = true;
  for (const std::string& name : engine.keyspace_names()) {
    const KeyspaceState* const keyspace = engine.find_keyspace(name);
    if (keyspace == nullptr || !has_delivery(name) || is_agreed(name)) continue;
    const std::optional<bool> has_lost = engine.delivery_desk().has_reader_lost(*keyspace);
    is_settled = is_settled && has_lost == false;
    if (has_lost != true) continue;
    if (!take_hubs_data(lock, name)) retry_at_ = now + pause;
    if (!lock.is_open()) return;
  }
  if (is_settled) {
    engine.grants().note_restore();
    engine.told().set(followed_restore_fact, restore);
    engine.delivery_desk().note_links_changed();
  }
  // Otherwise each frame would cost a look at all keyspaces.
  retry_at_ = std::max(retry_at_, now + std::chrono::milliseconds(engine.keyspace_count() / 16));
}

Result<void> FinishedRestores::take_hubs_data(ReplicaLock& lock, const std::string& name) {
  auto access = committer_.await_idle(lock);
  if (!access) return tl::unexpected(access.error());
  const KeyspaceState* const keyspace = access->engine().find_keyspace(name);
  if (keyspace == nullptr || access->engine().delivery_desk().has_reader_lost(*keyspace) != true) return {};
  if (const auto refused = committer_.refusal(*access)) return tl::unexpected(*refused);
  auto values = read_waiting_work(*access, committer_, links_, name);
  if (!values) return tl::unexpected(values.error());
  const auto when_gone = [&](const WriteAccess& held) {
    keyspaces_.create(held, keyspaces_.slot(name));
    log_.add(Notice{Notice::Kind::started_over, name, "what the restored hub has lost was set aside"});
  };
  return aside_.drop(std::move(*access), name, std::move(*values), when_gone, Obstacle::hub_lost_data);
}

}  // namespace syncline
