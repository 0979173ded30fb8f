// The calls that show a device its entries.
#include <utility>

#include "store/core/json/json.h"
#include "store/core/replica_state.h"
#include "store/delivery/evictions.h"
#include "store/grants.h"

namespace syncline {

Grants::Grants(Replica& replica, std::chrono::milliseconds timeout)
    : state_(detail::ReplicaHandle::of(replica)), timeout_(timeout) {}

// A link may still be committing a removal. A caller that sees it must also find the keyspace gone.
std::vector<Grant> Grants::mine() const {
  CallTurn turn(state_);
  if (turn.is_open()) turn->evictions.tend(turn.lock());
  const auto access = turn.access();
  return turn.finish(access ? access->engine().grants().mine(access->engine()) : std::vector<Grant>());
}

std::vector<Grant> Grants::entries() const {
  auto lock = state_->gate.lock();
  const auto access = lock.access();
  return access ? access->engine().grants().entries() : std::vector<Grant>();
}

std::uint64_t Grants::revision() const {
  auto lock = state_->gate.lock();
  const auto access = lock.access();
  return access ? access->engine().grants().revision() : 0;
}

Subscription Grants::watch(std::function<void()> notify) const {
  const auto watcher = watcher_for(state_, std::move(notify));
  auto lock = state_->gate.lock();
  const auto access = lock.access();
  if (!access) return {};
  state_->notifier.grants().add(*access, watcher);
  return subscription_of(
      state_, watcher, [state = state_, watcher](ReplicaLock&) { state->notifier.grants().remove(watcher); });
}

std::string grants_json(std::span<const Grant> grants) {
  constexpr std::string_view accesses[] = {"none", "read", "write", "carry"};
  Json all = Json::array();
  for (const Grant& each : grants) {
    Json json;
    json["keyspace"] = each.keyspace;
    json["role"] = each.role.empty() ? Json() : Json(each.role);
    json["access"] = accesses[static_cast<std::size_t>(each.access)];
    json["manages"] = each.manages;
    all.push_back(std::move(json));
  }
  return dump_json(all);
}

}  // namespace syncline
