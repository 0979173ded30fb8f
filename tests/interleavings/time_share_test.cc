// How the replica's lock shares its time. The threads run in virtual time, so each figure is exact.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <mutex>
#include <utility>
#include <vector>

#include "store/system/fair_lock.h"
#include "tests/net/virtual/scheduler.h"

namespace syncline::interleavings {
namespace {

using namespace std::chrono_literals;
using Claims = FairLock::Claims;
using virt::Micros;

constexpr Micros long_read = 40ms;

class TimeShare : public testing::Test {
 protected:
  TimeShare() { scheduler_.reset(1); }
  void TearDown() override { end_threads(); }
  void end_threads() {
    has_ended_ = true;
    for (virt::Fiber* const each : std::exchange(threads_, {})) scheduler_.join(each);
  }

  void pass(Micros length) { scheduler_.pass_time(length); }
  Micros time_of(const std::function<void()>& work) {
    const Micros began = scheduler_.now();
    work();
    return scheduler_.now() - began;
  }
  // Starts a thread that calls `work` again and again.
  void repeat(const std::function<void()>& work) {
    threads_.push_back(scheduler_.start([this, work] {
      while (!has_ended_) work();
    }));
  }

  void read(Claims claims, Micros length) {
    FairLock::Reading reading(lock_, claims);
    for (; length > 0us; length -= 100us) {
      pass(std::min<Micros>(length, 100us));
      if (reading.should_pause()) reading.pause();
    }
  }
  void write(Micros length) {
    const std::lock_guard held(lock_);
    const FairLock::Pausing pausing(lock_, FairLock::no_claims);
    for (; length > 0us; length -= 10us) pass(10us), lock_.step();
  }

  virt::Scheduler& scheduler_ = virt::Scheduler::get();
  FairLock lock_;

 private:
  std::vector<virt::Fiber*> threads_;
  bool has_ended_ = false;
};

// The parameter has the claims of each long reader.
class BesideLongReaders : public TimeShare, public testing::WithParamInterface<std::vector<Claims>> {
 protected:
  BesideLongReaders() : reads_(GetParam().size()) {
    for (std::size_t i = 0; i < reads_.size(); ++i)
      repeat([this, i] { read(GetParam()[i], long_read), ++reads_[i]; });
    pass(20 * long_read);
  }

  // Begins `work` at many points of a long read. Alone, it would take the time `own`.
  void expect_fair_waits(Micros own, const std::function<void()>& work) {
    for (Micros offset = 100us; offset < 2 * long_read; offset += 3'300us) {
      pass(2 * long_read + offset);
      EXPECT_LE((time_of(work) - own).count(), (3 * own + long_read).count()) << offset.count();
    }
  }

  std::vector<int> reads_;
};

TEST_P(BesideLongReaders, ASmallUpdateWaitsForOneRead) {
  expect_fair_waits(100us, [this] { write(100us); });
}

TEST_P(BesideLongReaders, ALargeUpdateWaitsForAtMostThreeTimesItsWorkAndOneRead) {
  expect_fair_waits(15ms, [this] { write(15ms); });
  expect_fair_waits(90ms, [this] { write(90ms); });
}

TEST_P(BesideLongReaders, ALinkThatTakesTheLockManyTimesWaitsForOneRead) {
  expect_fair_waits(30 * 50us, [this] {
    for (int turn = 0; turn < 30; ++turn) write(20us), pass(30us);
  });
}

TEST_P(BesideLongReaders, ACommitThatWaitsForASlowDiskWaitsForOneRead) {
  for (Micros offset = 100us; offset < 5ms; offset += 700us) {
    const int before = reads_[0];
    while (reads_[0] == before) pass(100us);
    pass(offset);
    const std::lock_guard held(lock_);
    EXPECT_EQ(time_of([this] { lock_.leave_for([this] { pass(30ms); }); }), 30ms);
  }
}

TEST_P(BesideLongReaders, AnUpdateBehindAnImportWaitsForItAndOneRead) {
  repeat([this] { write(200ms), pass(1s); });
  pass(50ms);
  EXPECT_LE(time_of([this] { write(100us); }), 200ms + long_read);
}

TEST_P(BesideLongReaders, AllWritersThatHaveWaitedForAReadGoBeforeTheNextOne) {
  pass(long_read / 2);
  repeat([this] { write(200ms), pass(1s); });
  pass(100us);
  EXPECT_LE(time_of([this] { write(100us); }), 200ms + long_read);
}

TEST_P(BesideLongReaders, BusyWritersStarveNoReader) {
  for (int i = 0; i < 3; ++i) repeat([this] { write(200us); });
  std::ranges::fill(reads_, 0);
  pass(static_cast<int>(reads_.size()) * 10 * long_read);
  EXPECT_GE(std::ranges::min(reads_), 4);
}

TEST_P(BesideLongReaders, BriefReadsWaitForNoLongRead) {
  repeat([this] { write(5ms), pass(1ms); });
  for (int i = 0; i < 300; ++i, pass(1ms))
    EXPECT_LE(time_of([this] { read(FairLock::no_claims, 1us); }), 1ms);
}

constexpr Claims of_library = FairLock::long_time, of_app = FairLock::app_function;
INSTANTIATE_TEST_SUITE_P(OfEachKind, BesideLongReaders,
                         testing::Values(std::vector{of_library}, std::vector{of_app},
                                         std::vector<Claims>(6, of_library), std::vector<Claims>(6, of_app),
                                         std::vector{of_library, of_app, of_library, of_app}));

TEST_F(TimeShare, LongReadsRestOnlyWhileWritersUseTheTime) {
  repeat([this] { pass(1ms), write(10us), pass(1h); });
  read(of_library, 5s);
  EXPECT_LE(time_of([this] { read(of_library, 0s); }), 20ms);
}

TEST_F(TimeShare, ALinkWaitsForOneRoundOfLargeUpdatesAndThenForOneOfThemEachTime) {
  constexpr int writers = 12, turns = 20;
  std::vector<int> updates(writers);
  for (int& count : updates) repeat([this, &count] { write(10ms), ++count; });
  pass(1s);
  const Micros link = time_of([this] {
    for (int turn = 0; turn < turns; ++turn) write(20us), pass(30us);
  });
  EXPECT_LE(link, (2 * writers + turns) * 10ms);
  std::ranges::fill(updates, 0);
  for (int i = 0; i < 3; ++i) repeat([this] { write(20us), pass(1us); });
  pass(2s);
  EXPECT_GE(std::ranges::min(updates), 3) << "quick writers starve no other";
  end_threads();
}

TEST_F(TimeShare, BriefGuestsLeaveTheirHostHalfOfTheTime) {
  for (int i = 0; i < 20; ++i) repeat([this] { read(FairLock::no_claims, 100us); });
  EXPECT_LE(time_of([this] { read(of_library, long_read); }), 2 * long_read + 5ms);
  EXPECT_LE(time_of([this] { write(long_read); }), 2 * long_read + 5ms);
}

TEST_F(TimeShare, AShortFunctionPassesLongReadsOfTheLibraryAgainSoonAfterALongOne) {
  repeat([this] { read(of_library, long_read); });
  repeat([this] { write(100us), pass(1ms); });
  pass(1ms);
  read(of_app, long_read);
  pass(10 * long_read);
  for (int i = 0; i < 100; ++i, pass(1ms)) EXPECT_LE(time_of([this] { read(of_app, 1us); }), 1ms);
}

}  // namespace
}  // namespace syncline::interleavings
