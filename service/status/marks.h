// Keeps the waits of callers who ask again and again whether this replica is in sync. Any thread may call it.
#pragma once

#include <cstddef>
#include <list>
#include <memory>
#include <mutex>
#include <string>

#include "store/health/health_admin.h"

namespace syncline::service {

class Marks {
 public:
  static constexpr std::size_t id_bytes_max = 64;
  // A further mark displaces the one that was asked about longest ago. That one then begins again.
  static constexpr std::size_t count_max = 32;

  // The first call with an id begins a SyncPoint with this scope, which is strict if there is `unsent`. Later
  // ones only renew its terms. Fails like HealthAdmin::check().
  Result<void> check(const std::string& id, const Replica& replica, SyncScope scope,
                     std::shared_ptr<UnsentWork> unsent);

 private:
  struct Mark {
    std::string id;
    SyncPoint point;
    std::shared_ptr<UnsentWork> unsent;
  };

  std::mutex mutex_;
  std::list<Mark> marks_;  // The one that was asked about last is at the end.
};

}  // namespace syncline::service
