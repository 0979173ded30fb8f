// Renews one lease on a thread of its own, until it is released or lost.
//
//   held -> released   by stop()
//   held -> lost       if the voters don't answer in time, the key has another value, or the replica closes
//
// Internal to store/.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "store/agreed/leases/boot_clock.h"
#include "store/agreed/leases/lease_terms.h"
#include "store/core/dependents/callback_gate.h"
#include "store/core/dependents/dependent.h"
#include "store/keyspace.h"
#include "store/lease.h"

namespace syncline {

class LeaseHolder final : public Dependent {
 public:
  enum class State { held, released, lost };

  LeaseHolder(const SharedReplica& its_replica, Keyspace keyspace, std::string key, std::uint64_t fence,
              HeldTerm term, LeaseClock clock);

  // Like Lease::on_lost(), but never waits for the executor.
  static void on_lost_promptly(Lease& lease, std::function<void()> notify);
  // Makes stop() leave the key as it is. Otherwise it frees the key.
  void keep_key() { keeps_key_ = true; }

  const std::string& key() const { return key_; }
  std::uint64_t fence() const { return fence_; }
  bool valid() const;
  std::chrono::milliseconds valid_for() const;
  void on_lost(std::function<void()> notify);

 private:
  Result<void> start() override;
  void shut_down() override;
  void mute() override { gate_->mute(); }
  void handle_close() override;

  void when_lost(std::function<void()> notify);
  void run();
  bool wait_until(std::chrono::milliseconds time);
  Result<void> renew();
  void lose();

  Keyspace keyspace_;
  const std::string key_;
  const std::uint64_t fence_;
  const LeaseClock clock_;
  const std::chrono::milliseconds patience_;  // How long to wait for one answer of the voters.
  const std::shared_ptr<CallbackGate> gate_ = std::make_shared<CallbackGate>(replica());
  std::atomic<bool> keeps_key_ = false;

  mutable std::mutex mutex_;  // Guards the fields below.
  std::condition_variable changed_;
  State state_ = State::held;
  HeldTerm term_;
  std::function<void()> notify_;

  os::Thread thread_;
};

}  // namespace syncline
