// Draws the stories of fleet.h.
//
// No expression draws twice, because compilers evaluate arguments in different orders.
#include <fmt/core.h>

#include "tests/net/lives/fleet.h"
#include "tests/support/random.h"

namespace syncline::lives {
namespace {

class FleetAuthor {
 public:
  explicit FleetAuthor(std::uint64_t seed) : random_(seed ^ 0xf1ee'7000U) { add("set seed {}", seed); }

  Story write() {
    using Subject = void (FleetAuthor::*)();
    const std::vector<Subject> subjects = {
        &FleetAuthor::end_relays,  &FleetAuthor::end_relays,    &FleetAuthor::end_followers,
        &FleetAuthor::partition,   &FleetAuthor::partition,     &FleetAuthor::cut_some,
        &FleetAuthor::freeze_some, &FleetAuthor::share_a_clock, &FleetAuthor::share_a_clock,
        &FleetAuthor::deploy,      &FleetAuthor::scale,         &FleetAuthor::use};
    open();
    for (std::size_t left = 1 + random_.below(3); left > 0; --left) {
      (this->*pick(subjects))();
      add("followers {} write", 1 + random_.below(2));
      add("wait {}", pick<const char*>({"1s", "3s", "13s", "32s"}));
    }
    add("calm; wait 50s; check-nodes; check-shape; check-pushes; check-presence; check-expiry");
    if (random_.chance(1, 4)) add("check-confirm-by-all");
    if (!has_lasting_ && random_.chance(1, 4)) add("relays {} freeze; check-hand-over", all);
    return parse_story(text_);
  }

 private:
  static constexpr std::size_t all = 99;

  void open() {
    const std::size_t lasting = pick<std::size_t>({0, 0, 0, 0, 1, 2, 3});
    has_lasting_ = lasting > 0;
    add("set expiry on; set profile {}", lasting > 0 ? "lasting-hubs" : "instances");
    add("set delay {}", pick<const char*>({"1ms", "1ms", "10ms", "80ms"}));
    if (random_.chance(1, 2)) add("set records 8");
    if (random_.chance(1, 4)) add("set writes steady");
    add("start a {}", lasting > 0 ? "lasting" : "ephemeral");
    if (lasting > 1) add("start b lasting");
    if (lasting > 2) add("start c lasting");
    add("wait 100ms; bootstrap a");
    // The first instances are then of a release without relays.
    if (random_.chance(1, 8)) add("outsiders on; grow 3; outsiders off");
    if (random_.chance(1, 3)) add("grow 10; settle; wait 11s");
    // The rules change at 13 and 17 instances, and the time of a life grows with the square of its size.
    size_ = 13 + random_.below(random_.chance(1, 16) ? 28 : 6);
    add("grow {}; settle; wait 4s", size_);
    if (lasting > 0 && random_.chance(1, 2)) add("members a");
    if (lasting > 0 && random_.chance(1, 3)) add("voters a");
    if (random_.chance(1, 4)) add("start z device; await z");
    add("revoke a; log-in a; followers 1 write; followers 2 tag; wait 2s");
  }

  void end_relays() {
    const std::size_t count = pick<std::size_t>({1, all, all});
    add("relays {} {}", count, pick<const char*>({"kill", "kill", "lose", "stop"}));
    add("wait {}", pick<const char*>({"100ms", "3s", "13s"}));
    if (random_.chance(2, 3)) add("grow {}", size_);
  }

  void end_followers() {
    const std::size_t count = 1 + random_.below(size_ * 2 / 3);
    add("followers {} {}", count, pick<const char*>({"kill", "lose"}));
    add("wait {}; grow {}", pick<const char*>({"100ms", "3s", "13s"}), size_);
  }

  void partition() {
    add("followers {} isolate", 1 + random_.below(size_ - 3));
    add("relays {} isolate", pick<std::size_t>({0, 1, all}));
    add("followers 1 write; wait {}", pick<const char*>({"6s", "32s", "45s"}));
    if (random_.chance(1, 3)) add("grow {}; wait 3s", ++size_);
    add("heal");
  }

  void cut_some() {
    if (random_.chance(2, 3)) add("cut-relays {}", pick<std::size_t>({1, all}));
    if (random_.chance(2, 3)) add("cut-followers {}", 1 + random_.below(size_));
    add("wait 32s; followers 2 write; relays 2 write");
    if (random_.chance(1, 2)) add("wait 3s; heal");
  }

  void freeze_some() {
    const char* const who = pick<const char*>({"relays", "relays", "followers"});
    add("{} {} freeze; wait 32s", who, pick<std::size_t>({1, 1, 3}));
  }

  // The relays and a few followers are a minority with one wrong clock.
  void share_a_clock() {
    const std::size_t followers = random_.below(4);
    const std::size_t relays = pick<std::size_t>({1, 2, 2, 3});
    const bool isolates = random_.chance(2, 3);
    for (const char* const step : {"isolate", "clock 1h"})
      if (isolates || step[0] == 'c') add("followers {1} {0}; relays {2} {0}", step, followers, relays);
    add("wait 45s; heal");
  }

  void deploy() { add("replace-all {}", 1 + size_ / pick<std::size_t>({2, 4, 8})); }

  void scale() {
    const std::size_t smaller = 2 + random_.below(size_ - 2);
    add("shrink {} stop; wait {}", smaller, pick<const char*>({"1s", "13s", "45s"}));
    if (random_.chance(2, 3)) add("grow {}; settle", size_);
  }

  void use() {
    add("followers 2 confirm-hubs {}", 1 + random_.below(4));
    add("followers 2 write; followers 2 sync; followers 3 tag; relays 1 tag; followers 1 attach");
    add("followers 3 count; relays 1 count");
  }

  template <class... Words>
  void add(fmt::format_string<Words...> steps, Words&&... words) {
    text_ += fmt::format(steps, std::forward<Words>(words)...) + "; ";
  }
  template <class T>
  T pick(const std::vector<T>& choices) {
    return choices[random_.below(choices.size())];
  }

  Random random_;
  std::string text_;
  std::size_t size_ = 0;
  bool has_lasting_ = false;
};

}  // namespace

Story make_fleet_story(std::uint64_t seed) { return FleetAuthor(seed).write(); }

}  // namespace syncline::lives
