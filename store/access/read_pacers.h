// The two ways in which a read of a keyspace gets along with others; see docs/internals/commits.md.
//
// Internal to store/.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>

#include "store/access/read_access.h"
#include "store/reader.h"

namespace syncline {

// A read that visits more leaves than this isn't brief.
inline constexpr std::size_t brief_steps_max = 1'024;

// A read without the lock, of a keyspace in memory. It gives up if it gets long, or would change a cache.
class SharedRead final : public detail::ReadPacer {
 public:
  static bool is_worth_trying(ReplicaGate& gate) {
    return gate.mutex_.base().shared_readers().are_admitted();
  }

  // The gate must not be barred.
  explicit SharedRead(ReplicaGate& gate)
      : entry_(gate.mutex_.base().shared_readers()),
        engine_(entry_.is_admitted() ? gate.engine_.get() : nullptr) {}

  // Returns null if the read needs the lock.
  const Engine* engine() const { return engine_; }

 private:
  bool step(std::size_t leaves) override { return (steps_ += leaves) <= brief_steps_max; }
  bool pause() override { return false; }
  bool may_change(Cache /*cache*/) override {
    steps_ = brief_steps_max;
    return false;
  }

  SharedReaders::Entry entry_;
  const Engine* engine_;
  std::size_t steps_ = 0;
};

// A read under the lock. It pauses for guests, but works for at least half of the time. A brief guest gives
// up if it gets long.
class LockedRead final : public detail::ReadPacer {
 public:
  // The replica must be open, and `access` must have taken the lock with this rank.
  LockedRead(ReadAccess& access, FairLock::Rank rank);

  bool has_given_up() const { return rank_ == FairLock::Rank::brief && steps_ > brief_steps_max; }

 private:
  using Clock = std::chrono::steady_clock;

  bool step(std::size_t leaves) override;
  bool pause() override;
  bool may_change(Cache cache) override;
  void admit_shared_readers();

  ReadAccess& access_;
  FairLock& lock_;
  FairLock::Rank rank_;
  std::size_t steps_ = 0;
  std::optional<Clock::time_point> pause_at_;  // Empty until a guest waits.
};

}  // namespace syncline
