// The sums of a replica's gathered counters, by keyspace and key.
//
// Internal to store/. It has a lock of its own, so that an add seldom waits for the replica's.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "store/core/async/gathered_sum.h"
#include "store/core/keyspaces/updater.h"

namespace syncline {

class GatheredAdds {
 public:
  using Millis = std::chrono::milliseconds;
  using Sum = std::shared_ptr<GatheredSum>;
  // From so many sums on, a keyspace forgets those that neither wait nor have a handle.
  static constexpr std::size_t idle_sums_max = 16'384;

  GatheredAdds(Timekeeper& keeper, Updater& updater, Committer& committer, Companions& companions,
               ReplicaLog& log)
      : keeper_(keeper), updater_(updater), committer_(committer), companions_(companions), log_(log) {}

  Sum sum_of(KeyspaceSlot& slot, std::string_view key);
  // Adds to a sum that is writable and has a total, and returns that total. Otherwise does nothing. An amount
  // of 0 needs only the total.
  std::optional<std::int64_t> try_add(const KeyspaceSlot& slot, std::string_view key, std::int64_t amount,
                                      Millis window);
  // Makes write() due within `window`, after GatheredSum::add(). Fails after close().
  Result<void> list(const Sum& sum, Millis window);
  // Writes all sums, as one change for each keyspace. After a failure, the next flush of their keyspace
  // fails. Call it without the replica's lock.
  void write(const std::shared_ptr<Turns>& turns);
  // Returns whether a sum of this keyspace waits. Without any sum, it takes no lock.
  bool has_sum_in(const KeyspaceSlot& slot) { return has_sums_ && lists(slot); }
  // Fails if a sum was lost since the last call.
  Result<void> take_loss();
  // Like write(), for the last time.
  void close(const std::shared_ptr<Turns>& turns);

  // ---- under the replica's lock ----
  // Returns the counter's total with what waits. The sum then has it until another change writes the key.
  // Unless `amount` is 0, first rehearses its add, and fails as that update would.
  Result<std::int64_t> read(ReplicaLock& lock, GatheredSum& sum, std::int64_t amount);
  // Returns when write() is due.
  Millis due();
  // Returns whether that time has come. Then call write().
  bool take_due();

 private:
  struct Table;
  class Listener;
  struct Taken {
    Sum sum;
    std::int64_t amount;
  };

  bool lists(const KeyspaceSlot& slot);
  Table* find_table(std::string_view keyspace) const;
  void list(std::unique_lock<std::mutex>& lock, Table& table, const Sum& sum, Millis window);
  std::vector<std::vector<Taken>> take_all();
  void write_change(ReplicaLock& lock, std::span<Taken> sums);
  void note_lost(Taken& taken, const Error& why);

  Timekeeper& keeper_;
  Updater& updater_;
  Committer& committer_;
  Companions& companions_;
  ReplicaLog& log_;

  // The replica's lock guards these two.
  std::shared_ptr<Listener> listener_;  // Null before the first read(), so that other writes pay nothing.
  bool is_writing_ = false;  // The changed leaves are those of a window, which totals have already.

  std::atomic<bool> has_sums_ = false;
  std::mutex mutex_;                                           // Guards the fields below.
  std::map<std::string_view, std::shared_ptr<Table>> tables_;  // By the name of the slot.
  std::vector<Table*> listed_;
  Result<void> loss_;
  // The shortest window that has begun since due(). The app's clock may only be read under the replica's
  // lock.
  Millis new_window_ = Timekeeper::never;
  Millis due_ = Timekeeper::never;
  // The timer ends within this time. It outlasts an early write, so that the next add needn't wake a thread.
  Millis timer_window_ = Timekeeper::never;
  bool is_closed_ = false;
};

}  // namespace syncline
