// Helpers for the tests of query/: a declaration of orders, results as text, and a list that follows a live
// query.
#pragma once

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "query/query.h"
#include "tests/store/harness.h"
#include "tests/support/folder.h"

namespace syncline::query_tests {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

inline std::string orders_in(const std::string& keyspaces) {
  return R"({"keyspaces": ")" + keyspaces + R"(",
    "tables": {"orders": {"prefix": "order/",
                          "columns": ["status", "due", "title", {"name": "city", "path": "/address/city"}],
                          "indexes": [["status", "due"]], "search": ["title"]}},
    "queries": {"mine": "SELECT key, title FROM orders WHERE keyspace = :keyspace ORDER BY key"}})";
}

// Options whose time limit no slow machine reaches.
inline TablesOptions patient() {
  TablesOptions options;
  options.time_max = 10min;
  return options;
}

inline Tables open_tables(Replica& replica, const std::string& declaration,
                          const TablesOptions& options = patient()) {
  auto tables = Tables::open(replica, "sales", declaration, options);
  if (tables) return std::move(*tables);
  ADD_FAILURE() << to_string(tables.error());
  std::abort();
}

// Spells rows as "a 1; b 2", and an error as "code: detail".
inline std::string spelled(const Result<Rows>& result) {
  if (!result) return to_string(result.error());
  std::string text;
  for (const std::vector<Value>& row : result->rows) {
    if (&row != result->rows.data()) text += "; ";
    for (const Value& value : row) text.append(&value != row.data() ? " " : "").append(to_string(value));
  }
  return text;
}

inline void put(Keyspace keyspace, const std::string& key, const std::string& json) {
  must(keyspace.update([&](Update& tx) { tx.doc(key).put(json); }));
}

// Writes orders whose `due` is their number.
inline void put_orders(Keyspace keyspace, int begin, int end, const std::string& title = "lamp") {
  must(keyspace.update([&](Update& tx) {
    for (int number = begin; number < end; ++number) {
      auto order = tx.map("order/" + std::to_string(100'000 + number));
      order.set("due", number);
      if (!title.empty()) order.set("title", title);
    }
  }));
}

inline ReplicaOptions hosted(std::string path = {}) {
  ReplicaOptions options;
  options.path = std::move(path);
  options.host_runs = true;
  options.durability = Durability::relaxed;
  options.scrub_period = 0ms;
  return options;
}

// Does the work that is due, without letting time pass.
inline void run_due(Replica& replica) {
  while (replica.deadline() <= replica.now().monotonic) replica.run();
}

// Applies the changes of a live query to a list, and checks them against the whole result.
class Follower {
 public:
  Follower(Tables& tables, const Query& query) {
    auto subscription = tables.watch(query, [this](const RowChanges& changes) {
      EXPECT_EQ(changes.is_first, calls_.empty());
      calls_.push_back(changes);
      must(apply_changes(changes, rows_));
      EXPECT_TRUE(rows_ == *changes.result) << spelled(rows_) << " isn't " << spelled(*changes.result);
    });
    EXPECT_TRUE(subscription) << to_string(subscription.error());
    if (subscription) subscription_ = std::move(*subscription);
  }
  Follower(const Follower&) = delete;
  Follower& operator=(const Follower&) = delete;

  // Returns the list, or the error that ended the live query.
  std::string text() const {
    return !calls_.empty() && calls_.back().error ? to_string(*calls_.back().error) : spelled(rows_);
  }
  const std::vector<RowChanges>& calls() const { return calls_; }
  void end() { subscription_.reset(); }

 private:
  Rows rows_;
  std::vector<RowChanges> calls_;
  Subscription subscription_;
};

// The bytes of files, by their paths.
using Files = std::map<std::string, std::string>;

inline std::string bytes_of(const std::string& path) {
  std::string bytes(std::filesystem::file_size(path), '\0');
  std::ifstream(path, std::ios::binary).read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  return bytes;
}

// Reads the files whose paths begin with `start`. If they are open, this is what a kill would leave.
inline Files files_at(const std::string& start) {
  Files files;
  for (const auto& entry : std::filesystem::directory_iterator(std::filesystem::path(start).parent_path()))
    if (entry.path().string().starts_with(start)) files[entry.path()] = bytes_of(entry.path());
  return files;
}

inline void restore(const std::string& start, const Files& files) {
  for (const auto& [path, bytes] : files_at(start)) std::filesystem::remove(path);
  for (const auto& [path, bytes] : files) std::ofstream(path, std::ios::binary) << bytes;
}

// A replica in memory that the test drives.
class InMemory : public ::testing::Test {
 protected:
  TestClock clock;
  Replica replica = open_replica(clock, 1, hosted());
  Keyspace shop = replica.keyspace("shop");
};

}  // namespace syncline::query_tests
