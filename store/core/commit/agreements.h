// This replica's part in agreed keyspaces; see sync/agreed/council.h.
//
// Internal to store/.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "store/core/access/replica_gate.h"
#include "sync/agreed/council.h"

namespace syncline {

struct OutsideOrder;  // store/agreed/ordering.h

class Agreements {
 public:
  void open(const WriteAccess& access) { council_ = std::make_unique<Council>(access.engine()); }
  // Ends all waits for decisions. Call it before the engine goes.
  void close() {
    council_.reset();
    notify();
  }
  // The council works on the engine, so it needs an access, too.
  Council& council(const WriteAccess& access) const {
    SYNCLINE_ASSERT(access.is_current());
    return *council_;
  }

  // Notes that a thread wants the lock to ask the voters. Call it without the lock.
  void announce_request() { ++askers_; }
  // Notes that this thread has the lock. Returns whether it is the last one that wanted it.
  bool begin_request() { return --askers_ == 0; }

  void use_outside(std::string_view keyspace, std::shared_ptr<OutsideOrder> order) {
    outside_.insert_or_assign(std::string(keyspace), std::move(order));
  }

  // Returns null if this replica doesn't use one for the keyspace.
  std::shared_ptr<OutsideOrder> find_outside(std::string_view keyspace) const {
    const auto found = outside_.find(keyspace);
    return found == outside_.end() ? nullptr : found->second;
  }

  // Forgets what this run knows about a keyspace that was dropped.
  void forget(const WriteAccess& access, std::string_view keyspace) {
    council(access).forget(keyspace);
    undecided_.erase(std::string(keyspace));
  }
  // Notes that a call has waited in vain for the voters.
  void note_undecided(const WriteAccess& access, const std::string& keyspace) {
    undecided_[keyspace] = {council(access).position(keyspace), access.now().monotonic};
  }
  // Returns when that last happened, unless something was decided since.
  std::optional<std::chrono::milliseconds> undecided_at(const WriteAccess& access,
                                                        std::string_view keyspace) const {
    const auto found = undecided_.find(keyspace);
    if (found == undecided_.end() || found->second.position != council(access).position(keyspace))
      return std::nullopt;
    return found->second.time;
  }

  // Waits until notify() finds a new decision. Releases the lock meanwhile. Returns false if `deadline` came
  // first.
  bool wait_for_decision(ReplicaLock& lock, std::chrono::steady_clock::time_point deadline) {
    return decided_.wait_or_give_up(lock.to_release(), deadline);
  }
  // Wakes the threads that wait for a decision, if there was one or if the replica was closed. So other
  // changes don't wake them. Call it under the lock.
  void notify() {
    const std::uint64_t count = council_ ? council_->decisions() : ~std::uint64_t{0};
    if (std::exchange(seen_, count) != count) decided_.notify_all();
  }

 private:
  struct Undecided {
    std::uint64_t position = 0;
    std::chrono::milliseconds time{0};
  };

  std::unique_ptr<Council> council_;                                           // Lives as long as the engine.
  std::atomic<std::size_t> askers_ = 0;                                        // Not guarded by the lock.
  std::map<std::string, std::shared_ptr<OutsideOrder>, std::less<>> outside_;  // By keyspace.
  std::map<std::string, Undecided, std::less<>> undecided_;                    // By keyspace.
  ReplicaSignal decided_;
  std::uint64_t seen_ = 0;
};

}  // namespace syncline
