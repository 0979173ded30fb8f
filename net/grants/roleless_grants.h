// Stands in for the GrantService on a hub that has logins, but neither roles nor stored grants.
//
// Such a hub needs no agreed keyspace until an operator first removes or deletes a user. Then it starts the
// service, and so do the other hubs when they see that keyspace. Until then, it only names writers.
//
// Internal to net/. Any thread may call it, but not inside an update or a read.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <string_view>

#include "net/grants/grant_service.h"
#include "net/grants/link_requests.h"
#include "store/core/async/shared_replica.h"
#include "store/system/job_thread.h"

namespace syncline::granting {

class RolelessGrants final : public GrantAnswerer, public std::enable_shared_from_this<RolelessGrants> {
 public:
  // Starts the service, unless it runs already, and returns it.
  using Starter = std::function<Result<std::shared_ptr<GrantService>>()>;

  // `joins` is GrantService::Options::joins.
  RolelessGrants(Replica& replica, bool joins, Starter start);

  Result<void> begin();
  // Notes that the service has taken over.
  void retire() { is_retired_ = true; }
  // Waits for the thread, and for a start that is under way.
  void stop();
  // Starts the service if this hub or a linked one has grants by now.
  void review();
  Result<GrantAnswer> answer(const GrantRequest& request, std::string_view name, const AccessRules& access,
                             bool is_operator, std::chrono::milliseconds timeout) override;

 private:
  bool has_grants() const;
  Result<std::shared_ptr<GrantService>> start_service();

  const SharedReplica replica_;
  const bool joins_;
  std::atomic<bool> is_retired_{false};
  std::mutex starting_;  // Guards `start_`, which is empty after stop().
  Starter start_;
  LinkRequests requests_;
  os::JobThread answering_;
  Subscription calls_;
};

}  // namespace syncline::granting
