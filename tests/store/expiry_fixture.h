// Hubs with rules of expiry, each with a wall clock of its own.
#pragma once

#include <gmock/gmock.h>

#include <deque>
#include <fstream>
#include <iterator>
#include <optional>
#include <string>

#include "store/expiry.h"
#include "store/expiry/deadlines.h"
#include "sync/tuning.h"
#include "tests/store/harness.h"
#include "tests/support/source_path.h"

namespace syncline {

inline std::string golden_of_expiry(const std::string& name) {
  std::ifstream file(source_path("tests/store/golden_expiry/") + name, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

// Counts all leaves but marks.
inline std::size_t data_leaves(const Keyspace& keyspace) {
  std::size_t count = 0;
  must(keyspace.read([&](Reader& reader) {
    reader.show_expired();
    reader.scan({}, [&](std::string_view leaf, std::span<const LiveDotView>) {
      if (!leaf.starts_with(expiry_marks_prefix)) ++count;
      return true;
    });
  }));
  return count;
}

struct ExpiringHub {
  static constexpr std::chrono::seconds epoch{1'800'000'000};

  ExpiringHub(const TestClock& clock, std::uint64_t seed, ReplicaOptions options)
      : replica([&] {
          tune(options.engine).entropy = {seed, seed + 1, seed + 2, seed + 3};
          options.clock = [this, read = clock.reader()] { return Time{read().monotonic, epoch + wall}; };
          options.host_runs = true;
          return Replica::open(options).value();
        }()) {}

  void put(std::string_view key, std::chrono::seconds ttl, std::string_view json = R"({"user":"ada"})") {
    must(shop.update([&](Update& tx) { expiry.put(tx, key, json, ttl); }));
  }
  bool renew(std::string_view key, std::chrono::seconds ttl) {
    bool is_renewed = false;
    must(shop.update([&](Update& tx) { is_renewed = expiry.renew(tx, key, ttl); }));
    return is_renewed;
  }
  Result<Version> count(std::string_view key) {
    return shop.update([&](Update& tx) { expiry.write(tx, key, [&] { tx.counter(key).add(1); }); });
  }
  // Returns the user of a session, "hidden" or "absent".
  std::string shows(std::string_view key) const {
    std::string shown;
    must(shop.read([&](Reader& reader) {
      const Value user = reader.doc(key).at("/user").value().value_or("absent");
      shown = expiry.is_over(reader, key) ? "hidden" : *user.text();
    }));
    return shown;
  }
  ExpiryReport report() const { return expiry.reports().at(0); }

  std::chrono::seconds wall{0};  // Since the epoch.
  Replica replica;
  Keyspace shop = replica.keyspace("shop");
  Expiry expiry = Expiry::start(replica, golden_of_expiry("rules.json")).value();
};

class ExpiringHubs : public testing::Test {
 protected:
  ExpiringHub& add_hub(ReplicaOptions options = {}) {
    return hubs.emplace_back(clock, 10 * (hubs.size() + 1), std::move(options));
  }
  void meet(ExpiringHub& one, ExpiringHub& other) {
    EXPECT_TRUE(Wire(clock, one.replica, other.replica).sync());
  }
  std::uint64_t sweep_at(ExpiringHub& hub, std::chrono::seconds wall) {
    clock.advance(10s);
    hub.wall = wall;
    return must(hub.expiry.sweep());
  }

  TestClock clock;
  std::deque<ExpiringHub> hubs;
};

}  // namespace syncline
