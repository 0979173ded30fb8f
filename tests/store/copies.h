// Makes a replica change its data in a way that versions don't show.
#pragma once

#include "tests/store/harness.h"

namespace syncline {

// Lets a copy of the replica's machine set `key` in "shop" under the replica's id, and tell a hub. Then the
// replica meets that hub. It must have been opened with `seed`, and have made one change, offline.
inline void meet_copy_that_wrote(TestClock& clock, Replica& replica, std::uint64_t seed,
                                 std::string_view key) {
  Replica copy = open_replica(clock, seed), hub = open_replica(clock, seed + 100);
  hub.keyspace("shop");
  must(copy.keyspace("shop").update([&](Update& tx) { tx.reg(key).set(0); }));
  ASSERT_EQ(copy.keyspace("shop").version(), replica.keyspace("shop").version());
  ASSERT_TRUE(Wire(clock, copy, hub).sync());
  // The first link ends when the replica moves its change to a fresh id.
  EXPECT_FALSE(Wire(clock, replica, hub).sync());
  ASSERT_TRUE(Wire(clock, replica, hub).sync());
}

}  // namespace syncline
