// Fuzzes files with traces, which people write by hand.
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <string_view>

#include "demos/gossip/trace.h"
#include "tests/fuzz/target.h"

namespace gossip {
namespace {

bool parse(std::string_view text) {
  const auto plan = parse_trace(text, "trace", std::nullopt);
  if (!plan) {
    EXPECT_TRUE(plan.error().detail.starts_with("trace:")) << plan.error().detail;
    return false;
  }
  EXPECT_FALSE(plan->changes.empty());
  for (std::size_t at = 0; at < plan->changes.size(); ++at) {
    EXPECT_LT(plan->changes[at].peer, plan->peers);
    for (const std::size_t before : plan->changes[at].after) EXPECT_LT(before, at);
  }
  return true;
}

// Returns some lines of the trace that comes with the program.
std::string some_lines(syncline::sim::Rng& rng) {
  static const std::string trace = sample_trace();
  const std::size_t begin = trace.find('\n', static_cast<std::size_t>(rng.below(trace.size() / 2))) + 1;
  return trace.substr(begin, trace.find('\n', begin + static_cast<std::size_t>(rng.below(1'000))) - begin);
}

const syncline::fuzz::AddTargets trace_added({{.name = "trace", .run = parse, .seed = some_lines}});

}  // namespace
}  // namespace gossip
