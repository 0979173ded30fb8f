// A replica gives up a leaf that only one peer still has. No pass may remove it there.
#include <gtest/gtest.h>

#include <array>
#include <string>

#include "sync/parts/spare_ids.h"
#include "sync/pass/loss_marks.h"
#include "tests/support/scale.h"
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
  using namespace std::string_literals;
  const Content content = GivenUpWorld(Loss::leaf, false, 5).content();
  const auto& [key, live] = *content.rbegin();
  const std::string writer(content.begin()->second.at(0).dot.actor.view());
  ASSERT_TRUE(key.starts_with(loss_marks_prefix));
  EXPECT_EQ(key, leaf_key("syncline.lost", Type{127}, std::string(live.at(0).dot.actor.view()) + "\1"));
  EXPECT_EQ(live.at(0).payload.bytes,
            "\1\12k\0\1\3"s
            "101\0\1\0\11k\0\1\3"s
            "103\0\1\1"s +
                writer + "\5");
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

}  // namespace
}  // namespace syncline::slices
