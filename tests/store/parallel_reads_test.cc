// Reads run beside each other, and each still sees one moment.
#include <atomic>
#include <future>
#include <string>
#include <thread>
#include <vector>

#include "crdt/sequence/index_cache.h"
#include "store/core/access/read_pacers.h"
#include "store/key_json.h"
#include "tests/store/held_disk.h"
#include "tests/support/folder.h"

namespace syncline::parallel_reads_test {
namespace {

constexpr std::size_t many = 2 * brief_steps_max;

template <class T>
bool has_returned(const std::future<T>& call) {
  return call.wait_for(0s) == std::future_status::ready;
}

// The parameter says whether the replica has a file.
class ParallelReads : public ::testing::TestWithParam<bool> {
 protected:
  ParallelReads() {
    must(shop.update([](Update& tx) {
      for (std::size_t i = 0; i < many; ++i) tx.set("large").insert(i);
      tx.text("note").insert(0, "tea");
    }));
    must(flags.update([](Update& tx) { tx.set("on").insert("dark"); }));
  }

  // Scans again and again until the call has returned.
  static void scan_until(Reader& reader, const std::future<void>& call) {
    const auto deadline = std::chrono::steady_clock::now() + 120s;
    while (!has_returned(call) && std::chrono::steady_clock::now() < deadline)
      EXPECT_EQ(reader.set("large").size(), many);
    EXPECT_TRUE(has_returned(call));
  }

  FaultyDisk disk;
  TestClock clock;
  Replica replica = GetParam() ? open_on(disk, clock) : open_replica(clock, 1);
  Keyspace shop = replica.keyspace("shop");
  Keyspace flags = replica.keyspace("flags");
};

TEST_P(ParallelReads, ShortReadsPassALongOneAndAWaitingWriter) {
  std::future<void> writer, reads;
  must(shop.read([&](Reader& reader) {
    writer =
        std::async(std::launch::async, [&] { must(shop.update([](Update& tx) { tx.erase("large"); })); });
    reads = std::async(std::launch::async, [&] {
      EXPECT_TRUE(must(replica.keyspace("flags").set("on").contains("dark")));
      EXPECT_TRUE(must(shop.set("large").contains(7)));
      EXPECT_EQ(must(shop.text("note").str()), "tea");
      EXPECT_EQ(must(flags.to_json()), R"({"on":["dark"]})");
    });
    scan_until(reader, reads);
    EXPECT_FALSE(has_returned(writer));
  }));
  writer.get();
  EXPECT_EQ(must(shop.set("large").size()), 0U);
}

TEST_P(ParallelReads, AFunctionOfTheAppPassesALongReadOfTheLibraryButNoOtherFunction) {
  std::future<void> first, second, brief;
  must(detail::read_repeatable(shop, [&](Reader& outer) {
    if (outer.set("large").size() != many) return;  // This try has given up.
    first = std::async(std::launch::async, [&] {
      must(shop.read([&](Reader& inner) {
        second = std::async(std::launch::async, [&] { must(flags.read([](Reader&) {})); });
        brief = std::async(std::launch::async, [&] {
          for (int i = 0; i < 20; ++i) EXPECT_EQ(must(shop.text("note").size()), 3U);
        });
        scan_until(inner, brief);
        EXPECT_FALSE(has_returned(second));
      }));
    });
    scan_until(outer, first);
  }));
}

// From its 511th document on, the loop has the next 256 at hand.
TEST_P(ParallelReads, ALoopPausesBetweenDocumentsThatItHasReadAhead) {
  must(flags.update([](Update& tx) {
    for (int i = 1'000; i < 1'800; ++i) tx.doc("order/" + std::to_string(i)).put(R"({"paid":true})");
  }));
  std::future<void> lookup;
  must(flags.read([&](Reader& reader) {
    for (const auto& order : reader.docs({.prefix = "order/", .limit = 700})) {
      if (order.key == "order/1520")
        lookup = std::async(std::launch::async, [&] { EXPECT_EQ(must(shop.text("note").str()), "tea"); });
      if (lookup.valid() && lookup.wait_for(100ms) == std::future_status::ready) break;
    }
    EXPECT_TRUE(has_returned(lookup));
  }));
}

TEST_P(ParallelReads, AReadThatGetsLongBeginsAgainAndGivesTheWholeAnswer) {
  std::promise<void> given_up;
  std::future<void> other;
  std::size_t size = 0;
  int tries = 0;
  const int brief_tries = GetParam() ? 1 : 2;
  must(shop.read([&](Reader& reader) {
    const std::future<void> has_given_up = given_up.get_future();
    other = std::async(std::launch::async, [&] {
      must(detail::read_repeatable(shop, [&](Reader& own) {
        size = own.set("large").size();
        if (++tries == brief_tries) given_up.set_value();
      }));
    });
    scan_until(reader, has_given_up);
  }));
  other.get();
  EXPECT_EQ(size, many);
  EXPECT_EQ(tries, brief_tries + 1);
}

// A writer keeps two members of a document equal. So many replicas have counted that a sum is kept.
TEST_P(ParallelReads, EachReadSeesOneMomentAndAllUpdatesThatHaveReturned) {
  constexpr std::int64_t peers = counter::kept_parts_min;
  for (std::uint64_t seed = 10; seed < 10 + peers; ++seed) {
    Replica peer = open_replica(clock, seed);
    must(peer.keyspace("flags").update([](Update& tx) { tx.counter("rounds").add(1); }));
    ASSERT_TRUE(Wire(clock, peer, replica).sync());
  }
  const auto pair_of = [](const std::string& n) { return R"({"a":)" + n + R"(,"b":)" + n + "}"; };
  must(flags.update([&](Update& tx) { tx.doc("pair").put(pair_of("0")); }));
  std::atomic<std::int64_t> written = 0;
  std::atomic<bool> has_ended = false;
  const auto check = [&] {
    while (!has_ended) {
      const std::int64_t before = written;
      const std::string json = must(flags.doc("pair").json()).value();
      EXPECT_EQ(json, pair_of(json.substr(5, json.find(',') - 5)));
      EXPECT_GE(must(flags.counter("rounds").total()), peers + before);
      EXPECT_GE(std::ssize(must(flags.list("log").values())), before);
    }
  };
  std::thread one(check), two(check), slow([&] {
    while (!has_ended) EXPECT_EQ(must(shop.set("large").size()), many);
  });
  for (; written < 20; ++written) {
    must(flags.update([&](Update& tx) {
      tx.doc("pair").put(pair_of(std::to_string(written + 1)));
      tx.counter("rounds").add(1);
      tx.list("log").push_back(1);
    }));
    EXPECT_EQ(must(flags.counter("rounds").total()), peers + written + 1);
  }
  has_ended = true;
  one.join(), two.join(), slow.join();
}

INSTANTIATE_TEST_SUITE_P(InMemoryAndInAFile, ParallelReads, ::testing::Bool());

TEST(SharedReads, RunAtTheSameTimeWhileAFunctionOfTheAppWaits) {
  const TestClock clock;
  Replica replica = open_replica(clock, 1);
  Keyspace shop = replica.keyspace("shop");
  must(shop.update([](Update& tx) { tx.counter("visits").add(3); }));
  std::future<void> first, second;
  must(shop.read([&](Reader&) {
    first = std::async(std::launch::async, [&] {
      must(detail::read_repeatable(shop, [&](Reader&) {
        second = std::async(std::launch::async, [&] { EXPECT_EQ(must(shop.counter("visits").total()), 3); });
        EXPECT_EQ(second.wait_for(60s), std::future_status::ready);
      }));
    });
    EXPECT_EQ(first.wait_for(60s), std::future_status::ready);
  }));
}

// Looks up an element on two threads, until the lookups no longer take the lock.
void contend_until_shared(const Keyspace& keyspace) {
  std::atomic<bool> is_shared = false;
  const auto look_up = [&, deadline = std::chrono::steady_clock::now() + 20s] {
    while (!is_shared && std::chrono::steady_clock::now() < deadline)
      must(detail::read_repeatable(keyspace, [&](Reader& reader) {
        reader.set("on").contains("dark");
        if (SharedReadMark::is_set() && !reader.error()) is_shared = true;
        std::this_thread::yield();
      }));
  };
  std::thread other(look_up);
  look_up();
  other.join();
  EXPECT_TRUE(is_shared);
}

TEST(SharedReads, OfAFileAnswerFromTheCacheAndLeaveAllElseToTheLock) {
  const Folder folder;
  Replica replica = Replica::open({.path = folder / "flags.db"}).value();
  Keyspace flags = replica.keyspace("flags");
  must(flags.update([](Update& tx) {
    tx.set("on").insert("dark"), tx.set("on").insert("beta");
    tx.counter("visits").add(3);
    tx.text("note").insert(0, "tea");
    tx.doc("shop").put(R"({"open":true})");
  }));
  const auto shared = [&] { return contend_until_shared(flags), flags; };
  EXPECT_TRUE(must(shared().set("on").contains("beta")));
  EXPECT_FALSE(must(shared().set("on").contains("none")));
  EXPECT_EQ(must(shared().set("on").size()), 2U);
  EXPECT_EQ(must(shared().counter("visits").total()), 3);
  EXPECT_EQ(must(shared().text("note").str()), "tea");
  EXPECT_EQ(must(shared().doc("shop").json()), R"({"open":true})");
  EXPECT_THAT(must(shared().to_json()), testing::HasSubstr(R"("visits":3)"));
  must(shared().update([](Update& tx) { tx.set("on").erase("dark"); }));
  EXPECT_FALSE(must(flags.set("on").contains("dark")));
  EXPECT_FALSE(must(shared().set("on").contains("dark")));
}

TEST(SharedReadsDeathTest, EndTheProcessIfTheyReachACacheThatOnlyTheLockGuards) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");  // A forked child can't use the replica.
  const TestClock clock;
  Replica replica = open_replica(clock, 1);
  Keyspace flags = replica.keyspace("flags");
  must(flags.update([](Update& tx) { tx.set("on").insert("dark"); }));
  contend_until_shared(flags);
  EXPECT_DEATH(static_cast<void>(detail::read_repeatable(flags, [](Reader& reader) { reader.version(); })),
               "SharedReadMark");
}

TEST(SharedReads, MayGiveUpAtAnyLeafOfAnyType) {
  const TestClock clock;
  Replica replica = open_replica(clock, 1);
  Keyspace shop = replica.keyspace("shop");
  must(shop.update([](Update& tx) {
    tx.leaves().allow_several_types();
    tx.doc("k").put(R"({"a":[1,{"b":[2]}],"c":0,"long":")" + std::string(70'000, 'x') + R"(","z":""})");
    tx.doc("k").at("/c").counter().add(2);
    tx.doc("k").at("/z").text().insert(0, "tea");
    tx.at<OrMap>("k").at<BoundedCounter>("seats").add(5);
    tx.at<OrMap>("k").at<Histogram>("times").add(1.5);
    tx.at<OrMap>("k").at<Uniques>("users").add("ada");
    tx.map("k").set("a", 1);
    tx.set("k").insert(1);
  }));
  const auto read_all = [](Reader& reader) {
    std::string all = key_to_json(reader, "k").value_or("");
    return all + reader.doc("k").at("/a/1/b/0").pinned().value_or("");
  };
  std::string whole, repeated;
  must(shop.read([&](Reader& reader) { whole = read_all(reader); }));
  for (std::size_t left = 0; left < 70; ++left) {
    must(detail::read_repeatable(shop, [&](Reader& reader) {
      for (std::size_t step = left; step < brief_steps_max; ++step)
        reader.for_each_live("", [](const LiveDotView&) {});
      repeated = read_all(reader);
    }));
    ASSERT_EQ(repeated, whole) << left;
  }
}

TEST(PausedRead, KeepsItsIndexWhileOthersFillTheCache) {
  sequence::IndexCache<int> cache;
  const int& kept = cache.use(nullptr, "kept") = 7;
  for (int pause = 0; pause < 2; ++pause)
    cache.keep_last_during([&] {
      for (int i = 0; i < 300; ++i) cache.use(nullptr, std::to_string(i));
    });
  EXPECT_EQ(cache.find(nullptr, "kept"), &kept);
  EXPECT_EQ(cache.size(), 256U);
}

}  // namespace
}  // namespace syncline::parallel_reads_test
