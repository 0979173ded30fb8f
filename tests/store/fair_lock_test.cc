// The lock of a replica: it excludes, starves no thread, and can be lent to readers.
#include "store/access/fair_lock.h"

#include <gtest/gtest.h>

#include <atomic>
#include <cstddef>
#include <mutex>
#include <thread>
#include <vector>

namespace syncline::fair_lock_test {
namespace {

void await_waiters(const FairLock& lock, std::size_t count) {
  while (lock.waiting() < count) std::this_thread::yield();
}

TEST(FairLock, OneThreadAtATimeHoldsOrBorrowsIt) {
  FairLock lock;
  int count = 0;
  std::vector<std::thread> threads;
  for (int i = 0; i < 3; ++i) {
    threads.emplace_back([&] {
      for (int round = 0; round < 2'000; ++round) {
        const std::lock_guard held(lock);
        ++count;
        if (round % 16 == 0) lock.lend_for([] { std::this_thread::yield(); });
      }
    });
    threads.emplace_back([&] {
      for (int round = 0; round < 2'000; ++round) {
        const FairLock::Reading reading(lock);
        ++count;
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(count, 12'000);
}

TEST(FairLock, AThreadThatTakesItAgainAtOnceStarvesNoOther) {
  FairLock lock;
  bool got_in = false;
  lock.lock();
  std::thread other([&] {
    const std::lock_guard held(lock);
    got_in = true;
  });
  await_waiters(lock, 1);
  while (!got_in) {
    lock.unlock();
    lock.lock();
    std::this_thread::yield();  // The other thread finds the lock taken again.
  }
  lock.unlock();
  other.join();
  EXPECT_EQ(lock.waiting(), 0U);
}

TEST(FairLock, ALoanLetsInReadersButNoWriter) {
  FairLock lock;
  std::atomic<bool> has_written = false;
  lock.lock();
  std::thread writer([&] {
    const std::lock_guard held(lock);
    has_written = true;
  });
  await_waiters(lock, 1);
  std::thread early([&] { const FairLock::Reading reading(lock); });
  await_waiters(lock, 2);
  lock.lend_for([&] {
    early.join();
    std::thread([&] { const FairLock::Reading reading(lock); }).join();
  });
  EXPECT_FALSE(has_written);
  lock.unlock();
  writer.join();
  EXPECT_TRUE(has_written);
}

TEST(FairLock, APauseLetsInReadersOnlyWhereTheHolderAllowsIt) {
  FairLock lock;
  bool has_read = false;
  const std::lock_guard held(lock);
  std::thread reader([&] {
    const FairLock::Reading reading(lock);
    has_read = true;
  });
  await_waiters(lock, 1);
  for (int step = 0; step < 1'000; ++step) lock.pause();
  EXPECT_FALSE(has_read);
  const FairLock::Pausing pausing(lock);
  for (int step = 0; step < 1'000; ++step) lock.pause();
  EXPECT_TRUE(has_read);
  reader.join();
}

TEST(FairLock, AReaderThatCameInAsAGuestLeavesNoLoanOpen) {
  using Rank = FairLock::Rank;
  FairLock lock;
  std::unique_lock held(lock);
  std::thread host([&] {
    const FairLock::Reading reading(lock, true, Rank::of_app);
    lock.let_guests_in(Rank::of_app);
  });
  await_waiters(lock, 1);
  std::thread guest([&] {
    const FairLock::Reading reading(lock, true, Rank::brief);
    EXPECT_EQ(reading.turn(), FairLock::Turn::as_guest);
  });
  await_waiters(lock, 2);
  {
    const FairLock::Pausing pausing(lock);
    while (lock.waiting() > 0) lock.pause();
  }
  host.join();
  guest.join();

  std::atomic<bool> has_read = false;
  std::thread later([&] {
    const FairLock::Reading reading(lock);
    has_read = true;
  });
  while (!has_read && lock.waiting() == 0) std::this_thread::yield();
  EXPECT_FALSE(has_read) << "the writer doesn't pause now";
  held.unlock();
  later.join();
}

}  // namespace
}  // namespace syncline::fair_lock_test
