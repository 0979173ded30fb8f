// A mirror, an export or an import that runs on one hub at a time.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "service/bridges/election.h"
#include "service/bridges/keyspace_point.h"
#include "store/lease.h"

namespace syncline::service {

// Like an ElectedJob, it runs its bridge while it holds a lease. But it also tells why it has none, restarts
// the bridge, and lets another hub try if the bridge keeps failing. Any thread may call it.
class Job {
 public:
  // A job that has failed for so many leases yields to another hub.
  static constexpr int failing_leases_max = 6;

  // Starts a thread. All arguments must outlive this object.
  Job(Replica& replica, Election& election, const BridgeSettings& bridge);

  // Restarts the bridge soon if its credentials have changed.
  void reload();
  BridgeReport report() const;
  // Ends the bridge, and then releases the lease.
  void stop() { worker_.stop(); }

 private:
  using Instant = std::chrono::steady_clock::time_point;
  struct Shown {
    Duty duty = Duty::standby;
    std::optional<Error> error;                      // Of the bridge, or why the lease can't be taken.
    bool lacks_data = false;                         // It has waited long for what other hubs have.
    FlowHealth health{.counts = {{"failures", 0}}};  // With the counts of earlier flows.
    Instant at{};                                    // When `health` was read.
  };

  void run();
  void contend();
  using Points = std::map<std::string, SyncPoint>;  // By keyspace.

  void serve(const Lease* lease);
  bool has_caught_up(const std::string& name, Points& points) const;
  bool may_bind(Points& points) const;
  FlowHealth tend();
  void end_flow();
  void show(Duty duty, std::optional<Error> error, bool lacks_data = false);
  std::size_t others_standing_by(const Election::View& view) const;
  void remark_on_takeover(const Election::View& view, BridgeReport& report) const;

  Replica& replica_;
  Election& election_;
  const BridgeSettings& bridge_;
  const std::string key_;
  const std::string tag_;

  // Only the thread uses these.
  std::unique_ptr<Flow> flow_;
  Credentials credentials_;  // Those of `flow_`.
  Instant flow_began_;
  BridgeCounts earlier_counts_{{"failures", 0}};  // Of the flows that have ended.

  std::atomic<bool> must_reload_ = false;
  bridges::SharedValue<Shown> shown_;
  os::JobThread worker_;
};

}  // namespace syncline::service
