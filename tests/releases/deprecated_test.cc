// Checks that the deprecated forms behave as they did when they were current.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <syncline/net.h>

#include <chrono>
#include <functional>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include "crdt/assigning.h"
#include "sync/changed.h"
#include "sync/leaf_table.h"
#include "tests/sim/world.h"

namespace syncline {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::Pair;

const ActorId ada{{1}};
const ActorId bob{{2}};

class Deprecated : public testing::Test {
 protected:
  Replica replica = Replica::open().value();
  Keyspace shop = replica.keyspace("shop");
};

// An overload would make these pointers ambiguous, so the forms with options have names of their own.
TEST_F(Deprecated, CallsThatGainedOptionsStillPassToTemplates) {
  EXPECT_FALSE(std::invoke(&Replica::wait_until_synced, replica, 0ms));
  EXPECT_FALSE(std::invoke(&Replica::start_over, replica, "shop"));
  static_assert(std::is_class_v<decltype(std::tuple(
                    &Replica::backup, &Replica::checked_backup, &Replica::wait_until_synced_async,
                    &Node::leave_within, &Node::wait_until_synced, &Node::wait_until_synced_async))>);
}

TEST_F(Deprecated, GetReadsRegistersAndFields) {
  EXPECT_EQ(*shop.reg("motto").get(), std::nullopt);
  ASSERT_TRUE(shop.update([](Update& tx) {
    tx.reg("motto").set("fresh");
    tx.map("prices").set("tea", 3);
    EXPECT_EQ(tx.reg("motto").get(), Value("fresh"));
    EXPECT_EQ(tx.map("prices").get("tea"), Value(3));
  }));
  EXPECT_EQ(*shop.reg("motto").get(), Value("fresh"));
  EXPECT_EQ(*shop.map("prices").get("tea"), Value(3));
  EXPECT_EQ(*shop.map("prices").get("milk"), std::nullopt);
}

TEST_F(Deprecated, SetWithATimestampWritesOnlyIfItIsGreater) {
  const auto set = [&](std::int64_t value, std::uint64_t timestamp) {
    std::vector<bool> wrote;
    EXPECT_TRUE(shop.update([&](Update& tx) {
      wrote = {tx.reg("k").set(value, timestamp), tx.map("k").set("f", value, timestamp)};
    }));
    return wrote;
  };
  EXPECT_THAT(set(1, 50), ElementsAre(true, true));
  EXPECT_THAT(set(2, 49), ElementsAre(false, false));
  EXPECT_THAT(set(3, 50), ElementsAre(false, false));
  EXPECT_EQ(*shop.reg("k").value(), Value(1));
  EXPECT_THAT(set(4, 51), ElementsAre(true, true));
  EXPECT_EQ(*shop.map("k").find("f"), Value(4));
  const auto refused = shop.update([](Update& tx) { tx.reg("k").set(5, Hlc::stamp_max); });
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Errc::invalid_argument);
}

TEST_F(Deprecated, ForEachOfAMapStartsAtTheFirstFieldAndStops) {
  LwwMap<int> map;
  for (const char* field : {"b", "", "c"}) map.set(ada, 1, field, 7);
  std::vector<std::pair<std::string, int>> seen;
  map.for_each([&](std::string_view field, int value) {
    seen.emplace_back(field, value);
    return field != "b";
  });
  EXPECT_THAT(seen, ElementsAre(Pair("", 7), Pair("b", 7)));
}

// A type whose Writer stores an access and a borrowed place. It writes a register.
struct Label {
  template <LeafAccess A>
  struct Writer {
    Writer(A& its_access, Place its_place) : access(its_access), place(its_place) {}
    void write(const Value& value) { register_set(access, place, value); }
    A& access;
    Place place;
  };
};

TEST_F(Deprecated, ThePlaceOfAnOwnWriterLivesAsLongAsTheChange) {
  const std::string long_name(300, 'n');
  ASSERT_TRUE(shop.update([&](Update& tx) {
    auto top = tx.at<Label>(std::string("top"));
    auto first = tx.at<OrMap>("map").at<Label>("short");
    auto second = tx.at<OrMap>("map").at<Label>(long_name);
    tx.at<OrMap>("other").at<Label>(std::string(300, 'x')).write(0);
    top.write(1);
    first.write(2);
    second.write(3);
  }));
  EXPECT_EQ(*shop.reg("top").value(), Value(1));
  EXPECT_EQ(*shop.at<OrMap>("map").at<LwwRegister<int>>("short").value(), 2);
  EXPECT_EQ(*shop.at<OrMap>("map").at<LwwRegister<int>>(long_name).value(), 3);

  OrMap alone;
  EXPECT_EQ(alone.update(ada, 1, [](auto& map) { map.template at<Label>("a").write(4); })
                .value()
                .at<LwwRegister<int>>("a")
                .value(),
            4);
}

TEST_F(Deprecated, WritersTakeAnAccessAndAPlaceAndViewsCopyAHome) {
  LeafMap state;
  LeafEdit edit(state, ada);
  PnCounter::Writer<LeafEdit>(edit, "k").add(2);
  OrSet<int>::Writer<LeafEdit>(edit, "k").insert(3);
  LwwRegister<int>::Writer<LeafEdit>(edit, "k").set(4);
  LwwMap<int>::Writer<LeafEdit>(edit, "k").set("f", 5);
  MvRegister<int>::Writer<LeafEdit>(edit, "k").set(6);
  EwFlag::Writer<LeafEdit>(edit, "k").enable();
  BoundedCounter::Writer<LeafEdit>(edit, "k").add(7);
  OrMap::Writer<LeafEdit>(edit, "k").at<PnCounter>("n").add(8);

  const AloneHome home(state, Place(std::string("k")).path());
  EXPECT_EQ(PnCounter::View<AloneHome>(home).total(), 2);
  EXPECT_TRUE(OrSet<int>::View<AloneHome>(home).contains(3));
  EXPECT_EQ(LwwRegister<int>::View<AloneHome>(home).value(), 4);
  EXPECT_EQ(LwwMap<int>::View<AloneHome>(home).find("f"), 5);
  EXPECT_THAT(MvRegister<int>::View<AloneHome>(home).values(), ElementsAre(6));
  EXPECT_TRUE(EwFlag::View<AloneHome>(home).enabled());
  EXPECT_EQ(BoundedCounter::View<AloneHome>(home).total(), 7);
  EXPECT_EQ(OrMap::View<AloneHome>(home).at<PnCounter>("n").total(), 8);
}

TEST_F(Deprecated, KeepReturnsCopiesThatStay) {
  const auto check = [](auto& access) {
    std::vector<std::string_view> kept;
    kept.reserve(1'000);
    for (std::size_t i = 0; i < 1'000; ++i) kept.push_back(access.keep(std::string(i, 'k')));
    for (std::size_t i = 0; i < 1'000; ++i) ASSERT_EQ(kept[i], std::string(i, 'k'));
  };
  LeafMap state;
  LeafEdit edit(state, ada);
  check(edit);
  EXPECT_TRUE(shop.update([&](Update& tx) { check(tx.leaves()); }));
}

TEST_F(Deprecated, KeysAndPlacesComeFromTemporaryStrings) {
  const std::string key = leaf_key("visits/7", Type::or_set, "x");
  EXPECT_EQ(leaf_key("visits/" + std::to_string(7), Type::or_set, "x"), key);
  EXPECT_EQ(leaf_key(Place::at(Place("visits/7").path()), Type::or_set, "x"), key);
  EXPECT_EQ(object_leaf(std::string(key))->type, Type::or_set);
  std::string buffer(100, '?');
  EXPECT_EQ(build_leaf_key(buffer, "visits/7", Type::or_set, "x"), key);
  EXPECT_EQ(buffer, key);
}

TEST_F(Deprecated, AssignElementAddsOnlyWhatIsMissing) {
  LeafMap state;
  LeafEdit edit(state, ada);
  for (const Type type : {Type::or_set, Type::mv_register}) {
    EXPECT_TRUE(assign_element(edit, "k", type, 1));
    EXPECT_FALSE(assign_element(edit, "k", type, 1));
  }
  const Leaf& leaf = state.leaves().begin()->second;
  EXPECT_EQ(leaf.size(), 1U);
}

TEST_F(Deprecated, AResultIsUsedLikeAnExpected) {
  const auto half = [](int n) -> Result<int> {
    if (n % 2 != 0) return failure(Errc::invalid_argument, "odd");
    return n / 2;
  };
  EXPECT_EQ(Result<std::string>(tl::in_place, 3U, 'x')->size(), 3U);
  EXPECT_EQ(half(8).and_then(half).value(), 2);
  EXPECT_EQ(half(6).and_then(half).error().detail, "odd");
  EXPECT_EQ(half(3).or_else([&](const Error&) { return half(2); }).value(), 1);
  EXPECT_FALSE(half(3).and_then([](int) { return Result<void>(); }));
  const Result<long> wide = half(4);
  const Result<long> failed = half(5);
  EXPECT_EQ(*wide, 2);
  EXPECT_EQ(failed.error().detail, "odd");
}

TEST_F(Deprecated, TheEntriesOfAVersionAreUsedLikeAVector) {
  const Version one = Version::up_to({ada, 3});
  const Version two = Version::of({{ada, 3}, {bob, 4}});
  const std::vector<Version::Entry>& entries = two.entries();
  EXPECT_THAT(entries, ElementsAre(Pair(ada, 3U), Pair(bob, 4U)));
  EXPECT_EQ(Version::of(one.entries()), one);
  EXPECT_TRUE(two.entries() == entries && entries == two.entries() && one.entries() != two.entries());
  EXPECT_EQ(two.entries().at(1).second, 4U);
  EXPECT_THROW(two.entries().at(2), std::out_of_range);

  auto rest = two.entries();
  rest = rest.subspan(1);
  const std::span<const Version::Entry> span = rest;
  EXPECT_EQ(span.front().first, bob);
  EXPECT_EQ(std::ranges::find(two.entries(), span.front())->second, 4U);
}

TEST_F(Deprecated, TheContentOfATemporaryValueIsUsedLikeAPointer) {
  EXPECT_TRUE(Value("a").text() != nullptr && nullptr != Value(1).integer());
  EXPECT_TRUE(Value(1).text() == nullptr && nullptr == Value("a").blob());
  const auto size = [](const std::string* text) { return text == nullptr ? 0U : text->size(); };
  EXPECT_EQ(size(Value("abc").text()), 3U);
  EXPECT_EQ(size(Value(1.5).text()), 0U);
}

TEST_F(Deprecated, TheContentOfATemporaryValueIsStillAnOptional) {
  const std::optional<std::int64_t> none;
  const std::optional<std::int64_t> zero(Value(0).integer());
  EXPECT_EQ(zero, 0);
  EXPECT_TRUE(Value().integer() == none && none == Value().integer() && Value().text() == Value().text());
  EXPECT_TRUE(Value().integer() < zero && none < Value(0).integer() && Value(1).integer() != zero);
  EXPECT_TRUE(Value("a").text() == "a" && Value(2).integer() > 1 && Value().real() == std::nullopt);
  EXPECT_EQ(std::optional<bool>(Value(false).boolean()), false);
  auto text = zero ? Value("a").text() : std::nullopt;
  EXPECT_EQ(text.value_or("b"), "a");
  text = "c";
  EXPECT_EQ(zero ? text : std::optional<std::string>(), "c");
  EXPECT_TRUE(Value(1).integer() < Value(2).integer());
  EXPECT_TRUE(std::nullopt != Value(1).integer() && Value(1).integer() != Value(2).integer());
  EXPECT_TRUE(Value(1).integer() < Value(1.5).real() && none >= Value().integer());
  text = std::optional<std::string>("d");
  EXPECT_EQ(text, "d");
  text = {};
  EXPECT_FALSE(text);
}

TEST_F(Deprecated, TheEventsOfABatchAreUsedLikeASpan) {
  std::vector<std::string> keys;
  const auto watcher = [&](const EventBatch& batch) {
    const std::span<const Event> all = batch.events;
    keys = {all.front().key, batch.events.subspan(1).front().key, batch.events.rbegin()->key};
  };
  const Subscription watch = shop.watch("", watcher);
  ASSERT_TRUE(shop.update([](Update& tx) {
    for (const char* key : {"a", "b", "c"}) tx.counter(key).add(1);
  }));
  EXPECT_THAT(keys, ElementsAre("a", "b", "c"));
  const std::vector<Event> made{{.key = "x"}, {.key = "y"}};
  watcher({.events = made});
  EXPECT_THAT(keys, ElementsAre("x", "y", "y"));
}

TEST_F(Deprecated, TheNameOfAKeyspaceCanBeBorrowed) {
  const std::string name(40, 'n');
  const Keyspace keyspace = replica.keyspace(name);
  const std::string_view borrowed = keyspace.name();
  EXPECT_EQ(borrowed.data(), keyspace.name().data());
  EXPECT_EQ(borrowed, name);
}

TEST_F(Deprecated, AnEngineIsNeverJoining) {
  Engine engine({.staged_bytes_max = 1'000, .join_in_place = true, .keyspaces_max = 5});
  KeyspaceState& keyspace = **engine.open_keyspace("k");
  Transaction transaction = engine.begin(keyspace, {});
  CounterWriter(transaction, "n").add(1);
  ASSERT_TRUE(engine.commit(std::move(transaction)));
  EXPECT_FALSE(engine.joining(keyspace));
  EXPECT_TRUE(engine.check_joined(keyspace));
  EXPECT_GT(engine.log_memory_bytes(keyspace), 0U);
  EXPECT_EQ(engine.log_memory_bytes(keyspace), engine.log_bytes(keyspace));
  EXPECT_STREQ(name(Errc::joining), "joining");
}

TEST_F(Deprecated, ANewReplicaJoinsWithTheOptionsThatHaveNoEffect) {
  ReplicaOptions options;
  options.engine.join_in_place = true;
  Replica newcomer = Replica::open(options).value();
  const Keyspace copy = newcomer.keyspace("shop");
  EXPECT_EQ(copy.wait_joined(0ms).error().code, Errc::timeout);

  ASSERT_TRUE(shop.update([](Update& tx) { tx.counter("sold").add(2); }));
  // Two ticks take longer than the present default of `dead_after`.
  auto first =
      Node::start(replica, {.cluster = "c",
                            .listen = "127.0.0.1:0",
                            .insecure_plaintext = false,
                            .relay = true,
                            .tick_interval = 7s,
                            .session = {.pass_timeout = 60s, .join_patience = 1ms, .chunk_bytes = 4'096}});
  ASSERT_TRUE(first) << first.error().detail;
  auto second = Node::start(newcomer, {.cluster = "c", .join = {first->address()}});
  ASSERT_TRUE(second);
  ASSERT_TRUE(copy.wait_joined(2min));
  EXPECT_FALSE(copy.joining());
  EXPECT_EQ(*copy.counter("sold").total(), 2);

  second->stop();
  EXPECT_GT(second->traffic().bytes_in, 0U);
  EXPECT_EQ(second->traffic().bytes_in, second->metrics().traffic.bytes_in);
  EXPECT_EQ(second->addresses().known, second->metrics().addresses.known);
  EXPECT_EQ(first->refusals(), 0U);
}

#if defined(__clang__) || __GNUC__ >= 13
#pragma GCC diagnostic push
#pragma GCC diagnostic error "-Wswitch"
int change_in_nodes(NodeEvent::Kind kind) {
  switch (kind) {
    case NodeEvent::Kind::appeared:
      return 1;
    case NodeEvent::Kind::left:
      return -1;
    case NodeEvent::Kind::moved:
      break;
  }
  return 0;
}
#pragma GCC diagnostic pop

TEST_F(Deprecated, ASwitchOverNodeEventsMayLeaveTagsOut) {
  EXPECT_EQ(change_in_nodes(NodeEvent::Kind::appeared), 1);
  EXPECT_EQ(change_in_nodes(NodeEvent::Kind::tags_changed), 0);
}
#endif

}  // namespace
}  // namespace syncline
