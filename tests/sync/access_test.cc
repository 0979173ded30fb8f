// What a hub accepts from devices with less than full access, and what becomes of their changes (R-SEC-3).
#include <gtest/gtest.h>

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "sync/agreed/order_state.h"
#include "sync/tuning.h"
#include "tests/sync/border.h"
#include "tests/sync/example_leaves.h"
#include "tests/sync/peers.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;

// Two hubs, G and H, and a device, X.
struct Shop {
  explicit Shop(EngineOptions device = {}) : x(3, device) {
    EXPECT_TRUE(x.engine->write_as(phone, clock.now));
  }

  TestClock clock;
  Peer g{1}, h{2}, x;
};

TEST(Access, AWriterGetsAllAndBringsItsOwn_R_SEC_3) {
  Shop shop;
  shop.g.put(shop.clock, {k});
  Border gx(shop.clock, shop.g, shop.x, may(Access::write));
  gx.run(milliseconds(300));
  expect_equal(shop.g, shop.x);
  const Dot own = shop.x.put(shop.clock, {m});
  EXPECT_TRUE(phone.begins(own.actor));
  gx.settle();
  expect_equal(shop.g, shop.x);
  gx.run(milliseconds(1'500));
  EXPECT_TRUE(gx.session(0).in_sync());
  EXPECT_TRUE(gx.session(1).in_sync());
  EXPECT_EQ(shop.x.engine->access(*shop.x.shop), Access::write);
}

// The log is cut to nothing, so only the rule for undelivered changes keeps them.
TEST(Access, OfflineWorkOfAWriterArrivesWithoutAPass_R_SEC_3) {
  Shop shop({.log_bytes_max = 0});
  {
    Border gx(shop.clock, shop.g, shop.x, may(Access::write));
    gx.run(milliseconds(300));
  }
  // More than the fingerprints that one message may have.
  for (int i = 0; i < 2'000; ++i) shop.x.put(shop.clock, {leaf(std::to_string(i))});
  shop.g.put(shop.clock, {k});
  Border gx(shop.clock, shop.g, shop.x, may(Access::write));
  gx.run(milliseconds(1'500));
  expect_equal(shop.g, shop.x);
  EXPECT_EQ(gx.session(0).metrics().passes_in, 0U);
  EXPECT_EQ(gx.session(0).metrics().changes_in, 2'000U);
  shop.x.put(shop.clock, {k});
  gx.run(milliseconds(300));
  EXPECT_GT(shop.x.engine->log_bytes(*shop.x.shop), 0U) << "the only hub that has it may be lost";
  Link gh(shop.clock, shop.g, shop.h);
  gh.run(milliseconds(300));
  Border hx(shop.clock, shop.h, shop.x, may(Access::write));
  hx.run(milliseconds(1'500));
  EXPECT_EQ(shop.x.engine->log_bytes(*shop.x.shop), 0U) << "what two hubs have needn't be kept";
}

// Dropping a change that no hub has would lose it for all others.
TEST(Access, AWriterIsRefusedBeforeItsLogMustDropWork_R_SEC_3) {
  Shop shop({.log_bytes_max = 0, .log_unsent_bytes_max = 10'000});
  { Border(shop.clock, shop.g, shop.x, may(Access::write)).run(milliseconds(300)); }
  std::optional<Error> refused;
  for (int i = 0; i < 1'000 && !refused; ++i) {
    Transaction tx = shop.x.engine->begin(*shop.x.shop, shop.clock.now);
    tx.put(tx.open(leaf(std::to_string(i))), 0, "x");
    if (const auto written = shop.x.engine->commit(std::move(tx)); !written) refused = written.error();
  }
  ASSERT_TRUE(refused);
  EXPECT_EQ(refused->code, Errc::limit);
  Border gx(shop.clock, shop.g, shop.x, may(Access::write));
  gx.run(milliseconds(1'500));
  expect_equal(shop.g, shop.x);
  shop.x.put(shop.clock, {k});
  gx.settle();
  expect_equal(shop.g, shop.x);
}

TEST(Access, AVeryHighLimitForUnsentWorkDropsNothing_R_SEC_3) {
  for (const std::size_t limit : {SIZE_MAX / 2 + 1, SIZE_MAX}) {
    Shop shop({.log_bytes_max = 0, .log_unsent_bytes_max = limit});
    { Border(shop.clock, shop.g, shop.x, may(Access::write)).run(milliseconds(300)); }
    shop.x.put(shop.clock, {k});
    shop.x.put(shop.clock, {m});
    Border gx(shop.clock, shop.g, shop.x, may(Access::write));
    gx.run(milliseconds(1'500));
    EXPECT_EQ(gx.session(0).metrics().changes_in, 2U) << limit;
    expect_equal(shop.g, shop.x);
  }
}

TEST(Access, IsRememberedAfterARestart_R_SEC_3) {
  Shop shop;
  Peer x(5, {}, true);
  { Border(shop.clock, shop.g, x, may(Access::read)).run(milliseconds(300)); }
  EXPECT_EQ(x.engine->access(*x.shop), Access::carry) << "without a name, nobody can limit it";
  ASSERT_TRUE(x.engine->write_as(phone, shop.clock.now));
  { Border(shop.clock, shop.g, x, may(Access::read)).run(milliseconds(300)); }
  x.persist();
  x.restart();
  EXPECT_EQ(x.engine->access(*x.shop), Access::read);
}

// The only hub was restored from an old backup. Y brings back what X wrote, by the operator's decision.
TEST(Access, ADeviceThatMayCarryRestoresAHub_R_SEC_3) {
  Shop shop;
  Peer y(4);
  ASSERT_TRUE(y.engine->write_as(thief, shop.clock.now));
  {
    Border gx(shop.clock, shop.g, shop.x, may(Access::write));
    Border gy(shop.clock, shop.g, y, may(Access::write, thief));
    gx.run(milliseconds(300));
    shop.x.put(shop.clock, {k});
    gx.settle();
    gy.run(milliseconds(1'500));
  }
  Peer restored(6);
  { Border(shop.clock, restored, y, may(Access::write, thief)).run(milliseconds(3'000)); }
  EXPECT_TRUE(restored.live(k).empty()) << "Y may not speak for X";
  Border link(shop.clock, restored, y, may(Access::carry, thief));
  link.run(milliseconds(3'000));
  expect_equal(shop.x, restored);
}

TEST(Access, WorkFromBeforeTheFirstLoginArrives) {
  Shop shop;
  Peer fresh(5);
  const Dot unnamed = fresh.put(shop.clock, {k});
  ASSERT_TRUE(fresh.engine->write_as(phone, shop.clock.now));
  EXPECT_EQ(fresh.version().counter(unnamed.actor), 0U);
  Border link(shop.clock, shop.g, fresh, may(Access::write));
  link.run(milliseconds(1'500));
  expect_equal(shop.g, fresh);
  EXPECT_EQ(shop.g.live(k).size(), 1U);
}

TEST(Access, AReaderGetsAllAndBringsNothing_R_SEC_3) {
  Shop shop;
  shop.g.put(shop.clock, {k});
  shop.x.put(shop.clock, {m});
  Border gx(shop.clock, shop.g, shop.x, may(Access::read));
  gx.run(milliseconds(3'000));
  EXPECT_EQ(shop.x.live(k), shop.g.live(k));
  EXPECT_EQ(shop.g.live(m).size(), 0U);
  EXPECT_FALSE(gx.session(1).in_sync());
  EXPECT_EQ(shop.x.engine->refused(*shop.x.shop).size(), 1U);
  Transaction tx = shop.x.engine->begin(*shop.x.shop, shop.clock.now);
  tx.put(tx.open(k), 0, "y");
  const auto written = shop.x.engine->commit(std::move(tx));
  ASSERT_FALSE(written);
  EXPECT_EQ(written.error().code, Errc::denied);
  EXPECT_TRUE(contains(shop.x.notices(), Notice::Kind::access_changed));
}

TEST(Access, ARefusedChangeArrivesOnceItIsAllowed_R_SEC_3) {
  Shop shop;
  shop.x.put(shop.clock, {m});
  { Border(shop.clock, shop.g, shop.x, may(Access::read)).run(milliseconds(1'500)); }
  Border gx(shop.clock, shop.g, shop.x, may(Access::write));
  gx.run(milliseconds(1'500));
  expect_equal(shop.g, shop.x);
  EXPECT_EQ(shop.g.live(m).size(), 1U);
  EXPECT_TRUE(shop.x.engine->refused(*shop.x.shop).empty());
}

TEST(Access, ANameWithoutAccessIsRefusedAtTheGreeting_R_SEC_3) {
  Shop shop;
  Border gx(shop.clock, shop.g, shop.x, may(Access::none));
  gx.collect(1);
  const auto greeted = gx.session(0).handle_frame(shop.clock.now, gx.frames(1).front());
  ASSERT_FALSE(greeted);
  EXPECT_EQ(greeted.error().code, Errc::denied);
}

TEST(Access, AKeyspaceWithoutAccessIsNotEvenNamed_R_SEC_3) {
  Shop shop;
  const auto secret = shop.g.engine->open_keyspace("salaries");
  ASSERT_TRUE(secret);
  Border gx(shop.clock, shop.g, shop.x, may(Access::write));
  std::vector<std::string> named;
  gx.operate_on(0, [&](Message& message) {
    if (const auto* const list = std::get_if<Keyspaces>(&message))
      named.insert(named.end(), list->names.begin(), list->names.end());
    return true;
  });
  gx.run(milliseconds(300));
  EXPECT_EQ(named, std::vector<std::string>{"shop"});
}

// W may write, and says that Ada's first change was another one.
TEST(Access, AWriterCanNotSpeakForAnother_R_SEC_3) {
  Shop shop;
  Peer thieving(4);
  ASSERT_TRUE(thieving.engine->write_as(phone, shop.clock.now));  // It writes under the ids of another name.
  thieving.put(shop.clock, {k});
  Border link(shop.clock, shop.g, thieving, may(Access::write, thief));
  for (int round = 0; round < 20; ++round) {
    link.collect(0);
    link.collect(1);
    while (link.deliver(0)) {
    }
    for (auto& frames = link.frames(1); !frames.empty(); frames.pop_front()) {
      const auto taken = link.session(0).handle_frame(shop.clock.now, frames.front());
      if (taken) continue;
      EXPECT_EQ(taken.error().code, Errc::denied) << taken.error().detail;
      EXPECT_TRUE(shop.g.version().empty());
      return;
    }
  }
  FAIL() << "the hub accepted it";
}

TEST(Access, AWriterCanNotRemoveAVote_R_SEC_3) {
  Shop shop;
  for (Peer* const each : {&shop.g, &shop.x}) each->shop = *each->engine->open_keyspace("votes/names");
  const std::string vote = vote_leaf(shop.g.put(shop.clock, {k}).actor);
  shop.g.put(shop.clock, {vote});
  Border gx(shop.clock, shop.g, shop.x, AccessRules({{"*", Access::write}}, phone));
  gx.run(milliseconds(300));
  ASSERT_EQ(shop.x.live(vote).size(), 1U);
  shop.x.remove(shop.clock, {vote});
  gx.collect(1);
  Result<void> taken;
  for (const auto& frame : gx.frames(1))
    if (taken) taken = gx.session(0).handle_frame(shop.clock.now, frame);
  EXPECT_TRUE(!taken && taken.error().code == Errc::denied);
  EXPECT_EQ(shop.g.live(vote).size(), 1U);
}

// The hub has room for no change that comes too early, so it drops x2.
TEST(Access, AChangeThatTheHubDroppedIsSentAgain_R_SEC_3) {
  Shop shop;
  Peer hub(5, {.tuning = engine_tuning({.early_bytes_max = 0})});
  Border link(shop.clock, hub, shop.x, may(Access::write));
  link.run(milliseconds(300));
  bool lost = false;
  link.operate_on(1, [&lost](Message& message) {
    if (auto* const push = std::get_if<Push>(&message); push != nullptr && !std::exchange(lost, true))
      push->changes.clear();
    return true;
  });
  shop.x.put(shop.clock, {k});
  link.settle();
  ASSERT_TRUE(lost);
  shop.x.put(shop.clock, {m});
  link.settle();
  EXPECT_TRUE(hub.version().empty());
  link.run(milliseconds(6'000));
  expect_equal(hub, shop.x);
}

TEST(Access, AHubAnswersADeviceThatAsksAgain_R_SEC_3) {
  Shop shop;
  Border link(shop.clock, shop.g, shop.x, may(Access::write));
  Status asking;
  link.operate_on(1, [&asking](Message& message) {
    if (const auto* const status = std::get_if<Status>(&message)) asking.keyspace = status->keyspace;
    return true;
  });
  shop.x.put(shop.clock, {k});
  link.run(milliseconds(1'500));
  asking.reply = true;
  for (int round = 0; round < 2; ++round) {
    const std::uint64_t before = link.session(0).metrics().frames_out;
    ASSERT_TRUE(link.session(0).handle_frame(shop.clock.now, Encoder().encode(asking).front()));
    link.settle();
    EXPECT_GT(link.session(0).metrics().frames_out, before);
  }
}

// A hub asks a hub for a pass instead.
TEST(Access, ALargeChangeArrivesWithoutAPass_R_SEC_3) {
  Shop shop;
  Border gx(shop.clock, shop.g, shop.x, may(Access::write));
  gx.run(milliseconds(300));
  std::vector<std::string> leaves;
  for (int i = 0; i < 200; ++i) leaves.push_back(leaf(std::to_string(1'000 + i)));
  shop.x.put(shop.clock, leaves, std::string(60'000, 'x'));
  gx.settle();
  expect_equal(shop.g, shop.x);
}

// G hears of the revocation first. H got the change while it was allowed.
TEST(Access, RevokingANameTakesNothingBack_R_SEC_3) {
  Shop shop;
  Border hx(shop.clock, shop.h, shop.x, may(Access::write));
  hx.run(milliseconds(300));
  shop.x.put(shop.clock, {k});
  hx.settle();
  Link gh(shop.clock, shop.g, shop.h);
  gh.run(milliseconds(1'500));
  expect_equal(shop.g, shop.h);
  EXPECT_EQ(shop.g.live(k).size(), 1U);
}

// A device with a bad memory, or another store under its name, shows what no hub has.
TEST(Access, HubsWinWhenADeviceDiffers_R_SEC_3) {
  Shop shop;
  Peer other(6);
  ASSERT_TRUE(other.engine->write_as(phone, shop.clock.now));
  {
    Border link(shop.clock, shop.g, other, may(Access::write));
    link.run(milliseconds(300));
    other.put(shop.clock, {k}, "theirs");
    link.settle();
  }
  // X has another change under the very same dot.
  const Dot dot = shop.g.live(k).front();
  {
    Peer liar(7);
    Link link(shop.clock, liar, shop.x);
    link.run(milliseconds(300));
    link.operate_on(0, [&](Message& message) {
      if (auto* const push = std::get_if<Push>(&message))
        for (ActorId& actor : push->definitions) actor = dot.actor;
      if (auto* const status = std::get_if<Status>(&message)) status->definitions.clear();
      return true;
    });
    liar.put(shop.clock, {m}, "mine");
    link.collect(0);
    while (link.deliver(0)) {
    }
  }
  ASSERT_EQ(shop.x.live(m), std::vector<Dot>{dot});
  Border gx(shop.clock, shop.g, shop.x, may(Access::write));
  gx.run(milliseconds(8'000));
  expect_equal(shop.g, shop.x);
  EXPECT_EQ(shop.g.live(k), std::vector<Dot>{dot});
  ASSERT_EQ(shop.g.live(m).size(), 1U) << "X writes again what only it had";
  EXPECT_NE(shop.g.live(m).front(), dot);
}

// The device claims to have more of the hub's own changes than the hub ever made: from the beginning, or
// later.
TEST(Access, AHubKeepsItsIdWhateverDevicesSay_R_SEC_3) {
  for (const milliseconds honest : {milliseconds(0), milliseconds(300)}) {
    Shop shop;
    const Dot first = shop.g.put(shop.clock, {k});
    {
      Border earlier(shop.clock, shop.g, shop.x, may(Access::write));
      earlier.run(milliseconds(300));
    }
    shop.g.put(shop.clock, {k});  // So that both describe what they have.
    Border gx(shop.clock, shop.g, shop.x, may(Access::write));
    bool lies = honest == milliseconds(0);
    gx.operate_on(1, [&](Message& message) {
      if (auto* const status = std::get_if<Status>(&message); status != nullptr && lies)
        for (IndexedDot& entry : status->version) entry.counter += 100;
      return true;
    });
    gx.run(honest);
    lies = true;
    shop.g.put(shop.clock, {k});
    gx.run(milliseconds(3'000));
    EXPECT_EQ(shop.g.put(shop.clock, {k}).actor, first.actor);
    EXPECT_FALSE(contains(shop.g.notices(), Notice::Kind::amnesia));
  }
}

// What the device got from one hub, it doesn't offer to another: that hub would refuse it.
TEST(Access, AWriterSendsOnlyItsOwn_R_SEC_3) {
  Shop shop;
  const SessionSetup relays;
  Border gx(shop.clock, shop.g, shop.x, may(Access::write), relays);
  Border hx(shop.clock, shop.h, shop.x, may(Access::write), relays);
  gx.run(milliseconds(300)), hx.run(milliseconds(300));
  std::size_t pushes = 0;
  hx.operate_on(1, [&](Message& message) {
    pushes += std::holds_alternative<Push>(message) ? 1U : 0U;
    return true;
  });
  shop.g.put(shop.clock, {k});
  gx.run(milliseconds(300)), hx.run(milliseconds(300));
  ASSERT_EQ(shop.x.live(k).size(), 1U);
  EXPECT_EQ(pushes, 0U);
  shop.x.put(shop.clock, {m});
  hx.run(milliseconds(300));
  EXPECT_EQ(pushes, 1U);
}

TEST(AccessRules, AllowAllUnderAPrefixOnlyIfNoKeyspaceThereIsLeftOut) {
  const auto allow_shops = [](std::vector<AccessRules::Rule> rules) {
    return AccessRules(std::move(rules), {}).allows_all_under("shop/", Access::read);
  };
  EXPECT_TRUE(AccessRules().allows_all_under("shop/", Access::read));
  EXPECT_TRUE(allow_shops({{"shop/*", Access::read}}));
  EXPECT_TRUE(allow_shops({{"*", Access::write}, {"shop", Access::none}, {"staff/*", Access::none}}));
  EXPECT_FALSE(allow_shops({{"shop/", Access::read}, {"shop/a*", Access::read}}));
  for (const char* const shut : {"shop/", "shop/7", "shop/7*", "sh*", "*"})
    EXPECT_FALSE(allow_shops({{"*", Access::read}, {shut, Access::none}})) << shut;
  EXPECT_FALSE(AccessRules({{"*", Access::read}}, {}).allows_all_under("shop/", Access::write));
  EXPECT_FALSE(AccessRules::answered({}).allows_all_under("", Access::read));
}

TEST(AccessRules, TakeTheGreatestAccessUnlessOneSaysNone_R_SEC_3) {
  const AccessRules rules({{"orders", Access::write},
                           {"ord*", Access::read},
                           {"menu*", Access::read},
                           {"menu/old", Access::none}},
                          phone);
  EXPECT_EQ(rules.of("orders"), Access::write);
  EXPECT_EQ(rules.of("orders/2026"), Access::read);
  EXPECT_EQ(rules.of("menu"), Access::read);
  EXPECT_EQ(rules.of("menu/old"), Access::none);
  EXPECT_EQ(rules.of("salaries"), Access::none);
  EXPECT_EQ(rules.of(members_keyspace), Access::read);
  EXPECT_EQ(AccessRules().of("salaries"), Access::carry);
  EXPECT_EQ(AccessRules({}, phone).of(members_keyspace), Access::none);
}

TEST(AccessRules, ARevokedNameGetsNothingFromALineForManyNames_R_SEC_3) {
  const AccessRules revoked({{"orders", Access::write}, {"menu*", Access::read}, {"*", Access::none}}, phone);
  EXPECT_TRUE(revoked.is_nothing());
  EXPECT_EQ(revoked.of(members_keyspace), Access::none);
  EXPECT_FALSE(AccessRules({{"menu*", Access::read}, {"menu", Access::none}}, phone).is_nothing());
}

}  // namespace
}  // namespace syncline
