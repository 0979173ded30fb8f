// The sums of a replica's GatheredCounters that wait to be written.
//
// Internal to store/. It has a lock of its own, so that an add never waits for the replica's.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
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

  // ---- under the replica's lock ----
  void note_loss(const Error& why) { loss_ = why; }
  std::optional<Error> take_loss() { return std::exchange(loss_, std::nullopt); }

 private:
  KeyspaceSlot& slot_;
  const std::string key_;
  const std::chrono::milliseconds window_;
  std::atomic<std::int64_t> amount_ = 0;
  std::atomic<bool> is_listed_ = false;
  std::atomic<bool> is_writable_ = false;
  std::optional<Error> loss_;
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
  // Returns whether a sum of this keyspace waits. Without any sum, it takes no lock.
  bool has_sum_in(const KeyspaceSlot& slot) { return has_sums_ && lists(slot); }
  // Fails if a sum was lost since the last call.
  Result<void> take_loss();
  // Like write(), for the last time.
  void close(const std::shared_ptr<Turns>& turns);

  // ---- under the replica's lock ----
  // Returns when write() is due.
  std::chrono::milliseconds due();
  // Returns whether that time has come. Then call write().
  bool take_due();

 private:
  using Sums = std::vector<std::shared_ptr<GatheredSum>>;

  bool lists(const KeyspaceSlot& slot);
  Sums take_all();
  void note_lost(GatheredSum& sum, std::int64_t amount, const Error& why);

  Timekeeper& keeper_;
  Updater& updater_;
  Committer& committer_;
  ReplicaLog& log_;

  std::atomic<bool> has_sums_ = false;
  std::mutex mutex_;  // Guards the fields below.
  Sums listed_;
  Result<void> loss_;
  // The shortest window that has begun since due(). The app's clock may only be read under the replica's
  // lock.
  std::chrono::milliseconds new_window_ = Timekeeper::never;
  std::chrono::milliseconds due_ = Timekeeper::never;
  // The timer ends within this time. It outlasts an early write, so that the next add needn't wake a thread.
  std::chrono::milliseconds timer_window_ = Timekeeper::never;
  bool is_closed_ = false;
};

}  // namespace syncline
