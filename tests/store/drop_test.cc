// Dropping a keyspace while links are in use.
#include <array>
#include <memory>
#include <string>
#include <vector>

#include "tests/store/harness.h"
#include "tests/support/random.h"

namespace syncline {
namespace {

class Dropping : public TwoReplicas {
 protected:
  static void count(Replica& replica, std::string_view keyspace) {
    must(replica.keyspace(keyspace).update([](Update& tx) { tx.counter("n").add(1); }));
  }
  static std::int64_t total(Replica& replica, std::string_view keyspace) {
    return must(replica.keyspace(keyspace).counter("n").total());
  }
};

TEST_F(Dropping, LeavesTheLinkAndOtherKeyspacesAlone) {
  count(ada, "shop"), count(ada, "notes"), count(bob, "notes");
  Wire wire(clock, ada, bob);
  ASSERT_TRUE(wire.sync());
  must(ada.drop_keyspace("shop"));
  EXPECT_THAT(ada.offered(), testing::ElementsAre("shop"));
  count(bob, "shop"), count(bob, "notes");
  ASSERT_TRUE(wire.drain());
  EXPECT_EQ(total(ada, "notes"), 3) << "A push brings it, without a tick.";
  EXPECT_TRUE(wire.sync());
  EXPECT_THAT(ada.keyspaces(), testing::ElementsAre("notes"));
  EXPECT_THAT(ada.offered(), testing::ElementsAre("shop"));
}

TEST_F(Dropping, AKeyspaceThatIsOpenedAgainComesBackOverTheSameLink) {
  Wire wire(clock, ada, bob);
  for (int round = 1; round <= 3; ++round) {
    count(ada, "shop");
    ASSERT_TRUE(wire.sync());
    must(ada.drop_keyspace("shop"));
    EXPECT_EQ(total(ada, "shop"), 0);
    EXPECT_FALSE(wire.a().in_sync());
    ASSERT_TRUE(wire.sync());
    EXPECT_EQ(total(ada, "shop"), round);
  }
}

TEST_F(Dropping, ThePeerNoLongerOffersIt) {
  count(ada, "notes");
  Wire wire(clock, ada, bob);
  ASSERT_TRUE(wire.sync());
  ASSERT_THAT(bob.offered(), testing::ElementsAre("notes"));
  must(ada.drop_keyspace("notes"));
  ASSERT_TRUE(wire.sync());
  EXPECT_THAT(bob.offered(), testing::IsEmpty());
}

TEST_F(Dropping, AWithdrawalOrAnswerThatFitsNothingEndsTheLink) {
  const std::array<Keyspaces, 4> wrong{{{.withdrawn = {{0, "notes"}}},
                                        {.withdrawn = {{7, "shop"}}},
                                        {.answers_drop = true},
                                        {.withdrawn = {{0, "shop"}}, .answers_drop = true}}};
  for (const Keyspaces& message : wrong) {
    Wire wire(clock, ada, bob);
    ASSERT_TRUE(wire.sync());
    EXPECT_EQ(code_of(wire.a().receive(Encoder().encode(message).front())), "malformed");
  }
}

TEST_F(Dropping, ALinkTakesALimitedNumberOfDrops) {
  SessionSetup options;
  options.limits.list_entries_max = 3;
  Wire wire(clock, ada, bob, options);
  for (int drops = 0; drops <= 3; ++drops) {
    count(ada, "shop");
    ASSERT_TRUE(wire.sync());
    must(ada.drop_keyspace("shop"));
  }
  EXPECT_FALSE(wire.drain());
  ASSERT_TRUE(wire.b().error());
  EXPECT_EQ(wire.b().error()->code, Errc::limit);
}

TEST_F(Dropping, WatchersHearOfItBetweenTheOldAndTheNewChanges) {
  std::string heard;
  const auto changes = adas.watch("", [&](const EventBatch&) { heard += "change "; });
  auto drops = adas.watch_drop([&] { heard += "drop(" + code_of(adas.to_json()) + ") "; });
  count(ada, "notes"), count(ada, "shop");
  must(ada.drop_keyspace("notes"));
  must(ada.drop_keyspace("shop"));
  count(ada, "shop");
  EXPECT_EQ(heard, "change drop(closed) change ");
  drops.reset();
  must(ada.drop_keyspace("shop"));
  EXPECT_EQ(heard, "change drop(closed) change change ") << "Now the drop comes as a removal.";
}

TEST_F(Dropping, OtherWatchersGetTheRemovalOfWhatTheyMirror) {
  must(adas.update([](Update& tx) {
    tx.counter("a/count").add(3);
    tx.doc("a/doc").put(R"({"lines":["tea"]})");
    tx.text("a/text").assign("Hello");
    tx.reg("b").set(1);
  }));
  std::vector<EventBatch> heard;
  const auto changes = adas.watch("a/", [&](const EventBatch& batch) { heard.push_back(batch); });
  must(ada.drop_keyspace("shop"));
  ASSERT_EQ(heard.size(), 1U);
  EXPECT_TRUE(heard[0].version.empty());
  const Events& events = heard[0].events;
  ASSERT_EQ(events.size(), 3U);
  EXPECT_EQ(events[0].before, Value(3));
  EXPECT_EQ(events[0].after, std::nullopt);
  EXPECT_EQ(events[1].patch, R"([{"op":"remove","path":""}])");
  EXPECT_EQ(events[2].text, (std::vector<TextEdit>{{0, 5, ""}}));
}

TEST_F(Dropping, TheWatchersOfAHubGetNoRemoval) {
  ada.declare_hub();
  count(ada, "shop");
  int batches = 0;
  const auto changes = adas.watch("", [&](const EventBatch&) { ++batches; });
  must(ada.drop_keyspace("shop"));
  EXPECT_EQ(batches, 0);
}

TEST_F(Dropping, AWatchMayOutliveItsReplica) {
  int drops = 0;
  auto watch = adas.watch_drop([&] { ++drops; });
  ada = open_replica(clock, 3);
  watch.reset();
  watch = adas.watch_drop([&] { ++drops; });
  count(ada, "shop");
  must(ada.drop_keyspace("shop"));
  EXPECT_EQ(drops, 0);
}

// Both ends write, drop and open while frames are on their way. Small chunks keep passes going meanwhile.
TEST_F(Dropping, AnyOrderOfDropsAndFramesEndsInSync) {
  const std::array<std::string, 3> names{"a", "b", "c"};
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    std::array<Replica, 2> ends{open_replica(clock, 2 * seed + 10), open_replica(clock, 2 * seed + 11)};
    Wire wire(clock, ends[0], ends[1], {.chunk_bytes = 16});
    const std::array<Replica::Link*, 2> links{&wire.a(), &wire.b()};
    const std::array<Lane*, 2> lanes{&wire.from_a(), &wire.from_b()};
    for (int step = 0; step < 300; ++step) {
      const std::size_t at = random.below(2);
      const std::string& name = names.at(random.below(names.size()));
      const std::uint64_t action = random.below(20);
      if (action == 0) {
        static_cast<void>(ends.at(at).drop_keyspace(name));  // It may not be open.
      } else if (action <= 3) {
        must(ends.at(at).keyspace(name).update([&](Update& tx) { tx.set("steps").insert(step); }));
      } else if (action == 4) {
        clock.advance(300ms);
        links.at(at)->run();
      } else if (action <= 12) {
        lanes.at(at)->hold(0ms, 1);
      } else {
        must(lanes.at(at)->release(0ms, 1));
      }
    }
    for (Lane* const lane : lanes) must(lane->release(0ms));
    for (const std::string& name : names) count(ends[0], name), count(ends[1], name);
    ASSERT_TRUE(wire.sync());
    for (const std::string& name : names) {
      EXPECT_EQ(must(ends[0].keyspace(name).to_json()), must(ends[1].keyspace(name).to_json()));
      EXPECT_EQ(total(ends[0], name), 2);
    }
    EXPECT_EQ(ends[0].metrics().divergence_detected + ends[1].metrics().divergence_detected, 0U);
  }
}

}  // namespace
}  // namespace syncline
