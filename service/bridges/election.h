// Provides the agreed keyspace in which hubs hold the leases of their jobs, and tells them of each other.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "bridges/shared_value.h"
#include "net/node.h"
#include "service/bridges/kept_order.h"
#include "service/bridges/keyspace_point.h"
#include "service/bridges/roll.h"
#include "store/system/job_thread.h"

namespace syncline::service {

// Founds the keyspace on one hub, and keeps three of the hubs as its voters. Any thread may call it.
class Election {
 public:
  // unfounded <-> alone, and both -> open
  enum class Stage {
    unfounded,  // No job may run.
    alone,      // The daemon knows no other hub, so its jobs need no lease.
    open,       // Jobs run under leases.
  };
  struct View {
    Stage stage = Stage::unfounded;
    std::string obstacle = "the election begins";  // Why it is unfounded.
    std::string advice = "Wait a few seconds.";
    std::map<std::string, std::string> hubs;  // The labels of the connected hubs, by store.
    Roll others;                              // The entries of those hubs.
    std::size_t voters = 0;                   // 0 if an order keeps the keyspace.
  };

  // `joins` says that the daemon was given addresses of hubs. `order` keeps the keyspace, or is null. All
  // arguments must outlive this object.
  Election(Replica& replica, const Node& node, const ElectionSettings& settings, bool joins,
           KeptOrder* order);

  // Starts the thread. Call it after the first set_duty() of each job.
  void start();
  void stop() { worker_.stop(); }
  const ElectionSettings& settings() const { return settings_; }
  View view() const { return view_.get(); }
  // Tells the other hubs what this one does about a job.
  void set_duty(const std::string& job_key, Duty duty);

 private:
  using Instant = std::chrono::steady_clock::time_point;
  struct Claim {
    Instant since;
    SyncPoint exchange;  // Of the roll, since the claim was written.
  };
  struct Hubs;

  void look();
  bool is_alone(const Hubs& hubs) const;
  void try_to_found(const Hubs& hubs, const Roll& roll, View& view);
  void claim_and_found(const Hubs& hubs, const Roll& roll, View& view);
  void publish(const Roll& roll, bool claims);
  void improve_voters(const Voting& voting, const View& view);

  Replica& replica_;
  const Node& node_;
  const ElectionSettings& settings_;
  const bool joins_;
  KeptOrder* const order_;
  const std::string self_;
  const std::string tag_;

  // Only the thread uses these.
  std::optional<Claim> claim_;
  std::optional<ActorId> voter_;
  std::optional<Instant> incomplete_since_;  // Since when a voter could be replaced.

  bridges::SharedValue<std::map<std::string, Duty>> duties_;
  bridges::SharedValue<View> view_;
  os::JobThread worker_;
};

}  // namespace syncline::service
