// An agreed keyspace of the daemon whose order etcd, ZooKeeper or Consul keeps.
#pragma once

#include <memory>

#include "bridges/shared_value.h"
#include "service/bridges/connector.h"
#include "service/bridges/report.h"
#include "store/system/job_thread.h"

namespace syncline::service {

// Asks the order regularly, so that reports know whether it answers. Any thread may call it.
class KeptOrder {
 public:
  // Lets the replica use the order, without waiting for it. Both arguments must outlive this object.
  KeptOrder(Replica& replica, const BridgeSettings& bridge);

  const BridgeSettings& bridge() const { return bridge_; }
  // See Replica::found().
  Result<void> found(std::chrono::milliseconds timeout);
  // Reads the credentials again.
  void reload() { worker_.wake(); }
  BridgeReport report() const { return report_.get(); }
  void stop() { worker_.stop(); }

 private:
  class Relay;

  void run();
  Result<void> follow();
  void trim_if_due();

  Replica& replica_;
  const BridgeSettings& bridge_;
  const std::shared_ptr<Relay> relay_;
  std::chrono::steady_clock::time_point trimmed_at_;
  bridges::SharedValue<BridgeReport> report_;
  os::JobThread worker_;
};

}  // namespace syncline::service
