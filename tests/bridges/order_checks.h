// What each system must do that keeps the order of agreed keyspaces.
#pragma once

#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "tests/bridges/servers.h"
#include "tests/store/harness.h"
#include "tests/store/weak_order.h"

namespace syncline {

using OpenedOrder = Result<std::shared_ptr<Order>>;

// Checks the promises of Order, with values that have any bytes.
inline void check_keeps_the_first_value(const OpenedOrder& opened) {
  ASSERT_TRUE(opened) << to_string(opened.error());
  Order& order = **opened;
  const std::string first("\0first\xff", 7), large(300'000, '\x80');
  EXPECT_EQ(must(order.read("a/0", 10s)), std::nullopt);
  EXPECT_EQ(must(order.create("a/1", "a/0", first, 10s)), std::nullopt) << "there is no a/0";
  EXPECT_EQ(must(order.create("a/0", "", first, 10s)), first);
  EXPECT_EQ(must(order.create("a/0", "", "second", 10s)), first);
  EXPECT_EQ(must(order.create("a/1", "a/0", large, 10s)), large);
  EXPECT_EQ(must(order.create("a/1", "a/0", "second", 10s)), large);
  EXPECT_EQ(must(order.read("a/1", 10s)), large);
  must(order.remove("a/0", 10s));
  must(order.remove("a/0", 10s));
  EXPECT_EQ(must(order.create("a/1", "a/0", "second", 10s)), large) << "a/1 is still there";
  EXPECT_EQ(must(order.create("a/0", "a/none", "second", 10s)), std::nullopt);
}

// Two replicas count together, while the server restarts and answers get lost.
inline void check_counts_once(DataServer& server, const OpenedOrder& opened) {
  ASSERT_TRUE(opened) << to_string(opened.error());
  constexpr int rounds = 20;
  const auto order = std::make_shared<WeakOrder>(*opened);
  TestClock clock;
  Replica ada = open_replica(clock, 1), bob = open_replica(clock, 2);
  must(ada.found("agreed/counts", order, 60s));
  must(bob.use_order("agreed/counts", order));
  std::atomic<int> done = 0;
  std::atomic<bool> is_up = true;
  std::vector<std::thread> threads;
  for (Replica* const each : {&ada, &bob})
    threads.emplace_back([&, each] {
      Keyspace counts = each->keyspace("agreed/counts");
      for (int n = 0; n < rounds;) {
        const auto counted = counts.agree(
            [](Update& tx) {
              const auto last = tx.reg("count").value();
              tx.reg("count").set(last ? *last->integer() + 1 : 1);
            },
            60s);
        // Without the server, nothing has changed, so the app tries again.
        ASSERT_TRUE(counted || counted.error().code == Errc::no_peer) << to_string(counted.error());
        if (!counted) {
          is_up.wait(false);
          continue;
        }
        ++n;
        if (++done % 10 == 0) order->next_loss = order->creates + 2;
      }
    });
  while (done < rounds / 2) std::this_thread::yield();
  is_up = false;
  server.stop();
  server.start();
  is_up = true;
  is_up.notify_all();
  for (std::thread& thread : threads) thread.join();
  Keyspace adas = ada.keyspace("agreed/counts"), bobs = bob.keyspace("agreed/counts");
  must(adas.catch_up(60s));
  must(bobs.catch_up(60s));
  EXPECT_EQ(*adas.reg("count").value(), Value(2 * rounds));
  EXPECT_EQ(adas.digests(), bobs.digests());
}

// Without the server, reads work and writes fail.
inline void check_fails_without_a_server(DataServer& server, const OpenedOrder& opened) {
  ASSERT_TRUE(opened) << to_string(opened.error());
  TestClock clock;
  Replica ada = open_replica(clock, 1);
  must(ada.found("agreed/names", *opened, 60s));
  Keyspace names = ada.keyspace("agreed/names");
  must(names.agree([](Update& tx) { tx.reg("ada").set(1); }, 60s));
  server.stop();
  // A read lets the client notice that its connection is gone. A write over that connection would stay in
  // doubt, and all later ones would fail with `timeout` until the server is back.
  EXPECT_FALSE((*opened)->read("a/0", 1s));
  EXPECT_EQ(code_of(names.agree([](Update& tx) { tx.reg("bob").set(1); }, 1s)), "no_peer");
  EXPECT_EQ(*names.reg("ada").value(), Value(1));
  EXPECT_EQ(*names.reg("bob").value(), std::nullopt);
}

}  // namespace syncline
