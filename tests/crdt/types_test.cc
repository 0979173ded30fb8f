// Shows by example how the types work when they are used alone. catalogue_test.cc has the others.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <random>

#include "crdt/crdt.h"
#include "crdt/key_logic.h"
#include "tests/crdt/encode_state.h"
#include "tests/crdt/writers.h"
#include "tests/support/random.h"

namespace syncline {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// --- Sets ----------------------------------------------------------------------

TEST(OrSet, InsertsLikeTheRuleThatKeyspacesUse) {
  OrSet<std::string> set;
  LeafMap expected;
  for (const char* element : {"milk", "eggs", "milk"}) {
    LeafEdit edit(expected, a);
    set_insert(edit, Type::or_set, {}, Value(element).to_bytes());
    EXPECT_TRUE(set.insert(a, element).state() == edit.take_delta());
  }
  EXPECT_TRUE(set.state() == expected);
}

TEST(OrSet, ConcurrentAddSurvivesRemove) {
  OrSet<std::string> ada, bob;
  bob.merge(ada.insert(a, "milk"));
  const auto gone = ada.erase(a, "milk");
  const auto back = bob.insert(b, "milk");
  ada.merge(back), bob.merge(gone);
  EXPECT_THAT(ada.elements(), ElementsAre("milk"));
  EXPECT_EQ(ada, bob);
}

TEST(OrSet, RemoveTakesAwayWhatItSaw) {
  OrSet<std::string> ada, bob;
  bob.merge(ada.insert(a, "milk"));
  ada.merge(bob.erase(b, "milk"));
  EXPECT_TRUE(ada.empty());
  ada.merge(bob);
  EXPECT_FALSE(ada.contains("milk"));
  EXPECT_EQ(ada, bob);
}

TEST(OrSet, ErasingAnAbsentElementMakesNoDot) {
  OrSet<std::string> ada;
  EXPECT_EQ(ada.erase(a, "milk"), OrSet<std::string>());
  EXPECT_EQ(ada.clear(a), OrSet<std::string>());
  EXPECT_EQ(ada, OrSet<std::string>());
}

TEST(OrSet, ClearRemovesWhatItSaw) {
  OrSet<std::int64_t> ada, bob;
  for (const std::int64_t n : {3, 1, 2}) bob.merge(ada.insert(a, n));
  EXPECT_THAT(ada.elements(), ElementsAre(1, 2, 3));
  const auto cleared = ada.clear(a);
  const auto more = bob.insert(b, 2);
  ada.merge(more), bob.merge(cleared);
  EXPECT_THAT(ada.elements(), ElementsAre(2));
  EXPECT_EQ(ada, bob);
}

TEST(OrSet, RemovedElementsLeaveNothingBehind) {
  OrSet<std::int64_t> set;
  for (std::int64_t n = 0; n < 1000; ++n) set.insert(a, n);
  const std::size_t full = set.to_bytes().size();
  for (std::int64_t n = 0; n < 1000; ++n) set.erase(a, n);
  EXPECT_GT(full, 10'000U);
  EXPECT_LT(set.to_bytes().size(), 32U);
}

TEST(OrSet, ADeltaIsSmallEvenIfTheSetIsLarge) {
  OrSet<std::int64_t> set;
  for (std::int64_t n = 0; n < 1000; ++n) set.insert(a, n);
  EXPECT_LT(set.insert(a, 7).to_bytes().size(), 48U);
  EXPECT_LT(set.erase(a, 7).to_bytes().size(), 32U);
}

TEST(OrSet, ElementsAreTheSameWhenTheirBytesAre_R_CRDT_6) {
  OrSet<Value> set;
  for (const Value& value :
       {Value(0.0), Value(-0.0), Value(0), Value(""), Value(Blob{""}), Value(std::string_view("\0", 1))})
    set.insert(a, value);
  EXPECT_EQ(set.size(), 6U);
  set.erase(a, Value(-0.0));
  EXPECT_TRUE(set.contains(Value(0.0)));
  EXPECT_FALSE(set.contains(Value(-0.0)));
}

// --- Registers and maps --------------------------------------------------------

TEST(LwwRegister, GreatestTimestampWinsThenActor) {
  LwwRegister<std::string> ada, bob;
  const auto red = ada.set(a, 5, "red");
  const auto blue = bob.set(b, 6, "blue");
  ada.merge(blue), bob.merge(red);
  EXPECT_EQ(ada.value(), "blue");
  EXPECT_EQ(ada, bob);

  LwwRegister<std::string> carl, dora;
  const auto first = carl.set(a, 7, "first");
  const auto second = dora.set(b, 7, "second");
  carl.merge(second), dora.merge(first);
  EXPECT_EQ(carl.value(), "second");
  EXPECT_EQ(carl, dora);
}

TEST(LwwRegister, AWriteBeatsWhatItSawThoughItsClockIsBehind_R_TIME_1) {
  LwwRegister<std::string> ada, bob;
  bob.merge(ada.set(a, 1'000, "old"));
  ada.merge(bob.set(b, 3, "new"));
  EXPECT_EQ(ada.value(), "new");
  EXPECT_EQ(ada.state().leaves().begin()->second.front().payload.stamp, 1'001U);
}

TEST(LwwRegister, ALosingWriteShowsOnceTheWinnerIsCleared) {
  LwwRegister<std::string> ada, bob;
  const auto red = ada.set(a, 5, "red");
  bob.set(b, 6, "blue");
  const auto cleared = bob.clear(b);
  EXPECT_EQ(bob.value(), std::nullopt);
  bob.merge(red), ada.merge(bob);
  EXPECT_EQ(ada.value(), "red");
  EXPECT_EQ(ada, bob);
}

TEST(LwwRegister, ACallersLowerTimestampLosesToWhatItSaw) {
  LwwRegister<std::string> ada;
  EXPECT_TRUE(ada.set_at(a, 10, "ten").has_value());
  const auto before = ada;
  EXPECT_EQ(ada.set_at(a, 9, "nine"), LwwRegister<std::string>());  // An empty delta.
  EXPECT_EQ(ada, before);
  ASSERT_TRUE(ada.set_at(a, 11, "eleven").has_value());
  EXPECT_EQ(ada.value(), "eleven");
}

// Equal timestamps are decided as between concurrent writes.
TEST(LwwRegister, TheActorThenTheLaterWriteDecideEqualTimestamps) {
  LwwRegister<std::string> ada, bob;
  bob.merge(*ada.set_at(a, 10, "first"));
  bob.merge(*ada.set_at(a, 10, "second"));
  EXPECT_EQ(bob.value(), "second");
  ada.merge(*bob.set_at(b, 10, "Bob's"));
  EXPECT_EQ(ada.value(), "Bob's");
  EXPECT_EQ(ada.set_at(a, 10, "third"), LwwRegister<std::string>());
  EXPECT_EQ(ada.value(), "Bob's");
}

TEST(LwwRegister, ARepeatedImportWritesNothing) {
  LwwRegister<std::string> ada;
  ASSERT_TRUE(ada.set_at(a, 10, "ten").has_value());
  EXPECT_EQ(ada.set_at(a, 10, "ten"), LwwRegister<std::string>());
}

TEST(LwwRegister, ATimestampOf2To62IsRefused) {
  LwwRegister<std::string> ada;
  EXPECT_TRUE(ada.set_at(a, (std::uint64_t{1} << 62) - 1, "just").has_value());
  const auto before = ada;
  const auto refused = ada.set_at(a, std::uint64_t{1} << 62, "too far");
  ASSERT_FALSE(refused.has_value());
  EXPECT_EQ(refused.error().code, Errc::invalid_argument);
  EXPECT_EQ(ada, before);
  ada.set(a, 5, "plain");
  EXPECT_EQ(ada.value(), "plain");
}

TEST(LwwRegister, APeersGreatestStampCanBeOverwritten) {
  CausalContext context;
  context.insert(Dot{b, 1});
  const LiveDots leaf{{Dot{b, 1}, Payload{~std::uint64_t{0}, Value("last").to_bytes()}}};
  auto ada = *LwwRegister<std::string>::from_bytes(
      encode_state(Type::lww_register, context, {{leaf_key({}, Type::lww_register, {}), leaf}}));
  EXPECT_EQ(ada.value(), "last");
  ada.set(a, 5, "next");
  EXPECT_EQ(ada.value(), "next");
}

TEST(LwwMap, ClearTakesAwayWhatItSaw) {
  LwwMap<std::string> ada, bob;
  bob.merge(ada.set(a, 1, "name", "Ada")), bob.merge(ada.set(a, 1, "city", "Ghent"));
  const auto cleared = ada.clear(a);
  const auto written = bob.set(b, 1, "name", "Ada L.");
  ada.merge(written), bob.merge(cleared);
  EXPECT_EQ(ada.find("name"), "Ada L.");
  EXPECT_EQ(ada.size(), 1U);
  EXPECT_EQ(ada, bob);
}

TEST(LwwMap, AWriteSurvivesAConcurrentErase) {
  LwwMap<std::string> ada, bob;
  bob.merge(ada.set(a, 1, "name", "Ada"));
  const auto erased = ada.erase(a, "name");
  const auto written = bob.set(b, 1, "name", "Ada L.");
  ada.merge(written), bob.merge(erased);
  EXPECT_EQ(ada.find("name"), "Ada L.");
  EXPECT_EQ(ada, bob);
}

TEST(LwwMap, FieldsAreBytesInOrder) {
  LwwMap<std::int64_t> map;
  const std::string zero("\0", 1);
  for (const std::string& field : {std::string("b"), zero, zero + "\xff", std::string(), std::string("a")})
    map.set(a, 1, field, static_cast<std::int64_t>(field.size()));
  std::vector<std::string> fields;
  map.for_each({}, [&](std::string_view field, std::int64_t size) {
    EXPECT_EQ(size, static_cast<std::int64_t>(field.size()));
    fields.emplace_back(field);
    return fields.size() < 4;
  });
  EXPECT_THAT(fields, ElementsAre("", zero, zero + "\xff", "a"));
  EXPECT_EQ(map.size(), 5U);
  EXPECT_EQ(map.find(zero), 1);
  EXPECT_EQ(map.find("c"), std::nullopt);
}

// --- Counters ------------------------------------------------------------------

TEST(PnCounter, AResetTakesAwayWhatItSaw) {
  PnCounter ada, bob;
  bob.merge(*ada.add(a, 5));
  const auto reset = ada.reset(a);
  const auto more = *bob.add(b, 2);
  ada.merge(more), bob.merge(reset);
  EXPECT_EQ(ada.total(), 2);
  EXPECT_EQ(ada, bob);
}

TEST(PnCounter, AResetByAnotherLeavesWhatItHadNotSeen) {
  PnCounter ada, bob;
  bob.merge(*ada.add(a, 5));
  const auto reset = bob.reset(b);
  EXPECT_EQ(bob.total(), 0);
  EXPECT_FALSE(bob.exists());
  const auto more = *ada.add(a, -2);
  ada.merge(reset), bob.merge(more);
  EXPECT_EQ(ada.total(), -2);
  EXPECT_TRUE(ada.exists());
  EXPECT_EQ(ada, bob);
  bob.merge(*ada.add(a, 1));
  EXPECT_EQ(bob.total(), -1) << "the owner's next write doesn't bring back what was reset";
}

// The owner's next write removes a floor that covers its share, together with the share.
TEST(PnCounter, OwnersRemoveFloorsThatTheyHaveSeen) {
  PnCounter ada, bob;
  for (int round = 0; round < 100; ++round) {
    bob.merge(*ada.add(a, 1));
    ada.merge(bob.reset(b));
    EXPECT_EQ(ada.state().leaves().size(), 2U);  // The share and its floor.
    EXPECT_EQ(ada.total(), 0);
  }
  bob.merge(*ada.add(a, 3));
  EXPECT_EQ(bob.state().leaves().size(), 1U);
  EXPECT_EQ(bob.total(), 3);
  ada.merge(bob.reset(b));
  EXPECT_EQ(ada.state().leaves().size(), 2U);
  bob.merge(ada.reset(a));  // A reset by the owner is a write, too.
  EXPECT_THAT(bob.state().leaves(), IsEmpty());
  EXPECT_EQ(ada, bob);
}

TEST(PnCounter, AFloorOlderThanTheBaseDoesNotCount) {
  PnCounter ada, bob, carl;
  const auto five = *ada.add(a, 5);
  bob.merge(five), carl.merge(five);
  const auto late = carl.reset(c);
  ada.merge(bob.reset(b));
  const auto seven = *ada.add(a, 7);  // A new base, greater than both floors.
  ada.merge(late), bob.merge(seven), bob.merge(late);
  EXPECT_EQ(ada.total(), 7);
  EXPECT_EQ(ada, bob);
  bob.merge(*ada.add(a, 1));  // The owner removes the floor that arrived late.
  EXPECT_EQ(bob.state().leaves().size(), 1U);
  EXPECT_EQ(bob.total(), 8);
}

TEST(PnCounter, LostDeltasLeaveNothingBehind) {
  PnCounter ada, bob;
  for (int i = 0; i < 100; ++i)
    if (const auto delta = *ada.add(a, 1); i % 20 != 10) bob.merge(delta);
  EXPECT_EQ(ada, bob);
  bob.merge(ada.reset(a));
  EXPECT_EQ(bob.total(), 0);
}

// Writers hear of each other now and then. The reader loses half of their deltas, but not the latest ones.
TEST(PnCounter, TheLatestDeltaOfEachActorReplacesAllLostOnes) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    Random random(seed);
    const std::array actors = {a, b, c};
    std::array<PnCounter, 3> writers, latest;
    PnCounter reader, all;
    for (int step = 0; step < 12; ++step) {
      const std::size_t at = random.below(3);
      if (random.chance(1, 2)) writers[at].merge(latest[random.below(3)]);
      latest[at] =
          random.chance(1, 3) ? writers[at].reset(actors[at]) : *writers[at].add(actors[at], 1 << step);
      if (random.chance(1, 2)) reader.merge(latest[at]);
      all.merge(latest[at]);
    }
    for (const PnCounter& delta : latest) reader.merge(delta);
    ASSERT_EQ(reader.total(), all.total()) << "seed " << seed;
  }
}

TEST(ActorId, RandomOnesDiffer) {
  EXPECT_NE(ActorId::random(std::random_device()), ActorId::random(std::random_device()));
}

TEST(PnCounter, TotalsAreClampedNeverWrapped_R_CRDT_9) {
  constexpr std::int64_t max = std::numeric_limits<std::int64_t>::max();
  constexpr std::int64_t min = std::numeric_limits<std::int64_t>::min();
  PnCounter up, down;
  for (const ActorId& who : {a, b}) {
    ASSERT_TRUE(up.add(who, max).has_value());
    ASSERT_TRUE(down.add(who, min).has_value());
  }
  EXPECT_EQ(up.total(), max);
  EXPECT_EQ(down.total(), min);
  PnCounter both;
  ASSERT_TRUE(both.add(a, max).has_value());
  ASSERT_TRUE(both.add(a, max).has_value());
  ASSERT_TRUE(both.add(b, min).has_value());
  ASSERT_TRUE(both.add(b, min + 1).has_value());
  EXPECT_EQ(both.total(), -1);
}

TEST(PnCounter, ATotalBeyond64BitsIsRefusedAndChangesNothing_R_CRDT_9) {
  constexpr std::int64_t max = std::numeric_limits<std::int64_t>::max();
  PnCounter counter;
  ASSERT_TRUE(counter.add(a, max).has_value());
  ASSERT_TRUE(counter.add(a, max).has_value());
  ASSERT_TRUE(counter.add(a, 1).has_value());  // 2^64 - 1.
  const PnCounter before = counter;
  const auto refused = counter.add(a, 1);
  ASSERT_FALSE(refused.has_value());
  EXPECT_EQ(refused.error().code, Errc::overflow);
  EXPECT_EQ(counter, before);
  EXPECT_TRUE(counter.add(a, -1).has_value());
  EXPECT_TRUE(counter.add(b, 1).has_value());
}

TEST(GCounter, NeverCountsDown) {
  GCounter counter;
  const auto refused = counter.add(a, -1);
  ASSERT_FALSE(refused.has_value());
  EXPECT_EQ(refused.error().code, Errc::invalid_argument);
  EXPECT_EQ(counter, GCounter());
  EXPECT_EQ(*counter.add(a, 0), GCounter());
  EXPECT_FALSE(counter.exists());
  ASSERT_TRUE(counter.add(a, 3).has_value());
  EXPECT_EQ(counter.total(), 3);
}

// --- Keys with many types under them ---------------------------------------------

TEST(EraseKey, TakesAwayEveryTypeUnderAKeyAndNothingElse) {
  LeafMap mine, theirs;
  LeafEdit write(theirs, b);
  counter_add(write, Type::pn_counter, "key", 5);
  set_insert(write, Type::or_set, "key", Value("x").to_bytes());
  set_insert(write, Type::or_set, "key2", Value("x").to_bytes());
  map_set(write, "key", "field", Value(1));
  register_set(write, "key", Value(2));
  mine.merge(theirs);
  LeafEdit erase(mine, a);
  EXPECT_TRUE(erase_place(erase, "key"));
  EXPECT_EQ(erase.error(), std::nullopt);
  EXPECT_FALSE(counter_total(mine, Type::pn_counter, "key").exists);
  EXPECT_FALSE(set_contains(mine, Type::or_set, "key", Value("x").to_bytes()));
  EXPECT_TRUE(set_contains(mine, Type::or_set, "key2", Value("x").to_bytes()));
  EXPECT_EQ(map_get(mine, "key", "field"), std::nullopt);
  EXPECT_EQ(register_get(mine, "key"), std::nullopt);

  LeafEdit more(theirs, b);
  counter_add(more, Type::pn_counter, "key", 2);  // It is concurrent, so it stays.
  mine.merge(theirs), theirs.merge(mine);
  EXPECT_EQ(counter_total(mine, Type::pn_counter, "key").total, 2);
  EXPECT_EQ(mine, theirs);

  LeafEdit again(mine, a);
  EXPECT_TRUE(erase_place(again, "key"));
  LeafEdit nothing(mine, a);
  EXPECT_FALSE(erase_place(nothing, "key"));
}

TEST(EraseKey, AnUnknownTypeUnderTheKeyIsLeftAlone) {
  for (const std::string& leaf :
       {leaf_key("key", Type{200}, "x"),
        leaf_key(LeafPath{"key", {{Type::or_set, "x"}, {Type::or_set, "y"}}})}) {  // An unknown shape.
    LeafMap map;
    LeafEdit write(map, a);
    set_insert(write, Type::or_set, "key", Value("x").to_bytes());
    write.put(write.open(leaf), 0, "opaque");
    const LeafMap before = map;
    LeafEdit erase(map, a);
    EXPECT_FALSE(erase_place(erase, "key"));
    ASSERT_TRUE(erase.error().has_value());
    EXPECT_EQ(erase.error()->code, Errc::unknown_type);
    EXPECT_EQ(map, before);
  }
}

// Readers ignore payloads that no correct writer makes.
TEST(Reading, IgnoresInvalidPayloads) {
  LeafMap map;
  LeafEdit write(map, a);
  const std::string share = "s" + std::string(a.view());
  write.put(write.open(leaf_key("k", Type::pn_counter, share)), 0, "\xff");
  write.put(write.open(leaf_key("k", Type::pn_counter, "s")), 0, "");
  write.put(write.open(leaf_key("k", Type::lww_map, "f")), 0, "\xff");
  write.put(write.open(leaf_key(LeafPath{"k", {{Type::or_set, "x"}, {Type::or_set, "y"}}})), 0, "");
  EXPECT_FALSE(counter_total(map, Type::pn_counter, "k").exists);
  EXPECT_EQ(map_get(map, "k", "f"), std::nullopt);
  map_for_each(map, "k", {}, [](std::string_view, const Value&) {
    ADD_FAILURE();
    return true;
  });
  set_for_each(map, Type::or_set, "k", [](std::string_view) {
    ADD_FAILURE();
    return true;
  });
  EXPECT_TRUE(counter_add(write, Type::pn_counter, "k", 3));
  EXPECT_EQ(counter_total(map, Type::pn_counter, "k").total, 3);
}

}  // namespace
}  // namespace syncline
