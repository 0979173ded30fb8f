#include <array>
#include <atomic>
#include <fstream>
#include <future>
#include <map>
#include <sstream>
#include <thread>

#include "store/open/peer_link.h"
#include "sync/session.h"
#include "sync/tuning.h"
#include "tests/store/harness.h"
#include "tests/support/source_path.h"

namespace syncline {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class LinkTest : public TwoReplicas {};

TEST_F(LinkTest, AChangeOfOneHubWakesOnlyTheLinksThatPassItOn) {
  for (const bool relays : {false, true}) {
    Replica cleo = open_replica(clock, relays ? 3 : 4);
    cleo.keyspace(adas.name());
    int wakes = 0;
    const auto to_ada = PeerLink::open(bob, {.relay = false}, [] {});
    const auto at_ada = PeerLink::open(ada, {.relay = false}, [] {});
    const auto to_cleo = PeerLink::open(bob, {.relay = relays}, [&wakes] { ++wakes; });
    const auto at_cleo = PeerLink::open(cleo, {.relay = false}, [] {});
    const auto exchange = [](Replica::Link& one, Replica::Link& other) {
      for (int round = 0; round < 10; ++round) {
        while (const auto frame = one.send()) must(other.receive(*frame));
        while (const auto frame = other.send()) must(one.receive(*frame));
      }
    };
    exchange(*to_ada, *at_ada);
    exchange(*to_cleo, *at_cleo);
    ASSERT_TRUE(to_cleo->in_sync());
    for (int change = 0; change < 3; ++change) {
      wakes = 0;
      must(adas.update([](auto& tx) { tx.counter("stock").add(1); }));
      exchange(*to_ada, *at_ada);
      ASSERT_EQ(bobs.version(), adas.version());
      EXPECT_EQ(wakes, relays ? 1 : 0);
      if (relays) exchange(*to_cleo, *at_cleo);
    }
    EXPECT_EQ(cleo.keyspace(adas.name()).version() == adas.version(), relays);
  }
}

TEST_F(LinkTest, ReplicasThatWroteOfflineConverge) {
  must(adas.update([](auto& tx) {
    tx.counter("stock").add(10);
    tx.set("cart").insert("apples");
    tx.map("customer").set("name", "Ada");
  }));
  must(bobs.update([](auto& tx) {
    tx.counter("stock").add(-3);
    tx.set("cart").insert("pears");
    tx.map("customer").set("city", "Graz");
  }));
  Wire wire(clock, ada, bob);
  EXPECT_FALSE(with_session(wire.a(), &Session::established));
  ASSERT_TRUE(wire.sync());
  EXPECT_TRUE(with_session(wire.a(), &Session::established));
  EXPECT_EQ(must(adas.to_json()),
            R"({"cart":["apples","pears"],"customer":{"city":"Graz","name":"Ada"},"stock":7})");
  EXPECT_EQ(must(bobs.to_json()), must(adas.to_json()));
  EXPECT_EQ(adas.digests(), bobs.digests());
  EXPECT_EQ(adas.version(), bobs.version());
  EXPECT_EQ(ada.metrics().divergence_detected, 0U);
}

TEST_F(LinkTest, WritesOnALivingLinkArriveByPush) {
  Wire wire(clock, ada, bob);
  ASSERT_TRUE(wire.sync());
  const Version written = must(adas.update([](auto& tx) { tx.set("s").insert(1); }));
  ASSERT_TRUE(wire.drain());
  must(bobs.wait_for(written, 0ms));
  EXPECT_TRUE(must(bobs.set("s").contains(1)));
  EXPECT_THAT(must(bobs.changes_since({})), ElementsAre("s"));
}

// Replicas are called "in sync" only after their digests matched (I6). This checks it after each frame.
TEST_F(LinkTest, InSyncIsOnlySaidOfEqualDigests_R_AE_2) {
  auto a = ada.connect({}, nullptr);
  auto b = bob.connect({}, nullptr);
  must(adas.update([](auto& tx) { tx.set("s").insert(1); }));
  must(bobs.update([](auto& tx) { tx.set("s").insert(2); }));
  std::size_t said = 0;
  const auto look = [&] {
    for (const Replica::Link* link : {a.get(), b.get()}) {
      if (!link->in_sync()) continue;
      ++said;
      EXPECT_EQ(adas.digests(), bobs.digests());
    }
  };
  const auto carry_one = [&](Replica::Link& from, Replica::Link& to) {
    const auto frame = from.send();
    look();
    if (!frame) return false;
    must(to.receive(*frame));
    look();
    return true;
  };
  for (int round = 0; round < 500; ++round) {
    while (carry_one(*a, *b) || carry_one(*b, *a)) {
    }
    clock.advance(10ms);
    a->run();
    b->run();
  }
  EXPECT_GT(said, 0U);
  EXPECT_TRUE(a->in_sync());
  must(adas.update([](auto& tx) { tx.set("s").insert(3); }));
  EXPECT_FALSE(a->in_sync()) << "no peer has confirmed this change yet";
}

// No peer gets the write before the commit window ends.
TEST_F(LinkTest, ReplicasArentInSyncWhileAWriteWaitsForItsCommit_R_AE_2) {
  Replica till = open_replica(clock, 3, {.store = std::make_shared<MapStore>(), .commit_window = 1h});
  Keyspace at_till = till.keyspace("shop");
  Wire wire(clock, till, bob);
  ASSERT_TRUE(wire.sync());
  must(at_till.update([](auto& tx) { tx.set("s").insert(1); }));
  EXPECT_FALSE(wire.a().in_sync());
  must(at_till.flush());
  ASSERT_TRUE(wire.sync());
  EXPECT_EQ(at_till.digests(), bobs.digests());
}

TEST_F(LinkTest, TellsHowFarThePeerIsBehind) {
  Wire wire(clock, ada, bob);
  must(bobs.update([](Update& tx) { tx.counter("likes").add(1); }));
  ASSERT_TRUE(wire.sync());
  EXPECT_EQ(with_session(wire.a(), &Session::lag).changes, 0U);

  const std::chrono::milliseconds first = ada.now().wall;
  must(adas.update([](Update& tx) { tx.set("tags").insert("a"), tx.set("tags").insert("b"); }));
  clock.advance(5s);
  must(adas.update([](Update& tx) { tx.counter("likes").add(1); }));
  EXPECT_EQ(with_session(wire.a(), &Session::lag).changes, 2U);
  EXPECT_EQ(with_session(wire.a(), &Session::lag).since, first);
  EXPECT_EQ(with_session(wire.b(), &Session::lag).changes, 0U);

  ASSERT_TRUE(wire.sync());
  EXPECT_EQ(with_session(wire.a(), &Session::lag).changes, 0U);
  EXPECT_EQ(with_session(wire.a(), &Session::lag).since, std::nullopt);
}

TEST_F(LinkTest, BytesMayComeInAnyPieces) {
  auto a = ada.connect({}, nullptr);
  auto b = bob.connect({}, nullptr);
  must(adas.update([](auto& tx) { tx.set("s").insert(std::string(1'000, 'x')); }));
  std::string to_a;
  std::string to_b;
  for (int round = 0; round < 500 && !(a->in_sync() && b->in_sync()); ++round) {
    while (auto frame = a->send()) to_b += *frame;
    while (auto frame = b->send()) to_a += *frame;
    for (const char c : std::exchange(to_b, {})) must(b->receive({&c, 1}));
    must(a->receive(std::exchange(to_a, {})));
    clock.advance(10ms);
    a->run();
    b->run();
  }
  EXPECT_EQ(must(bobs.set("s").size()), 1U);
  EXPECT_EQ(adas.digests(), bobs.digests());
}

TEST_F(LinkTest, PendingShrinksAsPeersAcknowledgeAndStaysSoAfterTheLink) {
  must(adas.update([](auto& tx) {
    tx.set("s").insert(1);
    tx.set("s").insert(2);
  }));
  EXPECT_EQ(adas.pending(), 2U);
  {
    Wire wire(clock, ada, bob);
    ASSERT_TRUE(wire.sync());
    EXPECT_EQ(adas.pending(), 0U);
    EXPECT_EQ(bobs.pending(), 0U);
    EXPECT_TRUE(with_session(wire.a(), &Session::peer_version, "shop").includes(adas.version()));
  }
  EXPECT_EQ(adas.pending(), 0U);
  must(adas.update([](auto& tx) { tx.set("s").insert(3); }));
  EXPECT_EQ(adas.pending(), 1U);
}

TEST_F(LinkTest, PendingChangesAreCountedAmongThoseOfAPeer) {
  must(adas.update([](auto& tx) { tx.reg("sent").set(1); }));
  must(bobs.update([](auto& tx) { tx.counter("his").add(1); }));
  Wire wire(clock, ada, bob);
  ASSERT_TRUE(wire.sync());
  for (std::uint64_t change = 1; change <= 200; ++change) {
    must(adas.update([change](auto& tx) {
      for (std::uint64_t row = 0; row <= change % 3; ++row) tx.counter(std::to_string(row)).add(1);
    }));
    if (change % 10 == 0 && change <= 100) {
      must(bobs.update([](auto& tx) { tx.counter("his").add(1); }));
      must(wire.a().receive(take_frames(wire.b())));
    }
    ASSERT_EQ(adas.pending_changes(), change);
  }
  EXPECT_EQ(must(adas.counter("his").total()), 11);
  ASSERT_TRUE(wire.sync());
  EXPECT_EQ(adas.pending_changes(), 0U);
}

TEST_F(LinkTest, SeveralKeyspacesTravelAndOthersStay) {
  Keyspace only_hers = ada.keyspace("diary");
  must(only_hers.update([](auto& tx) { tx.reg("day").set("fine"); }));
  Keyspace served = ada.keyspace("served");
  must(served.update([](auto& tx) { tx.reg("x").set(1); }));
  must(adas.update([](auto& tx) { tx.reg("y").set(1); }));
  Keyspace his = bob.keyspace("served");
  SessionSetup options;
  options.keyspaces = {"served"};
  Wire wire(clock, ada, bob, options);
  ASSERT_TRUE(wire.sync());
  EXPECT_EQ(must(his.reg("x").value()), Value(1));
  EXPECT_TRUE(bobs.version().empty());
  EXPECT_THAT(bob.keyspaces(), ElementsAre("served", "shop"));
}

TEST_F(LinkTest, AKeyspaceOpenedLaterJoinsALivingLink) {
  Wire wire(clock, ada, bob);
  ASSERT_TRUE(wire.sync());
  must(ada.keyspace("late").update([](auto& tx) { tx.reg("r").set(1); }));
  Keyspace his = bob.keyspace("late");
  ASSERT_TRUE(wire.sync());
  EXPECT_EQ(must(his.reg("r").value()), Value(1));
}

TEST_F(LinkTest, WakesAreCalledOnceUntilSendYieldedNothing) {
  int woken = 0;
  auto link = ada.connect({}, [&woken] { ++woken; });
  const auto write = [&] { must(adas.update([](auto& tx) { tx.counter("c").add(1); })); };
  while (link->send()) {
  }
  EXPECT_EQ(woken, 0);
  for (int i = 0; i < 1'000; ++i) write();
  EXPECT_EQ(woken, 1);
  while (link->send()) {
  }
  write();
  EXPECT_EQ(woken, 2);
}

// A link that isn't woken would send its frames at the next tick, which would hide the mistake.
TEST_F(LinkTest, SendAndReceiveSayWhetherAFrameIsLeft) {
  int woken = 0;
  const std::array links{ada.connect({}, [&woken] { ++woken; }), bob.connect({}, nullptr)};
  std::array<bool, 2> has_more{true, true};
  const auto exchange = [&] {
    while (has_more[0] || has_more[1]) {
      const std::size_t side = has_more[0] ? 0 : 1;
      const auto frame = links[side]->send(has_more[side]);
      ASSERT_TRUE(frame) << "a call was empty";
      must(links[1 - side]->receive(*frame, has_more[1 - side]));
    }
    EXPECT_FALSE(links[0]->send() || links[1]->send()) << "a frame was left";
  };
  exchange();
  for (int change = 1; change <= 200; ++change) {
    woken = 0;
    must(adas.update([](auto& tx) { tx.counter("stock").add(1); }));
    ASSERT_EQ(woken, 1);
    has_more[0] = true;
    exchange();
    ASSERT_EQ(must(bobs.counter("stock").total()), change);
  }

  EXPECT_FALSE(links[1]->receive("these bytes are no frame", has_more[1]));
  EXPECT_TRUE(has_more[1]);
}

TEST_F(LinkTest, EachCallThatCausesAFrameWakesTheLink) {
  int woken = 0;
  Wire wire(clock, ada, bob, {}, [&woken] { ++woken; });
  ASSERT_TRUE(wire.sync());
  const auto expect_woken = [&](const char* call, const std::function<void()>& make) {
    ASSERT_TRUE(wire.drain());
    woken = 0;
    const std::uint64_t said = wire.a().metrics().frames_out;
    make();
    EXPECT_EQ(woken, 1) << call;
    ASSERT_TRUE(wire.drain());
    EXPECT_GT(wire.a().metrics().frames_out, said) << call << " caused no frame";
  };
  expect_woken("update", [&] { must(adas.update([](auto& tx) { tx.reg("r").set(1); })); });
  expect_woken("keyspace", [&] { ada.keyspace("another"); });
  expect_woken("add_member", [&] { must(ada.add_member(ada.member_id())); });
  expect_woken("remove_member", [&] { must(ada.remove_member(ada.member_id())); });
  expect_woken("request", [&] { must(adas.at<BoundedCounter>("stock").request(1)); });
}

TEST_F(LinkTest, AWakeMaySendAndUpdateAndIsCalledAgainOnceItReturned) {
  std::unique_ptr<Replica::Link> link;
  int woken = 0;
  bool inside = false;
  link = ada.connect({}, [&] {
    EXPECT_FALSE(std::exchange(inside, true)) << "`wake` must not run twice at once";
    while (link->send()) {
    }
    if (++woken < 3) must(adas.update([](auto& tx) { tx.counter("c").add(1); }));
    inside = false;
  });
  while (link->send()) {
  }
  must(adas.update([](auto& tx) { tx.counter("c").add(1); }));
  EXPECT_EQ(woken, 3);
  EXPECT_EQ(must(adas.counter("c").total()), 3);
}

TEST_F(LinkTest, DestroyingALinkWaitsForItsWakeToReturn) {
  std::promise<void> running;
  std::promise<void> ending;
  std::atomic<bool> returned = false;
  auto link = ada.connect({}, [&] {
    running.set_value();
    ending.get_future().wait();
    // The main thread is about to destroy the link. This gives it time to return too early.
    for (int i = 0; i < 1'000; ++i) std::this_thread::yield();
    returned = true;
  });
  while (link->send()) {
  }
  std::thread writer([&] { must(adas.update([](auto& tx) { tx.reg("r").set(1); })); });
  running.get_future().wait();
  ending.set_value();
  link.reset();
  EXPECT_TRUE(returned);
  writer.join();
}

TEST_F(LinkTest, WhatOneLinkBringsWakesTheOthers) {
  Replica eve = open_replica(clock, 3);
  Keyspace eves = eve.keyspace("shop");
  Wire to_ada(clock, ada, bob);
  ASSERT_TRUE(to_ada.sync());
  int woken = 0;
  auto to_eve = bob.connect({}, [&] { ++woken; });
  auto back = eve.connect({}, nullptr);
  const auto carry = [&] {
    for (bool busy = true; busy;) {
      busy = false;
      while (const auto frame = to_eve->send()) busy = true, must(back->receive(*frame));
      while (const auto frame = back->send()) busy = true, must(to_eve->receive(*frame));
    }
  };
  carry();
  woken = 0;
  must(adas.update([](auto& tx) { tx.reg("news").set(1); }));
  ASSERT_TRUE(to_ada.drain());
  EXPECT_EQ(woken, 1);
  carry();
  EXPECT_EQ(must(eves.reg("news").value()), Value(1));
}

TEST_F(LinkTest, WaitForEndsWhenThePeersChangeArrives) {
  const Version written = must(adas.update([](auto& tx) { tx.reg("r").set(1); }));
  std::promise<void> waits;
  std::thread waiter([&] {
    waits.set_value();
    must(bobs.wait_for(written, 5min));
  });
  waits.get_future().wait();
  Wire wire(clock, ada, bob);
  ASSERT_TRUE(wire.sync());
  waiter.join();
}

TEST_F(LinkTest, ClosingEndsWaitsLinksAndHandles) {
  Version beyond;
  beyond.raise(ActorId{}, 1);
  std::promise<void> waits;
  std::thread waiter([&] {
    waits.set_value();
    EXPECT_EQ(code_of(adas.wait_for(beyond, 5min)), "closed");
  });
  waits.get_future().wait();
  int woken = 0;
  auto link = ada.connect({}, [&woken] { ++woken; });
  while (link->send()) {
  }
  { const Replica closes(std::move(ada)); }
  waiter.join();
  EXPECT_EQ(woken, 1);
  ASSERT_TRUE(link->error());
  EXPECT_EQ(link->error()->code, Errc::closed);
  EXPECT_EQ(code_of(link->receive("x")), "closed");
  EXPECT_EQ(link->send(), std::nullopt);
  EXPECT_EQ(link->deadline(), std::chrono::milliseconds::max());
  link->run();
  PeerLink::of(*link).tick_now();
  with_session(*link, &Session::send_addresses, {"a"});
  EXPECT_EQ(with_session(*link, &Session::poll_event), std::nullopt);
  EXPECT_FALSE(with_session(*link, &Session::established));
  EXPECT_FALSE(link->in_sync());
  EXPECT_TRUE(with_session(*link, &Session::peer_version, "shop").empty());
  EXPECT_GT(link->metrics().frames_out, 0U);

  EXPECT_EQ(code_of(adas.update([](auto& tx) { tx.reg("r").set(1); })), "closed");
  EXPECT_EQ(code_of(adas.reg("r").value()), "closed");
  EXPECT_EQ(code_of(adas.to_json()), "closed");
  EXPECT_EQ(code_of(adas.changes_since({})), "closed");
  EXPECT_EQ(code_of(adas.flush()), "closed");
  EXPECT_EQ(adas.version(), Version{});
  EXPECT_EQ(adas.digests(), DigestPair{});
  EXPECT_EQ(adas.pending(), 0U);
  EXPECT_FALSE(adas.durable({}));
  EXPECT_EQ(adas.name(), "shop");
  ada = open_replica(clock, 3);
}

TEST_F(LinkTest, NonsenseOffTheStreamEndsTheLinkAndNothingElse) {
  auto link = ada.connect({}, nullptr);
  const auto received = link->receive(std::string(64, '\xff'));
  ASSERT_FALSE(received);
  EXPECT_EQ(link->error(), received.error());
  EXPECT_EQ(code_of(link->receive("")), name(received.error().code));
  EXPECT_EQ(link->deadline(), std::chrono::milliseconds::max());
  must(adas.update([](auto& tx) { tx.reg("r").set(1); }));
  Wire wire(clock, ada, bob);
  EXPECT_TRUE(wire.sync());
}

TEST_F(LinkTest, PeersOfAnotherClusterGetTheReason_R_MEM_1) {
  SessionSetup other;
  other.cluster = "elsewhere";
  auto a = ada.connect({}, nullptr);
  auto b = PeerLink::open(bob, other, nullptr);
  const auto hello = a->send();
  ASSERT_TRUE(hello);
  EXPECT_EQ(code_of(b->receive(*hello)), "wrong_cluster");
  std::string reply;
  while (auto frame = b->send()) reply += *frame;
  EXPECT_FALSE(a->receive(reply));
}

TEST_F(LinkTest, AStoreBelongsToTheClusterItWasBoundTo) {
  must(ada.bind_cluster("corner-shop"));
  must(ada.bind_cluster("corner-shop"));
  EXPECT_EQ(code_of(ada.bind_cluster("elsewhere")), "wrong_cluster");
  EXPECT_EQ(code_of(ada.bind_cluster("")), "invalid_argument");
  EXPECT_EQ(code_of(ada.bind_cluster(std::string(256, 'c'))), "invalid_argument");
  SessionSetup options;
  options.cluster = "elsewhere";
  const auto refused = PeerLink::open(ada, options, nullptr);
  ASSERT_TRUE(refused->error());
  EXPECT_EQ(refused->error()->code, Errc::wrong_cluster);
  EXPECT_EQ(refused->send(), std::nullopt);
  options.cluster = "corner-shop";
  EXPECT_FALSE(PeerLink::open(ada, options, nullptr)->error());
}

TEST_F(LinkTest, DroppedKeyspacesComeBackFromPeers) {
  must(adas.update([](auto& tx) { tx.reg("r").set(1); }));
  {
    Wire wire(clock, ada, bob);
    ASSERT_TRUE(wire.sync());
    must(ada.drop_keyspace("shop"));
    ASSERT_FALSE(wire.a().error());
  }
  EXPECT_EQ(code_of(adas.reg("r").value()), "closed");
  EXPECT_EQ(code_of(adas.update([](auto&) {})), "closed");
  EXPECT_EQ(code_of(ada.drop_keyspace("shop")), "invalid_argument");
  EXPECT_THAT(ada.keyspaces(), IsEmpty());

  Keyspace again = ada.keyspace("shop");
  EXPECT_EQ(must(adas.reg("r").value()), std::nullopt);
  must(again.update([](auto& tx) { tx.reg("new").set(2); }));
  Wire wire(clock, ada, bob);
  ASSERT_TRUE(wire.sync());
  EXPECT_EQ(must(adas.reg("r").value()), Value(1));
  EXPECT_EQ(bobs.version().entries().size(), 2U) << "the keyspace writes under a fresh actor";
}

TEST_F(LinkTest, TokensOfADroppedKeyspaceAreForgotten) {
  must(adas.update("t", [](auto& tx) { tx.counter("c").add(1); }));
  must(ada.drop_keyspace("shop"));
  Keyspace again = ada.keyspace("shop");
  must(again.update("t", [](auto& tx) { tx.counter("c").add(1); }));
  EXPECT_EQ(must(again.counter("c").total()), 1);
}

TEST_F(LinkTest, InvalidKeyspacesReturnTheReason) {
  EXPECT_EQ(code_of(ada.keyspace("").update([](auto&) {})), "invalid_argument");
  ReplicaOptions options;
  tune(options.engine).keyspaces_max = 1;
  Replica small = open_replica(clock, 5, options);
  must(small.keyspace("one").update([](auto&) {}));
  EXPECT_EQ(code_of(small.keyspace("two").reg("r").value()), "limit");
  must(small.drop_keyspace("one"));
  must(small.keyspace("two").reg("r").value());
}

TEST_F(LinkTest, ReplicasOpenedWithTheDefaultsHaveIdsOfTheirOwn) {
  auto one = Replica::open();
  auto two = Replica::open();
  ASSERT_TRUE(one && two);
  const Version a = must(one->keyspace("k").update([](auto& tx) { tx.reg("r").set(1); }));
  const Version b = must(two->keyspace("k").update([](auto& tx) { tx.reg("r").set(1); }));
  EXPECT_FALSE(a.includes(b));
  EXPECT_GT(one->now().wall, std::chrono::hours(24 * 365 * 50));
}

TEST_F(LinkTest, ClocksTooFarAheadAreNoticedAndLogged_R_TIME_2) {
  std::vector<std::string> lines;
  ReplicaOptions options;
  options.log = [&](LogLevel level, std::string_view line,
                    const std::vector<std::pair<std::string, std::string>>& fields) {
    EXPECT_EQ(level, LogLevel::warning);
    EXPECT_EQ(fields.at(0), (std::pair<std::string, std::string>("keyspace", "shop")));
    lines.emplace_back(line);
  };
  Replica careful = open_replica(clock, 4, options);
  Keyspace keyspace = careful.keyspace("shop");
  TestClock fast;
  fast.advance(24h);
  Replica hasty = open_replica(fast, 5);
  Keyspace hers = hasty.keyspace("shop");
  Wire wire(clock, careful, hasty);
  ASSERT_TRUE(wire.sync());
  must(hers.update([](auto& tx) { tx.reg("r").set(1); }));
  ASSERT_TRUE(wire.drain());
  EXPECT_EQ(must(keyspace.reg("r").value()), Value(1)) << "the change is applied nevertheless";
  const auto notices = careful.notices();
  ASSERT_EQ(notices.size(), 1U);
  EXPECT_EQ(notices[0].kind, Notice::Kind::clock_drift);
  EXPECT_THAT(careful.notices(), IsEmpty());
  EXPECT_EQ(careful.metrics().clock_drift, 1U);
  EXPECT_THAT(lines, ElementsAre(HasSubstr("ahead of our clock")));
}

TEST_F(LinkTest, OnlyTheNewestNoticesAreKept_R_RES_1) {
  TestClock fast;
  fast.advance(24h);
  Replica hasty = open_replica(fast, 5);
  Keyspace hers = hasty.keyspace("shop");
  Wire wire(clock, ada, hasty);
  ASSERT_TRUE(wire.sync());
  for (std::size_t i = 0; i < Replica::notices_max + 10; ++i) {
    must(hers.update([](auto& tx) { tx.counter("c").add(1); }));
    ASSERT_TRUE(wire.drain());
  }
  EXPECT_EQ(ada.metrics().clock_drift, Replica::notices_max + 10);
  EXPECT_EQ(ada.notices().size(), Replica::notices_max);
}

TEST_F(LinkTest, LinksMayOutliveAndOutnumber) {
  std::vector<std::unique_ptr<Replica::Link>> links;
  for (int i = 0; i < 20; ++i) links.push_back(ada.connect({}, nullptr));
  must(adas.update([](auto& tx) { tx.reg("r").set(1); }));
  links.erase(links.begin() + 5);
  { const Replica closes(std::move(ada)); }
  links.clear();
  ada = open_replica(clock, 9);
}

TEST(QuietLink, ProbesAndChosenKeyspacesAreTheGoldenFrames) {
  Engine device({.tuning = engine_tuning({.entropy = {1, 2, 3, 4}})}),
      hub({.tuning = engine_tuning({.entropy = {5, 6, 7, 8}})});
  ASSERT_TRUE(device.open_keyspace("shop") && hub.open_keyspace("shop"));
  SessionSetup options{.node = {1}, .attached = true};
  options.idle_interval = 50s;
  options.keyspaces = {"later", "shop"};
  Session up(device, options, {}), down(hub, {.node = {2}}, {});
  up.probe(7);
  std::map<int, std::string> first_frames;  // Of the device, by type.
  for (int turn = 0; turn < 8; ++turn) {
    while (const auto frame = up.poll_frame({})) {
      first_frames.emplace(frame->at(3), *frame);
      must(down.handle_frame({}, *frame));
    }
    while (const auto frame = down.poll_frame({})) must(up.handle_frame({}, *frame));
  }
  std::ostringstream golden;
  golden
      << std::ifstream(source_path("tests/store/golden_link/chosen_and_probe.bin"), std::ios::binary).rdbuf();
  EXPECT_EQ(first_frames[FeatureMessage::chosen] + first_frames[FeatureMessage::pace], golden.str());
  EXPECT_EQ(up.confirmed_probe(), 7U);
}

}  // namespace
}  // namespace syncline
