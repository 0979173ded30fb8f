// What a hub does with the names of devices: limits, former names, answers of the application, and the
// removal of what a name wrote (R-SEC-3).
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "crdt/counter_logic.h"
#include "crdt/or_set.h"
#include "sync/replica/engine_parts.h"
#include "sync/transaction/erasing.h"
#include "tests/sync/example_leaves.h"
#include "tests/sync/peers.h"

namespace syncline {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;

constexpr ActorPrefix ada{{1, 2, 3}}, former_ada{{1, 2, 4}}, bob{{7, 7, 7}};

// A link between a hub and a device that may write.
struct DeviceLink : Link {
  DeviceLink(TestClock& clock, Peer& hub, Peer& device, AccessRules rules)
      : Link(clock, hub, device, {.relay = false}, true) {
    session(0).limit_peer(std::move(rules));
  }
};

AccessRules may_write(const ActorPrefix& writer) { return {{{"*", Access::write}}, writer}; }

std::unique_ptr<Peer> device(const TestClock& clock, std::uint64_t seed, const ActorPrefix& name) {
  auto made = std::make_unique<Peer>(seed);
  EXPECT_TRUE(made->engine->write_as(name, clock.now));
  return made;
}

TEST(DailyQuota, AllowsManyAtFirstAndThenAFewEachDay) {
  DailyQuota quota;
  const DailyLimits limits{.at_first = 5, .a_day = 2};
  EXPECT_TRUE(quota.allows(4, limits, hours(1)));
  EXPECT_TRUE(quota.allows(5, limits, hours(2)));
  EXPECT_TRUE(quota.allows(6, limits, hours(25)));
  EXPECT_FALSE(quota.allows(7, limits, hours(25)));
  EXPECT_TRUE(quota.refuse()) << "the first refusal of the day is worth a notice";
  EXPECT_FALSE(quota.refuse());
  EXPECT_TRUE(quota.allows(7, limits, hours(26)));
  EXPECT_TRUE(quota.allows(8, limits, hours(26)));
  EXPECT_FALSE(quota.allows(9, limits, hours(26)));
  EXPECT_TRUE(quota.refuse());
}

// Ada's store is restored again and again, and each copy writes under an id of its own.
TEST(NameLimits, AnActorBeyondTheLimitWaitsForTheNextDay_R_SEC_3) {
  TestClock clock;
  Peer hub(1, {.begun_by_name = {.at_first = 2, .a_day = 1}});
  std::vector<std::string> leaves;
  const auto bring = [&](Peer& from, const ActorPrefix& name) {
    DeviceLink link(clock, hub, from, may_write(name));
    link.run(milliseconds(5'000));
  };
  std::unique_ptr<Peer> last;
  for (std::uint64_t copy = 0; copy < 4; ++copy) {
    leaves.push_back(leaf(std::to_string(copy)));
    last = device(clock, 10 + copy, ada);
    last->put(clock, {leaves.back()});
    bring(*last, ada);
  }
  EXPECT_EQ(hub.live(leaves[2]).size(), 1U) << "one more on the first day";
  EXPECT_EQ(hub.live(leaves[3]).size(), 0U);
  EXPECT_GE(hub.engine->metrics().actors_delayed, 1U);
  const auto notices = hub.notices();
  EXPECT_EQ(std::count(notices.begin(), notices.end(), Notice::Kind::name_limited), 1);

  const auto other = device(clock, 20, bob);
  other->put(clock, {k});
  bring(*other, bob);
  EXPECT_EQ(hub.live(k).size(), 1U) << "other names don't wait";

  clock.pass(hours(24));
  bring(*last, ada);
  expect_equal(hub, *last);
  EXPECT_EQ(hub.live(leaves[3]).size(), 1U);
}

TEST(NameLimits, AKeyspaceBeyondTheLimitIsNotCreated_R_SEC_3) {
  TestClock clock;
  Peer hub(1, {.begun_by_name = {.at_first = 2, .a_day = 1}});
  hub.engine->hold({""}, 100);
  const auto x = device(clock, 2, ada);
  for (const char* name : {"a", "b", "c", "d"}) ASSERT_TRUE(x->engine->open_keyspace(name));
  DeviceLink(clock, hub, *x, may_write(ada)).run(milliseconds(300));
  EXPECT_EQ(hub.engine->keyspace_names(), (std::vector<std::string>{"a", "b", "c", "shop"}));
  EXPECT_EQ(hub.engine->metrics().keyspaces_delayed, 1U);
  EXPECT_TRUE(contains(hub.notices(), Notice::Kind::name_limited));
  clock.pass(hours(24));
  DeviceLink(clock, hub, *x, may_write(ada)).run(milliseconds(300));
  EXPECT_NE(hub.engine->find_keyspace("d"), nullptr);
}

// A hub stores only keyspaces with changes, so Ada writes to each.
TEST(NameLimits, KeyspacesStillCountAfterARestart_R_SEC_3) {
  TestClock clock;
  Peer hub(1, {.begun_by_name = {.at_first = 2, .a_day = 0}}, true);
  hub.engine->hold({""}, 100);
  const auto x = device(clock, 2, ada), y = device(clock, 3, bob);
  for (const char* name : {"a", "b", "c"}) {
    x->shop = *x->engine->open_keyspace(name);
    x->put(clock, {k});
  }
  ASSERT_TRUE(y->engine->open_keyspace("of bob"));
  DeviceLink(clock, hub, *x, may_write(ada)).run(milliseconds(300));
  hub.restart();
  hub.engine->hold({""}, 100);
  DeviceLink(clock, hub, *x, may_write(ada)).run(milliseconds(300));
  DeviceLink(clock, hub, *y, may_write(bob)).run(milliseconds(300));
  EXPECT_EQ(hub.engine->keyspace_names(), (std::vector<std::string>{"a", "b", "of bob", "shop"}));
}

TEST(NameLimits, CreatingAKeyspaceUsesUpNoActor) {
  TestClock clock;
  Peer hub(1, {.begun_by_name = {.at_first = 1, .a_day = 0}});
  hub.engine->hold({""}, 100);
  const auto x = device(clock, 2, ada);
  x->shop = *x->engine->open_keyspace("notes");
  x->put(clock, {k});
  DeviceLink(clock, hub, *x, may_write(ada)).run(milliseconds(1'500));
  hub.shop = *hub.engine->open_keyspace("notes");
  expect_equal(hub, *x);
}

// The only hub was lost. The device had another name when it wrote.
TEST(FormerName, StillBringsItsChanges_R_SEC_3) {
  TestClock clock;
  const auto x = device(clock, 2, former_ada);
  {
    Peer lost(1);
    DeviceLink link(clock, lost, *x, may_write(former_ada));
    link.run(milliseconds(300));
    x->put(clock, {k});
    link.run(milliseconds(300));
    EXPECT_EQ(lost.live(k).size(), 1U);
  }
  ASSERT_TRUE(x->engine->write_as(ada, clock.now, {former_ada}));
  EXPECT_TRUE(ada.begins(x->put(clock, {m}).actor));
  Peer hub(3);
  AccessRules rules = may_write(ada);
  rules.add_former_name(former_ada);
  DeviceLink link(clock, hub, *x, rules);
  link.run(milliseconds(3'000));
  expect_equal(hub, *x);
  ASSERT_EQ(hub.live(k).size(), 1U);
  EXPECT_TRUE(former_ada.begins(hub.live(k).front().actor));
}

TEST(AnsweredAccess, OpensWhatTheApplicationAllows_R_SEC_3) {
  TestClock clock;
  Peer hub(1);
  hub.engine->hold({""}, 100);
  hub.put(clock, {k});
  // A keyspace that nobody has used is left out anyway.
  EngineParts::of(*hub.engine).keyspaces.of(**hub.engine->open_keyspace("salaries")).note_use();
  const auto x = device(clock, 2, ada);
  for (const char* name : {"notes", "spam"}) ASSERT_TRUE(x->engine->open_keyspace(name));
  DeviceLink link(clock, hub, *x, AccessRules::answered(ada));
  link.run(milliseconds(300));
  EXPECT_TRUE(x->live(k).empty()) << "nobody has answered yet";
  std::vector<std::string> asked = link.session(0).take_questions();
  std::sort(asked.begin(), asked.end());
  EXPECT_EQ(asked, (std::vector<std::string>{"notes", "salaries", "shop", "spam"}));
  for (const std::string& name : asked) {
    link.session(0).set_access(name, name == "shop" || name == "notes" ? Access::write : Access::none,
                               clock.now);
  }
  link.run(milliseconds(1'500));
  expect_equal(hub, *x);
  EXPECT_NE(hub.engine->find_keyspace("notes"), nullptr);
  EXPECT_EQ(hub.engine->find_keyspace("spam"), nullptr);
  EXPECT_TRUE(link.session(1).offered().empty()) << "the device doesn't learn of the salaries";

  // A keyspace that is opened later is a question, too.
  ASSERT_TRUE(hub.engine->open_keyspace("orders"));
  link.settle();
  EXPECT_EQ(link.session(0).take_questions(), std::vector<std::string>{"orders"});
}

TEST(AnsweredAccess, AsksAboutALimitedNumberOfInventedKeyspaces_R_RES_1) {
  TestClock clock;
  Peer hub(1);
  const auto x = device(clock, 2, ada);
  for (int i = 0; i < 5'000; ++i) ASSERT_TRUE(x->engine->open_keyspace("spam/" + std::to_string(i)));
  DeviceLink link(clock, hub, *x, AccessRules::answered(ada));
  link.settle();
  EXPECT_EQ(link.session(0).take_questions().size(), 4'096U + 1U)
      << "the hub's own keyspace, and 4,096 others";
}

// ---- removal ----

std::size_t erase(const TestClock& clock, Peer& peer, const ActorPrefix& name) {
  Erasing erasing(name);
  std::size_t erased = 0;
  while (!erasing.finished()) {
    Transaction tx = peer.engine->begin(*peer.shop, clock.now);
    erased += erasing.write(tx);
    EXPECT_TRUE(peer.engine->commit(std::move(tx)));
  }
  return erased;
}

TEST(Erasing, RemovesOnlyWhatTheNameWrote) {
  TestClock clock;
  Peer hub(1);
  const auto x = device(clock, 2, ada), y = device(clock, 3, bob);
  x->put(clock, {k, m}, "ada's");
  y->put(clock, {m}, "bob's");
  for (Peer* each : {x.get(), y.get()})
    DeviceLink(clock, hub, *each, may_write(each == x.get() ? ada : bob)).run(milliseconds(1'500));
  ASSERT_EQ(hub.live(m).size(), 2U);
  EXPECT_EQ(erase(clock, hub, ada), 2U);
  EXPECT_TRUE(hub.live(k).empty());
  ASSERT_EQ(hub.live(m).size(), 1U);
  EXPECT_TRUE(bob.begins(hub.live(m).front().actor));
  DeviceLink(clock, hub, *y, may_write(bob)).run(milliseconds(1'500));
  expect_equal(hub, *y);
  EXPECT_EQ(erase(clock, hub, ada), 0U);
}

TEST(Erasing, LooksAtLargeKeyspacesInParts) {
  TestClock clock;
  const auto x = device(clock, 2, ada);
  std::vector<std::string> leaves;
  for (std::size_t i = 0; i < Erasing::leaves_max + 10; ++i)
    leaves.push_back(leaf(std::to_string(100'000 + i)));
  x->put(clock, leaves);
  EXPECT_EQ(erase(clock, *x, ada), leaves.size());
  EXPECT_TRUE(x->content().empty());
}

TEST(Erasing, TakesBackWhatTheNameCounted) {
  TestClock clock;
  Peer hub(1);
  const auto x = device(clock, 2, ada), y = device(clock, 3, bob);
  const auto count = [&](Peer& peer, std::int64_t by) {
    Transaction tx = peer.engine->begin(*peer.shop, clock.now);
    EXPECT_TRUE(counter_add(tx, Type::pn_counter, "stock", by));
    EXPECT_TRUE(peer.engine->commit(std::move(tx)));
  };
  const auto total = [&](Peer& peer) {
    Transaction tx = peer.engine->begin(*peer.shop, clock.now);
    return counter_total(tx, Type::pn_counter, "stock").total;
  };
  count(*x, 100);
  count(*y, 7);
  DeviceLink ada_link(clock, hub, *x, may_write(ada)), bob_link(clock, hub, *y, may_write(bob));
  ada_link.run(milliseconds(1'500));
  bob_link.run(milliseconds(1'500));
  ASSERT_EQ(total(hub), 107);
  count(*x, 1);  // The hub doesn't know of it when it removes the others.
  EXPECT_EQ(erase(clock, hub, ada), 1U);
  EXPECT_EQ(total(hub), 7);
  EXPECT_EQ(erase(clock, hub, ada), 0U);
  ada_link.run(milliseconds(1'500));
  EXPECT_EQ(total(hub), 8) << "what comes later counts, so lower the access first";
}

}  // namespace
}  // namespace syncline
