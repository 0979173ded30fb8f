// How engines and sessions find out what all members have on disk.
#include "sync/stability/stability.h"

#include <gtest/gtest.h>

#include <memory>
#include <vector>

#include "sync/tuning.h"
#include "tests/support/actor.h"
#include "tests/sync/example_leaves.h"
#include "tests/sync/peers.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;

EngineOptions no_stable_log() {
  EngineOptions options;
  tune(options).log_stable_bytes = 0;
  return options;
}

// Peers in a row, each linked to the next one. Others hear of its acknowledgements by gossip.
class Row {
 public:
  explicit Row(std::size_t count, EngineOptions options = no_stable_log(), bool with_disks = false) {
    for (std::size_t i = 0; i < count; ++i)
      peers_.push_back(std::make_unique<Peer>(i + 1, options, with_disks));
    for (std::size_t i = 0; i + 1 < count; ++i) connect(i, i + 1);
  }

  Peer& operator[](std::size_t i) { return *peers_[i]; }
  Link& link(std::size_t i) { return *links_[i]; }
  void connect(std::size_t a, std::size_t b) {
    links_.push_back(std::make_unique<Link>(clock, *peers_[a], *peers_[b]));
  }
  void cut_links() { links_.clear(); }

  // Sets the list of members that a peer knows, by their positions in the row.
  void tell(std::size_t who, const std::vector<std::size_t>& members) {
    std::vector<ActorId> ids;
    for (const std::size_t each : members) ids.push_back(id(each));
    peers_[who]->engine->set_members(MemberList(ids, id(who)));
  }
  void tell_all(const std::vector<std::size_t>& members) {
    for (std::size_t i = 0; i < peers_.size(); ++i) tell(i, members);
  }

  void run(milliseconds time) {
    settle();
    for (milliseconds passed(0); passed < time; passed += milliseconds(50)) {
      clock.pass(milliseconds(50));
      for (const auto& each : links_)
        for (const std::size_t end : {0U, 1U}) each->session(end).handle_timeout(clock.now);
      settle();
    }
  }
  void settle() {
    for (bool any = true; any;) {
      any = false;
      for (const auto& each : links_) any = each->settle() > 0 || any;
    }
  }

  Version stable(std::size_t who) { return peers_[who]->engine->stable_version(*peers_[who]->shop); }
  std::size_t log_bytes(std::size_t who) { return peers_[who]->engine->log_bytes(*peers_[who]->shop); }

  TestClock clock;

 private:
  static ActorId id(std::size_t who) { return actor(static_cast<std::uint8_t>(0x40 + who)); }

  std::vector<std::unique_ptr<Peer>> peers_;
  std::vector<std::unique_ptr<Link>> links_;
};

TEST(Stability, GossipTellsEachReplicaWhatAllMembersHave) {
  Row row(4);  // The last peer isn't a member. Each peer is linked only to its neighbours.
  row.tell_all({0, 1, 2});
  row[0].put(row.clock, {k});
  row[2].put(row.clock, {m});
  row.run(milliseconds(5'000));
  for (std::size_t i = 0; i < 4; ++i) {
    EXPECT_EQ(row.stable(i), row[0].version()) << i;
    EXPECT_TRUE(row[i].engine->is_stable(*row[i].shop, row[0].version()));
    EXPECT_EQ(row[i].engine->stability_age(*row[i].shop, row.clock.now), milliseconds(0));
  }
  EXPECT_EQ(row[3].engine->collectable_version(*row[3].shop), row[0].version());
}

TEST(Stability, WithoutMembersNothingIsKnown) {
  Row row(2);
  row[0].put(row.clock, {k});
  row.run(milliseconds(5'000));
  EXPECT_TRUE(row.stable(0).empty());
  EXPECT_FALSE(row[0].engine->is_stable(*row[0].shop, {}));
  EXPECT_FALSE(row[0].engine->stability_age(*row[0].shop, row.clock.now));
}

TEST(Stability, WaitsForEachMember) {
  Row row(3);
  row.tell_all({0, 1, 2});
  row.run(milliseconds(3'000));
  row.cut_links();
  row.connect(0, 1);  // The third member is away.
  row[0].put(row.clock, {k});
  row.run(milliseconds(5'000));
  EXPECT_TRUE(row.stable(0).empty());
  EXPECT_EQ(row[0].engine->unacknowledged(*row[0].shop).size(), 1U);
  EXPECT_GT(row[0].engine->stability_age(*row[0].shop, row.clock.now), milliseconds(4'000));
  row.connect(1, 2);
  row.run(milliseconds(5'000));
  EXPECT_EQ(row.stable(0), row[0].version());
}

// A member acknowledges only what is on its disk (I4).
TEST(Stability, OnlyWhatIsOnDiskIsAcknowledged_R_DUR_1) {
  Row row(2, no_stable_log(), true);
  row.tell_all({0, 1});
  row.run(milliseconds(3'000));
  row[1].disk_works = false;
  row[0].put(row.clock, {k});
  row.run(milliseconds(5'000));
  EXPECT_EQ(row[1].version(), row[0].version());  // The second member applied it in memory.
  EXPECT_TRUE(row.stable(0).empty());
  EXPECT_TRUE(row.stable(1).empty());
  row[1].disk_works = true;
  row.run(milliseconds(5'000));
  EXPECT_EQ(row.stable(0), row[0].version());
}

TEST(Stability, NewMembersCountAndFormerOnesDont) {
  Row row(3);
  row.tell_all({0, 1});
  row[0].put(row.clock, {k});
  row.run(milliseconds(5'000));
  const Version both = row.stable(0);
  EXPECT_EQ(both, row[0].version());
  row.cut_links();
  row.connect(0, 1);
  row.tell_all({0, 1, 2});  // The third one joined and went away.
  EXPECT_TRUE(row.stable(0).empty());
  row[0].put(row.clock, {m});
  row.run(milliseconds(5'000));
  EXPECT_TRUE(row.stable(0).empty());
  row.tell_all({0, 1});
  row.run(milliseconds(5'000));
  EXPECT_EQ(row.stable(0), row[0].version());
}

TEST(Stability, AcknowledgementsForAnotherListCountOnceTheListsAgree) {
  Row row(2);
  row.tell(0, {0, 1});
  row.tell(1, {1, 2});  // This peer hasn't heard of the latest changes to the list.
  row[0].put(row.clock, {k});
  row.run(milliseconds(5'000));
  EXPECT_TRUE(row.stable(0).empty());
  EXPECT_TRUE(row.stable(1).empty());
  row.tell(1, {0, 1});
  row.run(milliseconds(200));  // Acknowledgements that came in the meantime were kept.
  EXPECT_EQ(row.stable(1), row[0].version());
}

// The list of a peer differs for a moment. Then what the peer knew before counts again.
TEST(Stability, AListThatChangesBackKeepsItsAcknowledgements) {
  Row row(2);
  row.tell_all({0, 1});
  row[0].put(row.clock, {k});
  row.run(milliseconds(5'000));
  row.tell(1, {0, 1, 2});
  row.run(milliseconds(200));
  EXPECT_TRUE(row.stable(1).empty());
  row.tell(1, {0, 1});
  row.run(milliseconds(200));
  EXPECT_EQ(row.stable(1), row[0].version());
}

TEST(Stability, ImpossibleAcknowledgementsAreIgnored_R_SEC_4) {
  for (const std::string& by : {std::string(), std::string("\x03"), std::string(3, '\x01')}) {
    Row row(2);
    row.tell_all({0, 1, 2, 3, 4, 5, 6, 7, 8});  // With nine members, `acknowledged` has two bytes.
    row.cut_links();
    row.connect(0, 1);
    row.link(0).operate_on(0, [&](Message& message) {
      if (auto* cut = std::get_if<Cut>(&message)) {
        cut->acknowledged = by;
        cut->epoch = epoch_max;
        cut->met.clear();
        cut->heard.clear();
      }
      return true;
    });
    row[0].put(row.clock, {k});
    row.run(milliseconds(5'000));
    expect_equal(row[0], row[1]);
    EXPECT_TRUE(row.stable(1).empty());
    EXPECT_EQ(row.link(0).session(1).established(), true);
  }
}

TEST(Stability, CutsTheLogAtTheFloorDownToItsLimit) {
  EngineOptions keeps;
  tune(keeps).log_stable_bytes = 2'000;
  for (const EngineOptions& options : {no_stable_log(), keeps}) {
    Row row(2, options);
    row.tell_all({0, 1});
    for (int i = 0; i < 100; ++i) row[0].put(row.clock, {k}, std::string(100, 'x'));
    row.run(milliseconds(5'000));
    EXPECT_EQ(row.stable(1), row[0].version());
    EXPECT_LE(row.log_bytes(0), tuning_of(options).log_stable_bytes);
    EXPECT_LE(row.log_bytes(1), tuning_of(options).log_stable_bytes);
    EXPECT_EQ(row.log_bytes(0) == 0, tuning_of(options).log_stable_bytes == 0);
    EXPECT_GT(row[0].engine->metrics().log_cut_stable, 50U);
    EXPECT_EQ(row[0].engine->metrics().log_cut, 0U);
  }
}

// A wrong stable version must never cost data. A peer falsely claims that all members have everything. So all
// logs are cut before a third replica has any of it.
TEST(Stability, AWrongFloorCostsBytesNeverData_R_GC_1) {
  Row row(3);
  row.tell_all({0, 1, 2});
  row.cut_links();
  for (int i = 0; i < 20; ++i) row[0].put(row.clock, {leaf(std::to_string(i)), k}, std::to_string(i));
  row[0].remove(row.clock, {leaf("7")});
  row[2].put(row.clock, {m});
  row.connect(0, 1);
  // The second peer claims that an epoch is closed in which all members acknowledged everything.
  row.link(0).operate_on(1, [&](Message& message) {
    auto* cut = std::get_if<Cut>(&message);
    if (cut == nullptr) return true;
    cut->epoch += 10;
    cut->acknowledged.clear();
    cut->stable = cut->met;
    cut->met.clear();
    cut->heard.clear();
    return true;
  });
  row.run(milliseconds(5'000));
  EXPECT_FALSE(row[2].version().includes(row.stable(0)));  // The stable version is wrong.
  EXPECT_FALSE(row.stable(0).empty());
  EXPECT_EQ(row.log_bytes(0), 0U);
  row.connect(0, 2);
  row.run(milliseconds(5'000));
  EXPECT_GT(row.link(1).session(1).metrics().full_passes_in, 0U);  // It cost bytes.
  expect_equal(row[0], row[2]);
  expect_equal(row[0], row[1]);
  EXPECT_TRUE(row[2].live(leaf("7")).empty());
  EXPECT_EQ(row[0].live(m).size(), 1U);
}

TEST(Stability, ItCostsIdleLinksNothing) {
  std::uint64_t said[2] = {};
  for (const bool members : {false, true}) {
    Row row(2);
    if (members) row.tell_all({0, 1});
    row[0].put(row.clock, {k});
    row.run(milliseconds(5'000));
    const std::uint64_t before = row.link(0).session(0).metrics().bytes_out;
    row.run(milliseconds(60'000));
    said[members ? 1 : 0] = row.link(0).session(0).metrics().bytes_out - before;
  }
  EXPECT_EQ(said[0], said[1]);
}

// Cuts must not be sent as often as acknowledgements of pushes. On slow links they took too much bandwidth.
TEST(Stability, NewsOfItAreToldOnceATick_R_AE_3) {
  const milliseconds tick = SessionSetup{}.tick_interval;
  Row row(3);
  row.tell_all({0, 1, 2});
  int cuts = 0;
  // The peer in the middle passes on what it hears from both sides.
  row.link(0).operate_on(1, [&](Message& message) {
    cuts += std::holds_alternative<Cut>(message) ? 1 : 0;
    return true;
  });
  constexpr int ticks = 10;
  for (milliseconds passed(0); passed < ticks * tick; passed += milliseconds(50)) {
    row[0].put(row.clock, {k});
    row[2].put(row.clock, {m});
    row.run(milliseconds(50));
  }
  EXPECT_GT(cuts, 0);
  EXPECT_LE(cuts, ticks + 1);
}

// Acknowledgements name actors by number. A failed commit may undo those numbers.
TEST(Stability, AFailedCommitForgetsAcknowledgements) {
  Row row(2, no_stable_log(), true);
  row.tell_all({0, 1});
  row[0].put(row.clock, {k});
  row.run(milliseconds(5'000));
  ASSERT_FALSE(row.stable(1).empty());
  row.cut_links();
  row[1].put(row.clock, {m});
  row[1].engine->handle_failed(Error{Errc::storage, "test"});
  EXPECT_TRUE(row.stable(1).empty());
  row.connect(0, 1);
  row.run(milliseconds(5'000));
  EXPECT_EQ(row.stable(1), row[0].version());
}

// The trace of SharesModel.CollectingNeedsEachRule. One replica has kept a stable version from a longer list,
// and the other has opened an epoch without it.
TEST(Stability, AStableVersionNeverArrivesWithoutWhatItsMembersHadHeard) {
  const MemberList members({ActorId{{1}}, ActorId{{2}}});
  Acknowledgements kept{.members = members.hash()};
  kept.stable.raise(0, 1);
  kept.stable_heard = kept.stable;
  kept.stable_heard.raise(1, 1);
  const Acknowledgements opened{.members = members.hash(), .epoch = 1, .by = "\1"};
  for (const auto& order : {std::vector{kept, opened}, std::vector{opened, kept}}) {
    Stability stability;
    stability.follow({}, members);
    for (const Acknowledgements& each : order) stability.merge(each, members, milliseconds(0));
    EXPECT_EQ(stability.stable()[0], 1U);
    EXPECT_EQ(stability.acknowledgements().stable_heard[1], 1U);
  }
}

}  // namespace
}  // namespace syncline
