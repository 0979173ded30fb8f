// The lock of a replica: it excludes, starves no thread, and pauses for readers. These tests use real
// threads; tests/interleavings searches the orders of their steps.
#include "store/system/fair_lock.h"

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

TEST(FairLock, OneThreadAtATimeHasItAsHolderOrGuest) {
  FairLock lock;
  int count = 0;
  std::vector<std::thread> threads;
  for (int i = 0; i < 3; ++i) {
    threads.emplace_back([&] {
      for (int round = 0; round < 2'000; ++round) {
        const std::lock_guard held(lock);
        ++count;
        if (round % 16 == 0) lock.pause_for([] { std::this_thread::yield(); });
      }
    });
    threads.emplace_back([&] {
      for (int round = 0; round < 2'000; ++round) {
        const FairLock::Reading reading(lock, FairLock::no_claims);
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

TEST(FairLock, APauseLetsInReadersButNoWriter) {
  FairLock lock;
  std::atomic<bool> has_written = false;
  lock.lock();
  std::thread writer([&] {
    const std::lock_guard held(lock);
    has_written = true;
  });
  await_waiters(lock, 1);
  std::thread early([&] { const FairLock::Reading reading(lock, FairLock::no_claims); });
  await_waiters(lock, 2);
  lock.pause_for([&] {
    early.join();
    std::thread([&] { const FairLock::Reading reading(lock, FairLock::no_claims); }).join();
  });
  EXPECT_FALSE(has_written);
  lock.unlock();
  writer.join();
  EXPECT_TRUE(has_written);
}

TEST(FairLock, AWriterPausesOnlyUnderAPausingAndOnlyForReadsWithOtherClaims) {
  FairLock lock;
  bool has_read = false, has_run_function = false;
  std::unique_lock held(lock);
  std::thread function([&] {
    const FairLock::Reading reading(lock, FairLock::app_function);
    has_run_function = true;
  });
  await_waiters(lock, 1);
  std::thread reader([&] {
    const FairLock::Reading reading(lock, FairLock::no_claims);
    has_read = reading.is_guest();
  });
  await_waiters(lock, 2);
  for (int step = 0; step < 1'000; ++step) lock.step();
  EXPECT_FALSE(has_read);
  {
    const FairLock::Pausing pausing(lock, FairLock::app_function);
    for (int step = 0; step < 1'000; ++step) lock.step();
  }
  EXPECT_TRUE(has_read);
  EXPECT_FALSE(has_run_function);
  held.unlock();
  reader.join(), function.join();
}

}  // namespace
}  // namespace syncline::fair_lock_test
