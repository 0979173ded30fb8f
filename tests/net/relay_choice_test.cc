// The rules by which hubs choose relays, one at a time. tests/net/lives/fleet_test.cc plays whole clusters.
#include "net/peers/relay_choice.h"

#include <gmock/gmock.h>

#include <functional>

#include "net/peers/fleet_view.h"

namespace syncline {
namespace {

using namespace std::chrono_literals;

// The hub 100 decides. Each other hub has its number as the number of its link, and as its rank.
class RelayChoiceTest : public ::testing::Test {
 protected:
  static NamedRelay hub(std::uint64_t number) {
    return {{static_cast<std::uint8_t>(number), static_cast<std::uint8_t>(number >> 8)},
            number,
            "hub-" + std::to_string(number) + ":1"};
  }
  static RelayNote relay_note(std::uint64_t number, std::size_t size,
                              const std::vector<std::uint64_t>& others = {}) {
    RelayNote note{.is_relay = true, .rank = number, .size = size};
    for (const std::uint64_t other : others) note.relays.push_back(hub(other));
    return note;
  }
  void link(std::uint64_t number, RelayNote note, Feed::Kind feed = Feed::Kind::below) {
    choice.handle_linked(number, hub(number), false, false, now);
    choice.handle_note(number, std::move(note));
    choice.handle_feed(number, feed);
  }
  const FleetPlan& decide(std::chrono::milliseconds pause = 0s) {
    now += pause;
    last = choice.decide({.now = now, .wall = now, .listed = listed, .silent = silent});
    return last.plan;
  }
  // Returns the links for which this holds in the last decision.
  std::vector<std::uint64_t> links_where(const std::function<bool(const RelayChoice::Tie&)>& holds) const {
    std::vector<std::uint64_t> links;
    for (const RelayChoice::Tie& tie : last.ties)
      if (holds(tie)) links.push_back(tie.link);
    return links;
  }
  std::vector<std::uint64_t> fed_by(Feed::Kind feed) const {
    return links_where([&](const RelayChoice::Tie& tie) { return tie.feed == feed; });
  }
  std::vector<std::uint64_t> appointed() const {
    return links_where([](const RelayChoice::Tie& tie) { return tie.note && tie.note->appoints; });
  }
  void follow_two_relays() {
    link(1, relay_note(1, 40, {2}));
    link(2, relay_note(2, 40, {1}));
    ASSERT_TRUE(decide().is_follower);
  }

  std::chrono::milliseconds now = 100s;
  std::size_t listed = 1;
  std::set<std::uint64_t> silent;
  RelayChoice choice{hub(100).node, false, 7};
  RelayChoice::Decision last;
};

TEST_F(RelayChoiceTest, TwelveInstancesNeedAllTheirLinks) {
  listed = 12;
  for (std::uint64_t other = 1; other <= 11; ++other) link(other, relay_note(other, 0));
  EXPECT_FALSE(decide(2s).has_relays());
  EXPECT_EQ(fed_by(Feed::Kind::below).size(), 11U);
  EXPECT_THAT(links_where(&RelayChoice::Tie::is_needless), testing::IsEmpty());
}

TEST_F(RelayChoiceTest, TheThirteenthFollowsOneRelayAndKeepsAnotherInReserve) {
  const std::vector<std::uint64_t> all = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12};
  for (const std::uint64_t other : all) {
    std::vector<std::uint64_t> others = all;
    std::erase(others, other);
    link(other, relay_note(other, 13, others));
  }
  EXPECT_TRUE(decide(2s).is_follower);
  EXPECT_EQ(fed_by(Feed::Kind::all).size(), 1U);
  EXPECT_EQ(fed_by(Feed::Kind::none).size(), 1U);
  EXPECT_EQ(links_where(&RelayChoice::Tie::is_needless).size(), 10U);
}

TEST_F(RelayChoiceTest, LastingHubsCountAsNoInstancesAndNeverResign) {
  RelayChoice lasting(hub(100).node, true, 7);
  for (std::uint64_t other = 1; other <= 20; ++other) {
    lasting.handle_linked(other, hub(other), false, true, now);
    lasting.handle_note(other, {.is_relay = true});
  }
  EXPECT_FALSE(lasting.decide({.now = now, .listed = 21}).plan.has_relays());
  const RelayChoice::Decision among_many = lasting.decide({.now = now, .listed = 60});
  EXPECT_TRUE(among_many.plan.has_relays() && !among_many.plan.is_follower);
  EXPECT_TRUE(among_many.ties.at(0).keeps_mesh_pace);
}

TEST_F(RelayChoiceTest, ASettledRelayStaysAsOneTooMany) {
  decide();
  link(1, relay_note(1, 40, {2}));
  EXPECT_FALSE(decide(11s).is_follower);
  link(3, relay_note(3, 40, {1, 2}));
  EXPECT_TRUE(decide().is_follower);
}

TEST_F(RelayChoiceTest, ASeniorThatCannotBeDialledDoesNotCount) {
  link(1, relay_note(1, 40, {2}));
  choice.handle_dial_failure(hub(2).address);
  EXPECT_FALSE(decide().is_follower);
}

// Otherwise the follower wants a third relay, closes that link as needless, and dials it again.
TEST_F(RelayChoiceTest, ADialThatFailsBesideALinkDoesNotCount) {
  link(1, relay_note(1, 40, {2, 3}));
  link(2, relay_note(2, 40, {1, 3}));
  link(3, relay_note(3, 40, {1, 2}));
  decide();
  const std::set<std::string> favourites = decide().wanted;
  ASSERT_EQ(favourites.size(), 2U);
  choice.handle_dial_failure(*favourites.begin());
  EXPECT_EQ(decide().wanted, favourites);
}

TEST_F(RelayChoiceTest, AFollowerTurnsToItsReserveWhenItsRelayIsSilentOrLeaves) {
  follow_two_relays();
  const std::uint64_t active = fed_by(Feed::Kind::all).at(0);
  const std::uint64_t reserve = 3 - active;
  silent = {active};
  decide();
  EXPECT_THAT(fed_by(Feed::Kind::all), testing::ElementsAre(reserve));

  silent.clear();
  RelayNote leaving = relay_note(reserve, 40, {active});
  leaving.is_leaving = true;
  choice.handle_note(reserve, leaving);
  decide();
  EXPECT_THAT(fed_by(Feed::Kind::all), testing::ElementsAre(active));
}

TEST_F(RelayChoiceTest, AFollowerTakesTheVerdictOnlyOfARelayThatAnswers) {
  follow_two_relays();
  EXPECT_EQ(decide().is_cut_off, false);
  silent = {1, 2};
  EXPECT_EQ(decide().is_cut_off, std::nullopt);
}

TEST_F(RelayChoiceTest, AnOrphanBecomesARelayOnlyAfterItHasTriedAllRelays) {
  link(1, relay_note(1, 400, {2, 3, 4, 5, 6, 7, 8}));
  ASSERT_TRUE(decide().is_follower);
  EXPECT_EQ(choice.handle_ended(1), RelayChoice::Ending::unplanned);
  for (std::uint64_t other = 2; other <= 8; ++other) {
    EXPECT_TRUE(decide().is_follower);
    choice.handle_dial_failure(hub(other).address);
  }
  EXPECT_FALSE(decide().is_follower);
  EXPECT_TRUE(last.plan.distrusts_list);
  EXPECT_FALSE(decide(6s).distrusts_list);
}

TEST_F(RelayChoiceTest, AFollowerForgetsARememberedRelayThatHasResigned) {
  link(1, relay_note(1, 40, {2, 3}));
  ASSERT_TRUE(decide().is_follower);
  choice.handle_ended(1);
  link(2, {.rank = 2});
  ASSERT_TRUE(decide().is_follower);
  ASSERT_EQ(choice.handle_ended(2), RelayChoice::Ending::needless);
  choice.handle_dial_failure(hub(3).address);
  EXPECT_FALSE(decide().is_follower);
}

TEST_F(RelayChoiceTest, ANewHubKeepsItsLinkToAFollowerWhileItLoads) {
  follow_two_relays();
  link(3, {});
  last = choice.decide({.now = now += 2s, .wall = now, .is_loading = true});
  EXPECT_THAT(links_where(&RelayChoice::Tie::is_needless), testing::IsEmpty());
  decide();
  EXPECT_THAT(links_where(&RelayChoice::Tie::is_needless), testing::ElementsAre(3));
}

TEST_F(RelayChoiceTest, ARelayStillSaysThatItIsCutOffWhenItsSideHasBecomeASmallCluster) {
  link(1, {}, Feed::Kind::all);
  last = choice.decide({.now = now, .wall = now, .listed = 2, .is_cut_off = true});
  ASSERT_FALSE(last.plan.has_relays());
  EXPECT_TRUE(last.ties.at(0).note.value().is_cut_off);
}

TEST_F(RelayChoiceTest, AShortListEndsTheRelaysOnlyAfterHalfAMinute) {
  follow_two_relays();
  choice.handle_note(1, relay_note(1, 0, {2}));
  choice.handle_note(2, relay_note(2, 0, {1}));
  EXPECT_TRUE(decide(29s).is_follower);
  EXPECT_FALSE(decide(2s).is_follower);
  EXPECT_FALSE(last.plan.has_relays());
}

TEST_F(RelayChoiceTest, TheFirstRelayAppointsItsNewestFollowersButCountsNamedRelays) {
  listed = 130;  // That wants four relays.
  now = 1ms;
  link(200, relay_note(200, 128, {201}));
  for (std::uint64_t other = 1; other <= 5; ++other) link(other, {}, Feed::Kind::all);
  decide();
  EXPECT_THAT(appointed(), testing::ElementsAre(5));
}

TEST_F(RelayChoiceTest, AFullRelayShedsItsNewestFollowersAndThenAppointsOne) {
  listed = 100;
  link(1, relay_note(1, 96, {2}));
  const std::uint64_t newest = 1'000 + RelayChoice::followers_max;
  for (std::uint64_t other = 1'000; other <= newest; ++other)
    link(other, {.needs_link = true}, Feed::Kind::all);
  decide();
  decide(1s);
  EXPECT_THAT(links_where(&RelayChoice::Tie::is_needless), testing::ElementsAre(newest));
  EXPECT_THAT(appointed(), testing::IsEmpty());
  decide(20s);
  EXPECT_THAT(appointed(), testing::ElementsAre(newest - 1));
}

TEST_F(RelayChoiceTest, AFollowerBridgesToARelayThatItsActiveOneHasLackedForTwoSeconds) {
  follow_two_relays();
  choice.handle_note(1, relay_note(1, 40));
  choice.handle_note(2, relay_note(2, 40));
  decide();
  EXPECT_EQ(fed_by(Feed::Kind::all).size(), 1U);
  decide(2s);
  EXPECT_THAT(fed_by(Feed::Kind::all), testing::ElementsAre(1, 2));
}

TEST_F(RelayChoiceTest, AFollowerKeepsAndWantsLinksToOutsiders) {
  follow_two_relays();
  RelayNote note = relay_note(1, 40, {2});
  note.outsiders = {"old:1"};
  choice.handle_note(1, note);
  choice.handle_linked(3, hub(3), true, false, now);
  EXPECT_TRUE(decide(2s).wanted.contains("old:1"));
  EXPECT_THAT(links_where(&RelayChoice::Tie::is_needless), testing::IsEmpty());
}

TEST(FleetViewTest, RationsVisitsButNotThoseThatFail) {
  FleetView view(15s, 7);
  for (const char* const address : {"a", "b", "c", "d"}) {
    EXPECT_EQ(view.next_visit(address, false, 10s), 10s);
    view.handle_visit(address, 10s);
  }
  EXPECT_EQ(view.next_visit("e", false, 10s), 11s);
  view.handle_failure("a");
  EXPECT_EQ(view.next_visit("e", false, 10s), 10s);
  view.handle_parted("b", 12s);
  EXPECT_EQ(view.next_visit("b", false, 12s), 27s);
}

}  // namespace
}  // namespace syncline
