// The gossip alone: two engines without sessions, behind borders that allow everything.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "crdt/leaf_key.h"
#include "sync/gossip/keyspace_gossip.h"
#include "sync/replica/engine_parts.h"
#include "sync/tuning.h"
#include "tests/support/random.h"
#include "tests/support/source_path.h"

namespace syncline::gossip_test {
namespace {

using namespace std::chrono_literals;

Time at(std::chrono::milliseconds time) { return {time, 1'735'689'600'000ms + time}; }

// An engine in memory, and its end of a link.
struct Side {
  explicit Side(std::uint64_t seed,
                std::unique_ptr<GossipBorder> its_border = std::make_unique<GossipBorder>())
      : engine({.tuning = engine_tuning({.entropy = {seed, 2, 3, seed}})}), border(std::move(its_border)) {
    decoder.accept_all();
  }

  void add(std::string_view element, std::string_view payload = "x") {
    Transaction open = engine.begin(shop, at(0s));
    open.put(open.open(leaf_key("list", Type::or_set, element)), 0, payload);
    ASSERT_TRUE(engine.commit(std::move(open)));
  }
  void remove(std::string_view element) {
    Transaction open = engine.begin(shop, at(0s));
    open.remove(open.open(leaf_key("list", Type::or_set, element)));
    ASSERT_TRUE(engine.commit(std::move(open)));
  }
  [[nodiscard]] bool has(std::string_view element) const {
    return engine.find(shop, leaf_key("list", Type::or_set, element)).value().has_value();
  }
  // Returns the live dots of all leaves, with their payloads.
  [[nodiscard]] std::map<std::pair<std::string, Dot>, std::string> content() const {
    std::map<std::pair<std::string, Dot>, std::string> all;
    EXPECT_TRUE(engine.scan(shop, {}, [&](std::string_view leaf, std::string_view value) {
      engine.for_each_live(shop, value, [&](const LiveDotView& live) {
        all[{std::string(leaf), live.dot}] = live.bytes;
      });
      return true;
    }));
    return all;
  }

  void receive(std::string_view frame, Time now) {
    const Decoded decoded = decoder.decode(frame).value().value();
    std::visit([this, now](const auto& message) { handle(message, now); }, decoded.message);
  }
  template <class Sent>
  void handle(const Sent& message, Time now) {
    gossip.meet_strangers();
    if constexpr (requires { message.definitions; }) {
      ASSERT_TRUE(gossip.define(message.definitions));
    }
    if constexpr (requires { gossip.handle(message, now); }) {
      ASSERT_TRUE(gossip.handle(message, now));
    } else {
      FAIL() << "the gossip has sent a message that it doesn't handle";
    }
  }

  Engine engine;
  EngineParts& parts = EngineParts::of(engine);
  OpenKeyspace& shop = parts.keyspaces.of(**engine.open_keyspace("shop"));
  std::unique_ptr<GossipBorder> border;
  LinkContext link{parts, {}};
  GossipListener listener;
  LinkedKeyspace keyspace{link, shop, *border, listener};
  KeyspaceGossip::Kept kept = KeyspaceGossip::first_kept(shop);
  ByteReader kept_bytes{kept.bytes};
  KeyspaceGossip gossip{keyspace, parts, kept_bytes};
  Decoder decoder;
};

// Moves messages until neither side has any.
void talk(Side& ada, Side& bob, Time now) {
  for (bool is_busy = true; is_busy;) {
    is_busy = false;
    for (auto [from, to] : {std::pair(&ada, &bob), std::pair(&bob, &ada)}) {
      from->gossip.handle_due(now);
      from->gossip.evaluate(now);
      while (from->gossip.send_next(now)) is_busy = true;
      while (const auto frame = from->link.outbox.poll_frame()) to->receive(*frame, now);
    }
  }
}

TEST(Gossip, AStateTransferRepairsALostDelta) {
  Side ada(1), bob(2);  // Each has an engine, a KeyspaceGossip, and a plain border.
  ada.gossip.ask_for_status();
  talk(ada, bob, at(0s));  // They meet.
  ada.add("tea");
  talk(ada, bob, at(0s));  // A push brings it.
  EXPECT_TRUE(bob.has("tea"));

  ada.add("milk");
  ada.gossip.send_next(at(0s));
  ada.link.outbox.poll_frame();  // The push is lost.

  ada.gossip.handle_unequal_tick(false);  // The digests differ.
  talk(ada, bob, at(1s));                 // Bob learns Ada's version vector, and waits for a late push.
  EXPECT_FALSE(bob.has("milk"));
  talk(ada, bob, at(2s));  // Bob asks for the state.
  EXPECT_TRUE(bob.has("milk"));

  EXPECT_EQ(ada.link.metrics.changes_out, 2U);
  EXPECT_EQ(bob.link.metrics.changes_in, 1U);
  EXPECT_EQ(bob.link.metrics.passes_in, 1U);
}

TEST(Gossip, TheExampleInTheHeaderIsCompiledHere) {
  const auto lines_of = [](std::string_view path, std::string_view prefix) {
    std::ifstream file(source_path(path));
    std::vector<std::string> lines;
    for (std::string line; std::getline(file, line);)
      if (line.starts_with(prefix)) lines.push_back(line.substr(prefix.size()));
    return lines;
  };
  const std::vector<std::string> example = lines_of("sync/gossip/keyspace_gossip.h", "// > ");
  ASSERT_GT(example.size(), 10U);
  std::vector<std::string> compiled = lines_of("tests/sync/gossip_test.cc", "");
  for (const std::string& line : lines_of("tests/sync/gossip_test.cc", "  ")) compiled.push_back(line);
  for (const std::string& line : example) EXPECT_THAT(compiled, testing::Contains(line));
}

// Two replicas that add, replace and remove the same few elements at the same time.
struct TwoWriters {
  TwoWriters(std::unique_ptr<GossipBorder> of_ada, std::unique_ptr<GossipBorder> of_bob)
      : ada(1, std::move(of_ada)), bob(2, std::move(of_bob)) {
    ada.gossip.ask_for_status();
    talk(ada, bob, at(0s));
    ada.add("first");
    bob.add("first");
  }

  void write_and_sync(std::uint64_t round) {
    Random random(round);
    for (int writes = 0; writes < 6; ++writes) {
      Side& side = random.chance(1, 2) ? ada : bob;
      const std::string element = std::to_string(random.below(4));
      random.chance(1, 3) ? side.remove(element) : side.add(element, std::to_string(random.below(100)));
    }
    for (int ticks = 0; ticks < 3; ++ticks) {
      talk(ada, bob, at(now += 1s));
      if (ada.shop.digests() == bob.shop.digests()) continue;
      for (Side* const side : {&ada, &bob}) side->gossip.handle_unequal_tick(false);
    }
  }

  Side ada, bob;
  std::chrono::milliseconds now{0};
};

TEST(Gossip, ConvergesTwoEnginesThroughABorderThatAllowsEverything) {
  TwoWriters both(std::make_unique<GossipBorder>(), std::make_unique<GossipBorder>());
  for (std::uint64_t round = 1; round <= 10; ++round) both.write_and_sync(round);
  EXPECT_GT(both.ada.content().size(), 2U);
  EXPECT_EQ(both.ada.content(), both.bob.content());
  EXPECT_EQ(both.ada.shop.digests(), both.bob.shop.digests());
}

// A delta takes KeyspaceState::apply_rows(), and state takes merge_into(). Both must agree (I2).
TEST(Gossip, PushedDeltasAndMergedStatesGiveEqualReplicas) {
  struct NoPushes : GossipBorder {
    [[nodiscard]] bool may_send(const LogEntry&) const override { return false; }
  };
  TwoWriters pushing(std::make_unique<GossipBorder>(), std::make_unique<GossipBorder>());
  TwoWriters merging(std::make_unique<NoPushes>(), std::make_unique<NoPushes>());
  for (std::uint64_t round = 1; round <= 100; ++round) {
    pushing.write_and_sync(round);
    merging.write_and_sync(round);
    ASSERT_EQ(pushing.ada.content(), merging.ada.content()) << round;
    ASSERT_EQ(pushing.bob.content(), merging.bob.content()) << round;
    ASSERT_EQ(pushing.bob.shop.digests(), merging.ada.shop.digests()) << round;
  }
  EXPECT_EQ(pushing.ada.link.metrics.passes_in + pushing.bob.link.metrics.passes_in, 0U);
  EXPECT_EQ(merging.ada.link.metrics.changes_in + merging.bob.link.metrics.changes_in, 0U);
  EXPECT_GT(merging.bob.link.metrics.passes_in, 50U);
}

}  // namespace
}  // namespace syncline::gossip_test
