#include "service/cli/test_timers.h"

#include <absl/strings/str_split.h>
#include <fmt/core.h>

#include <chrono>
#include <cstdlib>
#include <map>
#include <string>
#include <vector>

#include "service/data/duration.h"
#include "service/data/refusal.h"

namespace syncline::service {

void shorten_timers(NodeOptions& node) {
  constexpr const char* variable = "SYNCLINE_TEST_TIMERS";
  const char* const set = std::getenv(variable);
  if (set == nullptr) return;

  struct Timer {
    std::chrono::milliseconds* time;
    std::chrono::milliseconds shortest{50};
  };
  std::map<std::string, Timer> unset = {{"backoff-max", {&node.backoff_max, node.backoff_min}},
                                        {"tick", {&node.tick_interval}}};
  const std::vector<std::string> settings = absl::StrSplit(set, ',', absl::SkipEmpty());
  for (const std::string& setting : settings) {
    const std::size_t mark = setting.find('=');
    const auto found = unset.find(setting.substr(0, mark));
    if (found == unset.end() || mark == std::string::npos)
      throw invalid(
          fmt::format("{} can't have \"{}\": write NAME=DURATION, at most once each for backoff-max and tick",
                      variable, setting));
    const Timer timer = found->second;
    const std::string what = fmt::format("{} in {}", found->first, variable);
    const std::string text = setting.substr(mark + 1);
    const std::chrono::milliseconds time = parse_duration(what, text);
    if (time < timer.shortest || time > *timer.time)
      throw invalid(fmt::format("{} takes {}ms to {}ms, not {}", what, timer.shortest.count(),
                                timer.time->count(), text));
    *timer.time = time;
    unset.erase(found);
  }
}

}  // namespace syncline::service
