// Records in a file, for the tests of bundles.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "store/disk/file/sqlite_store.h"
#include "tests/store/file_fixture.h"

namespace syncline {

// The stores in golden_records/ have so many of these records in the keyspace "shop".
inline constexpr int golden_records = 60;

inline std::string record_key(int number) { return "order/" + std::to_string(1'000 + number); }
inline std::string record_json(int number) {
  return R"({"city":"Turin","note":"the note of )" + std::to_string(number) +
         R"(.","paid":false,"status":"open","total":18.5})";
}
inline void put_records(Replica& replica, int count) {
  must(replica.keyspace("shop").update([&](Update& tx) {
    for (int i = 0; i < count; ++i) tx.doc(record_key(i)).put(record_json(i));
  }));
}
// Returns the record, or the name of the error.
inline std::string read_record(Replica& replica, int number) {
  const auto json = replica.keyspace("shop").doc(record_key(number)).json();
  return json ? json->value_or("absent") : code_of(json);
}
inline void expect_records(Replica& replica, int count) {
  for (int i = 0; i < count; ++i) ASSERT_EQ(read_record(replica, i), record_json(i));
}

class RecordsInFile : public FileTest {
 protected:
  Replica open_records(ReplicaOptions options = {}) {
    options.host_runs = true;
    options.scrub_period = 0ms;
    return open(path, std::move(options));
  }
  void run_chores(Replica& replica) {
    for (int slices = 0; slices < 100; ++slices, clock.advance(10ms)) replica.run();
  }
  // Asks the closed file.
  std::int64_t ask(const std::string& query) const {
    auto connection = Connection::open(path, {});
    return connection ? must(connection->integer(query)) : -1;
  }
  // Changes the closed file, and keeps the checksums of its pages right.
  void alter(const std::string& sql) const {
    must(must(SqliteDatabase::open({.path = path}))->connection().execute(sql));
  }
};

}  // namespace syncline
