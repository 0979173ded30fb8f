// A replica gives up a leaf that only one peer still has. No pass may remove it there.
#include <gtest/gtest.h>

#include <array>
#include <fstream>
#include <iterator>
#include <string>

#include "sync/intake/ending_marks.h"
#include "sync/pass/loss_marks.h"
#include "sync/replica/spare_ids.h"
#include "tests/support/scale.h"
#include "tests/support/source_path.h"
#include "tests/sync/border.h"
#include "tests/sync/slices.h"

namespace syncline::slices {
namespace {

enum class Loss { leaf, range, unnoticed };

// `hub_` gives up the item 2, which `good_` has. `newcomer_` begins empty.
class GivenUpWorld {
 public:
  static constexpr std::size_t steps = 7;

  // With 64 items or more, passes go by digests.
  GivenUpWorld(Loss loss, bool merges_in_slices, std::size_t count)
      : good_(2, {.pass_memory_bytes = merges_in_slices ? std::size_t{1} : std::size_t{1} << 20}, true) {
    hub_.put(clock_, items(0, count));
    meet(hub_, good_);
    kept_ = good_.live(item(2));
    hub_.disk->lose("shop", item(2));
    hub_.restart();
    if (loss == Loss::leaf) static_cast<void>(hub_.engine->distrust(*hub_.shop, item(2)));
    if (loss == Loss::range)
      static_cast<void>(hub_.engine->distrust_range(*hub_.shop, item(2), item(2), item(3)));
    EXPECT_TRUE(hub_.engine->scrub(*hub_.shop, count));
    EXPECT_TRUE(hub_.engine->give_up_lost_at(*hub_.shop, clock_.now));
    hub_.persist();
  }

  void take(std::size_t step) {
    if (step == 0) write_beyond_log(hub_);
    if (step == 1) write_beyond_log(newcomer_);
    if (step == 2) meet(hub_, newcomer_);
    if (step == 3) meet(newcomer_, good_);
    if (step == 4) meet(hub_, good_);
    if (step == 5) meet_without_repair();
    if (step == 6) good_.restart();
  }
  bool has_kept() const { return !kept_.empty() && good_.live(item(2)) == kept_; }
  bool ends_right() {
    meet(hub_, good_), meet(hub_, newcomer_), meet(newcomer_, good_), meet(hub_, good_);
    return has_kept() && hub_.content() == good_.content() && newcomer_.content() == good_.content();
  }
  // Returns whether an erasure holds although it reaches the good peer only by a full pass.
  bool erases(std::size_t number, std::chrono::days later) {
    clock_.pass(later);
    hub_.remove(clock_, {item(number)});
    write_beyond_log(hub_);
    meet(hub_, good_);
    return good_.live(item(number)).empty();
  }
  // Returns whether the newcomer, which the hub fills, writes under the spare id of the items' writer.
  bool newcomer_inherits() {
    meet(hub_, newcomer_);
    const ActorId writer = kept_.at(0).actor;
    SpareIds& spares = newcomer_.engine->spare_ids();
    spares.begin(clock_.now.wall);
    spares.add({"shop", {writer, newcomer_.version().counter(writer)}}, clock_.now.wall);
    return newcomer_.put(clock_, {item(2)}).actor == writer;
  }
  void wait(std::chrono::days time) { clock_.pass(time); }
  Content content() const { return hub_.content(); }
  std::size_t outdated_marks_without(std::size_t number) {
    hub_.remove(clock_, {item(number)});
    return marks_with_erased_keys(*hub_.shop).value().size();
  }

 private:
  void meet(Peer& one, Peer& other) {
    Link link(clock_, one, other);
    for (int turn = 0; turn < 1'000 && !(link.session(0).in_sync() && link.session(1).in_sync()); ++turn)
      link.run(milliseconds(50));
  }
  void meet_without_repair() {
    Link link(clock_, hub_, good_);
    link.operate_on(0, [](Message& message) {
      const auto* const want = std::get_if<Want>(&message);
      return want == nullptr || !want->repair;
    });
    for (int turn = 0; turn < 1'000 && hub_.version() != good_.version(); ++turn) link.run(milliseconds(50));
    EXPECT_EQ(hub_.version(), good_.version());
  }
  void write_beyond_log(Peer& peer) {
    peer.put(clock_, {item(0)});
    Peer reader(++last_reader_);  // The log keeps a change until a peer has it.
    meet(peer, reader);
    peer.engine->cut_log(*peer.shop, 0, true);
    peer.persist();
  }

  TestClock clock_;
  Peer hub_{1, {}, true};
  Peer good_;
  Peer newcomer_{3};
  std::vector<Dot> kept_;
  std::uint64_t last_reader_ = 10;
};

// Takes all sequences of so many steps. Returns the first one that ends wrong.
std::string search_given_up(std::size_t depth, Loss loss, bool merges_in_slices, std::size_t count) {
  std::size_t sequences = 1;
  for (std::size_t i = 0; i < depth; ++i) sequences *= GivenUpWorld::steps;
  for (std::size_t number = 0; number < sequences; ++number) {
    GivenUpWorld world(loss, merges_in_slices, count);
    std::string trace = "steps";
    for (std::size_t at = 0, rest = number; at < depth; ++at, rest /= GivenUpWorld::steps) {
      world.take(rest % GivenUpWorld::steps);
      trace += " " + std::to_string(rest % GivenUpWorld::steps);
    }
    if (!world.ends_right()) return trace;
  }
  return {};
}

TEST(GivenUp, ComesBackAfterAnyShortHistory_R_DUR_6) {
  const std::size_t depth = scaled(100) < 100 ? 2 : 3;
  EXPECT_EQ(search_given_up(depth, Loss::leaf, false, 5), "");
  EXPECT_EQ(search_given_up(depth, Loss::range, true, 5), "");
  EXPECT_EQ(search_given_up(depth, Loss::unnoticed, false, 5), "");
  EXPECT_EQ(search_given_up(depth - 1, Loss::leaf, false, 70), "");
  EXPECT_EQ(search_given_up(depth - 1, Loss::unnoticed, true, 70), "");
}

TEST(GivenUp, StaysAtAPeerThatHasTheMarkBeforeItsRepair) {
  for (const std::size_t count : {5U, 70U}) {
    for (const bool merges_in_slices : {false, true}) {
      GivenUpWorld world(Loss::leaf, merges_in_slices, count);
      for (const std::size_t step : {5U, 0U, 6U, 5U}) world.take(step);
      EXPECT_TRUE(world.ends_right()) << count << " " << merges_in_slices;
    }
  }
}

TEST(GivenUp, StaysAtAPeerThatReturnsAfterAYearToAReplicaThatTheHubHasFilled) {
  GivenUpWorld world(Loss::leaf, false, 5);
  for (const std::size_t step : {2U, 1U}) world.take(step);
  world.wait(std::chrono::days(365));
  world.take(3);
  EXPECT_TRUE(world.ends_right());
}

TEST(GivenUp, BringsNoOtherLeafBack) {
  EXPECT_TRUE(GivenUpWorld(Loss::leaf, false, 5).erases(3, std::chrono::days(0)));
}

TEST(GivenUp, CanBeErasedOnceItsMarkIsOld) {
  GivenUpWorld world(Loss::unnoticed, false, 5);
  ASSERT_TRUE(world.ends_right());
  EXPECT_TRUE(world.erases(2, LossMarks::lifetime + std::chrono::days(1)));
}

TEST(GivenUp, ItsWritersIdIsInheritedOnlyOnceItsMarkIsOld) {
  EXPECT_FALSE(GivenUpWorld(Loss::leaf, false, 5).newcomer_inherits());
  GivenUpWorld later(Loss::leaf, false, 5);
  later.wait(LossMarks::lifetime + std::chrono::days(1));
  EXPECT_TRUE(later.newcomer_inherits());
}

TEST(GivenUp, ItsMarkKeepsItsBytes) {
  const Content content = GivenUpWorld(Loss::leaf, false, 5).content();
  const auto& [key, live] = *content.rbegin();
  const std::string writer(content.begin()->second.at(0).dot.actor.view());
  ASSERT_TRUE(key.starts_with(loss_marks_prefix));
  EXPECT_EQ(key, leaf_key("syncline.lost", Type{127}, std::string(live.at(0).dot.actor.view()) + "\1"));
  std::ifstream file(source_path("tests/sync/golden/loss-mark-1.bin"), std::ios::binary);
  std::string golden(std::istreambuf_iterator<char>(file), {});
  const std::size_t placeholder = golden.find("writer of items.");
  ASSERT_NE(placeholder, std::string::npos);
  EXPECT_EQ(live.at(0).payload.bytes, golden.replace(placeholder, writer.size(), writer));
}

TEST(GivenUp, OnlyAnErasedNeighbourOutdatesItsMark) {
  for (const auto& [erased, outdated] : {std::pair(0U, 0U), {1U, 1U}, {3U, 1U}, {4U, 0U}})
    EXPECT_EQ(GivenUpWorld(Loss::leaf, false, 5).outdated_marks_without(erased), outdated) << erased;
}

TEST(GivenUp, AMalformedMarkCoversNothing) {
  using namespace std::string_literals;
  const auto covers = [](const std::string& payload) {
    TestClock clock;
    Peer peer(1);
    peer.put(clock, {loss_mark_leaf({{}, 1})}, payload);
    LossMarks marks(*peer.shop, peer.shop->version(), 0);
    return marks.add_own() && marks.cover(item(0), {0, 1});
  };
  EXPECT_TRUE(covers("\1\0\0\0"s));
  for (const std::string& bad :
       {""s, "\1\0\0"s, "\1\7a"s, "\1\0\0\1short"s, "\2\1b\0\1a\0\0"s, "\xff\xff\xff\x7f"s})
    EXPECT_FALSE(covers(bad));
}

// Two hubs have five items. `writer` may write, but not carry.
class GivenUpByWriter : public testing::Test {
 protected:
  GivenUpByWriter() {
    hub.put(clock, items(0, 5));
    Link(clock, hub, away).run(second);
  }
  void name_writer() {
    ASSERT_TRUE(writer.engine->write_as(phone, clock.now));
    writer.persist();
  }
  void connect(Peer& to) { Border(clock, to, writer, may(Access::write)).run(10 * second); }
  void forge_mark() { writer.put(clock, {loss_mark_leaf({{}, 1})}, std::string_view("\1\0\0\0", 4)); }
  void give_up(const std::string& keyspace = "shop") {
    writer.disk->lose(keyspace, item(2));
    writer.restart();
    name_writer();
    writer.shop = *writer.engine->open_keyspace(keyspace);
    ASSERT_TRUE(writer.engine->scrub(*writer.shop, 100));
    ASSERT_TRUE(writer.engine->give_up_lost_at(*writer.shop, clock.now));
    writer.persist();
  }
  void expect_that_an_erasure_holds() {
    expect_equal(hub, writer);
    hub.remove(clock, {item(3)});
    Peer reader(9);  // The log keeps a change until a peer has it.
    Link(clock, hub, reader).run(second);
    hub.engine->cut_log(*hub.shop, 0, true);
    Link(clock, hub, away).run(10 * second);
    EXPECT_TRUE(away.live(item(3)).empty());
    EXPECT_FALSE(away.live(item(2)).empty());
    expect_equal(hub, away);
  }
  // Lets the hub and the writer use the list of members in the place of "shop".
  void open_members() {
    for (Peer* const peer : {&hub, &writer}) peer->shop = *peer->engine->open_keyspace(members_keyspace);
  }
  void connect_as_hub() {
    Link link(clock, hub, writer);
    link.session(0).limit_peer({{{"shop", Access::write}}, phone, true});
    link.run(10 * second);
  }

  static constexpr milliseconds second{1'000};
  TestClock clock;
  Peer hub{1};
  Peer away{2};
  Peer writer{3, {.change_bytes_max = 1'024}, true};
};

TEST_F(GivenUpByWriter, BringsNoErasedKeyBack) {
  name_writer();
  connect(hub);
  give_up();
  connect(hub);
  expect_that_an_erasure_holds();
}

TEST_F(GivenUpByWriter, NorDoesAForgedMark) {
  name_writer();
  forge_mark();
  connect(hub);
  expect_that_an_erasure_holds();
}

TEST_F(GivenUpByWriter, NorAMarkThatComesBeforeItsDependency) {
  Peer third(4);
  third.put(clock, {item(7)});
  name_writer();
  connect(third);
  forge_mark();
  connect(hub);
  Link(clock, hub, third).run(second);
  connect(hub);
  expect_that_an_erasure_holds();
}

TEST_F(GivenUpByWriter, NorAMarkInAnOwnPass) {
  for (const std::string& own : items(10, 20)) writer.put(clock, {own}, std::string(200, 'x'));
  forge_mark();
  writer.persist();
  name_writer();
  connect(hub);
  EXPECT_EQ(hub.engine->metrics().passes_merged, 1U);
  expect_that_an_erasure_holds();
}

TEST_F(GivenUpByWriter, StaysAtAHubThatAdoptsTheWriter) {
  away.put(clock, {item(7)});
  name_writer();
  connect(away);
  give_up();
  writer.engine->cut_log(*writer.shop, 0, true);
  Border link(clock, hub, writer, may(Access::write));
  link.run(second);
  link.session(0).adopt("shop", clock.now);
  link.run(10 * second);
  EXPECT_EQ(link.session(0).metrics().full_passes_in, 1U);
  EXPECT_FALSE(hub.live(item(7)).empty());
  EXPECT_FALSE(hub.live(item(2)).empty());
}

TEST_F(GivenUpByWriter, LeavesALimitedHubInSyncWithTheMembers) {
  name_writer();
  open_members();
  hub.put(clock, items(0, 5));
  forge_mark();  // A hub that doesn't know its limits yet writes a mark.
  connect_as_hub();
  expect_equal(hub, writer);
  const Version before = hub.version();
  give_up(std::string(members_keyspace));
  connect_as_hub();
  expect_equal(hub, writer);
  EXPECT_EQ(hub.version(), before);
  EXPECT_EQ(hub.content().size(), 5U);
}

}  // namespace
}  // namespace syncline::slices
