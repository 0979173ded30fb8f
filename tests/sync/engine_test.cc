// Examples of what an Engine guarantees.
#include "sync/engine.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "crdt/hlc.h"
#include "sync/state/keyspace_state.h"
#include "sync/tuning.h"
#include "tests/support/scale.h"
#include "tests/sync/example_leaves.h"
#include "tests/sync/peers.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;

const std::string unknown = leaf_key("k", Type{77}, "x");

TEST(Engine, AChangeIsOneRowALeafAndReadsItsOwnWrites) {
  TestClock clock;
  Peer a(1);
  // Rows are in the order of leaves, not in the order of writing.
  const Dot first = a.put(clock, {m, k}, "x");
  EXPECT_EQ(a.live(k), (std::vector{Dot{first.actor, 1}}));
  EXPECT_EQ(a.live(m), (std::vector{Dot{first.actor, 2}}));
  EXPECT_EQ(a.version().counter(first.actor), 2U);
  EXPECT_EQ(a.engine->leaf_count(*a.shop), 2U);
  EXPECT_EQ(a.engine->own_actor(*a.shop), first.actor);
}

// Writes and reads at random in one transaction, and compares each read with a map.
class ModelledChange {
 public:
  using Texts = std::map<std::string, std::string>;

  ModelledChange(Transaction& tx, Texts& model, std::mt19937& random)
      : tx_(tx), model_(model), random_(random) {}

  void step() {
    const std::string key(random_() % 8, '\0');
    const std::string root = leaf_key(key, Type::document, {});
    const auto member = [&](auto number) {
      return child_path(Place::at(root), Type::document, std::to_string(number));
    };
    if (random_() % 2 == 0) check_scan(random_() % 4 == 0 ? root.substr(0, random_() % root.size()) : root);
    const bool removes = random_() % 2 == 0, ascends = random_() % 4 != 0;
    if (random_() % 4 != 0) write(root, removes);
    for (unsigned i = 0; i < 4; ++i) {
      write(member(ascends ? i : random_() % 4), removes);
      const std::string other = member(random_() % 4);
      random_() % 4 == 0 ? check_scan(other) : check_leaf(other);
    }
  }

 private:
  void write(const std::string& key, bool removes) {
    if (!removes) return tx_.put(tx_.open(key), 0, model_[key] = std::to_string(random_()));
    EXPECT_EQ(tx_.remove(tx_.open(key)), model_.erase(key) == 1);
  }
  void check_leaf(const std::string& key) {
    std::string read;
    tx_.for_each_live(std::string_view(key), [&](const LiveDotView& dot) { read += dot.bytes; });
    EXPECT_EQ(read, model_.contains(key) ? model_[key] : "");
  }
  void check_scan(const std::string& prefix) {
    Texts read, expected = model_;
    std::erase_if(expected, [&](const auto& each) { return !each.first.starts_with(prefix); });
    tx_.scan(prefix, [&](std::string_view key, std::span<const LiveDotView> live) {
      return read.emplace(key, live.front().bytes).second;
    });
    EXPECT_EQ(read, expected);
  }

  Transaction& tx_;
  Texts& model_;
  std::mt19937& random_;
};

TEST(Engine, NewAndOldObjectsReadLikeAMapInAnyOrderOfWrites) {
  for (const bool with_disk : {false, true}) {
    TestClock clock;
    Peer writer(1, {}, with_disk), receiver(2, {}, true);
    Link link(clock, writer, receiver);
    ModelledChange::Texts model;
    std::mt19937 random(1);
    for (int round = 0; round < 200; ++round) {
      Transaction tx = writer.engine->begin(*writer.shop, clock.now);
      const std::uint64_t first = tx.next_counter();
      for (int i = 0; i <= round % 7; ++i) ModelledChange(tx, model, random).step();
      ASSERT_TRUE(writer.engine->commit(std::move(tx)));
      ModelledChange::Texts stored;
      std::vector<std::uint64_t> new_dots;
      for (const auto& [key, live] : writer.content()) {
        for (const LiveDot& dot : live) stored[key] += dot.payload.bytes;
        if (live.front().dot.counter >= first) new_dots.push_back(live.front().dot.counter);
      }
      ASSERT_EQ(stored, model);
      EXPECT_TRUE(std::is_sorted(new_dots.begin(), new_dots.end()));
      if (round % 3 != 0) continue;
      link.run(milliseconds(100));
      ASSERT_EQ(receiver.content(), writer.content());
    }
  }
}

TEST(Engine, OnlyTheNetEffectMakesRows) {
  TestClock clock;
  Peer a(1);
  Transaction tx = a.engine->begin(*a.shop, clock.now);
  tx.put(tx.open(k), 0, "x");
  EXPECT_TRUE(tx.remove(tx.open(k)));
  EXPECT_FALSE(tx.remove(tx.open(m)));
  const auto token = a.engine->commit(std::move(tx));
  ASSERT_TRUE(token.has_value());
  EXPECT_TRUE(a.version().empty());
}

TEST(Engine, AnAbandonedTransactionLeavesNothing) {
  TestClock clock;
  Peer a(1);
  {
    Transaction tx = a.engine->begin(*a.shop, clock.now);
    tx.put(tx.open(k), 0, "x");
  }
  EXPECT_TRUE(a.content().empty());
  Transaction failing = a.engine->begin(*a.shop, clock.now);
  failing.put(failing.open(k), 0, "x");
  failing.fail(Error{Errc::invalid_argument, "no"});
  EXPECT_EQ(a.engine->commit(std::move(failing)).error().code, Errc::invalid_argument);
  EXPECT_TRUE(a.content().empty());
}

TEST(Engine, LimitsRefuseAtTheWrite_R_RES_3) {
  TestClock clock;
  Peer a(1, EngineOptions{.value_bytes_max = 10,
                          .key_bytes_max = 40,
                          .change_bytes_max = 1'000,
                          .tuning = engine_tuning({.keyspaces_max = 2})});
  const auto write = [&](const std::vector<std::string>& leaves, std::string_view value) {
    Transaction tx = a.engine->begin(*a.shop, clock.now);
    for (const std::string& each : leaves) tx.put(tx.open(each), 0, value);
    return a.engine->commit(std::move(tx));
  };
  EXPECT_TRUE(write({k}, std::string(10, 'x')).has_value());
  EXPECT_EQ(write({k}, std::string(11, 'x')).error().code, Errc::too_large);
  EXPECT_TRUE(write({leaf(std::string(20, 'x'))}, "x").has_value());
  EXPECT_EQ(write({leaf(std::string(60, 'x'))}, "x").error().code, Errc::too_large);
  std::vector<std::string> many;
  for (char c = 'a'; c <= 'z'; ++c) many.push_back(leaf(std::string(30, c)));
  EXPECT_EQ(write(many, "1234567890").error().code, Errc::too_large);
  EXPECT_EQ(a.content().size(), 2U);
  const std::string long_leaf = leaf(std::string(30, 'a'));
  const std::size_t spare = 1'000 % (long_leaf.size() + 10);
  many.resize(1'000 / (long_leaf.size() + 10));
  many.push_back(leaf(std::string(spare - leaf("").size() - 10, 'z')));
  EXPECT_TRUE(write(many, "1234567890").has_value()) << "exactly as large as allowed";
  EXPECT_TRUE(a.engine->open_keyspace("second").has_value());
  EXPECT_EQ(a.engine->open_keyspace("third").error().code, Errc::limit);
  EXPECT_TRUE(a.engine->open_keyspace("second").has_value());
}

TEST(Engine, ADroppedKeyspaceComesBackUnderAFreshActor) {
  TestClock clock;
  Peer a(1), b(2);
  const Dot first = a.put(clock, {k});
  {
    Link link(clock, a, b);
    link.run(milliseconds(300));
  }
  ASSERT_TRUE(a.engine->drop_keyspace("shop").has_value());
  EXPECT_EQ(a.engine->find_keyspace("shop"), nullptr);
  a.shop = *a.engine->open_keyspace("shop");
  EXPECT_TRUE(a.content().empty());
  const Dot second = a.put(clock, {m});
  EXPECT_NE(second.actor, first.actor);
  Link link(clock, a, b);
  link.run(milliseconds(2'000));
  expect_equal(a, b);
  EXPECT_EQ(b.content().size(), 2U);
}

TEST(Engine, AQuestionIsAnsweredAfterThePeerDroppedTheKeyspaceAndOpenedItAgain) {
  TestClock clock;
  Peer a(1), b(2);
  a.put(clock, {k});
  Link link(clock, a, b);
  link.run(milliseconds(300));
  const std::uint64_t question = link.session(0).ask_version("shop").value();
  link.collect(0);
  ASSERT_TRUE(b.engine->drop_keyspace("shop").has_value());
  link.run(milliseconds(300));
  EXPECT_EQ(link.session(0).answer("shop", question), std::nullopt);
  EXPECT_FALSE(link.session(0).peer_has("shop", a.version()));
  EXPECT_FALSE(link.session(0).peer_lists("shop"));
  b.shop = *b.engine->open_keyspace("shop");
  link.run(milliseconds(300));
  EXPECT_EQ(link.session(0).answer("shop", question), a.version());
}

TEST(Engine, ADropEndsQuestionsAboutMembersOnBothSides) {
  for (const std::size_t dropping : {0U, 1U}) {
    TestClock clock;
    Peer hub(1), device(2);
    Link link(clock, hub, device, {}, true);
    link.run(milliseconds(300));
    const AskCount question{.kind = AskCount::Kind::have_all, .needed = 1, .members = {7}};
    const std::uint64_t number = link.session(1).ask_count("shop", question).value();
    link.settle();
    ASSERT_EQ(link.session(0).counts().open().size(), 1U);
    ASSERT_TRUE((dropping == 0 ? hub : device).engine->drop_keyspace("shop").has_value());
    link.settle();
    EXPECT_TRUE(link.session(0).counts().open().empty());
    EXPECT_FALSE(link.session(1).counts().has(number));
  }
}

TEST(Engine, AKnownChangeIsADuplicate) {
  TestClock clock;
  Peer a(1), b(2), c(3);
  Link ab(clock, a, b), bc(clock, b, c), ac(clock, a, c);
  for (Link* link : {&ab, &bc, &ac}) link->run(milliseconds(300));
  a.put(clock, {k});
  ac.collect(0);  // On its way to C directly...
  ab.settle();
  bc.settle();  // ...and through B.
  ac.settle();
  EXPECT_EQ(c.engine->metrics().changes_duplicate, 1U);
  EXPECT_EQ(c.engine->metrics().changes_remote, 1U);
  expect_equal(a, c);
}

TEST(Engine, TheLogIsCutToItsBudgetAndPeersBelowItGetAFullPass) {
  TestClock clock;
  Peer a(1, EngineOptions{.log_bytes_max = 1'000, .log_unsent_bytes_max = 0}), b(2);
  {
    Link link(clock, a, b);
    a.put(clock, {leaf("0")});
    link.run(milliseconds(300));
    EXPECT_EQ(link.session(1).metrics().full_passes_in, 0U);
  }
  const Version before = a.version();
  for (int i = 0; i < 100; ++i) a.put(clock, {leaf(std::to_string(i % 10))}, "x");
  EXPECT_LE(a.engine->log_bytes(*a.shop), 1'000U);
  EXPECT_GT(a.engine->metrics().log_cut, 0U);
  EXPECT_EQ(a.engine->touched_since(*a.shop, before).error().code, Errc::version_too_old);
  Link link(clock, a, b);
  link.run(milliseconds(1'000));
  EXPECT_EQ(link.session(1).metrics().full_passes_in, 1U);
  expect_equal(a, b);
}

// After an element was added and removed, only a counter in the version remains once the log has forgotten
// it.
TEST(Engine, PairsOfAddAndRemoveLeaveLessThanAKilobyte_R_AE_4) {
  TestClock clock;
  Peer a(1, EngineOptions{.log_bytes_max = 400, .log_unsent_bytes_max = 0}), b(2);
  const auto memory = [&] { return a.engine->leaf_memory_bytes(*a.shop) + a.engine->log_bytes(*a.shop); };
  const auto pairs = [&](std::size_t count) {
    for (; count > 0; --count) {
      a.put(clock, {k}, "x");
      a.remove(clock, {k});
    }
  };
  pairs(10);
  const std::size_t before = memory();
  pairs(scaled(100'000) - 10);
  EXPECT_EQ(a.version().counter(*a.engine->own_actor(*a.shop)), 2 * scaled(100'000));
  EXPECT_LT(memory(), before + 1'000);
  Link link(clock, a, b);
  link.run(milliseconds(300));
  expect_equal(a, b);
  EXPECT_LT(link.session(0).metrics().bytes_out, 1'000U);
}

TEST(Engine, TouchedSinceNamesTheLeavesOfMissingDots) {
  TestClock clock;
  Peer a(1);
  a.put(clock, {k});
  const Version before = a.version();
  a.put(clock, {m});
  a.remove(clock, {m});
  EXPECT_EQ(*a.engine->touched_since(*a.shop, before), std::vector{m});
  EXPECT_EQ(*a.engine->touched_since(*a.shop, {}), (std::vector{k, m}));
  EXPECT_TRUE((*a.engine->touched_since(*a.shop, a.version())).empty());
}

// Tests both sides of the limit. A change that is ahead by more than the allowed drift is applied, counted
// and reported, but never advances our clock.
TEST(Engine, AClockTooFarAheadIsNotFollowed_R_TIME_2) {
  for (const bool too_far : {false, true}) {
    TestClock clock;
    Peer a(1), b(2);
    Link link(clock, a, b);
    link.run(milliseconds(300));
    TestClock ahead = clock;
    ahead.now.wall += std::chrono::minutes(10) + milliseconds(too_far ? 1 : 0);
    a.put(ahead, {k});
    link.settle();
    EXPECT_TRUE(b.content().contains(k));
    EXPECT_EQ(b.engine->metrics().clock_drift, too_far ? 1U : 0U);
    EXPECT_EQ(contains(b.notices(), Notice::Kind::clock_drift), too_far);
    Transaction tx = b.engine->begin(*b.shop, clock.now);
    EXPECT_EQ(tx.hlc() >= Hlc::from_wall(ahead.now.wall), !too_far);
  }
  // A clock that is behind is never reported.
  TestClock clock;
  Peer a(1), b(2);
  Link link(clock, a, b);
  link.run(milliseconds(300));
  TestClock behind = clock;
  behind.now.wall -= std::chrono::hours(1'000);
  a.put(behind, {k});
  link.settle();
  EXPECT_TRUE(b.content().contains(k));
  EXPECT_EQ(b.engine->metrics().clock_drift, 0U);
}

TEST(Engine, TheGreatestTimestampSurvivesARestart) {
  TestClock clock;
  Peer a(1, {}, true);
  std::uint64_t before = 0;
  {
    Transaction tx = a.engine->begin(*a.shop, clock.now);
    tx.put(tx.open(k), 0, "x");
    before = tx.hlc();
    ASSERT_TRUE(a.engine->commit(std::move(tx)).has_value());
  }
  a.persist();
  a.restart();
  clock.now.wall -= std::chrono::minutes(9);  // The clock was set back, by less than `drift_max`.
  EXPECT_GT(a.engine->begin(*a.shop, clock.now).hlc(), before);
}

// A machine was set back to an older snapshot, including its random bits, and continues under its old actor.
// A peer knows more changes of that actor. Then the machine must take a fresh actor.
TEST(Engine, AfterAmnesiaItWritesUnderAFreshActor_R_ID_3) {
  TestClock clock;
  Peer b(2);
  std::unique_ptr<Peer> a = std::make_unique<Peer>(1, EngineOptions{}, true);
  const Dot kept = a->put(clock, {k});
  a->persist();
  const sim::Disk snapshot(*a->disk);
  for (const char* element : {"m", "n", "o"}) a->put(clock, {leaf(element)}, "before");
  {
    Link link(clock, *a, b);
    link.run(milliseconds(300));
  }
  ASSERT_EQ(b.content().size(), 4U);

  a = std::make_unique<Peer>(1, EngineOptions{}, true);
  *a->disk = sim::Disk(snapshot);
  a->engine =
      *Engine::restore({.tuning = engine_tuning({.entropy = {1, 2, 3, 1}})}, *a->disk, a->disk->head());
  a->shop = *a->engine->open_keyspace("shop");
  const Dot reused = a->put(clock, {leaf("p")}, "after");
  ASSERT_EQ(reused, (Dot{kept.actor, kept.counter + 1}));
  Link(clock, *a, b).may_end().run(milliseconds(300));
  EXPECT_TRUE(contains(a->notices(), Notice::Kind::amnesia));
  EXPECT_EQ(a->engine->metrics().changes_moved, 1U);
  EXPECT_NE(a->put(clock, {leaf("q")}).actor, kept.actor);
  Link(clock, *a, b).run(milliseconds(300));
  expect_equal(*a, b);
  for (const char* element : {"k", "m", "n", "o", "p", "q"})
    EXPECT_TRUE(a->content().contains(leaf(element))) << element;
}

// The store takes itself for the only continuation of its disk, but the peer knows one change more.
TEST(Engine, OneForgottenChangeIsAmnesia_R_ID_3) {
  TestClock clock;
  Peer b(2);
  std::unique_ptr<Peer> a = std::make_unique<Peer>(1, EngineOptions{}, true);
  const Dot kept = a->put(clock, {k});
  a->persist();
  const sim::Disk snapshot(*a->disk);
  a->put(clock, {m});
  Link(clock, *a, b).run(milliseconds(300));

  a = std::make_unique<Peer>(1, EngineOptions{}, true);
  *a->disk = sim::Disk(snapshot);
  a->engine = *Engine::restore({.tuning = engine_tuning({.entropy = {1, 2, 3, 1}})}, *a->disk,
                               a->disk->proven_head());
  a->shop = *a->engine->open_keyspace("shop");
  Link(clock, *a, b).may_end().run(milliseconds(300));
  EXPECT_TRUE(contains(a->notices(), Notice::Kind::amnesia));
  EXPECT_NE(a->put(clock, {leaf("n")}).actor, kept.actor);
}

// The first change under the fresh actor depends on the old actor's changes, although no peer has sent them
// yet. Otherwise, another replica could apply it without them.
TEST(Engine, AfterAmnesiaTheNextChangeFollowsTheOldActor_R_ID_3) {
  TestClock clock;
  Peer a(1, {}, true), b(2);
  const Dot kept = a.put(clock, {k});
  a.persist();
  const sim::Disk snapshot(*a.disk);
  for (const char* element : {"m", "n"}) a.put(clock, {leaf(element)}, "before");
  {
    Link link(clock, a, b);
    link.run(milliseconds(300));
  }
  *a.disk = sim::Disk(snapshot);
  a.engine =
      *Engine::restore({.tuning = engine_tuning({.entropy = {1, 2, 3, 1}})}, *a.disk, a.disk->proven_head());
  a.shop = *a.engine->open_keyspace("shop");
  Link link(clock, a, b);
  std::vector<Dot> followed;
  link.operate_on(1, [](Message& message) { return !std::holds_alternative<Chunk>(message); });
  std::vector<ActorId> named;
  link.operate_on(0, [&](Message& message) {
    if (const auto* status = std::get_if<Status>(&message))
      named.insert(named.end(), status->definitions.begin(), status->definitions.end());
    if (const auto* want = std::get_if<Want>(&message))
      named.insert(named.end(), want->definitions.begin(), want->definitions.end());
    const auto* push = std::get_if<Push>(&message);
    if (push == nullptr) return true;
    named.insert(named.end(), push->definitions.begin(), push->definitions.end());
    for (const IndexedDot& dot : push->changes.front().dependencies)
      followed.push_back({named.at(dot.actor), dot.counter});
    return true;
  });
  link.run(milliseconds(300));
  ASSERT_TRUE(contains(a.notices(), Notice::Kind::amnesia));
  EXPECT_NE(a.put(clock, {k}, "fresh").actor, kept.actor);
  link.run(milliseconds(100));
  EXPECT_EQ(followed, std::vector<Dot>{kept});
}

TEST(Engine, LeavesOfUnknownTypesAreStoredDigestedAndForwarded) {
  TestClock clock;
  Peer a(1), b(2, {}, true), c(3);
  a.put(clock, {unknown}, "newer");
  {
    Link ab(clock, a, b);
    ab.run(milliseconds(300));
  }
  b.restart();
  Link bc(clock, b, c);
  bc.run(milliseconds(300));
  EXPECT_EQ(c.content().at(unknown).front().payload.bytes, "newer");
  expect_equal(a, c);
  a.remove(clock, {unknown});
  Link ab(clock, a, b);
  ab.run(milliseconds(300));
  bc.run(milliseconds(3'000));
  EXPECT_TRUE(c.content().empty());
  expect_equal(a, c);
}

TEST(Engine, EventsComeAfterTheCommit) {
  TestClock clock;
  Peer a(1, {}, true);
  a.engine->watch(*a.shop, true);
  a.put(clock, {k}, "x");
  EXPECT_FALSE(a.engine->poll_event().has_value());
  a.persist();
  const auto event = a.engine->poll_event();
  ASSERT_TRUE(event.has_value());
  const auto& changed = std::get<LeavesChanged>(*event);
  EXPECT_EQ(changed.keyspace, "shop");
  EXPECT_EQ(changed.origin, a.engine->own_actor(*a.shop));
  EXPECT_EQ(Hlc::to_wall(changed.hlc), clock.now.wall);
  EXPECT_TRUE(changed.local);
  ASSERT_EQ(changed.leaves.size(), 1U);
  EXPECT_EQ(changed.leaves[0].leaf, k);
  EXPECT_TRUE(changed.leaves[0].before.empty());
  EXPECT_FALSE(a.engine->poll_event().has_value());
}

// The records hold everything that a store must keep. Restoring from them leads to an equal engine.
TEST(Engine, ARestartFromDiskRestoresTheState) {
  TestClock clock;
  Peer a(1, {}, true), b(2);
  for (int i = 0; i < 50; ++i) {
    a.put(clock, {leaf(std::to_string(i % 7)), k}, std::to_string(i));
    if (i % 5 == 0) a.remove(clock, {leaf(std::to_string(i % 7))});
    if (i % 3 == 0) a.persist();
  }
  a.persist();
  const Content before = a.content();
  const Version version = a.version();
  const DigestPair digests = a.engine->digests(*a.shop);
  a.restart();
  EXPECT_EQ(a.content(), before);
  EXPECT_EQ(a.version(), version);
  EXPECT_EQ(a.engine->digests(*a.shop), digests);
  EXPECT_EQ(*a.engine->recompute_digests(*a.shop), digests);
  EXPECT_EQ(a.engine->touched_since(*a.shop, Version()).value().size(), 8U);  // The log survived, too.
  Link link(clock, a, b);
  link.run(milliseconds(1'000));
  expect_equal(a, b);
}

// A reader has to read only these leaves again after a change.
TEST(PendingLeaves, AreThoseThatArentOnDiskYet) {
  TestClock clock;
  Peer peer(1, {}, true);
  const auto pending = [&peer] {
    std::vector<std::string> leaves;
    EXPECT_TRUE(peer.shop->leaves().for_each_pending(
        [&](std::string_view leaf, std::string_view) { leaves.emplace_back(leaf); }));
    return leaves;
  };
  peer.put(clock, {leaf("a"), leaf("b")});
  EXPECT_EQ(pending(), (std::vector{leaf("a"), leaf("b")}));
  peer.persist();
  EXPECT_EQ(pending(), std::vector<std::string>());
  peer.remove(clock, {leaf("b")});
  EXPECT_EQ(pending(), std::vector{leaf("b")});
  Peer in_memory(2);
  EXPECT_FALSE(
      in_memory.shop->leaves().for_each_pending([](std::string_view, std::string_view) { ADD_FAILURE(); }));
}

TEST(PendingLeaves, WrittenAgainDuringTheirCommitKeepTheNewValue) {
  TestClock clock;
  Peer peer(1, {}, true);
  peer.put(clock, {k}, "old");
  const auto record = peer.engine->poll_record();
  ASSERT_TRUE(record);
  peer.put(clock, {k}, "new");
  peer.disk->commit(*record);
  peer.engine->handle_persisted(record->sequence);
  EXPECT_EQ(peer.content().at(k).front().payload.bytes, "new");
}

TEST(Engine, AFailedCommitLeavesNothingInTheLog) {
  TestClock clock;
  Peer peer(1, {}, true);
  peer.put(clock, {k});
  peer.persist();
  const std::size_t before = peer.engine->log_bytes(*peer.shop);
  peer.put(clock, {k});
  peer.engine->handle_failed(Error{Errc::storage, "disk full"});
  EXPECT_EQ(peer.engine->log_bytes(*peer.shop), before);
}

TEST(Engine, NoticesComeAsLongAsTheyArePolled) {
  TestClock clock;
  Peer peer(1, EngineOptions{.tuning = engine_tuning({.events_max = 10})});
  for (int i = 0; i < 100; ++i) {
    const std::string lost = leaf(std::to_string(i));
    peer.put(clock, {lost});
    ASSERT_TRUE(peer.engine->distrust(*peer.shop, lost).value_or(false));
    EXPECT_TRUE(contains(peer.notices(), Notice::Kind::leaf_lost)) << i;
  }
}

TEST(ActorTable, InOrderFollowsInsertionsAndRemovals) {
  ActorTable actors;
  const auto intern = [&actors](int first) { actors.intern(ActorId{{static_cast<std::uint8_t>(first)}}); };
  for (const int first : {5, 2, 9}) intern(first);
  EXPECT_EQ(actors.in_order(), (std::vector<std::uint32_t>{1, 0, 2}));
  actors.truncate(1);
  for (const int first : {1, 7}) intern(first);
  EXPECT_EQ(actors.in_order(), (std::vector<std::uint32_t>{1, 0, 2}));
  actors.truncate(0);
  EXPECT_TRUE(actors.in_order().empty());
}

}  // namespace
}  // namespace syncline
