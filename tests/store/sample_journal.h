// A journal of a real replica, with most of what records can have.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "store/disk/journal/journal.h"
#include "store/health/health_admin.h"
#include "store/open/peer_link.h"
#include "store/replica.h"
#include "sync/tuning.h"

namespace syncline::test {

inline constexpr std::uint64_t sample_store_id = 0x1122'3344'5566'7788;
inline constexpr const char* sample_journal_json = R"({"note":"hello","prices":{"milk":2},"stock":5})";

// Opens a replica whose clock stands still.
inline Result<Replica> open_replica_in(std::shared_ptr<Journal> journal, std::uint64_t entropy = 1) {
  ReplicaOptions options;
  options.store = std::move(journal);
  tune(options.engine).entropy = {entropy, 2, 3, 4};
  tune(options.engine).stores_pending = true;
  options.clock = [] { return Time{{}, std::chrono::hours(500'000)}; };
  options.host_runs = true;
  return Replica::open(std::move(options));
}

// Returns the entries: a snapshot, and then additions. In "shop", they have `sample_journal_json`, three
// changes that no peer has, the update token "once", and a loan for slot 1.
inline std::vector<std::string> sample_journal() {
  const std::shared_ptr<Journal> journal = *Journal::open({}, {.store_id = sample_store_id});
  Replica replica = *open_replica_in(journal);
  std::vector<std::string> entries;
  const auto save = [&](const auto& result) {
    SYNCLINE_ASSERT(result.has_value());
    entries.push_back(journal->take_entry()->bytes);
  };
  Keyspace shop = replica.keyspace("shop");
  save(shop.update([](Update& update) {
    update.map("prices").set("milk", 2);
    update.map("prices").set("tea", 3);
    update.text("note").insert(0, "hello");
  }));
  save(replica.bind_cluster("default"));
  save(HealthAdmin(replica).keep_addresses({{"hub.example:7946", "0123456789abcdef", true}}));
  save(replica.keyspace("gone").update([](Update& update) { update.counter("visits").add(1); }));
  save(replica.drop_keyspace("gone", {.last_copy = true}));
  save(PeerLink::of(*PeerLink::open(replica, {.front = 1}, [] {})).lend("shop"));
  save(shop.update("once", [](Update& update) { update.counter("stock").add(5); }));
  save(shop.update([](Update& update) { update.map("prices").erase("tea"); }));
  return entries;
}

}  // namespace syncline::test
