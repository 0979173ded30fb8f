#include "tests/stress/watchdog.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <string>

namespace syncline::stress {
namespace {

TEST(Watchdog, NamesTheStalledCallAndShowsTheProgressOfTheLink) {
  using testing::HasSubstr;
  std::promise<std::string> reported;
  Watchdog watchdog(std::chrono::milliseconds(20),
                    [&](const std::string& text) { reported.set_value(text); });
  watchdog.add_activity("read");
  watchdog.add_progress("frames").note(7);

  std::string report;
  watchdog.add_activity("confirm").run([&] { report = reported.get_future().get(); });

  EXPECT_THAT(report, testing::StartsWith("\"confirm\" has stalled for more than 20 ms\n"));
  EXPECT_THAT(report, HasSubstr("  read: 0 done, the longest in 0 ms\n"));
  EXPECT_THAT(report, HasSubstr("  confirm: 0 done, the longest in 0 ms; in a call since "));
  EXPECT_THAT(report, HasSubstr("  frames: 7, unchanged for "));
}

}  // namespace
}  // namespace syncline::stress
