// States as bytes: what from_bytes() refuses, and how states merge that no correct replica makes. Also
// compares a LeafMap with a plain model.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/crdt.h"
#include "tests/crdt/encode_state.h"
#include "tests/crdt/writers.h"
#include "tests/support/random.h"

namespace syncline {
namespace {

using testing::ElementsAre;

OrSet<std::string> set_with(const Dot& dot, std::initializer_list<const char*> elements) {
  CausalContext context;
  context.insert(dot);
  LeafMap::Leaves leaves;
  for (const char* element : elements)
    leaves[leaf_key({}, Type::or_set, Value(element).to_bytes())] = LiveDots{{dot, Payload{}}};
  return *OrSet<std::string>::from_bytes(encode_state(Type::or_set, context, leaves));
}

TEST(ReusedDot, AtTwoLeavesBothStay_R_CRDT_7) {
  const Dot dot{a, 1};
  OrSet<std::string> ada = set_with(dot, {"eggs"});
  OrSet<std::string> bob = set_with(dot, {"milk"});
  const OrSet<std::string> before = ada;
  ada.merge(bob), bob.merge(before);
  EXPECT_THAT(ada.elements(), ElementsAre("eggs", "milk"));
  EXPECT_EQ(ada, bob);
  bob.merge(ada.erase(a, "milk"));  // A removal names the dot, wherever it is.
  EXPECT_EQ(ada, bob);
  EXPECT_TRUE(ada.empty());
}

TEST(ReusedDot, WithTwoPayloadsTheGreaterStays_R_CRDT_7) {
  LwwRegister<std::string> ada, bob;
  ada.set(a, 1, "x"), bob.set(a, 1, "y");
  const auto before = ada;
  ada.merge(bob), bob.merge(before);
  EXPECT_EQ(ada.value(), "y");
  EXPECT_EQ(ada, bob);
}

PnCounter some_counter() {
  PnCounter ada, bob;
  bob.merge(*ada.add(a, 5));
  EXPECT_TRUE(ada.add(a, 500).has_value());
  EXPECT_TRUE(bob.add(b, -7).has_value());
  bob.reset(b);
  bob.merge(*bob.add(b, 1));
  ada.merge(bob);
  return ada;
}

TEST(Bytes, EveryTruncationAndTypeIsRefused) {
  OrSet<std::string> set;
  set.insert(a, "milk"), set.insert(b, std::string("\0\0", 2));
  for (const std::string& whole : {set.to_bytes(), some_counter().to_bytes()}) {
    for (std::size_t size = 0; size < whole.size(); ++size) {
      const std::string_view cut = std::string_view(whole).substr(0, size);
      EXPECT_FALSE(OrSet<std::string>::from_bytes(cut).has_value()) << size;
      EXPECT_FALSE(PnCounter::from_bytes(cut).has_value()) << size;
    }
    EXPECT_FALSE(OrSet<std::string>::from_bytes(whole + '\0').has_value());
    EXPECT_FALSE(LwwMap<Value>::from_bytes(whole).has_value());
    EXPECT_FALSE(GCounter::from_bytes(whole).has_value());
  }
  EXPECT_FALSE(OrSet<std::int64_t>::from_bytes(set.to_bytes()).has_value());
}

TEST(Bytes, WhateverDecodesIsCanonicalAndMerges_R_CRDT_8) {
  const PnCounter counter = some_counter();
  const std::string bytes = counter.to_bytes();
  Random random(4);
  std::size_t decoded = 0;
  for (int i = 0; i < 50'000; ++i) {
    std::string changed = bytes;
    for (std::size_t flips = 1 + random.below(2); flips > 0; --flips)
      changed[random.below(changed.size())] ^= static_cast<char>(1U << random.below(8));
    auto other = PnCounter::from_bytes(changed);
    if (!other) continue;
    ++decoded;
    ASSERT_EQ(other->to_bytes(), changed);
    other->merge(counter);
    static_cast<void>(other->total());
  }
  EXPECT_GT(decoded, 1'000U);
}

TEST(Bytes, InvalidStatesAreRefused) {
  CausalContext context;
  for (const std::uint64_t counter : {1U, 2U, 5U}) context.insert(Dot{a, counter});
  const std::string milk = leaf_key({}, Type::or_set, Value("milk").to_bytes());
  const LiveDots live{{Dot{a, 2}, Payload{}}};
  const auto set_from = [&](const LeafMap::Leaves& leaves) {
    return OrSet<std::string>::from_bytes(encode_state(Type::or_set, context, leaves));
  };
  ASSERT_TRUE(set_from({{milk, live}}).has_value());
  EXPECT_FALSE(set_from({{milk, LiveDots{}}}).has_value());
  EXPECT_FALSE(set_from({{milk, LiveDots{{Dot{a, 3}, Payload{}}}}}).has_value());       // Not in the context.
  EXPECT_FALSE(set_from({{milk, LiveDots{{Dot{b, 1}, Payload{}}}}}).has_value());       // No such actor.
  EXPECT_FALSE(set_from({{milk, LiveDots{{Dot{a, 2}, Payload{1, ""}}}}}).has_value());  // A stamp.
  EXPECT_FALSE(set_from({{milk, LiveDots{{Dot{a, 2}, Payload{0, "x"}}}}}).has_value());  // A payload.
  EXPECT_FALSE(set_from({{milk, LiveDots{live[0], live[0]}}}).has_value());              // One dot twice.
  EXPECT_FALSE(set_from({{leaf_key({}, Type::or_set, "milk"), live}}).has_value());      // Not a value.
  EXPECT_FALSE(set_from({{leaf_key({}, Type::lww_map, "milk"), live}}).has_value());     // Another type.
  EXPECT_FALSE(set_from({{leaf_key("key", Type::or_set, "milk"), live}}).has_value());   // A keyspace.
  EXPECT_FALSE(set_from({{milk.substr(0, milk.size() - 1), live}}).has_value());

  const auto counter_from = [&](const std::string& element, std::initializer_list<std::uint64_t> numbers) {
    Payload payload;
    for (const std::uint64_t number : numbers) put_varint(payload.bytes, number);
    return GCounter::from_bytes(
        encode_state(Type::g_counter, context,
                     {{leaf_key({}, Type::g_counter, element), LiveDots{{Dot{a, 5}, payload}}}}));
  };
  const std::string share = "s" + std::string(a.view());
  const std::string floor = "f" + std::string(b.view());
  ASSERT_TRUE(counter_from(share, {4, 1, 0}).has_value());
  ASSERT_TRUE(counter_from(floor, {9, 1, 0}).has_value());
  EXPECT_FALSE(counter_from(share, {5, 1, 0}).has_value());  // The row's own dot must be written as 0.
  EXPECT_FALSE(counter_from(share, {4, 1, 1}).has_value());  // It counted down.
  EXPECT_FALSE(counter_from(share, {4, 1}).has_value());     // Too few numbers.
  EXPECT_FALSE(counter_from(share, {4, 1, 0, 0}).has_value());
  EXPECT_FALSE(counter_from(floor, {0, 1, 0}).has_value());                        // A floor below all dots.
  EXPECT_FALSE(counter_from("s" + std::string(b.view()), {4, 1, 0}).has_value());  // Not by its owner.
  EXPECT_FALSE(counter_from("x" + std::string(a.view()), {4, 1, 0}).has_value());
  EXPECT_FALSE(counter_from("s", {4, 1, 0}).has_value());
}

// --- LeafMap and a plain model -------------------------------------------------

struct PlainLeafMap {
  void apply(const std::string& key, const Dot& dot, const std::vector<Dot>& removed,
             const std::optional<Payload>& payload) {
    for (const Dot& gone : removed) {
      const auto [begin, end] = keys.equal_range(gone);
      for (auto place = begin; place != end; ++place) {
        std::erase_if(leaves[place->second], [&gone](const LiveDot& live) { return live.dot == gone; });
        if (leaves[place->second].empty()) leaves.erase(place->second);
      }
      keys.erase(gone);
      context.insert(gone);
    }
    context.insert(dot);
    if (!payload) return;
    LiveDots& dots = leaves[key];
    dots.push_back({dot, *payload});
    std::sort(dots.begin(), dots.end(), [](const LiveDot& x, const LiveDot& y) { return x.dot < y.dot; });
    keys.emplace(dot, key);
  }
  std::vector<Dot> dots_at(const std::string& key) const {
    std::vector<Dot> dots;
    if (const auto leaf = leaves.find(key); leaf != leaves.end())
      for (const LiveDot& live : leaf->second) dots.push_back(live.dot);
    return dots;
  }
  std::string to_bytes() const { return encode_state(Type::or_set, context, leaves).substr(2); }

  LeafMap::Leaves leaves;
  CausalContext context;
  std::multimap<Dot, std::string> keys;
};

std::string bytes_of_leaf_map(const LeafMap& map) {
  std::string bytes;
  map.append_bytes(bytes);
  return bytes;
}

// Many of these keys have long equal starts, differ only in zero bytes, or begin with other keys.
std::string similar_key(Random& random) {
  std::string key(random.below(3) * 9, 'k');
  for (std::size_t size = random.below(8); size > 0; --size)
    key += std::string_view("\0\1k\xff", 4)[random.below(4)];
  return key;
}

// Makes one random change of both. `key` may be absent.
void change_both(LeafMap& map, PlainLeafMap& model, const std::string& key, bool removes, Random& random) {
  const ActorId writer = random.chance(1, 4) ? a : b;
  const Dot dot{writer, model.context.next_counter(writer)};
  const Payload payload{random.below(3), std::string(random.below(20), 'p')};
  if (!removes && random.chance(1, 5)) {  // Adds a concurrent dot, and sometimes reuses it at another leaf.
    for (std::string each = key; each.size() <= key.size() + random.below(2); each += 'r') {
      map.apply(each, dot, {}, payload);
      model.apply(each, dot, {}, payload);
    }
    return;
  }
  LeafEdit edit(map, writer);
  const std::vector<Dot> seen = model.dots_at(key);
  if (removes) {
    ASSERT_EQ(edit.remove(edit.open(key)), !seen.empty());
    if (seen.empty()) return;
  } else {
    edit.put(edit.open(key), payload.stamp, payload.bytes);
  }
  PlainLeafMap delta;
  for (PlainLeafMap* each : {&model, &delta})
    each->apply(key, dot, seen, removes ? std::nullopt : std::optional(payload));
  ASSERT_EQ(bytes_of_leaf_map(edit.take_delta()), delta.to_bytes());
}

void expect_equal_searches(const LeafMap& map, const PlainLeafMap& model, const std::string& key) {
  std::vector<Dot> dots;
  map.for_each_live(key, [&dots](const LiveDotView& live) { dots.push_back(live.dot); });
  ASSERT_EQ(dots, model.dots_at(key));
  std::optional<std::string> first;
  map.scan_from({}, key, [&first](std::string_view leaf, auto) { return first.emplace(leaf), false; });
  const auto expected = model.leaves.lower_bound(key);
  ASSERT_EQ(first, expected == model.leaves.end() ? std::nullopt : std::optional(expected->first));
}

TEST(LeafMapModel, AgreesWhileItGrowsAndShrinks) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    LeafMap map;
    LeafMap follower;
    PlainLeafMap model;
    const LeafMap::Leaves* const shown = seed % 2 == 0 ? &map.leaves() : nullptr;
    for (const std::size_t size : {5U, 0U, 700U, 100U, 300U, 0U, 20U}) {
      for (const bool grows = model.leaves.size() < size;
           grows ? model.leaves.size() < size : model.leaves.size() > size;) {
        std::string key = similar_key(random);
        const bool removes = random.chance(grows ? 1 : 4, 5);
        if (const auto next = model.leaves.lower_bound(key); removes && !model.leaves.empty())
          key = (next != model.leaves.end() ? next : model.leaves.begin())->first;
        ASSERT_NO_FATAL_FAILURE(change_both(map, model, key, removes, random));
        ASSERT_NO_FATAL_FAILURE(expect_equal_searches(map, model, similar_key(random)));
        ASSERT_EQ(map.leaf_count(), model.leaves.size());
      }
      follower.merge(map);
      for (const LeafMap& each : {map, follower, *LeafMap::from_bytes(model.to_bytes())})
        ASSERT_EQ(bytes_of_leaf_map(each), model.to_bytes());
      ASSERT_EQ(shown != nullptr ? *shown : LeafMap(map).leaves(), model.leaves);
    }
  }
}

TEST(LeafMapModel, AReferenceToTheLeavesFollowsItsMap) {
  const LeafMap::Leaves milk{{"milk", {{{a, 1}, {}}}}};
  const LeafMap::Leaves eggs{{"eggs", {{{b, 1}, {}}}}};
  LeafMap ada, bob;
  const LeafMap::Leaves& hers = ada.leaves();
  ada.apply("milk", {a, 1}, {}, Payload{});
  bob.apply("eggs", {b, 1}, {}, Payload{});
  EXPECT_EQ(hers, milk);
  std::swap(ada, bob);
  EXPECT_EQ(hers, eggs);
  ada = bob;
  EXPECT_EQ(hers, milk);
  const LiveDots& dots = hers.at("milk");
  ada.apply("eggs", {b, 1}, {}, Payload{});
  EXPECT_EQ(&dots, &ada.leaves().at("milk"));
  EXPECT_EQ(bob.leaves(), milk);
}

}  // namespace
}  // namespace syncline
