// The two ways in which a read of a keyspace gets along with others; see store/core/access/README.md.
//
// Internal to store/.
#pragma once

#include <cstddef>

#include "store/core/access/read_access.h"
#include "store/reader.h"
#include "sync/state/shared_read_mark.h"

namespace syncline {

// A read that visits more leaves than this isn't brief.
inline constexpr std::size_t brief_steps_max = 1'024;

// A read without the lock. It gives up if it gets long, or would change a cache.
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
  SharedReadMark mark_;
  const Engine* engine_;
  std::size_t steps_ = 0;
};

// A read under the lock, which pauses for guests. A brief one gives up if it gets long while threads wait.
class LockedRead final : public detail::ReadPacer {
 public:
  // The replica must be open, and `access` must have taken the lock with these claims.
  LockedRead(ReadAccess& access, FairLock::Claims claims);

  bool has_given_up() const { return is_brief_ && steps_ > brief_steps_max; }
  bool is_guest() const { return reading_.is_guest(); }
  // Lets reads without the lock begin, until a thread takes the lock to change something that they use.
  void admit_shared_readers() { access_.gate_.mutex_.base().shared_readers().admit(); }

 private:
  bool step(std::size_t leaves) override;
  bool pause() override;
  bool may_change(Cache cache) override;
  void share_memory();

  ReadAccess& access_;
  FairLock::Reading& reading_;
  bool is_brief_;
  std::size_t steps_ = 0;
};

}  // namespace syncline
