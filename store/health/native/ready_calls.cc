// The calls that wait until a replica is ready.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "fmt/core.h"
#include "store/core/async/shared_replica.h"
#include "store/core/replica_state.h"
#include "store/health/replica_health.h"

namespace syncline {
namespace {

// Peers end these two obstacles. All others need the operator, so the wait doesn't outlast them.
AwaitedState data_from_peers(const detail::ReplicaHandle& replica, const NodeName& node) {
  const auto why_not = [state = replica.get(), node](const WriteAccess& access) -> std::optional<Error> {
    if (!state->health->transports().contains(node)) return Error{Errc::closed, "the node was stopped"};
    if (state->health->joining().is_awaited() || !state->file.withheld(access.engine()).empty())
      return Error{Errc::timeout, {}};
    return std::nullopt;
  };
  return {nullptr, AwaitedState::Trigger::peers, why_not};
}

// Returns nothing unless the replica awaits its first sync.
std::optional<std::string> what_first_sync_lacks(Replica& replica) {
  const std::vector<Finding> findings = replica.findings();
  const auto joining = std::ranges::find(findings, Finding::Code::joining, &Finding::code);
  if (joining == findings.end()) return std::nullopt;
  std::string text = joining->what + ".";
  if (const std::vector<PassProgress> passes = replica.passes(); !passes.empty()) {
    const PassProgress& first = passes.front();
    text += fmt::format(" It has {} bytes of \"{}\" so far{}.", first.bytes, first.keyspace,
                        first.problem ? ", and can't go on (" + first.problem->detail + ")" : "");
  }
  const std::string failed = HealthAdmin(replica).surroundings().value_or(Surroundings()).why_unlinked;
  if (!failed.empty()) text += fmt::format(" Dialling has failed ({}).", failed);
  return text + " " + joining->remedy;
}

Result<void> readiness_after(const Result<void>& waited, Replica& replica) {
  if (!waited && waited.error().code != Errc::timeout) return waited;
  std::optional<std::string> lack = waited ? std::nullopt : what_first_sync_lacks(replica);
  return lack ? failure(Errc::timeout, *std::move(lack)) : replica.check_ready();
}

}  // namespace

Result<void> HealthAdmin::wait_until_ready(const NodeName& node, std::chrono::milliseconds timeout) const {
  const SharedReplica replica(state_);
  return readiness_after(state_->notifier.wait(data_from_peers(state_, node), timeout), *replica);
}

PendingCall HealthAdmin::wait_until_ready_async(const NodeName& node, std::chrono::milliseconds timeout,
                                                Completion<void> done) const {
  const Promise<void> promise(detail::ReplicaHandle(state_, detail::ReplicaHandle::User::app),
                              std::move(done));
  promise->await(data_from_peers(state_, node), promise->end_after(timeout),
                 [promise, state = state_](const Result<void>& waited) {
                   promise.finish(readiness_after(waited, *SharedReplica(state)));
                 });
  return promise.pending();
}

}  // namespace syncline
