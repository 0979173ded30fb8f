// A device's active hub doesn't take a keyspace, but its reserve hub does.
#include <gtest/gtest.h>

#include "tests/sim/delivery/fleet.h"

namespace syncline::sim {
namespace {

void expect_quick_way_to_reserve(const EngineOptions& engine) {
  constexpr Fleet::Host active = 0, reserve = 1;
  const auto limit = [](Fleet::Host hub, Fleet::Host, AccessRules& rules) {
    if (hub == active) rules = AccessRules({{"menu", Access::read}}, rules.writer());
  };
  Fleet fleet({.hubs = 2, .engine = engine, .on_login = limit});
  const Fleet::Host device = fleet.add_device();
  Keyspace shop = fleet.replica(device).keyspace("shop");
  fleet.set_online(reserve, false);
  fleet.set_online(device, true);
  Rng rng(1);
  for (int i = 0; i < 40; ++i)
    ASSERT_TRUE(shop.update([&](Update& update) { update.reg(std::to_string(i)).set(noise(rng, 1'000)); }));
  fleet.run_for(3 * second);

  fleet.set_online(reserve, true);
  const auto has_arrived = [&] {
    return fleet.replica(reserve).keyspace("shop").digests() == shop.digests();
  };
  EXPECT_TRUE(fleet.run_until(has_arrived, 10 * second)) << delivery_json(shop.delivery());
}

TEST(ReserveHub, GetsLargePushesWithoutWaitingForTheActiveOne) { expect_quick_way_to_reserve({}); }

TEST(ReserveHub, GetsWorkThatHasLeftTheLog) {
  EngineOptions engine;
  engine.log_bytes_max = engine.log_unsent_bytes_max = 2'048;
  expect_quick_way_to_reserve(engine);
}

}  // namespace
}  // namespace syncline::sim
