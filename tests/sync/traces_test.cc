// Replays the shortest sequences of steps that broke other rules for hubs and devices.
// tests/mutants/ has a planted defect for each, which its test catches.
#include <gtest/gtest.h>

#include <variant>

#include "tests/sync/border.h"
#include "tests/sync/example_leaves.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;

// G and H are hubs. X is an honest device, and W one that loses its access. Devices cut their logs as much as
// they can.
class Trace : public testing::Test {
 protected:
  static constexpr milliseconds a_while{3'000};

  Trace() {
    EXPECT_TRUE(x.engine->write_as(phone, clock.now));
    EXPECT_TRUE(w.engine->write_as(thief, clock.now));
  }

  void meet(Peer& a, Peer& b) { Link(clock, a, b, {.relay = false}).run(a_while); }
  void attach(Peer& device, Peer& hub, Access access) {
    Border(clock, hub, device, may(access, &device == &w ? thief : phone)).run(a_while);
  }
  // Moves frames, and returns whether the hub ends the link with `denied`.
  bool is_denied(Link& link) {
    for (int round = 0; round < 20; ++round) {
      link.collect(1);
      for (auto& frames = link.frames(1); !frames.empty(); frames.pop_front())
        if (const auto taken = link.session(0).handle_frame(clock.now, frames.front()); !taken)
          return taken.error().code == Errc::denied;
      link.collect(0);
      while (link.deliver(0)) {
      }
    }
    return false;
  }
  void revoke_w_at(Peer& hub) {
    Border link(clock, hub, w, may(Access::none, thief));
    EXPECT_TRUE(is_denied(link));
  }
  // Makes the hub of this link the device's reserve hub.
  static void keep_in_reserve(Link& link) {
    link.run(a_while);
    link.session(1).choose_feed(Feed::Kind::none);
    link.settle();
  }

  TestClock clock;
  Peer g{1}, h{2}, x{3, {.log_bytes_max = 0}, true}, w{4, {.log_bytes_max = 0}};
};

// ---- rights ----

TEST_F(Trace, AForgedChangeDoesNotDisplaceTheRealOne_R_SEC_3) {
  const Dot h1 = h.put(clock, {k}, "real");
  {
    Border gw(clock, g, w, may(Access::write, thief));
    gw.run(a_while);
    gw.operate_on(1, [&](Message& message) {
      if (auto* const push = std::get_if<Push>(&message)) push->definitions = {h1.actor};
      return true;
    });
    w.put(clock, {k}, "forged");
    ASSERT_TRUE(is_denied(gw));
  }
  meet(g, h);
  expect_equal(g, h);
}

TEST_F(Trace, AHubThatRevokedFirstTakesThePushOfAnother_R_SEC_3) {
  Link gh(clock, g, h, {.relay = false});
  gh.run(a_while);
  revoke_w_at(g);
  const Dot w1 = w.put(clock, {k});
  attach(w, h, Access::write);
  gh.settle();
  EXPECT_EQ(g.live(k), std::vector{w1});
  expect_equal(g, h);
}

TEST_F(Trace, AWriterSmugglesNothingInByAPass_R_SEC_3) {
  revoke_w_at(h);
  w.put(clock, {k});
  meet(w, x);
  ASSERT_EQ(x.live(k).size(), 1U);
  attach(x, h, Access::write);
  EXPECT_TRUE(h.version().empty());
}

TEST_F(Trace, AHubThatRevokedFirstTakesThePassOfAnother_R_SEC_3) {
  const Dot w1 = w.put(clock, {k});
  attach(w, h, Access::write);
  h.put(clock, {m});
  revoke_w_at(g);
  meet(g, h);
  EXPECT_EQ(g.live(k), std::vector{w1});
  expect_equal(g, h);
}

TEST_F(Trace, ARevocationLeavesWhatAHubHasMerged_R_SEC_3) {
  const Dot w1 = w.put(clock, {k});
  attach(w, g, Access::write);
  revoke_w_at(h);  // H hasn't seen w1.
  revoke_w_at(g);
  meet(g, h);
  EXPECT_EQ(h.live(k), std::vector{w1});
  expect_equal(g, h);
}

// W sets its clock back to a time when it could write, and ignores what the hub grants.
TEST_F(Trace, ABackdatedChangeIsRefused_R_SEC_3) {
  const TestClock earlier = clock;
  attach(w, g, Access::write);
  w.put(earlier, {k});
  Border gw(clock, g, w, may(Access::read, thief));
  gw.operate_on(0, [](Message& message) {
    if (auto* const list = std::get_if<Keyspaces>(&message)) list->access = {Access::write};
    return true;
  });
  EXPECT_TRUE(is_denied(gw));
  EXPECT_TRUE(g.version().empty());
}

TEST_F(Trace, WorkThatOnlyARevokedCarrierGotStillArrives_R_SEC_3) {
  const Dot x1 = x.put(clock, {k});
  attach(x, w, Access::write);
  ASSERT_EQ(w.live(k), std::vector{x1});
  revoke_w_at(g);
  attach(x, g, Access::write);
  EXPECT_EQ(g.live(k), std::vector{x1});
}

TEST_F(Trace, WorkThatBuildsOnARevokedCarrierWaitsForTheOperator_R_SEC_3) {
  w.put(clock, {k});
  attach(x, w, Access::write);
  const Dot x1 = x.put(clock, {k});
  revoke_w_at(g);
  attach(x, g, Access::write);
  EXPECT_TRUE(g.version().empty());
  attach(x, g, Access::carry);
  EXPECT_EQ(g.live(k), std::vector{x1});
}

// X writes while its link still seems to work, so the change counts as sent.
TEST_F(Trace, ADemotedCarrierStillBringsItsOwnWork_R_SEC_3) {
  {
    Border gx(clock, g, x, may(Access::carry));
    gx.run(a_while);
    x.put(clock, {k});
    x.persist();
  }
  x.restart();
  ASSERT_TRUE(x.engine->write_as(phone, clock.now));
  attach(x, g, Access::write);
  EXPECT_EQ(g.live(k).size(), 1U);
}

TEST_F(Trace, ACarrierCutsWhatTwoHubsHave) {
  x.put(clock, {k});
  attach(x, g, Access::carry);
  EXPECT_GT(x.engine->log_bytes(*x.shop), 0U);
  attach(x, h, Access::carry);
  EXPECT_EQ(x.engine->log_bytes(*x.shop), 0U);
}

TEST_F(Trace, TwoChangesUnderOneDotLeaveNoDeviceDifferent_R_SEC_3) {
  Peer twin(4);  // It draws the same ids as W.
  ASSERT_TRUE(twin.engine->write_as(thief, clock.now));
  ASSERT_EQ(w.put(clock, {k}), twin.put(clock, {m}));
  attach(w, g, Access::write);
  attach(x, g, Access::write);
  Border(clock, h, twin, may(Access::write, thief)).run(a_while);
  attach(x, h, Access::write);
  expect_equal(h, x);
  meet(g, h);
  attach(x, h, Access::write);
  expect_equal(g, h);
  expect_equal(h, x);
}

TEST_F(Trace, WorkUnderAnIdFromBeforeACrashArrives_R_SEC_3) {
  attach(x, g, Access::write);
  const Dot x1 = x.put(clock, {k});
  x.persist();
  x.restart();
  ASSERT_TRUE(x.engine->write_as(phone, clock.now));
  ASSERT_NE(x.put(clock, {m}).actor, x1.actor);
  attach(x, g, Access::write);
  EXPECT_EQ(g.live(k), std::vector{x1});
  expect_equal(g, x);
}

// ---- distribution ----

// The link to H is older than the refusal of G.
TEST_F(Trace, TheReserveHubTakesWhatTheActiveOneRefuses_R_SEC_3) {
  Border hx(clock, h, x, may(Access::write));
  keep_in_reserve(hx);
  const Dot x1 = x.put(clock, {k});
  Border gx(clock, g, x, may(Access::read));
  gx.run(a_while);
  ASSERT_EQ(x.engine->refused(*x.shop), std::vector{x1});
  hx.run(a_while);
  EXPECT_EQ(h.live(k), std::vector{x1});
}

// No time passes in settle(), so only a push can bring the change to G.
TEST_F(Trace, AReserveHubPushesOnWhatItGotLate) {
  Link gh(clock, g, h, {.relay = false});
  gh.run(a_while);
  Border hx(clock, h, x, may(Access::write));
  keep_in_reserve(hx);
  const Dot x1 = x.put(clock, {k});
  hx.run(a_while);
  gh.settle();
  EXPECT_EQ(g.live(k), std::vector{x1});
}

// H always has a change that X lacks, but G brings each of them within 50 ms.
TEST_F(Trace, ADeviceThatIsAlwaysALittleBehindAsksForNoPass) {
  Link gh(clock, g, h, {.relay = false});
  Border gx(clock, g, x, may(Access::carry)), hx(clock, h, x, may(Access::carry));
  gh.run(a_while);
  gx.run(a_while);
  gx.session(1).choose_feed(Feed::Kind::all);
  keep_in_reserve(hx);
  for (int i = 0; i < 20; ++i) {
    h.put(clock, {k});
    hx.session(1).tick_now(clock.now);
    hx.run(milliseconds(50));
    gh.settle();
    gx.settle();
  }
  expect_equal(h, x);
  EXPECT_EQ(hx.session(1).metrics().passes_in, 0U);
}

// The active hub is silent. H has just sent a tick, so the next regular one is a second away.
TEST_F(Trace, AReserveHubBringsAChangeWithinATick) {
  Border hx(clock, h, x, may(Access::write));
  keep_in_reserve(hx);
  const Dot h1 = h.put(clock, {k});
  hx.run(milliseconds(950));
  EXPECT_EQ(x.live(k), std::vector{h1});
}

TEST_F(Trace, OnlyAReserveHubThatBringsChangesStandsIn) {
  h.put(clock, {k});
  Border hx(clock, h, x, may(Access::write));
  keep_in_reserve(hx);
  EXPECT_FALSE(hx.session(1).take_arrivals().stood_in);
  h.put(clock, {m});
  hx.run(a_while);
  EXPECT_TRUE(hx.session(1).take_arrivals().stood_in);
  EXPECT_FALSE(hx.session(1).take_arrivals().any);
}

// ---- refusals ----

TEST_F(Trace, AWriterLearnsOnceOfARefusal_R_SEC_3) {
  x.put(clock, {k});
  Border gx(clock, g, x, may(Access::read));
  gx.run(a_while);
  EXPECT_EQ(x.notices(), (std::vector{Notice::Kind::access_changed, Notice::Kind::change_refused}));
  EXPECT_TRUE(gx.session(1).is_refused());
  EXPECT_FALSE(gx.session(1).in_sync());
  attach(x, h, Access::write);
  EXPECT_FALSE(gx.session(1).is_refused()) << "another hub has the change";
}

TEST_F(Trace, AWriterLearnsThatItsChangeWaitsForAMissingOne_R_SEC_3) {
  g.put(clock, {k});
  attach(x, g, Access::write);
  x.put(clock, {k});
  Border hx(clock, h, x, may(Access::write));
  hx.settle();
  EXPECT_FALSE(hx.session(1).is_refused());
  hx.run(2 * a_while);
  EXPECT_TRUE(contains(x.notices(), Notice::Kind::change_refused));
  EXPECT_TRUE(hx.session(1).is_refused());
  meet(g, h);
  hx.run(a_while);
  EXPECT_FALSE(hx.session(1).is_refused());
}

TEST_F(Trace, AHubThatSharesNoKeyspaceRefusesTheDevice) {
  Border gx(clock, g, x, {{{"menu", Access::read}}, phone});
  gx.run(a_while);
  EXPECT_TRUE(gx.session(1).is_refused());
}

// ---- found by the simulator ----

// W counts on G, where it may carry. W has no disk, and no time passes in settle(). So only the new access
// wakes the link to H.
TEST_F(Trace, ADemotedCarrierTurnsToItsReserveHubAtOnce) {
  Border hw(clock, h, w, may(Access::write, thief));
  keep_in_reserve(hw);
  attach(w, g, Access::carry);
  const Dot w1 = w.put(clock, {k});
  hw.run(milliseconds(500));
  ASSERT_TRUE(h.live(k).empty());
  Border gw(clock, g, w, may(Access::read, thief));
  gw.settle();
  hw.settle();
  EXPECT_EQ(h.live(k), std::vector{w1});
}

// G runs an earlier build, which asks a device for no more names. It can read the sum once it has met H.
TEST_F(Trace, ADeviceRepeatsASumThatItsHubCouldNotRead) {
  for (std::uint64_t seed = 20; seed < 23; ++seed) {
    Peer writer(seed);
    writer.put(clock, {k});
    meet(writer, h);
  }
  attach(x, h, Access::write);
  g.put(clock, {m});
  Border gx(clock, g, x, may(Access::write), {.actors_named = 1, .relay = false});
  gx.operate_on(0, [](Message& message) {
    if (auto* const status = std::get_if<Status>(&message)) status->more = false;
    return true;
  });
  int sums = 0;
  gx.operate_on(1, [&](Message& message) {
    if (const auto* const status = std::get_if<Status>(&message); status && status->rest) ++sums;
    return true;
  });
  gx.run(a_while);
  sums = 0;
  gx.run(a_while);
  EXPECT_GE(sums, 2);
  meet(g, h);
  gx.run(a_while);
  expect_equal(g, x);
}

// Each side has writers that the other lacks, and names only its latest one.
TEST_F(Trace, ADeviceCatchesUpAlthoughItsHubCannotReadItsSumOfActors) {
  for (int writers = 0; writers < 27; ++writers) {
    Peer lost(10), hub(11), device(12);
    ASSERT_TRUE(device.engine->write_as(phone, clock.now));
    std::uint64_t seed = 20;
    const auto write_at = [&](Peer& peer, int count) {
      for (int i = 0; i < count; ++i) {
        Peer writer(++seed);
        writer.put(clock, {k});
        Link(clock, writer, peer).settle();
      }
    };
    write_at(lost, 1 + writers % 3);
    attach(device, lost, Access::write);
    write_at(hub, writers / 3 % 3);
    Border link(clock, hub, device, may(Access::write), {.actors_named = 1, .relay = false});
    link.run(a_while);
    write_at(hub, writers / 9);
    link.run(4 * a_while);
    EXPECT_TRUE(device.version().includes(hub.version())) << writers;
  }
}

}  // namespace
}  // namespace syncline
