// The calls that ask for the state of delivery, on a device and on a hub.
#include <algorithm>
#include <tuple>
#include <utility>

#include "fmt/core.h"
#include "store/replica/replica_state.h"
#include "sync/delivery/delivery_desk.h"

namespace syncline {
namespace {

Error loading_error(std::string_view keyspace, Obstacle obstacle) {
  const Errc code = obstacle == Obstacle::no_access ? Errc::denied
                    : obstacle == Obstacle::quota   ? Errc::limit
                                                    : Errc::no_peer;
  return {code, fmt::format("keyspace \"{}\" can't be loaded, because {}: {}", keyspace, reason_of(obstacle),
                            remedy_of(obstacle))};
}

}  // namespace

Delivery Keyspace::delivery() const {
  const auto lock = state_->mutex.lock();
  const KeyspaceState* const keyspace = state_->find(*slot_);
  if (keyspace == nullptr) {
    Delivery closed;
    closed.keyspace = slot_->name;
    return closed;
  }
  static_cast<void>(state_->need_logs());  // Without the logs, the count is too small, but not 0.
  return state_->engine->delivery_desk().state_of(*keyspace, state_->now());
}

Result<void> Keyspace::wait_loaded(std::chrono::milliseconds timeout) const {
  if (!has_delivery(slot_->name))
    return failure(Errc::invalid_argument,
                   fmt::format("keyspace \"{}\" belongs to Syncline, and has no first sync", slot_->name));
  std::optional<Error> hopeless;
  Result<void> waited = wait(timeout, [&](const KeyspaceState* keyspace) -> std::optional<Error> {
    DeliveryDesk& desk = state_->engine->delivery_desk();
    const Delivery now = desk.state_of(*keyspace, state_->now());
    if (now.loaded) return std::nullopt;
    hopeless = state_->writer.refusal();
    if (now.progress && now.progress->stage == PassProgress::Stage::paused) hopeless = now.progress->problem;
    if (const auto obstacle = desk.obstacle_to_loading(*keyspace))
      hopeless = loading_error(now.keyspace, *obstacle);
    if (hopeless) return std::nullopt;
    return Error{Errc::timeout,
                 fmt::format("the first sync of keyspace \"{}\" didn't come in time: {}", now.keyspace,
                             now.connected ? "a hub is connected, so wait longer" : "no hub is connected")};
  });
  if (hopeless) return tl::unexpected(*hopeless);
  return waited;
}

std::vector<Delivery> Replica::deliveries() const {
  const auto lock = state_->mutex.lock();
  std::vector<Delivery> all;
  if (state_->closed()) return all;
  static_cast<void>(state_->need_logs());  // Without the logs, counts are too small, but not 0.
  Engine& engine = *state_->engine;
  const Time time = state_->now();
  for (const std::string& name : engine.keyspace_names())
    if (has_delivery(name)) all.push_back(engine.delivery_desk().state_of(*engine.find_keyspace(name), time));
  return all;
}

void Replica::note_denied() {
  Turn turn(state_);
  if (!turn->closed()) {
    turn->engine->delivery_desk().note_denied();
    // On error, the next write reports it.
    static_cast<void>(turn->commit_soon(ReplicaState::Commit::when_due));
  }
  turn.finish();
}

std::vector<RefusedWork> Replica::refused_work() const {
  const auto lock = state_->mutex.lock();
  if (state_->closed()) return {};
  std::vector<RefusedWork> all = state_->engine->turned_away(state_->now());
  for (const auto& link : state_->links.all()) {
    if (!link->session) continue;
    for (RefusedWork& work : link->session->refused_work()) all.push_back(std::move(work));
  }
  std::sort(all.begin(), all.end(), [](const RefusedWork& a, const RefusedWork& b) {
    return std::tie(a.device, a.keyspace, a.node, a.obstacle) <
           std::tie(b.device, b.keyspace, b.node, b.obstacle);
  });
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return all;
}

}  // namespace syncline
