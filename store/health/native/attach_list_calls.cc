// The call by which a device leaves its former hubs when it is attached to others.
#include <algorithm>
#include <string>
#include <vector>

#include "fmt/format.h"
#include "fmt/ranges.h"
#include "store/core/async/shared_replica.h"
#include "store/core/replica_state.h"
#include "store/delivery/evictions.h"
#include "store/health/health_admin.h"
#include "sync/grants/told_facts.h"

namespace syncline {

// The kept addresses alone wouldn't do: they lose a hub that has left, although its successors belong to it.
Result<void> HealthAdmin::note_attach(const std::vector<std::string>& hubs) const {
  constexpr std::string_view attach_fact = "attach";
  const SharedReplica replica(state_);
  std::vector<std::string> kept;
  for (NodeAddress& each : HealthAdmin(*replica).addresses()) kept.push_back(std::move(each.address));
  std::string former;
  if (auto lock = state_->gate.lock(); lock.is_open())
    former = lock.open_access().engine().told().find(attach_fact);
  const std::string known = fmt::format(" {} {} ", former, fmt::join(kept, " "));
  const auto is_known = [&](const std::string& hub) {
    return known.find(" " + hub + " ") != std::string::npos;
  };
  if (!former.empty() && !kept.empty() && std::ranges::none_of(hubs, is_known))
    if (auto forgotten = HealthAdmin(*replica).keep_addresses({}, kept); !forgotten) return forgotten;
  CallTurn turn(state_);
  auto access = turn.access();
  if (!access) return turn.fail(access.error());
  if (access->engine().told().set(attach_fact, fmt::to_string(fmt::join(hubs, " "))) &&
      !turn->committer.refusal(*access)) {
    turn->evictions.save(*access);
    // On error, the next write reports it.
    static_cast<void>(turn->committer.commit(std::move(*access), Need::soon));
  }
  return turn.finish(Result<void>());
}

}  // namespace syncline
