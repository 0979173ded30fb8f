// Which devices a call of Node::adopt() covers, and for how long.
#include "net/peers/adoptions.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

namespace syncline {
namespace {

using namespace std::chrono_literals;

LinkPeer device_named(std::string name, std::uint8_t store, std::uint8_t run = 0) {
  LinkPeer peer;
  peer.node = NodeId{store};
  peer.node->back() = run;
  peer.proof = Proof{.name = std::move(name), .is_hub = false};
  return peer;
}

const std::vector<std::string> only_shop = {"shop"}, no_keyspace;

TEST(Adoptions, CoverMatchingNamesUntilTheirTimeIsOver_R_SEC_3) {
  Adoptions adoptions;
  adoptions.add("till/*", "shop", 60s);
  EXPECT_EQ(adoptions.keyspaces_of(device_named("till/1", 1), 59s), only_shop);
  EXPECT_EQ(adoptions.keyspaces_of(device_named("phone/1", 2), 59s), no_keyspace);
  EXPECT_EQ(adoptions.keyspaces_of(device_named("till/1", 1), 60s), no_keyspace);
}

TEST(Adoptions, CoverEachStoreOnceForEachCall_R_SEC_3) {
  Adoptions adoptions;
  adoptions.add("till", "shop", 60s);
  adoptions.handle_adopted(device_named("till", 1), "shop");
  EXPECT_EQ(adoptions.keyspaces_of(device_named("till", 1, 7), 0s), no_keyspace) << "after its restart";
  EXPECT_EQ(adoptions.keyspaces_of(device_named("till", 2), 0s), only_shop) << "another store of that name";
  adoptions.add("till", "shop", 60s);
  EXPECT_EQ(adoptions.keyspaces_of(device_named("till", 1), 0s), only_shop);
}

TEST(Adoptions, APatternCoversEachListedKeyspaceOnce) {
  Adoptions adoptions;
  adoptions.add("till", "s*", 60s);
  adoptions.handle_adopted(device_named("till", 1), "stock");
  const std::vector<std::string> listed = {"menu", "shop", "stock", "syncline.members"};
  EXPECT_EQ(adoptions.keyspaces_of(device_named("till", 1), 0s, listed), only_shop);
  EXPECT_FALSE(adoptions.has_pattern_for(device_named("till", 1), 60s));
}

TEST(Adoptions, EndAfterTooManyDevices) {
  Adoptions adoptions;
  adoptions.add("*", "shop", 60s);
  for (std::size_t i = 0; i < Adoptions::devices_max; ++i)
    adoptions.handle_adopted(device_named(std::to_string(i), 1), "shop");
  EXPECT_EQ(adoptions.keyspaces_of(device_named("one more", 1), 0s), no_keyspace);
}

}  // namespace
}  // namespace syncline
