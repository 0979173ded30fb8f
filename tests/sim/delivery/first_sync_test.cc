// "Ready?" in all small clusters: each hub is new, old, or old and down, and each pair is linked or not.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>

#include "store/health/health_admin.h"
#include "tests/sim/delivery/background.h"

namespace syncline::sim {
namespace {

enum class Age : std::uint8_t { fresh, old, down };

class Beginning {
 public:
  using Host = Fleet::Host;

  // Bit 4a + b of `links` says that the hubs a < b are linked, and so name each other as seeds.
  Beginning(std::vector<Age> ages, unsigned links, Micros delay)
      : ages_(std::move(ages)),
        links_(links),
        fleet_({.hubs = hubs(), .delay = delay, .links_hubs = [this](Host a, Host b) {
                  return are_linked(a, b);
                }}) {
    for (Host hub = 0; hub < hubs(); ++hub) {
      // New hubs write, too. That must not make them look old.
      write(hub, ages_[hub] == Age::fresh ? "default" : "route");
      HealthAdmin(fleet_.replica(hub)).begin_transport({}, surroundings_of(hub), ages_[hub] == Age::fresh);
    }
    for (Host hub = 0; hub < hubs(); ++hub)
      if (ages_[hub] == Age::down) fleet_.set_online(hub, false);
  }

  // Returns what goes wrong, or an empty text.
  std::string run() {
    while (fleet_.now() < 10 * second) {
      fleet_.run_for(250 * millisecond);
      bool are_all_ready = true;
      for (Host hub = 0; hub < hubs(); ++hub) {
        HealthAdmin(fleet_.replica(hub)).set_surroundings({}, surroundings_of(hub));
        write(hub, "request");
        are_all_ready = are_all_ready && is_ready(hub);
        if (!is_ready(hub) || has_routes(hub)) continue;
        if (reaches(hub, Age::old)) return name_of(hub) + " is ready without the data of a running hub";
        if (reaches(hub, Age::down)) return name_of(hub) + " hasn't waited for a seed";
      }
      if (are_all_ready) return fleet_.finding();
    }
    for (Host hub = 0; hub < hubs(); ++hub)
      if (!is_ready(hub) && (reaches(hub, Age::old) || !reaches(hub, Age::down)))
        return name_of(hub) + " never gets ready";
    return fleet_.finding();
  }
  bool is_ready(Host hub) { return fleet_.replica(hub).check_ready().has_value(); }

 private:
  Host hubs() const { return static_cast<Host>(ages_.size()); }
  static std::string name_of(Host hub) { return "hub-" + std::to_string(hub); }
  bool are_linked(Host a, Host b) const {
    return ((links_ >> (4 * std::min(a, b) + std::max(a, b))) & 1U) != 0;
  }
  void write(Host hub, const char* key) {
    ASSERT_TRUE(fleet_.replica(hub).keyspace("shop").update([&](Update& tx) { tx.counter(key).add(1); }));
  }
  bool has_routes(Host hub) {
    return fleet_.replica(hub).keyspace("shop").counter("route").total().value() > 0;
  }
  // Returns whether links between running hubs lead to one of this age.
  bool reaches(Host hub, Age age, unsigned seen = 0) const {
    if (ages_[hub] == age) return true;
    for (Host next = 0; next < hubs() && ages_[hub] != Age::down; ++next)
      if (are_linked(hub, next) && ((seen >> next) & 1U) == 0 && reaches(next, age, seen | (1U << hub)))
        return true;
    return false;
  }
  Surroundings surroundings_of(Host hub) {
    Surroundings around{.is_seed = true};
    for (Host other = 0; other < hubs(); ++other)
      if (are_linked(hub, other) && !fleet_.was_greeted(hub, other))
        around.unanswered.push_back(name_of(other));
    return around;
  }

  const std::vector<Age> ages_;
  const unsigned links_;
  Fleet fleet_;
};

constexpr unsigned link_of(unsigned a, unsigned b) { return 1U << (4 * a + b); }

TEST(FirstSync, NoHubOfThreeIsReadyEarlyOrNever) {
  constexpr std::array ages{Age::fresh, Age::old, Age::down};
  for (unsigned bits = 1; bits < 8; ++bits) {
    const unsigned links =
        ((bits & 1U) * link_of(0, 1)) | ((bits >> 1 & 1U) * link_of(0, 2)) | ((bits >> 2) * link_of(1, 2));
    for (const Age second_age : ages)
      for (const Age third_age : ages)
        for (const Micros delay : {Micros{0}, Background::delay})
          EXPECT_EQ(Beginning({Age::fresh, second_age, third_age}, links, delay).run(), "")
              << "links " << bits << ", ages " << static_cast<int>(second_age) << static_cast<int>(third_age);
  }
}

TEST(FirstSync, AChainOfNewHubsWaitsForItsFarEnd) {
  constexpr unsigned chain = link_of(0, 1) | link_of(1, 2) | link_of(2, 3);
  for (const Age last : {Age::fresh, Age::old, Age::down})
    EXPECT_EQ(Beginning({Age::fresh, Age::fresh, Age::fresh, last}, chain, Background::delay).run(), "");
}

TEST(FirstSync, NewSeedsNeverGoOnWithoutASilentOne) {
  constexpr unsigned all = link_of(0, 1) | link_of(0, 2) | link_of(1, 2);
  Beginning two({Age::fresh, Age::fresh, Age::down}, all, Background::delay);
  EXPECT_EQ(two.run(), "");
  EXPECT_FALSE(two.is_ready(0) || two.is_ready(1));
  Beginning one({Age::fresh, Age::down, Age::down}, all, Background::delay);
  EXPECT_EQ(one.run(), "");
  EXPECT_FALSE(one.is_ready(0));
}

TEST(FirstSync, ReadersThatCameEarlyHearWhatTheHubLacksOnceItHasBegun) {
  Fleet fleet({});
  ASSERT_TRUE(fleet.replica(0).keyspace("shop").update([](Update& tx) { tx.counter("apples").add(1); }));
  const auto add_reader = [&] {
    const Fleet::Host reader = fleet.add_device();
    fleet.set_access(reader, Access::read);
    fleet.replica(reader).keyspace("shop");
    EXPECT_TRUE(fleet.set_online(reader, true));
    fleet.run_for(5 * second);
    return reader;
  };
  const Fleet::Host with_copy = add_reader();
  fleet.restart(0, SmallDisk());
  const HealthAdmin hub(fleet.replica(0));
  hub.begin_transport({}, {.bootstrap_after = std::chrono::milliseconds::max()}, true);
  const Fleet::Host newcomer = add_reader();
  EXPECT_FALSE(fleet.replica(newcomer).keyspace("shop").delivery().loaded);

  ASSERT_TRUE(hub.bootstrap().value());
  fleet.run_for(5 * second);
  EXPECT_TRUE(fleet.replica(newcomer).keyspace("shop").delivery().loaded);
  EXPECT_EQ(fleet.replica(with_copy).keyspace("shop").delivery().obstacle, Obstacle::hub_lost_data);
  EXPECT_FALSE(fleet.replica(with_copy).summary().safe);
}

}  // namespace
}  // namespace syncline::sim
