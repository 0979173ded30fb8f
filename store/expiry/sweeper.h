// Sweeps all keyspaces with rules, round after round: on a thread of its own, or in Replica::run().
//
// Internal to store/. Any thread may call it.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "store/core/dependents/dependent.h"
#include "store/expiry/keyspace_sweeps.h"
#include "store/expiry/lone_clock.h"
#include "store/health/health_admin.h"
#include "store/system/job_thread.h"
#include "store/system/thread_waits.h"

namespace syncline::expiring {

class Sweeper : public Dependent, public Companion, public FindingSource {
 public:
  Sweeper(const SharedReplica& its_replica, ExpiryRules rules)
      : Dependent(its_replica, "the expiry"), host_(*its_replica), rules_(std::move(rules)) {}

  const ExpiryRules& rules() const { return rules_; }
  const CompanionHost& host() const { return host_; }
  // See Expiry.
  Result<std::uint64_t> sweep(bool may_rest);
  std::vector<ExpiryReport> reports() const;

  std::chrono::milliseconds due() const override { return std::chrono::milliseconds(due_ms_); }
  void run() override;
  Result<void> purge() override { return {}; }
  void diagnose(Diagnosis& diagnosis) const override;

 private:
  Result<void> start() override;
  // Waits for the present slice, unless one of its watchers is the caller.
  void shut_down() override;
  Result<std::uint64_t> sweep_all(const SweepRound& round);
  void call_roll(const SweepRound& round);
  bool is_among(const std::vector<std::string>& names, const std::string& keyspace) const;

  const CompanionHost host_;
  const ExpiryRules rules_;
  os::JobThread thread_;
  std::atomic<std::int64_t> due_ms_ = 0;

  os::CallMutex round_mutex_;
  std::optional<KeyspaceSweeps> keyspaces_;  // From start() until shut_down().
  std::optional<RollCall> roll_call_;
  std::chrono::milliseconds next_roll_call_ = std::chrono::milliseconds::min();
  std::chrono::milliseconds started_{0};
  LoneClock lone_clock_;

  mutable std::mutex mutex_;  // Guards everything below. Never take the replica's lock under it.
  std::vector<ExpiryReport> reports_;
  std::vector<std::string> calling_;      // The keyspaces that have long waited for roll calls, sorted.
  std::vector<std::string> outnumbered_;  // Those of them that have long lacked a majority.
};

}  // namespace syncline::expiring
