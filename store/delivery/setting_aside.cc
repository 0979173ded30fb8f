#include "store/delivery/setting_aside.h"

#include <array>
#include <utility>

#include "store/delivery/only_here.h"
#include "sync/agreed/names.h"
#include "sync/delivery/delivery_desk.h"

namespace syncline {

Result<void> drop_and_set_aside(ReplicaState& state, std::string_view name) {
  if (is_local_keyspace(name)) return tl::unexpected(aside_error());
  const KeyspaceState* const keyspace = state.engine->find_keyspace(name);
  DeliveryDesk& desk = state.engine->delivery_desk();
  const bool has_work = keyspace != nullptr && has_delivery(name) && !is_agreed(name) &&
                        (desk.is_device(*keyspace) || state.engine->options().has_one_hub) &&
                        desk.state_of(*keyspace, state.now()).waiting > 0;
  if (!has_work) return state.drop(std::array{std::string(name)});
  auto values = read_waiting_work(state, name);
  if (!values) return tl::unexpected(values.error());
  return drop_and_set_aside(state, name, std::move(*values), [] {});
}

Result<void> drop_and_set_aside(ReplicaState& state, std::string_view name, std::string values,
                                absl::FunctionRef<void()> when_gone) {
  const std::array names{std::string(name)};
  if (values == "{}") return state.drop(names, when_gone);
  Engine& engine = *state.engine;
  const Time now = state.now();
  const Delivery delivery = engine.delivery_desk().state_of(*engine.find_keyspace(name), now);
  const auto id = state.aside.add(engine, {0, names.front(), now.wall, delivery.obstacle, std::move(values)});
  if (!id) return tl::unexpected(id.error());
  const std::uint64_t generation = engine.generation();  // A drop raises it.
  Result<void> dropped = state.drop(names, when_gone);
  if (state.closed()) return dropped;
  // If the keyspace still has the work and this fails, too, the list only has a needless copy.
  if (!dropped && engine.generation() == generation) static_cast<void>(state.aside.remove(engine, *id));
  state.delivery_watch.notify_aside(state);
  return dropped;
}

Result<std::vector<SetAside>> Replica::set_aside() {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  Turn turn(state_);
  if (turn->closed()) return turn.fail({Errc::closed, "the replica was closed"});
  return turn.finish(turn->aside.read(*turn->engine));
}

Result<void> Replica::dismiss(std::uint64_t id) {
  if (state_->mutex.is_inside()) return tl::unexpected(inside_error());
  Turn turn(state_);
  if (const auto idle = turn.await_writer(); !idle) return turn.fail(idle.error());
  if (const auto refused = turn->admit_removal()) return turn.fail(*refused);
  if (const auto removed = turn->aside.remove(*turn->engine, id); !removed) return turn.fail(removed.error());
  const Result<void> stored = turn->share_commit(ReplicaState::Commit::now);
  turn->delivery_watch.notify_aside(*turn);
  return turn.finish(stored);
}

}  // namespace syncline
