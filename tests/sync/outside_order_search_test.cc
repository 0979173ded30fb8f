// Searches for two orders, a request that takes effect twice, and an acknowledged change that is lost, where
// a server keeps the order.
#include <gtest/gtest.h>

#include <random>
#include <string>

#include "sync/state/digest.h"
#include "tests/support/scale.h"
#include "tests/sync/outside_order_world.h"
#include "tests/sync/state_search.h"

namespace syncline::outside_order_search {
namespace {

using World = OutsideOrderWorld;

class AllSchedules : public StateSearch<World> {
 private:
  void expand(const World& world) override {
    const auto offer_after = [&](std::uint32_t step, auto&& change) {
      World next = world;
      change(next);
      offer(next, step);
    };
    for (std::uint32_t at = 0; at < world.size(); ++at) {
      const std::uint32_t step = at * 100;
      if (world.is_asking(at)) {
        offer_after(step, [&](World& next) { next.ask(at, World::Path::complete); });
        offer_after(step + 1, [&](World& next) { next.ask(at, World::Path::answer_lost); });
        offer_after(step + 2, [&](World& next) { next.ask(at, World::Path::late); });
      } else {
        offer_after(step + 3, [&](World& next) { next.call(at); });
      }
      offer_after(step + 4, [&](World& next) { next.write(at); });
      offer_after(step + 5, [&](World& next) { next.crash(at); });
      offer_after(step + 6, [&](World& next) { next.restore(at, 0); });
      for (std::uint32_t from = 0; from < world.size(); ++from)
        offer_after(step + 10 + from, [&](World& next) { next.sync(at, from); });
    }
    if (world.has_late()) offer_after(1'000, [&](World& next) { next.arrive_late(); });
    offer_after(1'001, [&](World& next) { next.remove_oldest(); });
  }
  bool is_bad(const World& world) const override { return world.is_broken(); }
  Hash128 hash(const World& world) const override {
    const std::string key = world.key();
    return {hash_bytes(key, 1), hash_bytes(key, 2)};
  }
  std::string describe(std::uint32_t step) const override { return std::to_string(step); }
};

TEST(OutsideOrder, NoShortScheduleBreaksIt_R_ORD_1) {
  for (const std::size_t count : {std::size_t{2}, std::size_t{3}}) {
    const SearchOutcome outcome = AllSchedules().run(World(count), depth(7, 10, 12) - (count == 3 ? 2 : 0));
    EXPECT_GT(outcome.states, 1'000U);
    EXPECT_TRUE(outcome.violation.empty()) << testing::PrintToString(outcome.violation);
  }
}

TEST(OutsideOrder, NoLongScheduleBreaksIt_R_ORD_1) {
  std::size_t acknowledged = 0;
  const std::uint64_t walks = scaled(200'000);
  for (std::uint64_t seed = 1; seed <= walks; ++seed) {
    std::mt19937_64 rng(seed);
    World world(3);
    for (int i = 0; i < 60; ++i) {
      const std::size_t at = rng() % 3;
      switch (rng() % 12) {
        case 0:
          world.crash(at);
          break;
        case 1:
          if (rng() % 4 == 0) world.restore(at, rng() % 8);
          break;
        case 2:
          world.remove_oldest();
          break;
        case 3:
          if (world.has_late()) world.arrive_late();
          break;
        case 4:
          world.write(at);
          break;
        case 5:
        case 6:
          world.sync(at, rng() % 3);
          break;
        default:
          world.call(at);
          if (world.is_asking(at)) world.ask(at, static_cast<World::Path>(rng() % 3));
      }
      ASSERT_FALSE(world.is_broken()) << "seed " << seed;
    }
    acknowledged += world.acknowledged();
  }
  EXPECT_GT(acknowledged, walks) << "the walks decide too little to find anything";
}

}  // namespace
}  // namespace syncline::outside_order_search
