// The file of --rules as the daemon read it last, for its reports. Any thread may call it.
#pragma once

#include <memory>
#include <mutex>
#include <vector>

#include "service/options/service_options.h"
#include "service/status/findings.h"
#include "store/core/json/json.h"
#include "store/grants/rules_admin.h"

namespace syncline::service {

class RulesInUse {
 public:
  using File = std::shared_ptr<const RulesFile>;

  // Both arguments must outlive it.
  RulesInUse(Replica& replica, const ServiceOptions& options) : replica_(replica), options_(options) {}

  // Reads the file, and changes nothing. Returns null if there is none.
  Result<File> read() const;
  // Notes that devices and callers now meet this result of read(), and tells the other hubs.
  void use(const File& file);

  std::vector<RulesAdmin::OtherHub> differing_hubs() const;
  // `knows_writers` says whether the daemon asks devices or callers for their names.
  void diagnose(bool knows_writers, std::vector<Remark>& found) const;
  // Returns the member "rules" of the status, or null if no keyspace has rules for its keys.
  Json status() const;

 private:
  Replica& replica_;
  const ServiceOptions& options_;
  mutable std::mutex mutex_;  // Guards the files.
  File first_;                // Expiry follows this one.
  File last_;
};

}  // namespace syncline::service
