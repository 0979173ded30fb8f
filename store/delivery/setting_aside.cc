#include "store/delivery/setting_aside.h"

#include <array>
#include <utility>

#include "store/core/commit/told_store.h"
#include "store/core/links/hub_doubts.h"
#include "store/delivery/only_here.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/names/names.h"
#include "sync/replica/known_grants.h"
#include "sync/replica/refused_changes.h"
#include "sync/tuning.h"

namespace syncline {

bool SettingAside::is_on_device(Engine& engine, const KeyspaceState& keyspace) {
  const DeliveryTracker& tracker = engine.delivery_desk();
  return tracker.is_device(keyspace) || tuning_of(engine.options()).has_one_hub ||
         (tracker.expects_hubs() && !engine.is_borrowed(keyspace));
}

Result<void> SettingAside::drop(WriteAccess access, std::string_view name) {
  if (is_local_keyspace(name)) return tl::unexpected(aside_error());
  const KeyspaceState* const keyspace = access.engine().find_keyspace(name);
  const DeliveryTracker& tracker = access.engine().delivery_desk();
  if (keyspace == nullptr) return drops_.drop(std::move(access), std::array{std::string(name)}).stored;
  const bool has_work = is_on_device(access.engine(), *keyspace) && has_delivery(name) &&
                        (is_agreed(name) ? tracker.knows_loss(*keyspace)
                                         : may_have_last_copy(access.engine(), links_, name, access.now()) ||
                                               version_of_failing_hub(access.engine(), links_, name));
  auto values = has_work ? read_waiting_work(access, committer_, links_, name) : std::string("{}");
  if (!values) return tl::unexpected(values.error());
  return drop(std::move(access), name, std::move(*values), [](const WriteAccess&) {});
}

Result<void> SettingAside::drop(WriteAccess access, std::string_view name, std::string values,
                                Drops::WhenGone when_gone, std::optional<Obstacle> cause) {
  const std::array names{std::string(name)};
  if (const auto refused = committer_.admit_removal(access)) return tl::unexpected(*refused);
  aside_.void_tickets(access.engine(), name);  // The keyspace may come back, but its old work must not.
  std::vector<std::string> files = drops_.files().unsent(name);
  const auto forget = [&](const WriteAccess& held) {
    forget_difference(held.engine(), names.front());
    when_gone(held);
  };
  if (values == "{}" && files.empty()) return drops_.drop(std::move(access), names, forget).stored;
  Engine& engine = access.engine();
  const Time now = access.now();
  Delivery delivery = engine.delivery_desk().state_of(*engine.find_keyspace(name), now);
  if (cause || delivery.obstacle >= Obstacle::needs_login) delivery.obstacle = cause;
  if (cause) delivery.rule.clear();
  if (engine.grants().refusal(engine, name))
    delivery.rule = "the keyspace was deleted, or the user was removed from it";
  if (engine.refused_changes().overtaken().contains(names.front()))
    delivery.rule = "a copy of this device has delivered some or all of these changes";
  PackedWork work = engine.refused_changes().give_up(*engine.find_keyspace(name));
  if (engine.records_edits(name)) work.bytes.clear();  // The judge needs each edit by itself.
  SetAside item{
      0, names.front(), now.wall, delivery.obstacle, std::move(values), delivery.rule, std::move(files)};
  item.lost_by_hub = cause == Obstacle::hub_lost_data;
  const auto id =
      aside_.add(engine, {std::move(item), std::move(work.bytes), work.left}, AsideList::OnFailure::repeated);
  if (!id) return tl::unexpected(id.error());
  save_trail(engine);
  const std::uint64_t generation = engine.generation();  // A drop raises it.
  const Committed dropped = drops_.drop(std::move(access), names, forget);
  if (!dropped.access) return dropped.stored;
  // If the keyspace still has the work and this fails, too, the list only has a needless copy.
  if (!dropped.stored && engine.generation() == generation) static_cast<void>(aside_.remove(engine, *id));
  notifier_.deliveries().notify_aside();
  return dropped.stored;
}

Result<void> SettingAside::dismiss(WriteAccess access, std::uint64_t id) {
  if (const auto refused = committer_.admit_removal(access)) return tl::unexpected(*refused);
  if (AsideList::has_returned(access.engine(), id)) return {};
  if (auto removed = aside_.remove(access.engine(), id); !removed) return removed;
  const Committed done = committer_.commit(std::move(access), Need::durable);
  if (done.access) notifier_.deliveries().notify_aside();
  if (done.access && done.stored) drops_.files().handle_dismissal(*done.access);
  return done.stored;
}

}  // namespace syncline
