// A store loses all leaves of a range, and doesn't know their keys.
#include <gtest/gtest.h>

#include "tests/support/scale.h"
#include "tests/sync/slices.h"

namespace syncline::slices {
namespace {

// Loses the items 1 to 5, as a store does: it keeps nothing of them.
void lose_range(Peer& peer, bool names_only_one = false) {
  for (const std::string& key : items(1, 6)) peer.disk->lose("shop", key);
  EXPECT_TRUE(names_only_one ? peer.engine->distrust(*peer.shop, item(3))
                             : peer.engine->distrust_range(*peer.shop, item(3), item(1), item(6)));
}

// The taker stands between two peers that never meet. At the end, each dot must be live everywhere unless a
// writer saw and replaced it.
class RangeWorld : private Slices {
 public:
  static constexpr std::size_t steps = 9;

  RangeWorld(bool merges_in_slices, bool names_only_one)
      : Slices(merges_in_slices ? 1 : 1 << 20, 1'000), names_only_one_(names_only_one) {
    for (const std::size_t number : {0U, 2U, 3U, 6U}) edit(giver, Write::put, number);
    meet(giver), meet(other);
  }
  void lose() { lose_range(taker, names_only_one_); }
  void take(std::size_t step) {
    const std::array peers{&giver, &other, &taker};
    if (step < 3) return edit(*peers[step], Write::put, std::array<std::size_t, 3>{4, 2, 1}[step]);
    if (step < 6) return edit(*peers[step - 3], Write::remove, std::array<std::size_t, 3>{2, 4, 3}[step - 3]);
    step < 8 ? meet(*peers[step - 6]) : edit(taker, Write::put, 6);
  }
  bool ends_right() {
    for (int round = 0; round < 3; ++round) meet(giver), meet(other);
    if (!taker.engine->lost_leaves(*taker.shop).empty()) return false;
    tidy_up();
    const std::array peers{&giver, &other, &taker};
    return std::all_of(peers.begin(), peers.end(), [this](const Peer* peer) {
      std::set<Dot> found;
      for (const auto& [key, dots] : State(*peer).dots) found.insert(dots.begin(), dots.end());
      return found == live_ && peer->engine->metrics().divergence_detected == 0 &&
             peer->engine->digests(*peer->shop) == peer->engine->recompute_digests(*peer->shop);
    });
  }

 private:
  // The taker's edits wait for the next meeting before they reach its disk.
  void edit(Peer& peer, Write what, std::size_t number) {
    const auto found = peer.engine->find(*peer.shop, item(number));
    if (!found || (what == Write::remove && !*found)) return;
    peer.engine->for_each_live(*peer.shop, found->value_or(""),
                               [this](const LiveDotView& each) { live_.erase(each.dot); });
    what == Write::put ? void(live_.insert(peer.put(clock, {item(number)})))
                       : void(peer.remove(clock, {item(number)}));
  }
  void meet(Peer& peer) { Link(clock, peer, taker, options).run(milliseconds(1'500)); }

  bool names_only_one_;
  std::set<Dot> live_;
};

// Takes all sequences of so many steps, with the loss at each place. Returns the first one that ends wrong.
std::string search_lost_ranges(std::size_t depth, bool merges_in_slices, bool names_only_one) {
  std::size_t sequences = depth + 1;
  for (std::size_t i = 0; i < depth; ++i) sequences *= RangeWorld::steps;
  for (std::size_t number = 0; number < sequences; ++number) {
    RangeWorld world(merges_in_slices, names_only_one);
    std::string trace;
    for (std::size_t at = 0, rest = number / (depth + 1); at <= depth; ++at, rest /= RangeWorld::steps) {
      if (at == number % (depth + 1)) world.lose(), trace += " loss";
      if (at < depth)
        world.take(rest % RangeWorld::steps), trace += " " + std::to_string(rest % RangeWorld::steps);
    }
    if (!world.ends_right()) return trace;
  }
  return {};
}

TEST(LostRange, IsRepairedAfterAnyShortHistory_R_DUR_6) {
  const std::size_t depth = scaled(100) < 100 ? 2 : 4;
  EXPECT_EQ(search_lost_ranges(depth, false, false), "");
  EXPECT_EQ(search_lost_ranges(depth, true, false), "");
}

TEST(LostRange, TheSearchNoticesAStoreThatNamesOnlyOneLeaf) {
  EXPECT_NE(search_lost_ranges(2, false, true), "");
}

TEST(LostRange, IsRepairedWheneverItComesDuringALargePass) {
  for (int when = 0; when < 30 && !HasFailure(); ++when) {
    SCOPED_TRACE(when);
    Slices world;
    world.giver.put(world.clock, items(0, 8));
    world.sync(world.giver, world.taker);
    world.tidy_up();
    world.giver.put(world.clock, items(2, 9), "later");
    ASSERT_TRUE(world.receive());
    world.run_slices(when);
    for (int slices = 22; slices < when; ++slices) {  // The last slice that moves leaves isn't on disk yet.
      world.taker.persist();
      ASSERT_TRUE(world.taker.engine->tidy());
    }
    lose_range(world.taker);
    world.giver.remove(world.clock, items(3, 5));
    world.run_slices(1'000);

    world.expect_agreement();
  }
}

}  // namespace
}  // namespace syncline::slices
