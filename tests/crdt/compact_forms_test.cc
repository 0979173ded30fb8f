// The compact forms of the types that are used alone, and the hash table of their leaves.
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <limits>
#include <string>
#include <thread>
#include <vector>

#include "crdt/leaf_buckets.h"
#include "tests/crdt/both_forms.h"
#include "tests/crdt/law_subjects.h"
#include "tests/crdt/writers.h"
#include "tests/support/scale.h"

namespace syncline {
namespace {

template <class T>
struct FormProbe : T {
  explicit FormProbe(const T& state) : T(state) {}
  bool is_compact() const { return this->compact_form() != nullptr; }
};

template <class T>
bool is_compact(const T& state) {
  return FormProbe<T>(state).is_compact();
}

// ---- random histories ----

// Returns one of a few dozen texts or numbers. Some texts have zero bytes, or don't fit on the stack.
template <class T>
T some_value(Random& random) {
  if constexpr (std::same_as<T, std::string>) {
    return std::string(random.chance(1, 8) ? 94 + 96 * random.below(2) + random.below(3) : random.below(12),
                       random.chance(1, 3) ? '\0' : 'x');
  } else {
    return (static_cast<T>(random.below(9)) - 4) * (T{1} << 19 * random.below(4));
  }
}

template <Type type>
BothForms<Counter<type>> change_at_random(BothForms<Counter<type>>& counter, const ActorId& writer,
                                          Random& random) {
  if (random.chance(1, 6)) return counter.reset(writer);
  using Limits = std::numeric_limits<std::int64_t>;
  const std::int64_t extreme = random.chance(1, 2) ? Limits::max() : Limits::min();
  auto delta = counter.add(writer, random.chance(1, 12) ? extreme : some_value<std::int64_t>(random));
  return delta ? std::move(*delta) : BothForms<Counter<type>>();
}

template <class T>
BothForms<OrSet<T>> change_at_random(BothForms<OrSet<T>>& set, const ActorId& writer, Random& random) {
  if (random.chance(1, 40)) return set.clear(writer);
  const T element = some_value<T>(random);
  return random.chance(set.contains(element) ? 4 : 1, 8) ? set.erase(writer, element)
                                                         : set.insert(writer, element);
}

template <class T>
BothForms<LwwMap<T>> change_at_random(BothForms<LwwMap<T>>& map, const ActorId& writer, Random& random) {
  const auto field = some_value<std::string>(random);
  if (random.chance(map.find(field) ? 3 : 1, 10)) return map.erase(writer, field);
  const std::uint64_t far_ahead = random.chance(1, 6) ? std::uint64_t{1} << 60 : 0;
  const std::uint64_t now = far_ahead + random.below(4);
  return map.set(writer, now, field, some_value<T>(random));
}

// Small steps of one byte often leave a valid state that no honest actor makes.
std::string damaged_at_random(std::string bytes, Random& random) {
  const std::size_t at = random.below(bytes.size());
  const std::size_t kind = random.below(8);
  if (kind == 0) return bytes.substr(0, at);
  if (kind == 1) return bytes.insert(at + 1, 1, '\1');
  const std::size_t step = kind == 2 ? random.below(256) : kind % 2 == 0 ? 1 : 255;
  bytes[at] = static_cast<char>(static_cast<std::uint8_t>(bytes[at]) + step);
  return bytes;
}

// Leaf keys must escape the ids of every second actor.
ActorId history_actor(std::size_t number) {
  ActorId id;
  id.bytes.fill(static_cast<std::uint8_t>(number + 1));
  if (number % 2 == 1) id.bytes[4 * number] = 0;
  return id;
}

// Deltas and states arrive in any order, repeatedly or never. Returns all of them, and the replicas.
template <class T>
std::vector<BothForms<T>> play_history(std::uint64_t seed, bool is_honest) {
  Random random(seed);
  std::vector<BothForms<T>> replicas(1 + random.below(law_actors));
  std::vector<BothForms<T>> sent(1);
  for (int step = 0; step < 120 && !testing::Test::HasFailure(); ++step) {
    const std::size_t who = random.below(replicas.size());
    BothForms<T>& replica = replicas[who];
    const BothForms<T>& some = sent[random.chance(1, 2) ? sent.size() - 1 : random.below(sent.size())];
    const std::size_t kind = random.below(is_honest ? 16 : 22);
    if (kind < 8) {
      sent.push_back(change_at_random(replica, history_actor(who), random));
    } else if (kind < 11) {
      replica.merge(some);
    } else if (kind < 14) {
      replica.merge(*BothForms<T>::from_bytes(some.to_bytes()));
    } else if (kind < 16) {
      sent.push_back(replica);
    } else if (kind < 17) {
      sent.push_back(change_at_random(replica, history_actor(random.below(law_actors)), random));
    } else if (kind < 18) {
      replica = some;  // As from a backup, or from a single delta, but with the old actor.
      if (random.chance(1, 10)) static_cast<void>(replica.fast().state());
    } else if (const auto read = BothForms<T>::from_bytes(damaged_at_random(some.to_bytes(), random))) {
      replica.merge(*read);
    }
  }
  sent.insert(sent.end(), replicas.begin(), replicas.end());
  return sent;
}

template <class T>
class RandomHistories : public testing::Test {};
using TypesWithCompactForms = testing::Types<GCounter, PnCounter, OrSet<std::string>, OrSet<std::int64_t>,
                                             LwwMap<std::string>, LwwMap<std::int64_t>>;
TYPED_TEST_SUITE(RandomHistories, TypesWithCompactForms, );

TYPED_TEST(RandomHistories, GiveTheBytesAndReadsOfTheGeneralRules) {
  for (std::uint64_t seed = 0; seed < scaled(500); ++seed) {
    const auto all = play_history<TypeParam>(seed, seed % 4 == 0);
    ASSERT_FALSE(this->HasFailure()) << "seed " << seed;
    ASSERT_TRUE(TypeParam(all.back().fast()).state() == all.back().state()) << "seed " << seed;
  }
}

TEST(CompactCounter, HoldsAllStatesOfHonestActors) {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    const auto all = play_history<PnCounter>(seed, true);
    ASSERT_GT(all.size(), 50U);
    for (const auto& each : all)
      ASSERT_TRUE(is_compact(each.fast()) && is_compact(*PnCounter::from_bytes(each.to_bytes()))) << seed;
  }
}

TEST(CompactCounter, AgreesWithTheGeneralRulesOnStatesThatNoActorMakes) {
  using Subject = CounterLaws<BothForms<PnCounter>>;
  for (std::uint64_t seed = 0; seed < scaled(5'000); ++seed) {
    Random random(seed);
    BothForms<PnCounter> counter = Subject::arbitrary(random);
    for (std::size_t writer = 0; writer < law_actors; ++writer) {
      if (random.chance(1, 3)) counter.merge(Subject::arbitrary(random));
      Subject::mutate(counter, law_actor(writer), random);
    }
    ASSERT_FALSE(HasFailure()) << "seed " << seed;
  }
}

// Returns the bytes with one of them raised, lowered or zeroed, in all ways.
std::vector<std::string> with_each_small_damage(const std::string& bytes) {
  std::vector<std::string> all;
  for (std::size_t at = 0; at < bytes.size(); ++at)
    for (const int byte : {bytes[at] + 1, bytes[at] - 1, 0})
      all.emplace_back(bytes)[at] = static_cast<char>(byte);
  return all;
}

TEST(CompactForms, RefuseTheSameBytesAsTheGeneralDecoder) {
  PnCounter counter;
  const PnCounter first = *counter.add(history_actor(0), 1);
  ASSERT_TRUE(counter.add(history_actor(1), -2).has_value());
  const PnCounter reset = counter.reset(history_actor(2));
  LwwMap<std::string> map;
  std::size_t accepted = 0;
  for (const PnCounter& each : {first, reset})
    for (const std::string& bytes : with_each_small_damage(each.to_bytes()))
      accepted += BothForms<PnCounter>::from_bytes(bytes).has_value() ? 1U : 0U;
  for (const auto& each : {map.set(a, 1, "k", "v"), map.set(b, 2, "k", "w"), map.erase(b, "k")})
    for (const std::string& bytes : with_each_small_damage(each.to_bytes()))
      accepted += BothForms<LwwMap<std::string>>::from_bytes(bytes).has_value() ? 1U : 0U;
  EXPECT_GT(accepted, 100U);
}

TEST(CompactCounter, AddsCompactlyAfterEachKindOfReset) {
  PnCounter ada, bob;
  ada.merge(*bob.add(b, 5));
  ASSERT_TRUE(ada.add(a, 1).has_value());
  const PnCounter reset = ada.reset(a);
  ASSERT_TRUE(bob.add(b, 2).has_value());
  bob.merge(reset);
  EXPECT_TRUE(is_compact(*ada.add(a, 10))) << "it repeats a floor";
  EXPECT_TRUE(is_compact(*bob.add(b, 20))) << "a floor lies within its share";
  ada.merge(bob);
  EXPECT_EQ(ada.total(), 32);
}

TEST(CompactCounter, WritesBeyondTheGreatestCounterThatAPeerCanSend) {
  for (const int bits : {62, 63}) {
    CausalContext context;
    context.insert({a, (std::uint64_t{1} << bits) - 1});
    auto counter = *BothForms<PnCounter>::from_bytes(encode_state(Type::pn_counter, context, {}));
    ASSERT_TRUE(counter.add(a, 1).has_value());
    ASSERT_TRUE(counter.add(a, 2).has_value());
    EXPECT_EQ(counter.total(), 3);
    EXPECT_EQ(counter.reset(a).total(), 0);
  }
}

TEST(LoneRow, HoldsTheDeltasOfSingleWrites) {
  LwwMap<std::string> map;
  for (const auto& delta :
       {map.set(a, 1, "k", "new"), map.set(b, 2, "k", std::string(999, 'x')), map.erase(a, "k")}) {
    EXPECT_TRUE(is_compact(delta));
    EXPECT_TRUE(is_compact(*LwwMap<std::string>::from_bytes(delta.to_bytes())));
  }
}

// ---- state() ----

TEST(LentState, FollowsChangesAndAssignments) {
  PnCounter ada, bob;
  const LeafMap& hers = ada.state();
  ASSERT_TRUE(ada.add(a, 1).has_value());
  EXPECT_EQ(hers.leaf_count(), 1U);
  ada.merge(*bob.add(b, 2));
  EXPECT_EQ(hers.leaf_count(), 2U);
  std::swap(ada, bob);
  EXPECT_EQ(counter_total(hers, Type::pn_counter, {}).total, 2);
  ada = PnCounter();
  EXPECT_EQ(hers.leaf_count(), 0U);
  EXPECT_EQ(&hers, &ada.state());
  EXPECT_EQ(bob.total(), 3);
}

// Each thread may be the first that needs the leaves.
template <class T>
void expect_equal_reads_on_threads(const T& original) {
  const LeafMap expected = T(original).state();
  const std::vector<T> shared(200, original);
  std::atomic<std::size_t> right = 0;
  const auto read = [&] {
    for (const T& each : shared)
      if (each == original && T(each) == original && each.state() == expected) ++right;
  };
  std::thread second(read), third(read);
  read();
  second.join();
  third.join();
  EXPECT_EQ(right, 3 * shared.size());
}

TEST(LentState, SeveralThreadsMayAskAtOnce) {
  PnCounter counter;
  ASSERT_TRUE(counter.add(a, 1).has_value());
  ASSERT_TRUE(counter.add(b, 2).has_value());
  expect_equal_reads_on_threads(counter);
  expect_equal_reads_on_threads(OrSet<std::string>().insert(a, "milk"));
}

// ---- types of programs ----

// Keeps only its latest note, by the calls that Standalone offers.
class LatestNote : public Standalone<LatestNote> {
 public:
  static constexpr Type type{128};

  LatestNote put(std::string text) { return put_leaf(a, leaf_key({}, type, "note"), {0, std::move(text)}); }
  LatestNote renew(std::string_view text) {
    LatestNote delta = put(std::string(text));
    repeat_writes(delta, a, 1);
    return delta;
  }
  static bool dot_is_valid(std::string_view, const LiveDot& live) { return !live.payload.bytes.empty(); }
};

TEST(OwnStandalone, WritesAndChecksItsRows) {
  LatestNote ada, bob;
  bob.merge(*LatestNote::from_bytes(ada.put("first").to_bytes()));
  EXPECT_FALSE(LatestNote::from_bytes(ada.put("").to_bytes()).has_value());
  bob.merge(ada.renew("third"));
  EXPECT_TRUE(bob == ada);
  const LeafMap::Leaves third{{leaf_key({}, LatestNote::type, "note"), {{{a, 3}, {0, "third"}}}}};
  EXPECT_EQ(bob.state().leaves(), third);
}

// ---- the hash table ----

class HashedLeaves : public testing::Test {
 protected:
  HashedLeaves() {
    for (std::uint64_t number = 1; number <= 3'000; ++number)
      map_.apply("user/" + std::to_string(number), {a, number}, {}, Payload{});
    for (const auto* leaf = map_.first_leaf(); leaf != nullptr; leaf = leaf->next())
      leaves.push_back(const_cast<detail::ChainedLeaf*>(leaf));
  }

  // Inserts the leaves, and returns those that the table can't find. It never denies one.
  static std::vector<detail::ChainedLeaf*> left_out(detail::LeafBuckets& hash,
                                                    std::vector<detail::ChainedLeaf*> some) {
    for (detail::ChainedLeaf* leaf : some) hash.insert(*leaf);
    std::erase_if(some, [&hash](detail::ChainedLeaf* leaf) {
      EXPECT_EQ(hash.find(leaf->key()).value_or(leaf), leaf);
      return hash.find(leaf->key()).has_value();
    });
    return some;
  }

  std::vector<detail::ChainedLeaf*> leaves;

 private:
  LeafMap map_;
};

TEST_F(HashedLeaves, AreNearlyAllFoundWithAnySeed) {
  for (const std::uint64_t seed : {0U, 1U, 0x1000U, 0x7fff'f000U}) {
    detail::LeafBuckets hash(leaves.size(), seed);
    EXPECT_LT(left_out(hash, leaves).size(), leaves.size() / 50) << seed;
  }
}

TEST_F(HashedLeaves, ThatCollideUnderOneSeedSpreadUnderTheNext) {
  detail::LeafBuckets known(150, 1);
  for (int copy = 0; copy < 8; ++copy) known.insert(*leaves.front());  // Overfills one bucket.
  std::vector<detail::ChainedLeaf*> colliding;
  for (detail::ChainedLeaf* leaf : leaves)
    if (!known.find(leaf->key())) colliding.push_back(leaf);
  ASSERT_GT(colliding.size(), 30U);
  detail::LeafBuckets same(150, 1), next(150, 2);
  EXPECT_EQ(left_out(same, colliding).size(), colliding.size() - 7);
  EXPECT_EQ(left_out(next, colliding).size(), 0U);
}

TEST_F(HashedLeaves, AreNeverDeniedIfAllCollide) {
  for (const std::size_t count : {20U, 300U}) {
    detail::LeafBuckets one_bucket(0, 1);
    const std::vector some(leaves.begin(), leaves.begin() + static_cast<std::ptrdiff_t>(count));
    ASSERT_EQ(left_out(one_bucket, some).size(), count - 7);
    for (std::size_t at = 0; at + 1 < count; ++at) one_bucket.erase(*some[at]);
    EXPECT_EQ(one_bucket.find(some.back()->key()), std::nullopt);
  }
}

}  // namespace
}  // namespace syncline
