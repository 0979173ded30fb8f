// A service whose instances are deployed, scaled, killed and partitioned under steady requests, with no
// operator. tests/cluster/lives_test.py tells the same story with processes.
#include <gmock/gmock.h>

#include <algorithm>
#include <array>
#include <deque>
#include <set>

#include "tests/demos/sessions/cloud.h"
#include "tests/support/random.h"
#include "tests/support/scale.h"

namespace syncline::service_lives {
namespace {

using namespace std::chrono_literals;
using Code = Finding::Code;
using Id = Cloud::Id;

// The clients of the service. They use only its requests and the public calls of its replicas.
class Story {
 public:
  Story(std::uint64_t seed, const std::vector<Cloud::Plan>& plans) : rng(seed), cloud(seed) {
    for (const Cloud::Plan& plan : plans) {
      const Id id = start(plan);
      if (plan.clock_lead > 0s) unasked_.insert(id);
    }
    cloud.run_for(5s);
    EXPECT_EQ(cloud.ask(0, "flag theme dark") + cloud.ask(0, "login ada"), "okok");
    cloud.run_for(1s);
  }

  Id start(const Cloud::Plan& plan = {}) {
    ++lives;
    return cloud.start(plan);
  }
  // Its frames may still have been on their way, or on links that were just being made.
  void kill(Id id) {
    for (const auto& [time, instance] : recent_)
      may_be_lost_ += instance == id && time + 2s > cloud.now() ? 1 : 0;
    cloud.kill(id);
  }
  // Ada keeps her session alive on one side. Guests log in, and never come back.
  void serve_for(Cloud::Millis length, int side = 0) {
    for (const auto end = cloud.now() + length; cloud.now() < end; cloud.run_for(500ms)) {
      std::vector<Id> ready = cloud.running();
      std::erase_if(ready, [&](Id id) { return !cloud.on(id, std::mem_fn(&Replica::check_ready)); });
      for (const Id id : ready) ASSERT_TRUE(edge(id).map("flags").find("theme").value()) << id << " is empty";
      std::erase_if(ready, [&](Id id) { return cloud.side(id) != side || unasked_.contains(id); });
      if (ready.empty()) continue;
      const Id id = ready[rng.below(ready.size())];
      ASSERT_EQ(cloud.ask(id, "visit ada"), "ok") << "at " << id << " after " << cloud.now().count() << " ms";
      ++visits_;
      recent_.emplace_back(cloud.now(), id);
      if (recent_.size() > 8) recent_.pop_front();
      if (rng.chance(1, 10)) cloud.ask(id, "login guest" + std::to_string(visits_));
    }
  }
  // Until it has caught up, the other side hides the session. So the clients stay where they are.
  void heal(int side) {
    const std::set<Id> before = unasked_;
    for (const Id id : cloud.running()) {
      if (cloud.side(id) != side) unasked_.insert(id);
      cloud.move(id, 0);
    }
    serve_for(25s);
    unasked_ = before;
  }

  Keyspace edge(Id id) {
    return cloud.on(id, [](Replica& replica) { return replica.keyspace("edge"); });
  }
  std::vector<Finding> findings(Id id) { return cloud.on(id, std::mem_fn(&Replica::findings)); }
  Result<void> add_member(Id at, Id member) {
    const std::string store = cloud.on(member, std::mem_fn(&Replica::member_id));
    return cloud.on(at, [&](Replica& replica) { return replica.add_member(store); });
  }
  bool reports(Id id, Code code) { return std::ranges::count(findings(id), code, &Finding::code) > 0; }
  std::size_t keys(Id id, std::string_view prefix) {
    std::size_t count = 0;
    const char* const name = prefix == "rate/" ? "rates" : "edge";
    const Keyspace data = cloud.on(id, [&](Replica& replica) { return replica.keyspace(name); });
    EXPECT_TRUE(data.read([&](syncline::Reader& reader) {
      reader.show_expired();
      for (const std::string& key : reader.keys())
        if (key.starts_with(prefix)) ++count;
    }));
    return count;
  }
  void expect_health() {
    for (const Id id : cloud.running()) {
      const auto found = findings(id);
      EXPECT_TRUE(is_healthy(found)) << id << " after " << cloud.now().count()
                                     << " ms: " << findings_json(found);
    }
  }
  void expect_a_clean_end() {
    cloud.run_for(Cloud::session_lifetime + Cloud::forget_after + 30s);
    for (const Id id : cloud.running()) {
      EXPECT_EQ(keys(id, "session/") + keys(id, "rate/"), 0U) << edge(id).to_json().value();
      EXPECT_THAT(edge(id).counter("visits").total().value(),
                  testing::AllOf(testing::Le(visits_), testing::Ge(visits_ - may_be_lost_)));
      EXPECT_LE(cloud.addresses(id), cloud.running().size() + 1);
    }
    EXPECT_THAT(cloud.failed_stops(), testing::IsEmpty());
  }

  Random rng;
  Cloud cloud;
  std::size_t lives = 0;

 private:
  std::set<Id> unasked_;
  std::int64_t visits_ = 0;
  std::int64_t may_be_lost_ = 0;
  std::deque<std::pair<Cloud::Millis, Id>> recent_;
};

// Replaces the oldest instances, three at a time.
void deploy(Story& story, int batches, bool kills) {
  for (int batch = 0; batch < batches; ++batch) {
    const std::vector<Id> old = story.cloud.running();
    for (int i = 0; i < 3; ++i) story.start();
    story.serve_for(2s);
    for (std::size_t i = 0; i < 3; ++i) kills ? story.kill(old[i]) : story.cloud.stop(old[i]);
  }
}

void scale_down_and_up(Story& story) {
  const std::vector<Id> all = story.cloud.running();
  for (std::size_t i = 2; i < all.size(); ++i) story.cloud.stop(all[i]);
  story.serve_for(3s);
  for (std::size_t i = 2; i < all.size(); ++i) story.start();
  story.serve_for(3s);
}

void partition(Story& story) {
  story.serve_for(10s);
  const std::vector<Id> all = story.cloud.running();
  const std::size_t lost = 1 + story.rng.below(5);
  const auto side = static_cast<int>(story.rng.below(2));
  for (std::size_t i = 0; i < lost; ++i) story.cloud.move(all[i], 1);
  story.serve_for(15s, side);
  for (std::size_t i = 0; i < all.size(); ++i)
    EXPECT_TRUE(story.reports(all[i], i < lost ? Code::cut_off : Code::hubs_vanished)) << all[i];
  story.heal(side);
  story.expect_health();
}

TEST(ServiceLives, TwelveInstancesNeedNoOperator) {
  Story story(1, std::vector<Cloud::Plan>(12));
  // One round starts 46 instances.
  while (story.lives <= 12 + scaled(40) && !HasFailure()) {
    deploy(story, 8, false);
    story.expect_health();
    scale_down_and_up(story);
    deploy(story, 4, true);
    for (const Id id : story.cloud.running()) story.cloud.end_links(id);
    partition(story);
  }
  story.expect_a_clean_end();
  for (const Id id : story.cloud.running()) EXPECT_EQ(findings_json(story.findings(id)), "[]");
}

TEST(ServiceLives, CleanStopsLoseNoWrite) {
  Story story(2, std::vector<Cloud::Plan>(4));
  deploy(story, 8, false);
  scale_down_and_up(story);
  story.expect_a_clean_end();
  // Of 30 instances, at most seven have run at the same time.
  EXPECT_LE(story.edge(story.cloud.running().front()).version().entries().size(), 10U);
}

TEST(ServiceLives, ARevocationSurvivesItsInstanceAndTheOthersStayListed) {
  Cloud cloud(1);
  for (int i = 0; i < 3; ++i) cloud.start({});
  cloud.run_for(5s);
  ASSERT_EQ(cloud.ask(0, "login ada"), "ok");
  ASSERT_EQ(cloud.ask(2, "zone west"), "ok");
  cloud.run_for(1s);
  cloud.set_frozen(1, true);
  ASSERT_EQ(cloud.ask(2, "visit ada"), "ok");
  cloud.run_for(1s);
  ASSERT_EQ(cloud.ask(0, "revoke ada"), "ok");
  cloud.kill(0);
  EXPECT_EQ(cloud.ask(2, "visit ada"), "log in");
  ASSERT_EQ(cloud.ask(2, "login bob"), "ok");
  EXPECT_THAT(cloud.ask(2, "revoke bob"), testing::StartsWith("timeout"));
  cloud.set_frozen(1, false);
  cloud.run_for(10s);
  EXPECT_THAT(cloud.ask(1, "instances"), testing::AllOf(testing::MatchesRegex("[^ ]+:80[^ ]* [^ ]+:80[^ ]*"),
                                                        testing::HasSubstr(":80/west")));
}

TEST(ServiceLives, ARateLimitCountsTheVisitsThatAStoppedInstanceHadGathered) {
  Cloud cloud(1);
  for (int i = 0; i < 2; ++i) cloud.start({});
  cloud.run_for(5s);
  ASSERT_EQ(cloud.ask(0, "login ada"), "ok");
  const auto wall = cloud.on(0, [](Replica& replica) { return replica.now().wall; });
  cloud.run_for(11s - wall % 10s);  // All visits fall into one window of the limit.
  for (int i = 0; i < 99; ++i) ASSERT_EQ(cloud.ask(0, "visit ada"), "ok");
  cloud.stop(0);
  cloud.run_for(2s);
  EXPECT_EQ(cloud.ask(1, "visit ada"), "ok");
  EXPECT_EQ(cloud.ask(1, "visit ada"), "slow down");
}

TEST(ServiceLives, ARevocationEndsALoginThatArrivesLater) {
  Cloud cloud(1);
  for (int i = 0; i < 3; ++i) cloud.start({});
  cloud.run_for(5s);
  cloud.move(0, 1);
  ASSERT_EQ(cloud.ask(0, "login ada"), "ok");
  ASSERT_EQ(cloud.ask(0, "login bob"), "ok");
  ASSERT_EQ(cloud.ask(1, "revoke ada"), "ok");
  cloud.move(0, 0);
  cloud.run_for(10s);
  ASSERT_EQ(cloud.ask(2, "visit bob"), "ok");
  EXPECT_EQ(cloud.ask(2, "visit ada"), "log in");
  EXPECT_EQ(cloud.ask(0, "visit ada"), "log in");
}

TEST(ServiceLives, AStopBehindAPartitionSaysWhatItLoses) {
  Story story(3, std::vector<Cloud::Plan>(3));
  story.cloud.move(0, 1);
  story.serve_for(1s, 1);
  story.cloud.stop(0);
  story.serve_for(11s);
  EXPECT_THAT(story.cloud.failed_stops(), testing::ElementsAre(testing::ContainsRegex("^timeout.*\"edge\"")));
}

TEST(ServiceLives, OfTheLastTwoAtLeastOneSaysThatTheDataEnds) {
  for (const Cloud::Millis gap : {0ms, 100ms, 200ms, 300ms, 400ms}) {
    Story story(3, std::vector<Cloud::Plan>(2));
    story.cloud.run_for(3s);
    story.cloud.stop(0);
    story.cloud.run_for(gap);
    story.cloud.stop(1);
    story.cloud.run_for(11s);
    EXPECT_THAT(story.cloud.failed_stops(), testing::Contains(testing::StartsWith("no_peer"))) << gap.count();
  }
}

TEST(ServiceLives, TheLastOneWaitsForASuccessorThatTheNameLists) {
  Story story(3, std::vector<Cloud::Plan>(1));
  const Id successor = story.start({.side = 1});
  story.serve_for(5s);
  story.cloud.stop(0);
  story.cloud.run_for(2s);
  story.cloud.move(successor, 0);
  story.serve_for(10s);
  story.expect_a_clean_end();
}

TEST(ServiceLives, ASurvivorOfMostRecoversWithANewHubAndANameThatListsNoOther) {
  Story story(4, std::vector<Cloud::Plan>(4));
  for (const Id id : {1, 2, 3}) story.kill(id);
  story.serve_for(2 * Cloud::forget_after);
  EXPECT_TRUE(story.reports(0, Code::cut_off)) << "a name server may know only its side of a partition";
  story.start();
  story.serve_for(35s);
  story.expect_health();
  story.expect_a_clean_end();
}

TEST(ServiceLives, ACrashLoopLeavesTheOthersHealthy) {
  Story story(4, std::vector<Cloud::Plan>(3));
  for (int crash = 0; crash < 8; ++crash) {
    const Id id = story.start();
    story.serve_for(2s);
    story.kill(id);
    story.serve_for(1s);
  }
  story.serve_for(15s);
  story.expect_health();
  story.expect_a_clean_end();
}

// ---- the search for a sweep that erases a live session ----

// A short partition outlasts the session, and a long one also the grace. Only the large side is replaced.
void split_and_heal(std::uint64_t seed) {
  Random dice(seed);
  const bool is_long = seed % 2 == 1;
  std::vector<Cloud::Plan> plans(std::array<std::size_t, 3>{2, 3, 5}[dice.below(3)]);
  const std::size_t lost = 1 + dice.below(std::max<std::size_t>(1, (plans.size() - 1) / 2));
  const int side = is_long ? 0 : static_cast<int>(seed / 2 % 2);
  // The clients' side keeps a right clock.
  const std::size_t fast = side == 1 || dice.chance(1, 2) ? 1 : plans.size() - 1;
  if (dice.chance(1, 2) && (side == 0 || plans.size() > 2)) plans[fast].clock_lead = 5min;
  Story story(seed, plans);
  story.serve_for(std::chrono::seconds(1 + dice.below(12)));
  for (std::size_t i = plans.size() - lost; i < plans.size(); ++i) story.cloud.move(static_cast<Id>(i), 1);
  for (int part = 0; part < (is_long ? 8 : 3); ++part) {
    std::vector<Id> large = story.cloud.running();
    std::erase_if(large, [&](Id id) { return story.cloud.side(id) != 0; });
    const bool replaces = dice.chance(1, 3);
    if (replaces) story.start();
    story.serve_for(15s, side);
    const Id old = large[dice.below(large.size())];
    if (replaces) dice.chance(1, 2) ? story.kill(old) : story.cloud.stop(old);
  }
  story.heal(side);
  story.serve_for(5s);
  story.expect_a_clean_end();
}

TEST(EphemeralExpiry, ErasesNoLiveSessionAndEachExpiredOne) {
  for (std::uint64_t seed = 0; seed < 2 + scaled(30) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    split_and_heal(seed);
  }
}

TEST(EphemeralExpiry, AHubThatWasFrozenDoesNotTrustItsOldLinks) {
  Story story(5, std::vector<Cloud::Plan>(3));
  story.cloud.move(2, 1);
  story.cloud.set_frozen(2, true);
  story.serve_for(3 * Cloud::forget_after);
  story.cloud.set_frozen(2, false);
  story.heal(0);
  story.expect_a_clean_end();
}

TEST(EphemeralExpiry, AMemberGivesEphemeralHubsTheGrace) {
  Story story(6, {{.is_ephemeral = false}, {}, {}});
  ASSERT_TRUE(story.add_member(0, 0));
  EXPECT_THAT(story.add_member(0, 1).error().detail, testing::HasSubstr("ephemeral"));
  story.serve_for(2s);
  story.cloud.move(2, 1);
  story.serve_for(50s, 1);
  story.heal(1);
  story.expect_health();
  story.expect_a_clean_end();
}

TEST(EphemeralExpiry, KeysWithATimeWaitForNoAbsentMemberAndAHubThatIsNeitherIsReported) {
  Story story(7, std::vector<Cloud::Plan>(3, {.is_ephemeral = false}));
  for (const Id id : {0, 1}) ASSERT_TRUE(story.add_member(0, id));
  story.serve_for(5s);
  EXPECT_TRUE(story.reports(2, Code::expiry_needs_members) && !story.reports(0, Code::expiry_needs_members));
  story.kill(1);
  story.cloud.run_for(6min);
  EXPECT_EQ(story.keys(0, "rate/"), 0U);
  EXPECT_EQ(story.keys(0, "session/ada"), 1U);
  EXPECT_TRUE(story.reports(0, Code::expiry_late));
}

}  // namespace
}  // namespace syncline::service_lives
