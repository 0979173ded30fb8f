// Fuzzes the files that say what devices may do.
#include <gtest/gtest.h>

#include <array>
#include <string>
#include <string_view>

#include "net/policy.h"
#include "tests/fuzz/target.h"

namespace syncline::fuzz {
namespace {

constexpr std::array<std::string_view, 5> peer_names = {"phone/ada", "phone/*", "*", "hub-1", "user:ada"};
constexpr std::array<std::string_view, 5> keyspaces = {"orders", "orders/2026", "orders*", "menu",
                                                       "o/{a.b}/{user}"};
constexpr std::array<std::string_view, 4> accesses = {"none", "read", "write", "carry"};

bool read(std::string_view text) {
  const auto policy = Policy::parse(text);
  if (!policy) return false;
  const auto two = [](std::string_view claim) { return std::vector<std::string>{"*", std::string(claim)}; };
  EXPECT_TRUE(policy->rules_with_claims(two, {}, "user:ada", false, {}).is_limited());
  for (const std::string_view name : peer_names) {
    for (const std::string_view keyspace : keyspaces) {
      for (const bool is_hub : {false, true})
        EXPECT_EQ(policy->rules_for(name, is_hub, {}).of(keyspace),
                  policy->check(name, is_hub, keyspace).access);
    }
  }
  return true;
}

std::string some_policy(sim::Rng& rng) {
  std::string text = "# name keyspaces access\n";
  for (std::uint64_t left = rng.below(6); left > 0; --left) {
    std::string longer = text;
    for (const auto& words : {peer_names, keyspaces}) longer += std::string(rng.pick(words)) + " ";
    longer += rng.pick(accesses);
    if (Policy::parse(longer)) text = longer + "\n";
  }
  return text;
}

const AddTargets policy_added({{.name = "policy", .run = read, .seed = some_policy}});

}  // namespace
}  // namespace syncline::fuzz
