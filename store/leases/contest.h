// Waits until a key is free and takes it; see Keyspace::hold().
//
// Internal to store/.
#pragma once

#include <chrono>
#include <string>
#include <utility>

#include "crdt/error.h"
#include "crdt/value.h"
#include "store/keyspace.h"
#include "store/lease.h"
#include "store/leases/boot_clock.h"
#include "store/leases/terms.h"

namespace syncline {

// Fails with `invalid_argument` if the keyspace can't have a lease with this ttl.
Result<void> check_lease(const Keyspace& keyspace, std::chrono::milliseconds ttl);

class LeaseContest {
 public:
  LeaseContest(Keyspace keyspace, std::string key, Value value, std::chrono::milliseconds ttl,
               LeaseClock clock = boot_time)
      : keyspace_(std::move(keyspace)),
        key_(std::move(key)),
        value_(std::move(value)),
        ttl_(ttl),
        clock_(std::move(clock)) {}

  // Does what Keyspace::hold() says, and fails like it.
  Result<Lease> win(std::chrono::milliseconds timeout);

  // Return and replace since when the lease wasn't renewed. A later contest for the key can go on from there.
  const SeenTerm& seen() const { return seen_; }
  void continue_from(const SeenTerm& seen) { seen_ = seen; }

  // ---- the two steps of win() ----
  // Waits until the key seems to be free. After a `timeout`, the next call goes on: it remembers since when
  // the lease wasn't renewed.
  Result<void> wait_until_free(std::chrono::milliseconds timeout);
  // Asks the voters once. Fails like agree(), and with `aborted` if the key isn't free any more.
  Result<Lease> take(std::chrono::milliseconds timeout);

 private:
  Keyspace keyspace_;
  std::string key_;
  Value value_;
  std::chrono::milliseconds ttl_;
  LeaseClock clock_;
  SeenTerm seen_;
};

}  // namespace syncline
