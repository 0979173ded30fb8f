// Lets threads read without the lock, while its holder changes nothing that they see.
//
// Each reader counts itself in a cache line of its own, so readers don't slow each other down (Dice and
// Kogan, "BRAVO: Biased Locking for Reader-Writer Locks", 2019).
//
// Internal to store/.
#pragma once

#include <array>
#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <mutex>

namespace syncline {

class SharedReaders {
 public:
  static constexpr std::size_t counts_max = 32;  // Threads take them in turn, and further threads share them.

  // Exists while a thread reads. The thread must wait for nothing meanwhile.
  class Entry {
   public:
    explicit Entry(SharedReaders& readers);
    ~Entry();
    Entry(const Entry&) = delete;
    Entry& operator=(const Entry&) = delete;

    bool is_admitted() const { return is_admitted_; }

   private:
    SharedReaders& readers_;
    std::atomic<unsigned>& count_;
    bool is_admitted_ = false;
  };

  // Returns whether an Entry is worth a try.
  bool are_admitted() const { return are_admitted_.load(std::memory_order_relaxed); }

  // ---- for the holder of the lock ----
  void admit() {
    if (!are_admitted()) are_admitted_ = true;
  }
  // Admits no further reader, and waits until all have left.
  void exclude() {
    if (are_admitted()) close_and_wait();
  }

 private:
  struct alignas(64) Count {
    std::atomic<unsigned> readers = 0;
  };

  std::atomic<unsigned>& count_of_this_thread();
  void close_and_wait();

  std::array<Count, counts_max> counts_{};
  std::atomic<bool> are_admitted_ = false;
  std::mutex guard_;
  std::condition_variable left_;
};

}  // namespace syncline
