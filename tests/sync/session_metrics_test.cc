#include <gtest/gtest.h>

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>

#include "sync/reports.h"

namespace syncline {
namespace {

// Treats the struct as an array of counts. So the test includes fields that are added later.
TEST(SessionMetrics, TheSumHasEveryCount) {
  using Counts = std::array<std::uint64_t, sizeof(SessionMetrics) / sizeof(std::uint64_t)>;
  Counts one{};
  Counts other{};
  for (std::size_t i = 0; i < one.size(); ++i) {
    one[i] = i + 1;
    other[i] = 1'000 * (i + 1);
  }
  auto sum = std::bit_cast<SessionMetrics>(one);
  sum += std::bit_cast<SessionMetrics>(other);
  const auto counts = std::bit_cast<Counts>(sum);
  ASSERT_GE(counts.size(), 17U);
  for (std::size_t i = 0; i < counts.size(); ++i) EXPECT_EQ(counts[i], 1'001 * (i + 1)) << "field " << i;
}

}  // namespace
}  // namespace syncline
