// What becomes of requests to change an agreed keyspace. Here one voter decides alone, so each test sees its
// answers at once.
#include "sync/agreed/council.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "store/reader.h"
#include "store/update.h"
#include "sync/agreed/vote_book.h"
#include "sync/names/names.h"
#include "tests/sync/peers.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;
using Fate = Council::Fate;

constexpr const char* shop = "agreed/shop";

class CouncilTest : public testing::Test {
 protected:
  void SetUp() override {
    start();
    ASSERT_TRUE(council->found(shop, clock.now));
    settle();
  }
  void start() {
    peer.disk_works = false;  // settle() decides when the disk has written.
    council = std::make_unique<Council>(*peer.engine);
  }

  // Makes a request from what `write` does.
  template <class Fn>
  Request ask(Fn&& write) {
    auto open = council->begin(shop, clock.now);
    EXPECT_TRUE(open.has_value());
    Update update(*open);
    write(update);
    auto request = council->ask(std::move(*open), clock.now);
    EXPECT_TRUE(request.has_value());
    return request ? *request : Request();
  }
  // Lets the voter decide until there is nothing left to do.
  void settle() {
    while (council->step([&] { return clock.now; }) != Council::Step::none) peer.persist();
  }
  Fate fate(const Request& request) const { return council->fate(shop, request); }

  TestClock clock;
  Peer peer{1, {}, true};
  std::unique_ptr<Council> council;
};

TEST_F(CouncilTest, OneOfTwoRivalsIsRefused_R_ORD_3) {
  const auto take = [](const char* user) {
    return [user](Update& tx) {
      if (!tx.reg("name").value()) tx.reg("name").set(user);
    };
  };
  const Request ada = ask(take("ada")), bob = ask(take("bob"));
  const Request other = ask([](Update& tx) { tx.reg("another name").set("cleo"); });
  settle();
  EXPECT_EQ(fate(ada), Fate::applied);
  EXPECT_EQ(fate(bob), Fate::refused);
  EXPECT_EQ(fate(other), Fate::applied) << "it read and wrote something else";
}

TEST_F(CouncilTest, ACountIsRefusedAfterAnInsert_R_ORD_3) {
  const Request inserts = ask([](Update& tx) { tx.set("names").insert("ada"); });
  const Request counts = ask([](Update& tx) { tx.reg("size").set(std::to_string(tx.set("names").size())); });
  settle();
  EXPECT_EQ(fate(inserts), Fate::applied);
  EXPECT_EQ(fate(counts), Fate::refused);
}

// A caller that hears nothing repeats its request, while an earlier copy may be decided.
TEST_F(CouncilTest, ARepeatedRequestTakesEffectOnce_R_ORD_3) {
  Request request = ask([](Update& tx) { tx.set("names").insert("ada"); });
  settle();
  const std::uint64_t position = council->position(shop);
  council->urge(shop, request);
  settle();
  EXPECT_EQ(fate(request), Fate::applied);
  EXPECT_EQ(council->position(shop), position) << "it was decided again";
}

TEST_F(CouncilTest, VotersAreStalledFromTheThirdRepetitionUntilTheyDecide) {
  Request request = ask([](Update& tx) { tx.reg("name").set("ada"); });
  for (int i = 0; i < 3; ++i) {
    EXPECT_FALSE(council->is_stalled(shop));
    council->urge(shop, request);
    council->step([&] { return clock.now; });  // The vote doesn't reach the disk.
  }
  EXPECT_TRUE(council->is_stalled(shop));
  council->withdraw(shop, request);
  council->step([&] { return clock.now; });
  EXPECT_TRUE(council->is_stalled(shop));
  peer.persist();
  settle();
  EXPECT_FALSE(council->is_stalled(shop));
}

TEST_F(CouncilTest, ACancelledRequestNeverTakesEffect_R_ORD_3) {
  const Request request = ask([](Update& tx) { tx.reg("name").set("ada"); });
  Request cancels = request;
  council->cancel(shop, cancels);
  settle();
  EXPECT_EQ(fate(cancels), Fate::applied);
  EXPECT_EQ(fate(request), Fate::refused);
  EXPECT_EQ(Reader(*peer.engine, *peer.engine->find_keyspace(shop)).reg("name").value(), std::nullopt);
}

TEST_F(CouncilTest, ARequestThatTookEffectCannotBeCancelled_R_ORD_3) {
  const Request request = ask([](Update& tx) { tx.reg("name").set("ada"); });
  settle();
  Request cancels = request;
  council->cancel(shop, cancels);
  settle();
  EXPECT_EQ(fate(cancels), Fate::refused);
  EXPECT_EQ(fate(request), Fate::applied);
}

// The keyspace forgets outcomes that no caller waits for.
TEST_F(CouncilTest, ACopyThatComesAfterItsCallerLeftIsRefused_R_ORD_3) {
  const Request left = ask([](Update& tx) { tx.reg("name").set("ada"); });
  council->withdraw(shop, left);
  const Request next = ask([](Update& tx) { tx.reg("another name").set("bob"); });
  settle();
  EXPECT_EQ(fate(next), Fate::applied);
  EXPECT_EQ(fate(left), Fate::refused);
}

// Otherwise, the outcome of an earlier request would count for a new one.
TEST_F(CouncilTest, NumbersOfRequestsGrowThoughTheClockWentBack_R_ORD_3) {
  const Request before = ask([](Update& tx) { tx.reg("name").set("ada"); });
  settle();
  peer.proven = true;
  peer.restart();
  start();
  clock.now.wall -= std::chrono::hours(1);
  const Request after = ask([](Update& tx) { tx.reg("name").set("bob"); });
  EXPECT_GT(after.id.number, before.id.number);
  EXPECT_EQ(fate(after), Fate::open);
  settle();
  EXPECT_EQ(fate(after), Fate::applied);
}

// After a restart, a request gets a second number anyway, which would hide a wrong first one.
TEST_F(CouncilTest, NumbersOfRequestsGrowThoughTheClockWentBackInOneRun) {
  std::uint64_t last = 0;
  for (const char* user : {"ada", "bob", "cleo"}) {
    const Request request = ask([user](Update& tx) { tx.reg("name").set(user); });
    EXPECT_GT(request.id.number, last) << user;
    settle();
    EXPECT_EQ(fate(request), Fate::applied) << user;
    last = request.id.number;
    clock.now.wall -= std::chrono::minutes(1);
  }
}

// A voter proposes its requests as part of its vote. Others need to hear of them only if they must propose.
TEST_F(CouncilTest, ARequestOfTheNextProposerIsWrittenOnce) {
  const auto requests = [&] {
    std::size_t count = 0;
    const KeyspaceState& votes = *peer.engine->find_keyspace("votes/shop");
    const auto read = peer.engine->scan(votes, {}, [&](std::string_view leaf, std::string_view) {
      const auto path = parse_leaf_key(leaf);
      if (path && (*path).elements.front().first == request_type) ++count;
      return true;
    });
    EXPECT_TRUE(read.has_value());
    return count;
  };
  Request request = ask([](Update& tx) { tx.reg("name").set("ada"); });
  settle();
  EXPECT_EQ(fate(request), Fate::applied);
  EXPECT_EQ(requests(), 0U);
  council->urge(shop, request);
  settle();
  EXPECT_EQ(requests(), 1U) << "a caller that urges must reach the other voters";
  council->withdraw(shop, request);
  settle();
  EXPECT_EQ(requests(), 0U);
}

// A second replica, which doesn't vote.
class CouncilTestWithGuest : public CouncilTest {
 protected:
  void SetUp() override {
    CouncilTest::SetUp();
    for (const char* name : {shop, "votes/shop"}) ASSERT_TRUE(guest.engine->open_keyspace(name));
    peer.disk_works = true;
    meet();
  }
  // Connects both replicas until nothing is left to do, and ends the link.
  void meet() {
    Link link(clock, peer, guest);
    for (int i = 0; i < 20; ++i) {
      link.run(milliseconds(50));
      settle();
      guests.step([&] { return clock.now; });
    }
  }

  Peer guest{2};
  Council guests{*guest.engine};
};

TEST_F(CouncilTestWithGuest, ARequestOfAnotherReplicaIsPublishedAtOnce_R_ORD_2) {
  auto open = guests.begin(shop, clock.now);
  ASSERT_TRUE(open);
  Update(*open).reg("name").set("bob");
  const auto request = guests.ask(std::move(*open), clock.now);
  ASSERT_TRUE(request);
  meet();
  EXPECT_EQ(guests.fate(shop, *request), Fate::applied);
  EXPECT_EQ(fate(*request), Fate::applied);
}

// docs/apps/agreed.md tells users to do this before they read.
TEST_F(CouncilTestWithGuest, AfterAChangeThatWritesNothingReadsAreFresh_R_ORD_3) {
  const Request write = ask([](Update& tx) { tx.reg("name").set("ada"); });
  settle();
  ASSERT_EQ(fate(write), Fate::applied);
  const auto name = [&] {
    return Reader(*guest.engine, *guest.engine->find_keyspace(shop)).reg("name").value();
  };
  ASSERT_EQ(name(), std::nullopt) << "the guest has seen nothing yet";
  auto open = guests.begin(shop, clock.now);
  ASSERT_TRUE(open);
  const auto nothing = guests.ask(std::move(*open), clock.now);
  ASSERT_TRUE(nothing);
  EXPECT_EQ(guests.fate(shop, *nothing), Fate::open);
  meet();
  EXPECT_EQ(guests.fate(shop, *nothing), Fate::applied);
  EXPECT_EQ(name(), Value("ada"));
}

// The guest is a second voter. The first one has proposed a change that isn't on its disk.
class EarlyProposal : public CouncilTestWithGuest {
 protected:
  void SetUp() override {
    CouncilTestWithGuest::SetUp();
    const std::vector<ActorId> both{*council->voter(shop, clock.now), *guests.voter(shop, clock.now)};
    meet();
    ASSERT_TRUE(council->ask_for_voters(shop, both, clock.now));
    meet();
    ask([](Update& tx) { tx.reg("first").set(1); });
    ASSERT_EQ(council->step([&] { return clock.now; }), Council::Step::proposed);
    proposal = council->take_proposals().at(0);
  }

  EarlyVote proposal;
};

// The clock stands still, so the new request could get the lost one's number, and its ballot.
TEST_F(EarlyProposal, IsNotMistakenForARequestAfterACrash_R_ORD_1) {
  guests.handle_proposal(proposal);
  ASSERT_EQ(guests.step([&] { return clock.now; }), Council::Step::spoken);
  peer.proven = true;
  peer.restart();
  start();
  const Request second = ask([](Update& tx) { tx.reg("second").set(2); });
  settle();
  peer.disk_works = true;
  meet();
  EXPECT_EQ(fate(second), Fate::applied);
  for (const Peer* each : {&peer, &guest}) {
    Reader reader(*each->engine, *each->engine->find_keyspace(shop));
    EXPECT_EQ(reader.reg("first").value(), Value(1));
    EXPECT_EQ(reader.reg("second").value(), Value(2));
  }
}

// Voters count acceptances by ballot. With two proposals in one ballot, both could get decided.
TEST_F(EarlyProposal, HasItsBallotToItselfAfterACrash_R_ORD_1) {
  const Vote lost = Vote::from_bytes(proposal.vote).value();
  peer.proven = true;
  peer.restart();
  start();
  ask([](Update& tx) { tx.reg("second").set(2); });
  settle();
  VoteBook book;
  book.follow(*peer.engine, *peer.engine->find_keyspace("votes/shop"));
  const Vote& next = book.votes().at(lost.accepted.maker).vote;
  ASSERT_EQ(next.position, lost.position);
  EXPECT_GT(next.promised.round, lost.accepted.round);
  EXPECT_TRUE(next.accepted.is_none()) << "the other voter hasn't promised yet";
}

TEST_F(EarlyProposal, DoesNotCountAsItsMakersVote_R_ORD_1) {
  const std::uint64_t before = guests.position(shop);
  guests.handle_proposal(proposal);
  for (int i = 0; i < 3; ++i) guests.step([&] { return clock.now; });
  EXPECT_EQ(guests.position(shop), before);
}

TEST_F(EarlyProposal, IsIgnoredFromAPeerThatMayOnlyWrite_R_SEC_3) {
  Peer device{3};
  ASSERT_TRUE(device.engine->open_keyspace("votes/shop"));
  Link link(clock, guest, device);
  link.session(0).limit_peer(AccessRules({{"*", Access::write}}, ActorPrefix{}));
  link.run(milliseconds(2'000));
  ASSERT_TRUE(link.session(1).send_proposal(proposal));
  link.settle();
  EXPECT_FALSE(link.session(0).take_proposal());
}

}  // namespace
}  // namespace syncline
