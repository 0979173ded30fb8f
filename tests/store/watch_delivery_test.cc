// When watchers are called, on which thread, and what they may do.
#include <atomic>
#include <future>
#include <stdexcept>
#include <thread>

#include "tests/store/watch_fixture.h"

namespace syncline {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST_F(WatchTest, EndsWithItsSubscription) {
  auto sub = shop.watch("", note("a "));
  auto moved = std::move(sub);
  must(shop.update([](auto& tx) { tx.reg("r").set(1); }));
  EXPECT_THAT(take(), ElementsAre("a r -->1"));
  moved.reset();
  must(shop.update([](auto& tx) { tx.reg("r").set(2); }));
  {
    const auto scoped = shop.watch("", note("b "));
    must(shop.update([](auto& tx) { tx.reg("r").set(3); }));
  }
  must(shop.update([](auto& tx) { tx.reg("r").set(4); }));
  EXPECT_THAT(take(), ElementsAre("b r 2->3"));
}

TEST_F(WatchTest, WatchersMayUpdateAndEventsKeepTheOrderOfCommits) {
  const auto stock = shop.watch("ordered", [&](const EventBatch& batch) {
    seen.push_back("first " + text(batch));
    const std::int64_t now = *batch.events[0].after->integer();
    if (now < 3) {
      must(shop.update([&](auto& tx) { tx.reg("ordered").set(now + 1); }));
      seen.push_back("updated");
    }
  });
  const auto audit = shop.watch("ordered", note("second "));
  must(shop.update([](auto& tx) { tx.reg("ordered").set(1); }));
  EXPECT_THAT(take(),
              ElementsAre("first ordered -->1", "updated", "second ordered -->1", "first ordered 1->2",
                          "updated", "second ordered 1->2", "first ordered 2->3", "second ordered 2->3"));
}

TEST_F(WatchTest, AWatcherMayEndItself) {
  Subscription once;
  once = shop.watch("", [&](const EventBatch& batch) {
    seen.push_back(text(batch));
    must(shop.update([](auto& tx) { tx.reg("b").set(1); }));
    once.reset();
  });
  must(shop.update([](auto& tx) { tx.reg("a").set(1); }));
  EXPECT_THAT(take(), ElementsAre("a -->1"));
}

TEST_F(WatchTest, AWatcherMayDestroyTheReplica) {
  const auto sub = shop.watch("", [&](const EventBatch& batch) {
    seen.push_back(text(batch));
    must(shop.update([](auto& tx) { tx.reg("b").set(1); }));
    const Replica closes(std::move(replica));
  });
  must(shop.update([](auto& tx) { tx.reg("a").set(1); }));
  EXPECT_THAT(take(), ElementsAre("a -->1"));
  EXPECT_EQ(code_of(shop.reg("a").value()), "closed");
  replica = open_replica(clock, 2);
}

TEST_F(WatchTest, WhatWatchersThrowIsLoggedAndOthersHear_R_BLAST_2) {
  std::vector<std::string> lines;
  ReplicaOptions options;
  options.log = [&](LogLevel level, std::string_view line,
                    const std::vector<std::pair<std::string, std::string>>& fields) {
    EXPECT_EQ(level, LogLevel::error);
    lines.push_back(std::string(line) + ": " + fields.at(0).second);
  };
  Replica logged = open_replica(clock, 2, options);
  Keyspace keyspace = logged.keyspace("k");
  const auto throwing = keyspace.watch("", [](const EventBatch&) { throw std::runtime_error("oh"); });
  const auto strange = keyspace.watch("", [](const EventBatch&) { throw 1; });
  const auto sub = keyspace.watch("", note());
  must(keyspace.update([](auto& tx) { tx.reg("r").set(1); }));
  EXPECT_THAT(take(), ElementsAre("r -->1"));
  EXPECT_THAT(lines, ElementsAre("a watcher threw: oh", "a watcher threw: not a std::exception"));
}

TEST_F(WatchTest, SubscriptionsOutliveTheReplica) {
  auto sub = shop.watch("", note());
  { const Replica closes(std::move(replica)); }
  sub.reset();
  auto late = shop.watch("", note());
  late.reset();
  EXPECT_EQ(code_of(shop.update([](auto& tx) { tx.reg("r").set(1); })), "closed");
  EXPECT_THAT(take(), IsEmpty());
  replica = open_replica(clock, 2);
}

TEST_F(WatchTest, ADroppedKeyspaceThatComesBackIsWatchedStill) {
  const auto sub = shop.watch("", note());
  must(shop.update([](auto& tx) { tx.reg("r").set(1); }));
  must(replica.drop_keyspace("shop"));
  Keyspace again = replica.keyspace("shop");
  must(again.update([](auto& tx) { tx.reg("r").set(2); }));
  EXPECT_THAT(take(), ElementsAre("r -->1", "r 1->-!", "r -->2"));
}

// The watcher of the first commit waits until another thread has made a second commit. The first thread then
// leaves that commit's events to the callback thread.
TEST_F(WatchTest, AThreadLeavesLaterCommitsOfOthersToTheCallbackThread) {
  std::promise<void> first_heard;
  std::promise<void> second_made;
  std::vector<std::thread::id> told_by;
  const auto sub = shop.watch("", [&](const EventBatch& batch) {
    seen.push_back(text(batch));
    told_by.push_back(std::this_thread::get_id());
    if (batch.events[0].key != "first") return;
    first_heard.set_value();
    second_made.get_future().wait();
  });
  std::thread teller([&] { must(shop.update([](auto& tx) { tx.reg("first").set(1); })); });
  const auto teller_id = teller.get_id();
  first_heard.get_future().wait();
  must(shop.update([](auto& tx) { tx.reg("second").set(2); }));
  second_made.set_value();
  teller.join();
  await_watchers(shop);
  EXPECT_THAT(seen, ElementsAre("first -->1", "second -->2"));
  EXPECT_THAT(told_by, ElementsAre(teller_id, testing::Ne(teller_id)));
}

TEST_F(WatchTest, CommitsWaitWhileTooManyEventsWait_R_RES_1) {
  ReplicaOptions options;
  options.events_max = 10;
  Replica small = open_replica(clock, 2, options);
  Keyspace keyspace = small.keyspace("k");
  std::promise<void> heard;
  std::atomic<bool> returned = false;
  bool returned_early = false;
  std::atomic<std::size_t> told = 0;
  const auto sub = keyspace.watch("", [&](const EventBatch& batch) {
    if ((told += batch.events.size()) > 1) return;
    heard.set_value();
    while (keyspace.version().size() < 41) std::this_thread::yield();
    for (int i = 0; i < 1'000 && !returned; ++i)
      std::this_thread::yield();  // Gives the commit time to return, in case it doesn't wait.
    returned_early = returned;
  });
  std::thread teller([&] { must(keyspace.update([](auto& tx) { tx.reg("r").set(1); })); });
  heard.get_future().wait();
  must(keyspace.update([](auto& tx) {
    for (int i = 0; i < 40; ++i) tx.set("s").insert(i);
  }));
  returned = true;
  teller.join();
  await_watchers(keyspace);
  EXPECT_FALSE(returned_early) << "more than 10 events wait, not counting those that are being delivered";
  EXPECT_EQ(told, 41U);
}

TEST_F(WatchTest, EventsThatWereToldLeaveRoomForOthers) {
  ReplicaOptions options;
  options.events_max = 10;
  Replica small = open_replica(clock, 2, options);
  Keyspace keyspace = small.keyspace("k");
  std::promise<void> heard;
  std::promise<void> made;
  const auto sub = keyspace.watch("", [&](const EventBatch& batch) {
    if (batch.events[0].key != "last") return;
    heard.set_value();
    made.get_future().wait();
  });
  const auto count = [&] { must(keyspace.update([](auto& tx) { tx.counter("c").add(1); })); };
  for (int i = 0; i < 100; ++i) count();
  std::thread teller([&] { must(keyspace.update([](auto& tx) { tx.reg("last").set(1); })); });
  heard.get_future().wait();
  count();  // Must not wait for the watcher, because the watcher waits for this call.
  made.set_value();
  teller.join();
}

TEST_F(WatchTest, EndingAWatchWaitsForItToReturn) {
  std::promise<void> running;
  std::promise<void> ending;
  std::atomic<bool> returned = false;
  auto sub = shop.watch("", [&](const EventBatch&) {
    running.set_value();
    ending.get_future().wait();
    // The main thread is about to end the watch. This gives it time to return too early.
    for (int i = 0; i < 1'000; ++i) std::this_thread::yield();
    returned = true;
  });
  std::thread teller([&] { must(shop.update([](auto& tx) { tx.reg("r").set(1); })); });
  running.get_future().wait();
  ending.set_value();
  sub.reset();
  EXPECT_TRUE(returned);
  teller.join();
}

}  // namespace
}  // namespace syncline
