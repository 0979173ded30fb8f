// Renews one lease on a thread of its own, until it is released or lost.
//
//   held -> released   by stop()
//   held -> lost       if the voters don't answer in time, or the key has another value
//
// Internal to store/.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "store/keyspace.h"
#include "store/leases/boot_clock.h"
#include "store/leases/terms.h"

namespace syncline {

class LeaseHolder {
 public:
  enum class State { held, released, lost };

  LeaseHolder(Keyspace keyspace, std::string key, std::uint64_t fence, HeldTerm term, LeaseClock clock);

  // Starts the thread, which keeps `self` alive.
  static void start(const std::shared_ptr<LeaseHolder>& self);
  // Ends the thread and frees the key. On the thread itself, lets it end later.
  void stop();
  // Like stop(), but leaves the key as it is.
  void stop_renewing();

  const std::string& key() const { return key_; }
  std::uint64_t fence() const { return fence_; }
  bool valid() const;
  std::chrono::milliseconds valid_for() const;
  void on_lost(std::function<void()> notify);

 private:
  void run();
  bool wait_until(std::chrono::milliseconds time);
  Result<void> renew();
  void lose();

  Keyspace keyspace_;
  const std::string key_;
  const std::uint64_t fence_;
  const LeaseClock clock_;
  const std::chrono::milliseconds patience_;  // How long to wait for one answer of the voters.

  mutable std::mutex mutex_;  // Guards the fields below.
  std::condition_variable changed_;
  State state_ = State::held;
  HeldTerm term_;
  std::function<void()> notify_;

  std::thread thread_;
};

}  // namespace syncline
