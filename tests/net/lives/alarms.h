// The moves and checks about two warnings of hubs: one that must come, and one that must not.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "tests/net/lives/oracle.h"
#include "tests/net/lives/story.h"

namespace syncline::lives {

// Adds a slow clock, or a freeze after kills, to about half of the stories.
void add_alarms(Story& story, std::uint64_t seed);

class Alarms {
 public:
  // A hub must have erased a key or warned after this time. It covers the grace and five minutes.
  static constexpr std::chrono::seconds expiry_time = Site::forget_after + std::chrono::seconds(330);

  Alarms(Site& site, Oracle& oracle) : site_(site), oracle_(oracle) {}

  // Writes a key that is over at once, by the right time.
  void write_brief_key(Host& host);
  // Notes that the operator or the world has changed something.
  void handle_change() { changed_at_ = site_.world().age(); }
  // Call it after each step.
  void check();

 private:
  // The hubs that a hub counts for its majority.
  struct Counted {
    std::set<std::string> now{};
    // They have ended, and it has stopped counting them. The value is that of rests_on_names() then.
    std::map<std::string, bool> dead{};
  };

  void check_counted(Host& hub);
  bool rests_on_names(Host& hub, const Host& ended);
  bool may_be_listed(const Host& hub, const Host& ended);
  void check_erased(Host& hub);

  Site& site_;
  Oracle& oracle_;
  std::map<const virt::Process*, Counted> counted_;  // By the runs of the hubs.
  std::map<std::string, const Host*> hosts_;         // By the stores that they have had.
  Micros changed_at_{0};
};

}  // namespace syncline::lives
