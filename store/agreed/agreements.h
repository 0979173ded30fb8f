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

#include "store/access/replica_mutex.h"
#include "sync/agreed/council.h"

namespace syncline {

struct OutsideOrder;  // store/agreed/ordering.h

struct Agreements {
  std::unique_ptr<Council> council;     // Lives as long as the engine.
  std::atomic<std::size_t> askers = 0;  // Threads that want the lock to ask the voters. Not guarded by it.
  std::map<std::string, std::shared_ptr<OutsideOrder>, std::less<>> outside;  // By keyspace.

  // Returns null if this replica doesn't use one for the keyspace.
  std::shared_ptr<OutsideOrder> find_outside(std::string_view keyspace) const {
    const auto found = outside.find(keyspace);
    return found == outside.end() ? nullptr : found->second;
  }

  // Forgets what this run knows about a keyspace that was dropped.
  void forget(std::string_view keyspace) {
    council->forget(keyspace);
    undecided_.erase(std::string(keyspace));
  }
  // Notes that a call has waited in vain for the voters.
  void note_undecided(const std::string& keyspace, std::chrono::milliseconds now) {
    undecided_[keyspace] = {council->position(keyspace), now};
  }
  // Returns when that last happened, unless something was decided since.
  std::optional<std::chrono::milliseconds> undecided_at(std::string_view keyspace) const {
    const auto found = undecided_.find(keyspace);
    if (found == undecided_.end() || found->second.position != council->position(keyspace))
      return std::nullopt;
    return found->second.time;
  }

  // Waits until notify() finds a new decision. Releases the lock meanwhile. Returns false if `deadline` came
  // first.
  bool wait_for_decision(ReplicaMutex::Lock& lock, std::chrono::steady_clock::time_point deadline) {
    return decided_.wait_or_give_up(lock, deadline);
  }
  // Wakes the threads that wait for a decision, if there was one or if the replica was closed. So other
  // changes don't wake them. Call it under the lock.
  void notify() {
    const std::uint64_t count = council ? council->decisions() : ~std::uint64_t{0};
    if (std::exchange(seen_, count) != count) decided_.notify_all();
  }

 private:
  struct Undecided {
    std::uint64_t position = 0;
    std::chrono::milliseconds time{0};
  };

  std::map<std::string, Undecided, std::less<>> undecided_;  // By keyspace.
  ReplicaSignal decided_;
  std::uint64_t seen_ = 0;
};

}  // namespace syncline
