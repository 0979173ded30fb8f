#include "net/peers/balancers.h"

#include <gtest/gtest.h>

#include <string>

namespace syncline {
namespace {

using namespace std::chrono_literals;

class JoinedDetour : public ::testing::Test {
 protected:
  // A dial of the joined address reaches the hub with this store, which also has an address of its own.
  void reach(std::uint8_t store, std::chrono::milliseconds now) {
    const NodeId node{store};
    balancers.handle_answer(address, address, node, now);
    balancers.handle_address(node, "10.0.0." + std::to_string(store) + ":7946");
  }

  const std::string address = "10.9.9.9:7946";
  Balancers balancers{{.first = 100ms, .looking = 1s, .alone = 3s, .usual = 30s}};
};

TEST_F(JoinedDetour, IsDialledAgainUntilItHasOftenLedToOneHub) {
  for (int answers = 0; answers < Balancers::first_tries; ++answers) {
    reach(1, 0s);
    EXPECT_EQ(balancers.due(address, Balancers::Need::usual), 30s) << answers;
  }
  reach(1, 0s);
  EXPECT_EQ(balancers.due(address, Balancers::Need::usual), std::nullopt);
}

TEST_F(JoinedDetour, ThatLeadsToSeveralHubsIsDialledByNeed) {
  reach(1, 0s);
  for (int answers = 0; answers < 2 * Balancers::first_tries; ++answers) reach(2, 10s);
  EXPECT_EQ(balancers.due(address, Balancers::Need::looking), 11s);
  EXPECT_EQ(balancers.due(address, Balancers::Need::alone), 13s);
  EXPECT_EQ(balancers.due(address, Balancers::Need::usual), 40s);
}

}  // namespace
}  // namespace syncline
