// What each bridge has while it runs: its life, its thread and its trouble.
//
// Internal to bridges/.
#pragma once

#include <optional>

#include "bridges/openssl_at_exit.h"
#include "bridges/trouble.h"
#include "store/core/dependents/dependent.h"
#include "store/system/job_thread.h"

namespace syncline::bridges {

class SYNCLINE_EXPORT RunningBridge : public Dependent {
 public:
  // Returns why a bridge has ended, or doesn't work at present. `bridge` may be null.
  static std::optional<Error> error_of(const RunningBridge* bridge) {
    if (auto why = ended(bridge)) return why;
    return bridge->trouble_.error();
  }
  std::uint64_t failures() const { return trouble_.count(); }

 protected:
  explicit RunningBridge(const SharedReplica& its_replica) : Dependent(its_replica, "the bridge") {}

  os::JobThread& worker() { return worker_; }
  const os::JobThread& worker() const { return worker_; }
  Trouble& trouble() { return trouble_; }

  Result<void> start() override {
    return worker_.start("sl-bridge", [this, kept = shared_from_this()] { run(); });
  }
  void shut_down() override { worker_.stop(); }

 private:
  // Does the work on the bridge's thread, until the worker stops.
  virtual void run() = 0;

  Trouble trouble_{*replica()};
  os::JobThread worker_;
};

}  // namespace syncline::bridges
