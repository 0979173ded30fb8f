// Seeds in engines and on links: what makes their ids, what a hub accepts, and the traces of simpler rules.
#include "sync/seed.h"

#include <gtest/gtest.h>

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "sync/names/seed_id.h"
#include "tests/sync/seed_world.h"

namespace syncline::seeding {
namespace {

using std::chrono::hours;
using std::chrono::seconds;
using enum Act;

void plant(Peer& peer, const Seed& made) {
  const auto applied = peer.engine->seed(*peer.shop, made);
  ASSERT_TRUE(applied) << to_string(applied.error());
  peer.persist();
}

bool has(const Peer& peer, const Seed& made) { return peer.version().includes(made.version()); }

// ---- the shortest trace against each simpler rule, as seed_search_test found it ----

void play(const Scene& scene) { World(scene).expect_each_letter_once(); }

// As own work, the seed would move to the device's name, and then exist twice.
TEST(SeedTrace, ASeedNeverMovesToAFreshActor) {
  play({.access = Access::write, .nameless = true, .start = {{x, seed}}});
}

// If a device only pushed changes of its name, its edit would wait for ever.
TEST(SeedTrace, ADeviceBringsItsSeed) { play({.access = Access::write, .start = {{x, seed}, {x, edit}}}); }

// If the log only kept unsent work, the device couldn't bring the seed on which its edit depends.
TEST(SeedTrace, TheLogKeepsASeedThatNoPeerHas) {
  play({.access = Access::write, .start = {{x, seed}, {x, edit}, {x, cut}}});
  play({.access = Access::write, .start = {{x, seed}, {x, restart}, {x, cut}, {x, edit}}});
}

// If moved work only depended on what its first change did, it would remove dots that the hub lacks.
TEST(SeedTrace, WorkThatMovesDependsOnASeedInItsMiddle) {
  play({.access = Access::write,
        .nameless = true,
        .loses_seeds = true,
        .start = {{x, edit}, {x, seed}, {x, edit}, {x, meet}}});
}

// The log has lost the erasure, so the device must find it by comparing the seed with the leaves.
TEST(SeedTrace, PurgedWorkMovesWithWhatItErasedOfASeed) {
  play({.access = Access::write, .nameless = true, .start = {{x, seed}, {x, erase}, {x, purge}}});
  play({.access = Access::write, .nameless = true, .start = {{x, seed}, {x, edit}, {x, purge}, {x, erase}}});
}

// With only one draft, the elements of both lists would get one id and become one element.
TEST(SeedTrace, DifferentSeedsDeriveDifferentIds) { play({.start = {{x, seed}, {x, seed_other}}}); }

TEST(SeedTrace, ErasedDefaultsStayErasedWhereverALateSeedInterruptsAPass) {
  for (std::size_t frames = 0; frames < 24; ++frames) {
    SCOPED_TRACE(frames);
    Scene scene{.frames = frames, .start = {{h, seed}, {h, erase}, {h, edit}, {y, begin_meeting}, {y, seed}}};
    play(scene);
    scene.start.insert(scene.start.begin() + 3, {h, cut});
    play(scene);
  }
}

// ---- the id ----

// If this id changes, the defaults of every app double with its next upgrade.
TEST(SeedId, IsTheSameInEveryRelease) {
  EXPECT_EQ(to_string(seed_of('A').actor()), "276f815946ff811f014f99d873656564");
}

// The expected value is what wire/README.md gives for these rows.
TEST(SeedId, IsTheDocumentedHash) {
  const ActorId writer = *ActorId::from("0123456789abcdef");
  const std::vector<RowView> rows{{"k0123456789abcdef", {}, true, 7, "v"}, {"m", {}, false, 0, {}, 3}};
  EXPECT_EQ(to_string(seed_id("shop", writer, rows)), "9f34a1cd4d70de78eca502d573656564");
}

TEST(SeedId, DependsOnTheContentAndOnTheKeyspace) {
  const std::set<ActorId> ids{seed_of('A').actor(), seed_of('B').actor(), seed_of('A', "till").actor()};
  EXPECT_EQ(ids.size(), 3U);
  Peer peer(1);
  EXPECT_EQ(peer.engine->seed(*peer.shop, seed_of('A', "till")).error().code, Errc::invalid_argument);
}

TEST(SeedId, ProvesNothingForRowsThatNoSeedHas) {
  const auto proves = [](std::string_view keyspace, std::uint64_t stamp) {
    const std::vector<RowView> rows{{"k", {}, true, stamp, "v"}};
    return is_seed(keyspace, seed_id(keyspace, {}, rows), {0, 1, 0, {}, rows});
  };
  EXPECT_TRUE(proves("shop", seed_stamp_end - 1));
  EXPECT_FALSE(proves("shop", seed_stamp_end));
  for (const char* keyspace : {"votes/pay", "agreed/pay", "syncline.members", "syncline.hubs"})
    EXPECT_FALSE(proves(keyspace, 0)) << keyspace;
}

// ---- hubs and devices ----

class SeedBorder : public ::testing::Test {
 protected:
  SeedBorder() { EXPECT_TRUE(device.engine->write_as(phone, clock.now)); }

  // Returns the error with which the hub answers if the device's push is altered.
  Result<void> push_altered(const std::function<void(ChangeView&, std::vector<RowView>&)>& alter) {
    std::vector<RowView> rows;
    Border link(clock, hub, device, may(Access::write));
    link.operate_on(1, [&](Message& message) {
      auto* const push = std::get_if<Push>(&message);
      if (push == nullptr) return true;
      ChangeView& change = push->changes.front();
      rows.assign(change.rows.begin(), change.rows.end());
      alter(change, rows);
      change.rows = rows;
      return true;
    });
    for (int round = 0; round < 10; ++round) {
      link.collect(0);
      while (link.deliver(0)) {
      }
      link.collect(1);
      for (const std::string& frame : std::exchange(link.frames(1), {}))
        if (auto taken = link.session(0).handle_frame(clock.now, frame); !taken) return taken;
    }
    return {};
  }

  // Gives the hub a change that depends on the seed, but not the seed.
  void push_order_without_seed() {
    plant(device, defaults);
    Meeting meeting(clock, hub, device, may(Access::write), /*loses_seeds=*/true);
    EXPECT_TRUE(meeting.run());
    device.put(clock, {leaf("order")});
    EXPECT_TRUE(meeting.run());
  }

  TestClock clock;
  Peer hub{1}, device{2};
  const Seed defaults = seed_of('A');
};

TEST_F(SeedBorder, AHubAcceptsOnlyTheChangeThatTheIdIsTheHashOf_R_SEC_3) {
  using Rows = std::vector<RowView>;
  const std::string other_leaf = leaf_key("zebra", Type::lww_register, {});
  const IndexedDot dependency{0, 1};
  const IndexedRange removed{0, 1};
  const std::vector<std::function<void(ChangeView&, Rows&)>> alterations{
      [](ChangeView&, Rows& rows) { rows.back().payload = "other"; },
      [](ChangeView&, Rows& rows) { rows.back().stamp = 1; },
      [&](ChangeView&, Rows& rows) { rows.back().leaf = other_leaf; },
      [&](ChangeView&, Rows& rows) { rows.back().removed = std::span(&removed, 1); },
      [](ChangeView&, Rows& rows) { rows.pop_back(); },
      [](ChangeView& change, Rows&) { change.hlc = 1; },
      [](ChangeView& change, Rows&) { change.first = 2; },
      [&](ChangeView& change, Rows&) { change.dependencies = std::span(&dependency, 1); }};
  plant(device, defaults);
  for (const auto& alter : alterations) {
    SCOPED_TRACE(&alter - alterations.data());
    const Result<void> taken = push_altered(alter);
    ASSERT_FALSE(taken);
    // The decoder refuses a change that refers to its own dots.
    EXPECT_TRUE(taken.error().code == Errc::denied || taken.error().code == Errc::malformed);
    EXPECT_TRUE(hub.version().empty());
  }
  EXPECT_TRUE(push_altered([](ChangeView&, Rows&) {}));
  expect_equal(hub, device);
}

TEST_F(SeedBorder, AReaderBringsNoSeed_R_SEC_3) {
  plant(device, defaults);
  Border(clock, hub, device, may(Access::read)).run(seconds(2));
  EXPECT_TRUE(hub.version().empty());
  EXPECT_EQ(device.engine->refused(*device.shop).size(), 1U);
  EXPECT_TRUE(device.engine->seed(*device.shop, defaults)) << "it has this one";
  EXPECT_EQ(device.engine->seed(*device.shop, seed_of('B')).error().code, Errc::denied);
}

TEST_F(SeedBorder, SeedsCountAgainstTheQuotaOfIds_R_SEC_3) {
  Peer strict(3, {.begun_by_name = {.at_first = 2, .a_day = 1}});
  const std::vector<Seed> seeds{seed_of('A'), seed_of('B'), seed_of('C'), seed_of('D')};
  for (const Seed& each : seeds) plant(device, each);
  Border(clock, strict, device, may(Access::write)).run(seconds(5));
  EXPECT_TRUE(has(strict, seeds[2])) << "one more on the first day";
  EXPECT_FALSE(has(strict, seeds[3]));
  EXPECT_TRUE(contains(strict.notices(), Notice::Kind::name_limited));

  Peer other(4);
  ASSERT_TRUE(other.engine->write_as(thief, clock.now));
  plant(other, seed_of('E'));
  other.put(clock, {leaf("order")});
  Border(clock, strict, other, may(Access::write, thief)).run(seconds(2));
  EXPECT_EQ(strict.live(leaf("order")).size(), 1U) << "other names don't wait";

  clock.pass(hours(24));
  Border(clock, strict, device, may(Access::write)).run(seconds(2));
  expect_equal(strict, device);
}

TEST_F(SeedBorder, ChangesThatWaitedForASeedFollowIt) {
  push_order_without_seed();
  ASSERT_EQ(hub.engine->metrics().changes_waiting, 1U);
  plant(hub, defaults);
  expect_equal(hub, device);
}

// The waiting change could refer to dots that a copy of the hub made.
TEST_F(SeedBorder, ChangesThatWaitedStayWhileOwnWorkIsNotCompared) {
  push_order_without_seed();
  hub.put(clock, {leaf("menu")});
  plant(hub, defaults);
  EXPECT_EQ(hub.engine->metrics().changes_waiting, 1U);
  Border(clock, hub, device, may(Access::write)).run(seconds(5));
  expect_equal(hub, device);
}

TEST_F(SeedBorder, TheLogDropsASeedThatAPeerHas) {
  plant(hub, defaults);
  hub.engine->cut_log(*hub.shop, 0, true);
  EXPECT_GT(hub.engine->log_bytes(*hub.shop), 0U);
  Link(clock, hub, device).run(seconds(2));
  hub.engine->cut_log(*hub.shop, 0, true);
  EXPECT_EQ(hub.engine->log_bytes(*hub.shop), 0U);
}

TEST_F(SeedBorder, APeerThatLacksASeedIsNotBehindSince1970) {
  plant(hub, defaults);
  EXPECT_EQ(lag_behind(*hub.shop, {}).changes, 1U);
  EXPECT_EQ(lag_behind(*hub.shop, {}).since, std::nullopt);
  hub.put(clock, {leaf("menu")});
  EXPECT_EQ(lag_behind(*hub.shop, {}).since, clock.now.wall);
}

// Copies of a running machine draw equal ids. Only their own changes tell them apart, and a seed doesn't.
TEST_F(SeedBorder, CopiesThatSeededLastMoveToDifferentActors) {
  std::set<ActorId> fresh;
  Peer original(7);
  original.put(clock, {leaf("a"), leaf("b")});
  Link(clock, hub, original).run(seconds(1));
  for (const char* element : {"c", "d"}) {
    Peer copy(7);
    copy.node[2] = 1;
    copy.put(clock, {leaf(element)});
    plant(copy, defaults);
    Link(clock, hub, copy).may_end().settle();
    ASSERT_EQ(copy.engine->metrics().changes_moved, 1U);
    fresh.insert(*copy.engine->own_actor(*copy.shop));
  }
  EXPECT_EQ(fresh.size(), 2U);
}

}  // namespace
}  // namespace syncline::seeding
