// The rules of inner links and lent actors, each with a trace that fails without it.
#include <gtest/gtest.h>

#include <memory>
#include <ostream>
#include <string>

#include "crdt/crdt.h"
#include "store/delivery/delivery_admin.h"
#include "store/open/peer_link.h"
#include "tests/sim/tab_world.h"
#include "tests/store/reused_records.h"
#include "tests/support/lane.h"
#include "tests/support/scale.h"

namespace syncline::sim {
namespace {

using enum TabWorld::Act;
using enum TabWorld::Who;

struct TabTrace {
  const char* name;
  TabWorld::Path path;
  bool is_copied = true;
};

void PrintTo(const TabTrace& trace, std::ostream* out) { *out << TabWorld::describe(trace.path); }

class TabTraces : public testing::TestWithParam<TabTrace> {};

TEST_P(TabTraces, LoseNothingThatWasSaved) {
  TabWorld world({.is_copied = GetParam().is_copied, .after_copy = GetParam().path});
  EXPECT_EQ(world.verdict(), "");
}

INSTANTIATE_TEST_SUITE_P(
    Found, TabTraces,
    testing::Values(TabTrace{"AKeeperEndsBeforeItSaves", {{add}, {send}, {take_over}, {add}}, false},
                    TabTrace{"AClosedTabsChangeArrivesLate", {{add}, {reload}, {add}}, false},
                    TabTrace{"BothCopiesWrite", {{add, x}, {add, y}}},
                    TabTrace{"OnlyTheCopyWrites", {{add, x}, {sync, x}, {meet, x}, {meet, y}, {add, y}}},
                    TabTrace{"TwoTabsMoveTogether", {{add, x}, {add, y, 0}, {add, y, 1}}},
                    TabTrace{"OneTabResetsWhatMoves",
                             {{add, x}, {add, y, 0}, {sync, y, 0}, {sync, y, 1}, {clear, y, 1}, {add, y, 0}}},
                    TabTrace{"OneTabResetsWhatStays", {{add, x}, {clear, y, 1}, {add, y, 0}}}),
    [](const auto& param) { return std::string(param.param.name); });

TEST(Fronts, ReloadsAndTakeoversCostNoActors) {
  TabWorld world({});
  for (int round = 0; round < 10; ++round)
    for (const TabWorld::Act act : {add, sync, take_over, reload}) world.take({act});
  ASSERT_EQ(world.verdict(), "");
  const Version version = world.hub().keyspace("shop").version();
  EXPECT_EQ(version.entries().size(), 3U) << "two tabs and one seed";
}

TEST(Fronts, OfflineWorkOutlastsTheLogAndLeavesItAfterwards) {
  TabWorld world({});
  Browser& browser = world.browser(y);
  for (std::uint8_t round = 0; round < 40; ++round)
    for (const TabWorld::Act act : {add, sync}) world.take({act, y, static_cast<std::uint8_t>(round % 2)});
  const Version early = world.hub().keyspace("shop").version();
  browser.take_over();
  EXPECT_EQ(browser.keeper().keyspace("shop").pending_changes(), 40U);
  EXPECT_TRUE(browser.keeper().keyspace("shop").logged_changes_since(early));

  ASSERT_EQ(world.verdict(), "");
  browser.take_over();
  EXPECT_EQ(browser.keeper().keyspace("shop").pending_changes(), 0U);
  EXPECT_EQ(browser.keeper().keyspace("shop").logged_changes_since(early).error().code,
            Errc::version_too_old);
}

TEST(Fronts, StartOverWithAnotherJournalAndKeepTheirHandles) {
  TabWorld world({});
  const Keyspace shop = *world.browser(y).shop(0);
  world.browser(y).replace_disk({});
  world.settle(y);
  EXPECT_EQ(world.web().starts_over, 2U);
  EXPECT_EQ(shop.counter("counter").total(), 0);
  world.take({meet});
  world.settle(y);
  EXPECT_EQ(shop.counter("counter").total(), 2);
}

// Returns how many actors the next change of a new tab depends on.
std::size_t frontier_size(const Browser& browser) {
  const Head head = *(*Journal::open(browser.disk()))->load();
  return head.keyspaces.at(0).frontier.size();
}

TEST(Fronts, ChangesOfTwoTabsStayConcurrentInTheKeeper) {
  const TabWorld::Path path{{add, y, 0}, {add, y, 1}, {sync, y, 0}, {sync, y, 1}};
  TabWorld world({.after_copy = path});
  EXPECT_EQ(frontier_size(world.browser(y)), 2U);
}

TEST(Fronts, AMoveKeepsEarlierChangesOfEachTabInTheFrontier) {
  const TabWorld::Path path{{add, x, 0}, {sync, x, 0}, {add, y, 1}, {sync, y, 1}, {meet, y}, {meet, x}};
  const TabWorld::Path first_tab_last{{add, y, 0}, {sync, y, 0}, {sync, y, 1}, {meet, y}};
  TabWorld world({.is_copied = true, .before_copy = first_tab_last, .after_copy = path});
  Browser& browser = world.browser(y);
  // These changes have no net effect, so the move makes no new one.
  for (std::uint32_t tab = 0; tab < TabWorld::tabs; ++tab) {
    ASSERT_TRUE(browser.shop(tab)->update([](Update& update) { update.set("brief").insert(1); }));
    ASSERT_TRUE(browser.shop(tab)->update([](Update& update) { update.set("brief").erase(1); }));
    browser.settle(tab);
  }
  world.link(y).move();
  browser.settle();
  ASSERT_EQ(browser.keeper().metrics().changes_moved, 4U);
  EXPECT_EQ(frontier_size(browser), 2U);
}

TEST(Fronts, AMoveRestoresAResetThatItsTabSawBesideOneThatItDidNot) {
  TabWorld world({.is_copied = true, .after_copy = {{add, x, 0}, {sync, x, 0}}});
  ASSERT_TRUE(world.web().ledger.write(world.hub().keyspace("shop"), Ledger::Kind::clearing));
  for (const TabWorld::Step& step : TabWorld::Path{{clear, y, 1}, {sync, y, 1}, {sync, y, 0}, {meet}, {add}})
    world.take(step);
  EXPECT_EQ(world.verdict(), "");
}

// ---- links that the test makes by hand ----

Result<Version> count_one(Replica& replica) {
  return replica.keyspace("shop").update([](Update& update) { update.counter("counter").add(1); });
}

// Connects a keeper at a() with its front at b().
struct InnerLink {
  InnerLink(Replica& keeper, Replica& front, std::uint32_t slot = 0)
      : links{PeerLink::open(keeper, {.ack_delay = {}, .front = slot}, [] {}),
              front.connect({.attached = true}, [] {})},
        starts_over(DeliveryAdmin(front).borrow("shop", *PeerLink::of(links.a()).lend("shop"))) {}

  // Moves frames until there are none. Returns the keeper's first error.
  Result<void> settle() {
    Result<void> settled = links.settle();
    EXPECT_FALSE(links.b().error());
    return settled;
  }

  TwoLinks links;
  Result<bool> starts_over;
};

class InnerLinks : public testing::Test {
 protected:
  static ReplicaOptions still(EngineOptions engine = {}) {
    return {.engine = std::move(engine),
            .clock =
                [] {
                  return Time{{}, std::chrono::hours(500'000)};
                },
            .host_runs = true};
  }
  Replica keeper = *Replica::open(still()), front = *Replica::open(still()), next = *Replica::open(still());
};

TEST_F(InnerLinks, TheFormerLinkOfASlotBringsNothing) {
  InnerLink former(keeper, front);
  ASSERT_TRUE(former.settle());
  ASSERT_TRUE(count_one(front));
  InnerLink newer(keeper, next);
  EXPECT_EQ(former.links.a().error().value_or(Error{}).code, Errc::closed);
  EXPECT_EQ(former.settle().error().code, Errc::closed);
  EXPECT_EQ(keeper.keyspace("shop").counter("counter").total(), 0);
}

TEST_F(InnerLinks, AFrontWritesOnlyOnceItHasTheActorsEarlierChanges) {
  ASSERT_TRUE(InnerLink(keeper, front).settle());
  ASSERT_TRUE(count_one(front));
  ASSERT_TRUE(InnerLink(keeper, front).settle());
  InnerLink link(keeper, next);
  EXPECT_EQ(count_one(next).error().code, Errc::no_peer);
  ASSERT_TRUE(link.settle());
  ASSERT_TRUE(count_one(next));
  ASSERT_TRUE(link.settle());
  EXPECT_EQ(next.keyspace("shop").actor(), front.keyspace("shop").actor());
  EXPECT_EQ(keeper.keyspace("shop").counter("counter").total(), 2);
}

TEST_F(InnerLinks, AFrontStartsOverIfAnotherOneHadItsSlotMeanwhile) {
  ASSERT_TRUE(InnerLink(keeper, front).settle());
  ASSERT_TRUE(count_one(front));
  InnerLink between(keeper, next);
  ASSERT_TRUE(count_one(next));
  ASSERT_TRUE(between.settle());
  InnerLink back(keeper, front);
  EXPECT_EQ(back.starts_over, true);
  ASSERT_TRUE(back.settle());
  EXPECT_EQ(front.keyspace("shop").digests(), keeper.keyspace("shop").digests());
}

TEST_F(InnerLinks, AKeeperServesOnlyWhatItLent) {
  keeper.keyspace("other");
  ASSERT_TRUE(front.keyspace("other").update([](Update& update) { update.counter("counter").add(1); }));
  InnerLink link(keeper, front);
  ASSERT_TRUE(link.settle());
  EXPECT_TRUE(keeper.keyspace("other").version().empty());
}

TEST_F(InnerLinks, AKeeperRefusesOtherActors) {
  InnerLink link(keeper, front);
  ASSERT_TRUE(link.settle());
  ASSERT_TRUE(front.write_as(Web::user));
  ASSERT_TRUE(count_one(front));
  EXPECT_EQ(link.settle().error().code, Errc::denied);
  EXPECT_TRUE(keeper.keyspace("shop").version().empty());
}

TEST_F(InnerLinks, AFrontThatOnlyReadsKeepsItsChangesForTheNextLink) {
  ASSERT_TRUE(count_one(keeper));
  {
    TwoLinks links{PeerLink::open(keeper, {.ack_delay = {}, .front = 0, .front_only_reads = true}, [] {}),
                   front.connect({.attached = true}, [] {})};
    ASSERT_TRUE(DeliveryAdmin(front).borrow("shop", *PeerLink::of(links.a()).lend("shop")));
    ASSERT_TRUE(links.settle());
    ASSERT_TRUE(count_one(front));
    PeerLink::of(links.b()).tick_now();
    ASSERT_TRUE(links.settle());
    EXPECT_EQ(front.keyspace("shop").counter("counter").total(), 2);
    EXPECT_EQ(keeper.keyspace("shop").counter("counter").total(), 1);
    for (const Notice& notice : front.notices()) EXPECT_NE(notice.kind, Notice::Kind::change_refused);
  }
  ASSERT_TRUE(InnerLink(keeper, front).settle());
  EXPECT_EQ(keeper.keyspace("shop").counter("counter").total(), 2);
}

TEST_F(InnerLinks, WrongCallsFail) {
  EXPECT_EQ(PeerLink::of(*keeper.connect({}, [] {})).lend("shop").error().code, Errc::invalid_argument);
  EXPECT_EQ(
      PeerLink::of(*PeerLink::open(keeper, {.front = Loan::slots_max}, [] {})).lend("shop").error().code,
      Errc::limit);
  const auto link = PeerLink::open(keeper, {.front = 0}, [] {});
  EXPECT_EQ(PeerLink::of(*link).lend(members_keyspace).error().code, Errc::invalid_argument);
  EXPECT_EQ(PeerLink::of(*link).lend("").error().code, Errc::invalid_argument);
  const Loan loan = *PeerLink::of(*link).lend("shop");
  EXPECT_EQ(Loan::from_bytes(loan.to_bytes()), loan);
  EXPECT_EQ(Loan::from_bytes("short").error().code, Errc::malformed);

  ASSERT_TRUE(count_one(front));
  EXPECT_EQ(DeliveryAdmin(front).borrow("shop", loan).error().code, Errc::invalid_argument);
  EXPECT_EQ(front.keyspace("shop").counter("counter").total(), 1);
  Replica stored = *Replica::open({.store = *Journal::open({}), .host_runs = true});
  EXPECT_EQ(DeliveryAdmin(stored).borrow("shop", loan).error().code, Errc::invalid_argument);
}

TEST(Fronts, AKeeperWithAFullBacklogLeavesChangesUnsavedInsteadOfLosingThem) {
  TabWorld world({});
  Browser& browser = world.browser(y);
  world.web().engine.log_unsent_bytes_max = 2'048;
  browser.take_over();
  for (int round = 0; round < 30; ++round)
    for (const TabWorld::Act act : {add, sync}) world.take({act});
  EXPECT_GT(browser.shop(0)->pending_changes(), 10U);
  for (int round = 0; round < 10; ++round)
    for (const TabWorld::Act act : {meet, take_over, sync}) world.take({act});
  EXPECT_EQ(world.verdict(), "");
}

// ---- work of all types that moves to a fresh actor ----

void edit_at_random(Update& update, Rng& rng) {
  const auto small = static_cast<std::int64_t>(rng.below(3));
  const std::string word(1 + rng.below(2), static_cast<char>('a' + rng.below(26)));
  TextWriter text = update.text("any/text");
  ListWriter list = update.list("any/list");
  const std::size_t in_text = rng.below(text.size() + 1), in_list = rng.below(list.size());
  const auto merge = [&update](const std::string& patch) {
    if (!update.doc("any/doc").exists()) update.doc("any/doc").put("{}");
    update.doc("any/doc").merge(patch);
  };
  switch (rng.below(14)) {
    case 0:
    case 1:
      return update.counter("any/counter").add(2 * small - 1);
    case 2:
      return static_cast<void>(update.counter("any/counter").reset());
    case 3:
      return update.set("any/set").insert(small);
    case 4:
      return static_cast<void>(update.set("any/set").erase(small));
    case 5:
      return update.reg("any/register").set(word);
    case 6:
      return static_cast<void>(update.at<MvRegister<Value>>("any/values").set(word));
    case 7:
      return text.insert(in_text, word);
    case 8:
      return text.erase(in_text, in_text < text.size() ? 1 : 0);
    case 9:
      return static_cast<void>(list.insert(in_list, word));
    case 10:
      return list.size() == 0 ? void() : small == 0 ? list.erase(in_list) : list.move(in_list, 0);
    case 11:
      return merge(R"({"inner":{"word":")" + word + R"("}})");
    case 12:
      return merge(R"({"inner":[")" + word + R"(",{"a":1}]})");
    default:
      return merge(R"({"inner":null})");
  }
}

// The clock stands still during the edits, so that concurrent writes have equal timestamps.
TEST(Fronts, ConcurrentWorkOfTabsReadsTheSameAfterItMoved) {
  const std::uint64_t seeds = test_scale() == Scale::small ? 6 : scaled(200);
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    TabWorld world({.is_copied = true});
    Browser& browser = world.browser(y);
    Rng rng(seed);
    const auto edit = [&](int count) {
      for (; count > 0; --count) {
        const auto tab = static_cast<std::uint32_t>(rng.below(TabWorld::tabs));
        ASSERT_TRUE(browser.shop(tab)->update([&](Update& update) { edit_at_random(update, rng); }));
        if (rng.one_in(6)) browser.settle(tab);
      }
      world.settle(y);
    };
    edit(20);
    world.take({meet});
    world.browser(x).replace_disk(browser.disk());
    edit(40);
    const std::string before = *browser.keeper().keyspace("shop").to_json("any/");

    world.settle(x);
    for (std::uint8_t tab = 0; tab < TabWorld::tabs; ++tab) world.take({add, x, tab});
    ASSERT_EQ(world.verdict(), "") << "seed " << seed;
    ASSERT_GT(browser.keeper().metrics().changes_moved, 0U) << "seed " << seed;
    ASSERT_EQ(*world.hub().keyspace("shop").to_json("any/"), before) << "seed " << seed;
  }
}

// The hub or the first tab creates the records. Tabs hear at once what a meeting has brought, and the creator
// what its keeper has. crdt/document/README.md says what can happen otherwise.
TEST(Fronts, AMoveNeitherShowsEditsOfAFormerRecordNorHidesOthers) {
  for (std::uint64_t seed = 0; seed < scaled(1'000) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    TabWorld world({.is_copied = true});
    Browser& browser = world.browser(y);
    Rng rng(seed);
    ReusedRecords records("any/doc", seed % 2 == 0);
    const auto create = [&] {
      world.take({sync, y, 0});
      Keyspace creator = seed % 4 < 2 ? world.hub().keyspace("shop") : *browser.shop(0);
      ASSERT_TRUE(creator.update([&](Update& update) { records.create(update); }));
    };
    const auto work = [&](bool meets) {
      for (std::uint64_t count = rng.between(1, 10); count > 0; --count) {
        const auto tab = static_cast<std::uint8_t>(rng.below(TabWorld::tabs));
        if (rng.one_in(3)) world.take({sync, y, tab});
        if (meets && rng.one_in(3)) world.take({meet}), world.settle(y);
        world.take({add, y, tab});
        if (rng.one_in(5)) create();
        ASSERT_TRUE(browser.shop(tab)->update([&](Update& update) { records.edit(update, rng); }));
      }
      world.settle(y);
    };
    create();
    ASSERT_EQ(world.verdict(), "");
    work(true);
    world.take({meet}), world.settle(y);
    world.browser(x).replace_disk(browser.disk());
    work(false);

    world.settle(x);
    for (std::uint8_t tab = 0; tab < TabWorld::tabs; ++tab) world.take({add, x, tab});
    ASSERT_EQ(world.verdict(), "");
    ASSERT_GT(browser.keeper().metrics().changes_moved, 0U);
    records.check(world.hub().keyspace("shop"));
    work(true);
    ASSERT_EQ(world.verdict(), "");
    records.check(world.hub().keyspace("shop"));
  }
}

}  // namespace
}  // namespace syncline::sim
