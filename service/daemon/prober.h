// Gathers a daemon's evidence in the background. A probe that fails or hangs leaves none.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "service/daemon/evidence.h"
#include "service/http/workers.h"

namespace syncline::service {

struct Daemon;

class Prober {
 public:
  Prober(Daemon& daemon, std::chrono::milliseconds now)
      : daemon_(daemon), evidence_(now), grants_due_(now + std::chrono::minutes(1)) {}

  // Call it once a second, on one thread. Any thread may call the other functions.
  void tick();
  void stop() { worker_.stop(); }

  const Evidence& evidence() const { return evidence_; }

 private:
  std::chrono::milliseconds now() const;
  void probe_peers();
  void probe_bridges();
  // These run on the worker.
  void probe_store();
  void probe_files();
  void probe_grants();

  Daemon& daemon_;
  Evidence evidence_;
  std::optional<std::chrono::milliseconds> looked_at_;  // When the replica had last looked at its peers.
  std::chrono::milliseconds others_due_{0};
  std::chrono::milliseconds grants_due_;
  std::uint64_t scrubs_ = 0;
  Workers worker_{1, 1};
};

}  // namespace syncline::service
