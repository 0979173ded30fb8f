// Frees keys whose holders died, so that a service disappears from the keyspace even if no other replica
// wants its key. Each LeaseHolder does this for all keys of its keyspace.
//
// Internal to store/.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "store/agreed/leases/boot_clock.h"
#include "store/agreed/leases/lease_terms.h"
#include "store/keyspace.h"

namespace syncline {

class ExpiredLeases {
 public:
  explicit ExpiredLeases(LeaseClock clock) : clock_(std::move(clock)) {}

  // Frees the keys that haven't been renewed since an earlier call, if their time is over. Waits for the
  // voters only if there are any. On failure, the next call tries again. O(leases of the keyspace).
  void free(Keyspace& keyspace, std::chrono::milliseconds timeout);

 private:
  LeaseClock clock_;
  std::map<std::string, SeenTerm, std::less<>> seen_;
};

}  // namespace syncline
