// Tests an app's own invariants under faults, with the installed test kit. A shop writes an order and its
// place in the queue in one change.
#include <syncline/sim.h>

#include <cstdint>
#include <cstdio>
#include <string>

namespace sim = syncline::sim;

// Returns an error if a replica has more orders than places, or fewer. They are written together, so that
// must not happen.
std::string orders_have_places(std::uint32_t, syncline::Replica& replica) {
  const auto shop = replica.keyspace("shop");
  const auto orders = shop.set("orders").size();
  const auto places = shop.counter("places").total();
  if (!orders || !places || static_cast<std::int64_t>(*orders) == *places) return {};
  return std::to_string(*orders) + " orders have " + std::to_string(*places) + " places";
}

// Writes orders until the run is over. Returns whether the invariant held. It must hold if, and only if,
// order and place are written in one change.
bool survives(std::uint64_t seed, bool in_one_change) {
  sim::WorldOptions options;
  options.seed = seed;
  options.session.push_bytes = 1;  // Each change is sent alone, so that the state between two changes is
                                   // visible.
  sim::World world(options);
  world.check(orders_have_places);
  std::uint64_t ordered = 0;
  world.play(200, [&](std::uint32_t, syncline::Replica& replica, sim::Rng&) {
    auto shop = replica.keyspace("shop");
    const std::string order = "order " + std::to_string(ordered);
    const auto written = shop.update([&](syncline::Update& tx) {
      tx.set("orders").insert(order);
      if (in_one_change) tx.counter("places").add(1);
    });
    if (!written) return;  // The disk was full or failed, and nothing was written.
    ++ordered;
    if (!in_one_change) (void)shop.update([](syncline::Update& tx) { tx.counter("places").add(1); });
  });
  const bool held = world.heal();
  if (held != in_one_change) std::puts(world.describe().c_str());
  return held;
}

int main() {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    if (!survives(seed, true)) return 1;
    if (survives(seed, false)) return 1;  // The check must also notice a broken invariant.
  }
  std::puts("5 seeds: every order has its place; written in two changes, none holds");
  return 0;
}
