// The sums of a replica's GatheredCounters that wait to be written.
//
// Internal to store/. It has a lock of its own, so that an add never waits for the replica's.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "store/keyspaces/updater.h"

namespace syncline {

// Any thread may call it.
class GatheredSum {
 public:
  GatheredSum(KeyspaceSlot& slot, std::string_view key, std::chrono::milliseconds window)
      : slot_(slot), key_(key), window_(window) {}

  KeyspaceSlot& slot() const { return slot_; }
  const std::string& key() const { return key_; }
  std::chrono::milliseconds window() const { return window_; }

  // Returns whether the last write has succeeded. Only then may adds be gathered.
  bool is_writable() const { return is_writable_.load(std::memory_order_relaxed); }
  void note_write(bool has_succeeded) { is_writable_ = has_succeeded; }

  // Returns whether the sum is on the list. If so, a later take() gets this amount.
  bool add(std::int64_t amount) {
    amount_ += amount;
    return is_listed_;
  }
  // Returns false if it was on the list before.
  bool note_listed() { return !is_listed_.exchange(true); }
  std::int64_t take() {
    is_listed_ = false;
    return amount_.exchange(0);
  }

 private:
  KeyspaceSlot& slot_;
  const std::string key_;
  const std::chrono::milliseconds window_;
  std::atomic<std::int64_t> amount_ = 0;
  std::atomic<bool> is_listed_ = false;
  std::atomic<bool> is_writable_ = false;
};

class GatheredAdds {
 public:
  GatheredAdds(Timekeeper& keeper, Updater& updater, Committer& committer, ReplicaLog& log)
      : keeper_(keeper), updater_(updater), committer_(committer), log_(log) {}

  // Puts a sum on the list. Fails after close().
  Result<void> add(const std::shared_ptr<GatheredSum>& sum);
  // Writes all sums. After a failure, the next flush of their keyspace fails. Call it without the replica's
  // lock.
  void write(const std::shared_ptr<Turns>& turns);
  // Like write(), for the last time.
  void close(const std::shared_ptr<Turns>& turns);

  // ---- under the replica's lock ----
  // Returns when write() is due.
  std::chrono::milliseconds due();
  // Returns whether that time has come. Then call write().
  bool take_due();

 private:
  using Sums = std::vector<std::shared_ptr<GatheredSum>>;

  Sums take_all();
  void note_lost(GatheredSum& sum, std::int64_t amount, const Error& why);

  Timekeeper& keeper_;
  Updater& updater_;
  Committer& committer_;
  ReplicaLog& log_;

  std::mutex mutex_;  // Guards the fields below.
  Sums listed_;
  // The shortest window that has begun since due(). The app's clock may only be read under the replica's
  // lock.
  std::chrono::milliseconds new_window_ = Timekeeper::never;
  std::chrono::milliseconds due_ = Timekeeper::never;
  // The timer ends within this time. It outlasts an early write, so that the next add needn't wake a thread.
  std::chrono::milliseconds timer_window_ = Timekeeper::never;
  bool is_closed_ = false;
};

}  // namespace syncline
