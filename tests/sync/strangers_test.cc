// Strangers are actors that a peer named but whose changes the keyspace hasn't merged. These tests check how
// long strangers are kept, and how many.
#include "sync/link/strangers.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "sync/pass/staged_pass.h"
#include "sync/replica/engine_parts.h"
#include "sync/state/early_changes.h"
#include "sync/tuning.h"
#include "tests/sync/peers.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;

ActorId writer(std::uint32_t number) {
  ActorId id;
  id.bytes[0] = 9;
  for (std::size_t i = 0; i < 4; ++i) id.bytes[i + 1] = static_cast<std::uint8_t>(number >> 8 * i);
  return id;
}

std::vector<ActorId> invented(std::uint32_t count) {
  std::vector<ActorId> ids;
  for (std::uint32_t i = 0; i < count; ++i) ids.push_back(writer(i));
  return ids;
}

TEST(Strangers, AStrangerThatTheKeyspaceLearnsGetsItsIndex) {
  ActorTable keyspace;
  keyspace.intern(writer(0));
  std::size_t total = 0;
  Strangers strangers(keyspace, total);
  EXPECT_EQ(strangers.refer_to(writer(0)), 0U);
  const std::uint32_t stranger = strangers.refer_to(writer(7));
  EXPECT_TRUE(is_stranger(stranger));
  EXPECT_EQ(strangers.id_of(stranger), writer(7));
  EXPECT_TRUE(strangers.meet().empty());
  EXPECT_EQ(total, 1U);

  keyspace.intern(writer(7));
  const std::vector<MetStranger> met = strangers.meet();
  ASSERT_EQ(met.size(), 1U);
  EXPECT_EQ(met[0].stranger, stranger);
  EXPECT_EQ(met[0].actor, 1U);
  EXPECT_EQ(strangers.refer_to(writer(7)), 1U);
  EXPECT_EQ(strangers.size(), 0U);
  EXPECT_EQ(total, 0U);
}

TEST(Strangers, AVersionKeepsTheEntriesOfFormerStrangers) {
  LinkVersion version;
  version.raise(2, 5);
  version.raise(strangers_begin + 40, 3);
  LocalVersion all;
  all.raise(2, 9);
  EXPECT_FALSE(version.is_within(all));
  version.renumber({strangers_begin + 40, 3});
  EXPECT_EQ(version[3], 3U);
  EXPECT_EQ(version[strangers_begin + 40], 0U);
  all.raise(3, 3);
  EXPECT_TRUE(version.is_within(all));
}

// A staged pass that brings two new actors. Meanwhile, the keyspace learns others.
class StagedNames : public ::testing::Test {
 protected:
  StagedNames() {
    keyspace_.intern(writer(0));
    pass_.actors = PassActors(keyspace_.size());
    StagedChunk chunk;
    chunk.new_round = true;
    for (const std::uint32_t id : {0U, 5U, 6U}) {
      const IndexedDot dot{pass_.actors.add(keyspace_, writer(id)), id + 1};
      chunk.version.raise(dot.actor, dot.counter);
      std::string value;
      LeafValueWriter(value).add({dot, {0, "x"}});
      chunk.leaves.emplace_back(leaf(std::to_string(id)), value);
    }
    pass_.stage(std::move(chunk));
  }

  // Returns the ids of the actors who wrote the pass's leaves.
  static std::vector<ActorId> writers(const StagedPass& pass, const ActorTable& keyspace) {
    std::vector<ActorId> ids;
    for (const auto& [key, value] : pass.chunks.at(0).leaves)
      for_each_live_in(value, [&](const IndexedLive& live) {
        EXPECT_EQ(pass.version()[live.dot.actor], live.dot.counter);
        ids.push_back(keyspace[live.dot.actor]);
      });
    return ids;
  }

  ActorTable keyspace_;
  StagedPass pass_;
};

TEST_F(StagedNames, ArentLearnedBeforeTheMerge) {
  EXPECT_EQ(keyspace_.size(), 1U);
  pass_.use_actors_of(keyspace_);
  EXPECT_EQ(keyspace_.size(), 3U);
  EXPECT_EQ(writers(pass_, keyspace_), (std::vector{writer(0), writer(5), writer(6)}));
}

TEST_F(StagedNames, StayTheSameIfTheKeyspaceLearnsOthersMeanwhile) {
  keyspace_.intern(writer(8));
  keyspace_.intern(writer(6));
  pass_.use_actors_of(keyspace_);
  EXPECT_EQ(keyspace_.size(), 4U);
  EXPECT_EQ(writers(pass_, keyspace_), (std::vector{writer(0), writer(5), writer(6)}));
}

TEST_F(StagedNames, ComeBackFromAStore) {
  std::vector<std::string> stored{pass_.header_bytes()};
  stored.push_back(pass_.chunks.at(0).to_bytes(pass_.actors));
  auto restored = StagedPass::from_bytes(stored, keyspace_.size());
  ASSERT_TRUE(restored.has_value());
  EXPECT_EQ(restored->actors.size(), 3U);
  EXPECT_TRUE(restored->actors.take_unstored().empty());
  restored->use_actors_of(keyspace_);
  EXPECT_EQ(writers(*restored, keyspace_), (std::vector{writer(0), writer(5), writer(6)}));
}

TEST_F(StagedNames, CantBeReadWithoutTheKeyspacesActors) {
  const std::vector<std::string> stored{pass_.header_bytes()};
  EXPECT_FALSE(StagedPass::from_bytes(stored, 0).has_value());
}

// ---- what a peer can make a keyspace remember ----

// A session whose peer sends any message that the test wants.
class Liar {
 public:
  Liar(TestClock& clock, Peer& victim, SessionSetup options = {})
      : clock_(clock), session_(*victim.engine, with_node(std::move(options), victim), clock.now) {
    Hello hello;
    hello.cluster = SessionSetup{}.cluster;
    hello.node[3] = 77;
    say(hello);
    say(Keyspaces{{"shop"}});
  }
  void say(const Message& message) {
    for (const std::string& frame : encoder_.encode(message)) {
      const auto taken = session_.handle_frame(clock_.now, frame);
      EXPECT_TRUE(taken.has_value()) << (taken ? "" : to_string(taken.error()));
      answer();
    }
  }
  // Returns whether the session accepts the message.
  bool takes(const Message& message) {
    const auto frames = encoder_.encode(message);
    return std::all_of(frames.begin(), frames.end(), [this](const std::string& frame) {
      return session_.handle_frame(clock_.now, frame).has_value();
    });
  }
  const SessionMetrics& metrics() const { return session_.metrics(); }
  // Lets time pass. Returns the id of the pass that the victim asked for last, if any.
  std::optional<std::uint32_t> wait() {
    clock_.pass(milliseconds(500));
    session_.handle_timeout(clock_.now);
    answer();
    return pass_;
  }

 private:
  static SessionSetup with_node(SessionSetup options, const Peer& victim) {
    options.node = victim.node;
    return options;
  }
  void answer() {
    while (const auto frame = session_.poll_frame(clock_.now))
      surgeon_.operate(*frame, [this](Message& message) {
        if (const auto* want = std::get_if<Want>(&message)) pass_ = want->pass;
        return false;
      });
  }

  TestClock& clock_;
  Session session_;
  Encoder encoder_;
  FrameSurgeon surgeon_;
  std::optional<std::uint32_t> pass_;
};

constexpr std::uint32_t many = 1'000;

std::vector<IndexedDot> one_each(std::uint32_t count) {
  std::vector<IndexedDot> entries;
  for (std::uint32_t i = 0; i < count; ++i) entries.push_back({i, 1});
  return entries;
}

TEST(InventedNames, EndWithTheirLink_R_SEC_4) {
  TestClock clock;
  Peer victim(1);
  victim.put(clock, {leaf("a")});
  const std::vector<Message> lies{
      Status{.definitions = invented(many)},
      Status{.definitions = invented(many), .version = one_each(many)},
      Want{.definitions = invented(many), .version = one_each(many), .pass = 1},
      Cut{.definitions = invented(many), .members = 1, .epoch = 1, .stable = one_each(many)},
      Push{.definitions = invented(many)},
  };
  for (const Message& lie : lies) {
    SCOPED_TRACE(lie.index());
    Liar liar(clock, victim);
    liar.say(lie);
    liar.wait();
    EXPECT_EQ(victim.shop->actors().size(), 1U);
  }
}

TEST(InventedNames, EndWithAPassThatIsNeverMerged_R_SEC_4) {
  TestClock clock;
  Peer victim(1);
  victim.put(clock, {leaf("a")});
  for (int round = 0; round < 3; ++round) {
    Liar liar(clock, victim);
    liar.say(Status{.definitions = invented(many), .version = one_each(many), .has_digests = true});
    const auto pass = liar.wait();
    ASSERT_TRUE(pass.has_value());
    liar.say(Chunk{.pass = *pass, .version = one_each(many), .new_round = true, .full = true});
    EXPECT_EQ(victim.shop->actors().size(), 1U);
  }
  const auto& slot = EngineParts::of(*victim.engine).keyspaces.of(*victim.shop).passes.slot();
  ASSERT_NE(slot.parked(), nullptr);
  EXPECT_EQ(slot.parked()->actors.size(), 1U + many);
}

// The session refuses the closing chunk, because the digests don't match.
TEST(InventedNames, EndWithAPassThatIsRefused_R_SEC_4) {
  TestClock clock;
  Peer victim(1), other(2);
  victim.put(clock, {leaf("a")});
  Link(clock, victim, other).settle();  // A pass that claims an unsent change is dropped unread.
  Liar liar(clock, victim);
  liar.say(Status{.definitions = invented(many), .version = one_each(many), .has_digests = true});
  const auto pass = liar.wait();
  ASSERT_TRUE(pass.has_value());
  EXPECT_FALSE(liar.takes(
      Chunk{.pass = *pass, .version = one_each(many), .new_round = true, .full = true, .closing = true}));
  EXPECT_EQ(victim.shop->actors().size(), 1U);
}

TEST(InventedNames, EndWithAChangeThatWaits_R_SEC_4) {
  TestClock clock;
  Peer victim(1, EngineOptions{.tuning = engine_tuning({.early_bytes_max = 64 * many})});
  victim.put(clock, {leaf("a")});
  const std::string key = leaf("b");
  const std::vector<RowView> rows{{key, {}, true, 0, "x"}};
  const std::vector<IndexedDot> dependencies = one_each(many);
  for (std::uint32_t round = 0; round < 10; ++round) {
    Liar liar(clock, victim);
    liar.say(Status{.has_digests = true});
    const ChangeView waits{
        .actor = 0, .first = 2 + round, .hlc = 1, .dependencies = dependencies, .rows = rows};
    liar.say(Push{.definitions = invented(many), .changes = {waits}});
  }
  EXPECT_EQ(victim.shop->actors().size(), 1U);
  EXPECT_EQ(victim.engine->metrics().changes_waiting, 3U);  // Each id takes 16 bytes, and its dot 2 or 3.
  EXPECT_EQ(victim.engine->metrics().early_dropped, 7U);
}

// Actors that the keyspace knows don't count, nor do those that it learned since.
TEST(InventedNames, AreBoundedOnEachLink_R_SEC_4) {
  TestClock clock;
  Peer victim(1);
  const Dot known = victim.put(clock, {leaf("a")});
  Liar liar(clock, victim, SessionSetup{.strangers_max = many});
  std::vector<ActorId> ids = invented(many);
  EXPECT_TRUE(liar.takes(Status{.definitions = {known.actor}}));
  EXPECT_TRUE(liar.takes(Status{.definitions = ids}));
  EXPECT_EQ(liar.metrics().strangers_in, many);
  EXPECT_FALSE(liar.takes(Status{.definitions = {writer(many)}}));
}

// A keyspace learns an actor only from one of its changes. It doesn't learn other actors that the message
// names.
TEST(InventedNames, AnAppliedChangeTeachesOnlyItsActor) {
  TestClock clock;
  Peer victim(1);
  victim.put(clock, {leaf("a")});
  const std::string key = leaf("b");
  const std::vector<RowView> rows{{key, {}, true, 0, "x"}};
  Liar liar(clock, victim);
  liar.say(Status{.has_digests = true});
  liar.say(
      Push{.definitions = invented(many), .changes = {{.actor = 3, .first = 1, .hlc = 1, .rows = rows}}});
  ASSERT_EQ(victim.shop->actors().size(), 2U);
  EXPECT_EQ(victim.version().counter(writer(3)), 1U);
}

// A change waits for a stranger's change. It is applied when that one arrives over another link.
TEST(InventedNames, AChangeCanWaitForAStrangersChange) {
  TestClock clock;
  Peer victim(1), honest(2);
  const Dot first = honest.put(clock, {leaf("a")});
  const std::string key = leaf("b");
  const std::vector<RowView> rows{{key, {}, true, 0, "x"}};
  const std::vector<IndexedDot> dependencies{{1, first.counter}};
  const ChangeView waits{.actor = 0, .first = 1, .hlc = 1, .dependencies = dependencies, .rows = rows};
  Liar(clock, victim).say(Push{.definitions = {writer(0), first.actor}, .changes = {waits}});
  EXPECT_EQ(victim.shop->actors().size(), 0U);
  Link link(clock, honest, victim);
  link.settle();
  EXPECT_EQ(victim.version().counter(writer(0)), 1U);
  EXPECT_EQ(victim.version().counter(first.actor), 1U);
}

// If each step looked at all strangers, this test would take hours.
TEST(LinkVersion, MeetsAMillionStrangersInLinearTime_R_SEC_4) {
  constexpr std::uint32_t count = 1'000'000;
  LinkVersion version;
  for (std::uint32_t i = 0; i < count; ++i) version.raise(strangers_begin + i, 7);
  for (std::uint32_t i = 0; i < count; ++i) version.renumber({strangers_begin + i, i});
  EXPECT_EQ(version[count - 1], 7U);
  EXPECT_TRUE(version.is_within(version.known));
}

TEST(LinkVersion, KeepsAStrangerThatGetsItsCounterLate) {
  for (const bool by_merge : {false, true}) {
    LinkVersion version, late;
    version.raise(strangers_begin + 1, 5);
    version.raise(strangers_begin + 2, 6);
    version.renumber({strangers_begin + 1, 0});
    (by_merge ? late : version).raise(strangers_begin, 7);
    version.merge(late);
    version.renumber({strangers_begin + 2, 1});
    EXPECT_EQ(version[strangers_begin], 7U);
    EXPECT_FALSE(version.is_within(version.known));
  }
}

}  // namespace
}  // namespace syncline
