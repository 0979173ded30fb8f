// Helpers for the tests of store/: replicas with a clock that the test controls, a wire between two links,
// and a store of records that fails on demand.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "store/open/peer_link.h"
#include "store/store.h"
#include "sync/tuning.h"
#include "tests/support/lane.h"

namespace syncline {

using namespace std::chrono_literals;

// The name of an agreed keyspace.
inline constexpr const char* registry = "agreed/registry";

// A clock that moves only when the test says so. One thread may move it, and any thread may read it.
class TestClock {
 public:
  std::function<Time()> reader() const {
    return [passed = passed_] {
      const std::chrono::milliseconds since(passed->load());
      return Time{1h + since, std::chrono::hours(24 * 365 * 50) + since};
    };
  }
  void advance(std::chrono::milliseconds by) { *passed_ += by.count(); }

 private:
  using Count = std::atomic<std::chrono::milliseconds::rep>;
  std::shared_ptr<Count> passed_ = std::make_shared<Count>(0);
};

// Opens a replica in memory. `seed` determines its ids.
inline Replica open_replica(const TestClock& clock, std::uint64_t seed, ReplicaOptions options = {}) {
  tune(options.engine).entropy = {seed, seed + 1, seed + 2, seed + 3};
  options.clock = clock.reader();
  auto replica = Replica::open(std::move(options));
  EXPECT_TRUE(replica) << to_string(replica.error());
  return std::move(*replica);
}

// Two replicas with a common keyspace.
class TwoReplicas : public ::testing::Test {
 protected:
  TestClock clock;
  Replica ada = open_replica(clock, 1);
  Replica bob = open_replica(clock, 2);
  Keyspace adas = ada.keyspace("shop");
  Keyspace bobs = bob.keyspace("shop");
};

// Two links and the connection between them.
class Wire : public TwoLinks {
 public:
  Wire(TestClock& clock, Replica& a, Replica& b, const SessionSetup& options = {},
       std::function<void()> wake_a = nullptr)
      : TwoLinks{PeerLink::open(a, options, std::move(wake_a)), PeerLink::open(b, options, nullptr)},
        clock_(clock) {}

  // Transfers all frames that both links have ready. Returns false if a link failed.
  bool drain() { return settle().has_value(); }

  // Lets time pass and transfers frames until both links are in sync, for at most `limit`.
  bool sync(std::chrono::milliseconds limit = 30s) {
    for (auto passed = 0ms; passed < limit; passed += 10ms) {
      if (!drain()) return false;
      if (a().in_sync() && b().in_sync()) return true;
      clock_.advance(10ms);
      run();
    }
    return false;
  }

 private:
  TestClock& clock_;
};

// Keeps records in maps. Like a disk, it outlives the replica.
class MapStore : public RecordStore {
 public:
  Result<Head> load() override { return head_; }
  Result<void> commit(const Record& record) override {
    if (failures_ > 0) {
      --failures_;
      return failure(Errc::storage, "no space left");
    }
    for (const KeyspaceRecord& part : record.keyspaces) {
      auto& leaves = leaves_[part.name];
      if (part.dropped) leaves.clear();
      for (const auto& [leaf, value] : part.leaves) {
        if (value.empty()) {
          leaves.erase(leaf);
        } else {
          leaves[leaf] = value;
        }
      }
    }
    apply(record, head_);
    return {};
  }
  Result<std::optional<std::string_view>> find(std::string_view keyspace, std::string_view leaf) override {
    const auto& leaves = leaves_[std::string(keyspace)];
    const auto found = leaves.find(leaf);
    if (found == leaves.end()) return std::nullopt;
    return std::string_view(found->second);
  }
  Result<void> scan(std::string_view keyspace, std::string_view from,
                    absl::FunctionRef<bool(std::string_view leaf, std::string_view value)> visit) override {
    const auto& leaves = leaves_[std::string(keyspace)];
    for (auto it = leaves.lower_bound(from); it != leaves.end() && visit(it->first, it->second); ++it) {
    }
    return {};
  }

  void fail_next(int commits) { failures_ = commits; }

 private:
  std::map<std::string, std::map<std::string, std::string, std::less<>>> leaves_;
  Head head_;
  int failures_ = 0;
};

// Returns the value of a call that must succeed.
template <class T>
T must(Result<T> result) {
  EXPECT_TRUE(result) << to_string(result.error());
  return result ? std::move(*result) : T{};
}
inline void must(Result<void> result) { EXPECT_TRUE(result) << to_string(result.error()); }

// Returns the error code of a call that must fail.
template <class T>
std::string code_of(const Result<T>& result) {
  return result ? "no error" : name(result.error().code);
}

// Waits until the watchers of all changes so far have run.
inline void await_watchers(Keyspace keyspace) {
  std::promise<void> done;
  const std::future<void> ended = done.get_future();
  keyspace.flush_async([done = std::move(done)](const Result<void>&) mutable { done.set_value(); });
  ended.wait();
}

}  // namespace syncline
