// A replica on a disk whose syncs the test holds, lets through and fails.
#pragma once

#include <atomic>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "store/disk/file/sqlite_store.h"
#include "tests/store/faulty_disk.h"
#include "tests/store/harness.h"

namespace syncline {

// Opens a replica without a thread of its own. Its write-ahead log is merged when it has so many pages.
inline Replica open_on(const FaultyDisk& disk, const TestClock& clock, int checkpoint_pages = 4'096,
                       ReplicaOptions options = {}) {
  // The small caches make reads go to the disk.
  auto store = SqliteStore::open({.path = "shop.db",
                                  .page_cache_bytes = 0,
                                  .leaf_cache_bytes = 4'096,
                                  .checkpoint_pages = checkpoint_pages,
                                  .vfs = disk.vfs(),
                                  .side_files = false});
  EXPECT_TRUE(store) << to_string(store.error());
  options.store = std::move(*store);
  options.host_runs = true;
  static std::uint64_t seed = 100;
  return open_replica(clock, seed += 4, std::move(options));
}

class HeldDisk : public ::testing::Test {
 protected:
  using Pending = std::future<Result<Version>>;

  void SetUp() override {
    must(shop.update([](Update& tx) { tx.reg("old").set(1); }));
  }

  // Starts an update on another thread. Returns when the update waits for the disk or for a commit.
  template <class Write>
  Pending start(Write write) {
    auto ran = std::make_shared<std::promise<void>>();
    std::future<void> has_run = ran->get_future();
    Pending pending = std::async(std::launch::async, [this, write, ran] {
      return shop.update([&](Update& tx) {
        write(tx);
        ran->set_value();
      });
    });
    has_run.wait();
    static_cast<void>(shop.pending());  // Takes the lock, so the update has released it.
    return pending;
  }
  Pending start_setting(const std::string& key, std::int64_t value) {
    return start([key, value](Update& tx) { tx.reg(key).set(value); });
  }
  // Like start(), but holds the update's sync.
  template <class Write>
  Pending hold(Write write) {
    disk.hold_syncs();
    Pending pending = start(std::move(write));
    disk.await_held_sync();
    return pending;
  }
  Pending hold_setting(const std::string& key, std::int64_t value) {
    return hold([key, value](Update& tx) { tx.reg(key).set(value); });
  }

  template <class T>
  static bool has_returned(const std::future<T>& call) {
    return call.wait_for(0s) == std::future_status::ready;
  }
  // Returns the keyspace as it would be after a power failure at this moment.
  std::string json_after(Damage damage) {
    Random random(1);
    FaultyDisk other;
    other.set(disk.after_power_cut(damage, random));
    return must(open_on(other, clock).keyspace("shop").to_json());
  }

  FaultyDisk disk;
  TestClock clock;
  std::optional<Replica> replica = open_on(disk, clock);
  Keyspace shop = replica->keyspace("shop");
};

}  // namespace syncline
