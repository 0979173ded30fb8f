// The kept sum of a counter with many writers, while a commit waits for the disk.
#include "tests/store/held_disk.h"

namespace syncline::stored_sums {
namespace {

using StoredSums = HeldDisk;

// Returns the total, after checking that a kept sum gave it, and that all parts add up to it.
std::int64_t kept_total(const Keyspace& keyspace) {
  std::int64_t total = 0;
  must(keyspace.read([&](Reader& reader) {
    EXPECT_TRUE(reader.kept_sum(leaf_prefix(Place("c"), Type::pn_counter)));
    total = reader.counter("c").total();
    counter::Sum all;
    for (const counter::Part& part : counter::scan_parts(reader, Type::pn_counter, Place("c")))
      all.replace({}, counter::Sum::of(part));
    EXPECT_EQ(total, static_cast<std::int64_t>(all.total));
  }));
  return total;
}

TEST_F(StoredSums, ServeReadsDuringACommitAndShowOnlyWhatIsOnDisk) {
  Replica group = open_replica(clock, 1'000);
  for (std::uint64_t i = 0; i < counter::kept_parts_min; ++i) {
    Replica writer = open_replica(clock, 4 * i + 2'000, {.host_runs = true});
    must(writer.keyspace("shop").update([](Update& tx) { tx.counter("c").add(1); }));
    group.keyspace("shop");
    ASSERT_TRUE(Wire(clock, group, writer).sync());
  }
  ASSERT_TRUE(Wire(clock, *replica, group).sync());
  const auto add = [](Update& tx) { tx.counter("c").add(100); };

  Pending held = hold(add);
  EXPECT_EQ(must(shop.counter("c").total()), 16) << "the first read comes during a commit";
  EXPECT_EQ(kept_total(shop), 16);
  Pending reset = start([](Update& tx) { tx.counter("c").reset(); });
  EXPECT_EQ(kept_total(shop), 16);
  disk.let_one_sync();
  must(held.get());
  disk.await_held_sync();
  EXPECT_EQ(kept_total(shop), 116) << "the reset waits for the disk";
  disk.release_syncs();
  must(reset.get());
  EXPECT_EQ(kept_total(shop), 0);

  held = hold(add);
  EXPECT_EQ(kept_total(shop), 0);
  disk.release_syncs();
  must(held.get());
  EXPECT_EQ(kept_total(shop), 100);
}

}  // namespace
}  // namespace syncline::stored_sums
