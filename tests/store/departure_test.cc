// The work of a departure grows in proportion to the keyspaces.
#include "store/health/departure.h"

#include <string>

#include "store/health/health_admin.h"
#include "tests/store/harness.h"

namespace syncline {
namespace {

class DepartureWork : public ::testing::TestWithParam<Departure::Kind> {
 protected:
  static constexpr std::size_t tenants = 300;

  DepartureWork() {
    for (Replica* const each : {&leaver, &heir}) each->declare_hub();
    for (std::size_t i = 0; i < tenants; ++i)
      must(leaver.keyspace("tenant/" + std::to_string(i)).update([](Update& tx) {
        tx.counter("use").add(1);
      }));
  }

  // Looks after each frame of the heir, as a wait does. Returns the number of round trips.
  int await(Departure& departure, Wire& wire) {
    int trips = 0;
    for (bool waits = HealthAdmin(leaver).look(departure); waits && trips < 1'000; ++trips) {
      must(wire.from_a().carry());
      while (waits && must(wire.from_b().carry(1)) > 0) waits = HealthAdmin(leaver).look(departure);
      clock.advance(10ms);
      wire.run();
    }
    must(HealthAdmin(leaver).prove(departure, 0ms));
    HealthAdmin(leaver).end(departure, true);
    return trips;
  }

  TestClock clock;
  Replica leaver = open_replica(clock, 1);
  Replica heir = open_replica(clock, 2, {.hold = {""}});
};
INSTANTIATE_TEST_SUITE_P(Kinds, DepartureWork,
                         ::testing::Values(Departure::Kind::leave, Departure::Kind::question));

TEST_P(DepartureWork, IsLinearIfTheHeirHasAll) {
  Wire wire(clock, leaver, heir);
  ASSERT_TRUE(wire.sync());
  Departure departure({.kind = GetParam()});
  EXPECT_LE(await(departure, wire), 3);
  EXPECT_GE(departure.judgements(), tenants);
  EXPECT_LE(departure.judgements(), 12 * tenants);
}

TEST_P(DepartureWork, IsLinearAndTakesFewRoundTripsIfTheHeirHasNothingYet) {
  Wire wire(clock, leaver, heir);
  must(wire.exchange());
  Departure departure({.kind = GetParam()});
  EXPECT_LE(await(departure, wire), 20);
  EXPECT_LE(departure.judgements(), 40 * tenants);
}

}  // namespace
}  // namespace syncline
