// A lock that starves no thread, and that its holder can lend to readers.
//
// A free lock goes to any thread that asks, which keeps a busy thread fast. A waiting thread that has lost
// that race and has waited for a while gets the lock handed over.
//
// Internal to store/.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <memory>
#include <mutex>

#include "absl/functional/function_ref.h"
#include "store/access/shared_readers.h"
#include "store/system/machine.h"
#include "store/system/thread.h"

namespace syncline {

class FairLock {
 public:
  // A read may pause for reads of a lower rank, which are then its *guests*. So a function of the app never
  // begins in the middle of another one, which might hold a mutex that both need.
  enum class Rank {
    brief,       // Runs only our code, and ends soon.
    of_app,      // May run a function of the app.
    of_library,  // Runs only our code, for any time.
  };
  // How a reader has got the lock.
  enum class Turn { at_once, after_waiting, borrowed, as_guest };

  // Holds the lock, or borrows it. Its thread may only read what a lender keeps consistent. Shared readers go
  // on meanwhile.
  class Reading {
   public:
    // Without `may_borrow`, never interrupts a writer.
    explicit Reading(FairLock& lock, bool may_borrow = true, Rank rank = Rank::of_app)
        : lock_(lock), turn_(lock.try_lock() ? Turn::at_once : lock.wait_for_turn(may_borrow, rank)) {}
    ~Reading() { turn_ < Turn::borrowed ? lock_.unlock() : lock_.give_back(turn_); }
    Reading(const Reading&) = delete;
    Reading& operator=(const Reading&) = delete;

    Turn turn() const { return turn_; }

   private:
    FairLock& lock_;
    Turn turn_;
  };

  // While this exists, pause() lets readers in. The holder makes it.
  class Pausing {
   public:
    explicit Pausing(FairLock& lock) : lock_(lock) { lock_.steps_to_pause_ = steps_between_pauses; }
    ~Pausing() { lock_.steps_to_pause_ = 0; }
    Pausing(const Pausing&) = delete;
    Pausing& operator=(const Pausing&) = delete;

   private:
    FairLock& lock_;
  };

  void lock() {
    if (!try_lock()) wait_for_turn(false, Rank::of_library);
    if (os::has_threads) shared_readers_.exclude();
  }
  void unlock() {
    unsigned expected = locked;
    if (os::is_only_thread()) {
      state_.store(0, std::memory_order_relaxed);
    } else if (!state_.compare_exchange_strong(expected, 0, std::memory_order_release)) {
      pass_on();
    }
  }

  // ---- for the holder ----
  // Runs `work` without the lock.
  void leave_for(absl::FunctionRef<void()> work);
  // Runs `work` while readers borrow the lock, one at a time. All other threads keep waiting.
  void lend_for(absl::FunctionRef<void()> work);
  // Marks a step of a long piece of work. Under a Pausing, lends the lock to the waiting readers, at most
  // once in a millisecond.
  void pause() {
    if (steps_to_pause_ != 0 && --steps_to_pause_ == 0) let_readers_in();
  }

  // ---- for a Reading ----
  // Returns whether a read of a lower rank waits.
  bool has_guests(Rank host) const {
    return waiting_[0].load(std::memory_order_relaxed) > 0 ||
           (host == Rank::of_library && waiting_[1].load(std::memory_order_relaxed) > 0);
  }
  // Lets the reads of a lower rank that wait now have the lock, one at a time. They pass waiting writers.
  void let_guests_in(Rank host);

  SharedReaders& shared_readers() { return shared_readers_; }
  // Returns how many threads wait for the lock.
  std::size_t waiting() const;

 private:
  struct Waiter;

  static constexpr unsigned locked = 1;
  static constexpr unsigned must_wake = 2;  // unlock() must look at the queue.
  static constexpr std::size_t steps_between_pauses = 64;

  bool try_lock() {
    if (!os::is_only_thread()) return (state_.fetch_or(locked, std::memory_order_acquire) & locked) == 0;
    state_.store(locked, std::memory_order_relaxed);
    return true;
  }
  Turn wait_for_turn(bool may_borrow, Rank rank);
  bool take_or_mark();
  void pass_on();
  void let_readers_in();
  void lend_to_next();
  void give_back(Turn turn);
  void take_back(std::unique_lock<std::mutex>& guard);

  SharedReaders shared_readers_;
  std::atomic<unsigned> state_ = 0;
  std::array<std::atomic<unsigned>, 3> waiting_{};  // How many threads of each rank wait.

  // ---- guarded by the lock itself ----
  std::size_t steps_to_pause_ = 0;  // Zero without a Pausing, and during a loan.
  std::chrono::steady_clock::time_point paused_at_;

  mutable std::mutex guard_;  // Guards everything below.
  std::deque<std::shared_ptr<Waiter>> queue_;
  std::size_t loans_left_ = 0;  // How many more readers may borrow the lock.
  bool is_borrowed_ = false;
  std::size_t guests_ = 0;            // A guest may have a guest, too.
  std::condition_variable returned_;  // A guest has left, or no reader has the lock any more.
};

}  // namespace syncline
