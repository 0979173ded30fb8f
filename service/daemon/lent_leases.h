// Leases that the daemon holds for its callers, while they renew them. Any thread may call it.
#pragma once

#include <chrono>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "store/lease.h"

namespace syncline::service {

class LentLeases {
 public:
  using Milliseconds = std::chrono::milliseconds;
  static constexpr std::size_t count_max = 1'024;  // Each lease has a thread.

  struct Grant {
    std::string id;  // Random, so that only its caller knows it.
    std::uint64_t fence = 0;
    Milliseconds valid{0};  // From now on.
  };

  std::size_t size() const;
  Grant add(std::string keyspace, Lease lease, Milliseconds ttl, Milliseconds now);
  // Returns the keyspace of a lease, or nothing if the lease is unknown.
  std::optional<std::string> keyspace_of(const std::string& id) const;
  // Keeps the lease for another `ttl`. Returns nothing if it is unknown or lost.
  std::optional<Grant> renew(const std::string& id, Milliseconds now);
  // These two return leases that the daemon no longer keeps. Destroying them waits for the voters.
  std::optional<Lease> take(const std::string& id);
  std::vector<Lease> take_expired(Milliseconds now);
  bool has_expired(Milliseconds now) const;
  // Lets all leases run out. The daemon must not release them when it stops, because callers still trust
  // them.
  void abandon();

 private:
  struct Lent {
    Lease lease;
    Milliseconds ttl, until;
    std::string keyspace;
  };

  mutable std::mutex mutex_;
  std::map<std::string, Lent> lent_;
};

}  // namespace syncline::service
