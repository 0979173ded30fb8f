// A process that writes is killed again and again. The next opening finds everything that was acknowledged,
// no dot stands for two changes, and peers agree.
#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <set>
#include <thread>

#include "sync/tuning.h"
#include "tests/store/child.h"
#include "tests/store/file_systems.h"
#include "tests/store/harness.h"
#include "tests/support/folder.h"
#include "tests/support/random.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

class KillTest : public ::testing::Test {
 protected:
  Replica open(std::uint64_t seed) { return open_replica(clock, seed, {.path = path}); }

  // Writes `count` values from `first` on and reports each. A negative count means no end.
  int write(int pipe, std::uint64_t seed, std::int64_t first, std::int64_t count) {
    Replica replica = open(seed);
    Keyspace shop = replica.keyspace("shop");
    for (std::int64_t value = first; value != first + count; ++value)
      if (const int answer = write_and_tell(shop, value, pipe); answer != 0) return answer;
    return 0;
  }

  // Opens the store, compares it with what was reported, and syncs it with the peer.
  void check(std::uint64_t seed) {
    Replica replica = open(seed);
    Keyspace shop = replica.keyspace("shop");
    if (!put_back) {
      for (const std::int64_t value : acknowledged)
        ASSERT_TRUE(must(shop.set("s").contains(value))) << value << " was acknowledged";
    }
    Wire wire(clock, replica, peer);
    ASSERT_TRUE(wire.sync());
    ASSERT_EQ(shop.digests(), theirs.digests());
    for (const std::int64_t value : acknowledged)
      ASSERT_TRUE(must(theirs.set("s").contains(value))) << value << " was acknowledged";
    ASSERT_EQ(must(theirs.counter("c").total()), static_cast<std::int64_t>(must(theirs.set("s").size())));
    for (Replica* const each : {&replica, &peer})
      for (const Notice& notice : each->notices()) ADD_FAILURE() << notice.detail;
  }

  void learn(const Acknowledged& told) {
    const auto [it, fresh] = dots.emplace(std::pair(told.actor, told.counter), told.value);
    ASSERT_TRUE(fresh || it->second == told.value) << "a dot was used twice";
    acknowledged.insert(told.value);
  }

  void copy_store(const std::string& from, const std::string& to) {
    for (const char* end : {"", "-wal", "-id", "-id1", "-id2"}) {
      std::filesystem::remove(to + end);
      if (std::filesystem::exists(from + end)) std::filesystem::copy_file(from + end, to + end);
    }
  }

  // Starts again with an empty store and an empty peer. Also removes the files that were kept. If they were
  // put back later, they would add their rounds to a counter, while the set has the same values only once
  // (seed 3, cycle 24).
  void start_over() {
    for (const char* end : {"", "-wal", "-id", "-id1", "-id2"})
      for (const std::string& store : {path, folder / "kept.db"}) std::filesystem::remove(store + end);
    peer = open_replica(clock, 1'000'000);
    theirs = peer.keyspace("shop");
    acknowledged.clear();
    dots.clear();
  }

  // Runs until so many processes were killed. About a third as many close properly.
  void run_cycles(std::uint64_t seed, std::uint64_t kills);

  // Memory is enough as a disk, because killing a process doesn't affect it.
  Folder folder{std::filesystem::exists("/dev/shm") ? "/dev/shm" : std::filesystem::temp_directory_path()};
  std::string path = folder / "shop.db";
  TestClock clock;
  Replica peer = open_replica(clock, 1'000'000);
  Keyspace theirs = peer.keyspace("shop");
  std::set<std::int64_t> acknowledged;
  std::map<std::pair<ActorId, std::uint64_t>, std::int64_t> dots;
  bool put_back = false;
};

void KillTest::run_cycles(std::uint64_t seed, std::uint64_t kills) {
  Random random(seed);
  std::int64_t next = 1;
  std::uint64_t killed = 0;
  for (std::uint64_t cycle = 1; killed < kills; ++cycle) {
    SCOPED_TRACE("seed " + std::to_string(seed) + ", cycle " + std::to_string(cycle));
    const bool cleanly = random.chance(1, 4);
    const auto updates = static_cast<std::int64_t>(random.below(12));
    // Sometimes puts back the store of some cycles ago, with all its files.
    put_back = cycle > 20 && random.chance(1, 20);
    if (put_back) copy_store(folder / "kept.db", path);
    if (random.chance(1, 10)) copy_store(path, folder / "kept.db");
    Child child([&](int pipe) { return write(pipe, seed * 1'000 + cycle, next, cleanly ? updates : -1); });
    Acknowledged told;
    for (std::int64_t i = 0; i < updates && child.read(told); ++i) learn(told);
    if (cleanly) {
      ASSERT_EQ(child.wait(), 0);
    } else {
      child.end(SIGKILL);
      ++killed;
    }
    while (child.read(told)) learn(told);
    next += 1'000'000;
    check(500'000'000 + seed * 1'000 + cycle);
    if (HasFailure()) return;
  }
}

TEST_F(KillTest, WhatWasAcknowledgedIsThereAndNoDotIsUsedTwice_R_DUR_1_R_ID_1) {
  const std::uint64_t rounds = test_scale() == Scale::soak ? 60 : test_scale() == Scale::deep ? 10 : 1;
  for (std::uint64_t round = 1; round <= rounds && !HasFailure(); ++round) {
    start_over();
    run_cycles(round, test_scale() == Scale::small ? 20 : 500);
  }
}

TEST_F(KillTest, ManyWritersThatShareCommitsLoseNothing_R_DUR_1_R_ID_1) {
  const auto write_on = [](Keyspace shop, std::int64_t value, int pipe) {
    for (;; ++value) {
      const auto written = shop.update([&](auto& tx) {
        tx.set("s").insert(value);
        tx.counter("c").add(1);
      });
      if (!written) ::_exit(1);
      const Acknowledged told{value, *shop.actor(), written->counter(*shop.actor())};
      if (::write(pipe, &told, sizeof told) != sizeof told) ::_exit(1);
    }
  };
  Random random(1);
  const std::int64_t cycles = test_scale() == Scale::small ? 6 : 30;
  for (std::int64_t cycle = 1; cycle <= cycles && !HasFailure(); ++cycle) {
    Child child([&](int pipe) {
      Replica replica = open(static_cast<std::uint64_t>(cycle));
      std::vector<std::jthread> writers;
      for (std::int64_t writer = 0; writer < 16; ++writer)
        writers.emplace_back(write_on, replica.keyspace("shop"), (cycle * 100 + writer) * 1'000'000, pipe);
      return 0;
    });
    Acknowledged told;
    for (std::uint64_t left = 20 + random.below(60); left > 0; --left) {
      ASSERT_TRUE(child.read(told));
      learn(told);
    }
    child.end(SIGKILL);
    while (child.read(told)) learn(told);
    check(static_cast<std::uint64_t>(1'000 + cycle));
  }
}

TEST_F(KillTest, TwoProcessesThatWantOneStoreTakeTurns_R_DUR_7) {
  // Opens the store, writes one value and closes it, until 40 are written. Tries again if another process has
  // the store.
  const auto work = [&](int pipe, std::uint64_t number) {
    for (std::uint64_t turn = 1; turn <= 40;) {
      auto opened = Replica::open({.path = path,
                                   .engine = {.tuning = engine_tuning({.entropy = {number, turn, 3, 4}})},
                                   .clock = clock.reader()});
      if (!opened && opened.error().code != Errc::storage) return 2;
      if (!opened) continue;
      Keyspace shop = opened->keyspace("shop");
      const auto value = static_cast<std::int64_t>(number * 1'000 + turn++);
      if (const int answer = write_and_tell(shop, value, pipe); answer != 0) return answer;
    }
    return 0;
  };
  Child one([&](int pipe) { return work(pipe, 1); });
  Child other([&](int pipe) { return work(pipe, 2); });
  Child third([&](int pipe) { return work(pipe, 3); });
  Acknowledged told;
  for (int i = 0; i < 5 && third.read(told); ++i) learn(told);
  third.end(SIGKILL);  // The process may have the store open at this moment.
  for (const Child* child : {&one, &other, &third})
    while (child->read(told)) learn(told);
  EXPECT_EQ(one.wait(), 0);
  EXPECT_EQ(other.wait(), 0);
  EXPECT_GE(acknowledged.size(), 85U);
  check(4);
}

TEST_F(KillTest, AStoppedProcessKeepsItsStoreAndGoesOn_R_DUR_7) {
  Child child([&](int pipe) { return write(pipe, 1, 1, -1); });
  Acknowledged told;
  ASSERT_TRUE(child.read(told));
  child.signal(SIGSTOP);
  const auto second = Replica::open({.path = path});
  ASSERT_FALSE(second);
  EXPECT_THAT(second.error().detail, HasSubstr("open by process " + std::to_string(child.pid()) + " on "));
  child.signal(SIGCONT);
  for (int i = 0; i < 200; ++i) {
    learn(told);
    ASSERT_TRUE(child.read(told));
  }
  child.end(SIGKILL);
  check(2);
}

// Fills a disk of two MiB and then makes room again. Returns 0 on success, 77 if nothing can be mounted here,
// and otherwise the step that failed.
int fill_a_small_disk(const std::string& place) {
  if (!keep_mounts_private() || !mount_memory(place, "size=2m")) return 77;
  TestClock clock;
  const std::string ballast = place + "/ballast";
  std::ofstream(ballast) << std::string(512 * 1024, 'x');
  std::int64_t written = 0;
  {
    Replica replica = open_replica(clock, 1, {.path = place + "/shop.db"});
    Keyspace shop = replica.keyspace("shop");
    const auto insert = [&](auto& tx) {
      tx.map("m").set(std::to_string(written), std::string(10'000, 'v'));
      tx.set("s").insert(written);
    };
    while (shop.update(insert)) ++written;
    if (written < 10) return 1;
    if (code_of(shop.update(insert)) != "disk_full") return 2;
    if (must(shop.set("s").size()) != static_cast<std::size_t>(written)) return 3;
    std::filesystem::remove(ballast);
    clock.advance(2s);
    for (int i = 0; i < 5; ++i, ++written)
      if (!shop.update(insert)) return 4;
  }
  Replica replica = open_replica(clock, 2, {.path = place + "/shop.db"});
  Keyspace shop = replica.keyspace("shop");
  if (must(shop.set("s").size()) != static_cast<std::size_t>(written)) return 5;
  return must(shop.map("m").size()) == static_cast<std::size_t>(written) ? 0 : 6;
}

TEST_F(KillTest, ASmallDiskThatFillsUpRefusesAndResumes_R_DUR_4) {
  const std::string place = folder / "small";
  std::filesystem::create_directory(place);
  Child child([&](int) { return fill_a_small_disk(place); });
  const int answer = child.wait();
  if (answer == 77) GTEST_SKIP() << "this process may not mount a file system";
  EXPECT_EQ(answer, 0);
}

}  // namespace
}  // namespace syncline
