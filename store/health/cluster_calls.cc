// The cluster of a store and the addresses of its nodes: the calls that change them.
#include <algorithm>
#include <utility>

#include "store/core/replica_state.h"
#include "store/disk/known_cluster.h"
#include "store/health/health_admin.h"
#include "store/health/replica_health.h"

namespace syncline {
namespace {

constexpr std::size_t cluster_bytes_max = 255;

// Returns whether the store has never got further than waiting for its cluster, so that its name may be
// mistyped. New hubs with the same mistake may have listed each other.
bool may_change_cluster(ReplicaHealth& health, const Links& links, Engine& engine) {
  if (!health.joining().lacks_data() || !health.transports().empty() || !links.all().empty()) return false;
  return std::ranges::all_of(engine.keyspace_names(), [&](const std::string& name) {
    return name == hubs_keyspace || name == told_keyspace ||
           engine.version(*engine.find_keyspace(name)).empty();
  });
}

}  // namespace

Result<void> Replica::bind_cluster(std::string_view cluster) {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  if (cluster.empty() || cluster.size() > cluster_bytes_max) {
    return failure(Errc::invalid_argument, "the name of a cluster must have 1 to 255 bytes");
  }
  CallTurn turn(state_);
  const KnownCluster& known = turn->committer.cluster();
  auto access = known.name == cluster ? turn.access() : turn->committer.await_idle(turn.lock());
  if (!access) return turn.fail(access.error());
  if (known.name != cluster &&
      (!known.name || may_change_cluster(*turn->health, turn->links, access->engine()))) {
    Record record;
    record.cluster = cluster;
    const auto bound = turn->committer.store_facts(std::move(*access), record);
    // A node goes on after `disk_full`, which it can't under the former name.
    if (!bound && !(known.name && bound.error().code == Errc::disk_full)) return turn.fail(bound.error());
  }
  return turn.finish(*known.name == cluster ? Result<void>() : tl::unexpected(known.refusal()));
}

std::vector<NodeAddress> HealthAdmin::addresses() const {
  const auto lock = state_->gate.lock();
  return lock.is_open() ? state_->committer.cluster().addresses : std::vector<NodeAddress>();
}

namespace {

// Returns `known` without the addresses in `gone`, and with those in `found` as the newest.
std::vector<NodeAddress> updated(std::vector<NodeAddress> known, const std::vector<NodeAddress>& found,
                                 const std::vector<std::string>& gone) {
  std::erase_if(known, [&](const NodeAddress& each) {
    return std::find(gone.begin(), gone.end(), each.address) != gone.end() ||
           std::any_of(found.begin(), found.end(),
                       [&](const NodeAddress& one) { return one.address == each.address; });
  });
  known.insert(known.end(), found.begin(), found.end());
  constexpr std::size_t addresses_max = HealthAdmin::addresses_max;
  if (known.size() > addresses_max) known.erase(known.begin(), known.end() - std::ptrdiff_t{addresses_max});
  return known;
}

Result<void> store_addresses(WriteAccess access, Committer& committer, std::vector<NodeAddress> addresses) {
  if (addresses == committer.cluster().addresses) return {};
  Record record;
  record.addresses = std::move(addresses);
  return committer.store_facts(std::move(access), record);
}

}  // namespace

Result<void> HealthAdmin::keep_addresses(const std::vector<NodeAddress>& found,
                                         const std::vector<std::string>& gone) const {
  if (state_->gate.is_barred()) return tl::unexpected(state_->gate.refusal());
  for (const NodeAddress& one : found)
    if (!is_address_word(one.address) || !is_address_word(one.store))
      return failure(Errc::invalid_argument,
                     "an address and its store must have 1 to 300 bytes and no spaces");
  CallTurn turn(state_);
  turn->committer.load_logs(turn.lock());
  auto access = turn->committer.await_idle(turn.lock());
  if (!access) return turn.fail(access.error());
  if (const auto refused = turn->committer.refusal(*access)) return turn.fail(*refused);
  return turn.finish(store_addresses(std::move(*access), turn->committer,
                                     updated(turn->committer.cluster().addresses, found, gone)));
}

}  // namespace syncline
