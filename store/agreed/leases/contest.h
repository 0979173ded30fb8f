// Waits until a key is free and takes it; see Keyspace::hold().
//
// Internal to store/.
#pragma once

#include <chrono>
#include <string>
#include <utility>

#include "crdt/error.h"
#include "crdt/value.h"
#include "store/agreed/leases/boot_clock.h"
#include "store/agreed/leases/lease_terms.h"
#include "store/keyspace.h"
#include "store/lease.h"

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

  // ---- the parts of these steps, for a caller that doesn't block ----
  // How long to wait before asking again while no voter can be asked.
  static constexpr std::chrono::milliseconds no_peer_rest{100};
  bool is_free(Reader& reader);
  // Returns how long the key stays held if no renewal comes.
  std::chrono::milliseconds time_held() const { return seen_.end() - clock_(); }
  Error held_error() const;
  // Returns the timeout for one request. With too little, the key may be taken for a caller that has given
  // up.
  std::chrono::milliseconds patience(std::chrono::milliseconds left) const;
  // Writes the request, or aborts. It may run again; the last request is the one that takes effect.
  void claim(Update& tx);
  // Returns the lease after the voters have decided that request.
  Result<Lease> begin_lease();

 private:
  Keyspace keyspace_;
  std::string key_;
  Value value_;
  std::chrono::milliseconds ttl_;
  LeaseClock clock_;
  SeenTerm seen_;
  std::chrono::milliseconds claimed_at_{0};
};

}  // namespace syncline
