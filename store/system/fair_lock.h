// A lock that starves no thread, and whose holder can pause for readers; see store/core/access/README.md.
//
// A free lock goes to any thread that asks, which keeps a busy thread fast. A waiting thread that has lost
// that race and has waited for a while gets the lock handed over.
//
// A holder that pauses is a *host*, and the reads that get the lock meanwhile are its *guests*.
// - Who may enter: a read that has no claim in common with the paused work.
// - For how long: reads give way for as long as they have kept a host or a writer waiting.
//
// Internal to store/.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>

#include "absl/functional/function_ref.h"
#include "store/system/machine.h"
#include "store/system/shared_readers.h"
#include "store/system/thread.h"

namespace syncline {

class FairLock {
 public:
  using Clock = std::chrono::steady_clock;
  // What a piece of work can't share with another one.
  using Claims = unsigned;
  static constexpr Claims no_claims = 0;
  static constexpr Claims app_function = 1;  // Two functions of the app may need the same mutex.
  static constexpr Claims newest_state = 2;  // It is half changed while a writer pauses.
  static constexpr Claims long_time = 4;     // A long guest would keep a long read from ending.

  // Holds the lock for a read, which may be a guest. Shared readers go on meanwhile.
  class Reading {
   public:
    Reading(FairLock& lock, Claims claims)
        : lock_(lock), claims_(lock.predict(claims)), has_waited_(claims_ >= long_time || !lock.try_lock()) {
      if (has_waited_) claims_ = lock.wait_for_turn(claims_);
      const bool is_timed = os::has_threads && (claims & app_function) != 0 && !os::is_only_thread();
      if (is_timed || lock.waiting() > 0) began_ = Clock::now();
    }
    ~Reading() {
      if (!lock_.try_unlock()) lock_.pass_on(this);
    }
    Reading(const Reading&) = delete;
    Reading& operator=(const Reading&) = delete;

    bool has_waited() const { return has_waited_; }
    bool is_guest() const { return lock_.paused_ != no_claims; }
    // Adds the claim `long_time`. Returns false if a long read couldn't begin now.
    bool prolong();
    // Returns whether guests wait, and this read has worked for long enough to pause().
    bool should_pause() const { return lock_.should_pause(claims_as_host()); }
    void pause() { lock_.pause(claims_as_host()); }

   private:
    friend class FairLock;

    Claims claims_as_host() const { return (claims_ & app_function) | long_time; }

    FairLock& lock_;
    Claims claims_;
    bool has_waited_;
    std::optional<Clock::time_point> began_;  // If it is empty, each thread that waits has come later.
  };

  // While this exists, the writer pauses in step().
  class Pausing {
   public:
    // `claims` is `app_function` or `no_claims`.
    Pausing(FairLock& lock, Claims claims) : lock_(lock) { lock_.writer_claims_ = claims | newest_state; }
    ~Pausing() { lock_.writer_claims_ = no_claims; }
    Pausing(const Pausing&) = delete;
    Pausing& operator=(const Pausing&) = delete;

   private:
    FairLock& lock_;
  };

  void lock() {
    if (!try_lock()) wait_for_turn(writing);
    writes_.store(writes_.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
    if (os::has_threads) shared_readers_.exclude();
  }
  void unlock() {
    if (!try_unlock()) pass_on(nullptr);
  }

  // ---- for a writer ----
  // Runs `work` without the lock. The writer counts as busy meanwhile, so `work` should end soon.
  void leave_for(absl::FunctionRef<void()> work);
  // Runs `work` while guests come and go. Other writers keep waiting.
  void pause_for(absl::FunctionRef<void()> work) { pause(newest_state, work); }
  // Marks a step of a long piece of work, at which the state on disk can be read.
  void step() {
    if (os::has_threads && ++steps_ % steps_between_pauses == 0) pause_if_due();
  }

  SharedReaders& shared_readers() { return shared_readers_; }
  // Returns how many threads sleep until they get the lock.
  std::size_t waiting() const { return waiting_.load(std::memory_order_relaxed); }

 private:
  struct Waiter;
  using Queue = std::deque<std::shared_ptr<Waiter>>;

  static constexpr Claims writing = 8;
  static constexpr Claims resuming = 16;  // A host adds this to the claims that its pause has.
  static constexpr unsigned locked = 1;
  static constexpr unsigned must_wake = 2;  // The holder must call pass_on().
  static constexpr unsigned steps_between_pauses = 64;

  bool try_lock() {
    if (!os::is_only_thread()) return (state_.fetch_or(locked, std::memory_order_acquire) & locked) == 0;
    state_.store(locked, std::memory_order_relaxed);
    return true;
  }
  bool try_unlock() {
    unsigned expected = locked;
    if (!os::is_only_thread()) return state_.compare_exchange_strong(expected, 0, std::memory_order_release);
    state_.store(0, std::memory_order_relaxed);
    return true;
  }
  // Adds `long_time` for a function of the app if one has lately been long.
  Claims predict(Claims claims) {
    const bool is_in_doubt = os::has_threads && (claims & app_function) != 0 && are_functions_long_;
    return is_in_doubt && have_functions_stayed_long() ? claims | long_time : claims;
  }

  Claims wait_for_turn(Claims claims);
  bool take(const Waiter& self, Clock::time_point now);
  void rest(Waiter& self, std::unique_lock<std::mutex>& guard, Clock::time_point now);
  Queue::iterator find_next(Claims paused, Clock::time_point now);
  void pass_on(const Reading* read);

  bool should_pause(Claims claims);
  void pause_if_due();
  void pause(
      Claims claims, absl::FunctionRef<void()> work = [] {});

  void charge(const Reading& read, Clock::time_point now);
  bool have_functions_stayed_long();

  SharedReaders shared_readers_;
  std::atomic<unsigned> state_ = 0;  // Has both bits throughout a pause.
  std::atomic<std::size_t> waiting_ = 0;
  std::atomic<unsigned> writes_ = 0;  // Counts the calls of lock().
  std::atomic<unsigned> writers_away_ = 0;
  std::atomic<bool> are_functions_long_ = false;

  // ---- guarded by the lock itself ----
  Claims writer_claims_ = no_claims;  // Of the Pausing, if there is one.
  unsigned steps_ = 0;
  Clock::time_point next_pause_;

  std::mutex guard_;  // Guards everything below.
  Queue queue_;
  // The claims of all hosts. A guest may be a host, too, and then adds one. Only the holder changes them.
  Claims paused_ = no_claims;
  bool is_vacant_ = false;        // In a pause, no thread has the lock.
  Clock::time_point rest_until_;  // No long read begins before.
  Clock::time_point functions_long_until_;
};

}  // namespace syncline
