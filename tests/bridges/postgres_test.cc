// The bridge to PostgreSQL from C++, and those of its rules that a real server rarely shows. The daemon's
// tests in tests/service have the others.
#include "bridges/postgres/postgres.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <chrono>
#include <cstdio>
#include <fstream>
#include <memory>
#include <string>

#include "bridges/postgres/database/layout.h"
#include "bridges/postgres/database/row_keys.h"
#include "bridges/postgres/rows/marks.h"
#include "tests/support/answer.h"
#include "tests/support/eventually.h"
#include "tests/support/folder.h"
#include "tests/support/source_path.h"

namespace syncline::postgres {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

std::string error_text(const Result<void>& result) { return result ? "" : to_string(result.error()); }
Snapshot snapshot(const char* text) { return Snapshot::parse(text).value(); }

TEST(PostgresSnapshot, SeesIdsOfTheStreamAcrossTheirWrapAround) {
  const Snapshot wrapped = snapshot("4294967290:4294967299:4294967290,4294967297");
  EXPECT_TRUE(wrapped.sees(4'294'967'291));
  EXPECT_TRUE(wrapped.sees(2));
  EXPECT_FALSE(wrapped.sees(4'294'967'290));
  EXPECT_FALSE(wrapped.sees(1));
  EXPECT_FALSE(wrapped.sees(3));
}

TEST(PostgresKeys, AreOnlyThoseThatTheDatabasePrints) {
  const auto is_key = [](KeyType type, const char* part) {
    return parse_key_parts(part, {&type, 1}).has_value();
  };
  EXPECT_TRUE(is_key(KeyType::int2, "-32768"));
  EXPECT_TRUE(is_key(KeyType::date, "2028-02-29"));
  EXPECT_TRUE(is_key(KeyType::timestamptz, "2026-01-31T23:59:59.25+00:00"));
  EXPECT_TRUE(is_key(KeyType::numeric, "-0.50"));
  for (const char* const part : {"01", "1.", ".5", "1.2.3", "1e9", "-", "NaN"})
    EXPECT_FALSE(is_key(KeyType::numeric, part)) << part;
  for (const char* const part : {"32768", "-0", "+1", "1 ", ""})
    EXPECT_FALSE(is_key(KeyType::int2, part)) << part;
  for (const char* const part : {"2026-02-29", "0000-01-01", "today"})
    EXPECT_FALSE(is_key(KeyType::date, part)) << part;
  for (const char* const part : {"10:00:00.50", "10:00:60", "10:00"})
    EXPECT_FALSE(is_key(KeyType::time, part)) << part;
  for (const char* const part : {"a b", "%2f", "%41", "%00", "%", "\xff"})
    EXPECT_FALSE(is_key(KeyType::text, part)) << part;
}

TEST(PostgresLayout, BridgesNoKeyspaceWhoseNameTheDatabaseWouldMisread) {
  PostgresOptions options{.servers = {"db"}, .database = "shop", .user = "admin"};
  options.tables = {{.name = "customer", .keyspace = "customer/{id}", .columns = {"*"}}};
  const Layout layout = Layout::of(options).value();
  EXPECT_TRUE(layout.is_bridged("customer/ä"));
  EXPECT_FALSE(layout.is_bridged("customer/\xff"));
  EXPECT_FALSE(layout.is_bridged(std::string("customer/1") + '\0' + "mine"));
}

TEST(PostgresMarks, OfAHugeTransactionWaitOnDiskUntilASnapshotSeesIt) {
  Scratch scratch("");
  Marks marks(scratch);
  marks.see_from(snapshot("7:9:7"));
  for (std::size_t i = 0; i < Marks::keys_max + 10; ++i) marks.add_streamed(7, std::to_string(i));
  marks.add_streamed(8, "seen");
  EXPECT_EQ(scratch.queued(), 10U);
  EXPECT_EQ(marks.take(4).size(), 1U);
  EXPECT_FALSE(marks.has_ready());

  marks.see_from(snapshot("9:9:"));
  EXPECT_EQ(marks.take(4).size(), Marks::keys_max + 4);
  EXPECT_TRUE(marks.is_behind());
  EXPECT_EQ(marks.take(100).size(), 6U);
  EXPECT_FALSE(marks.is_behind() || marks.has_held());
}

TEST(PostgresMarks, ThatOverflowTheQueueAskForOneSweep) {
  Scratch scratch("");
  Marks marks(scratch, 3);
  for (const char* const key : {"a", "b", "c", "d", "e"}) marks.defer(key);
  EXPECT_EQ(scratch.queued(), 0U);
  EXPECT_TRUE(marks.is_behind());
  EXPECT_TRUE(marks.take_overflow());
  EXPECT_FALSE(marks.take_overflow());
}

// clang-format off
syncline::Result<void> move_customer(const std::string& address) {
  using namespace std::chrono_literals;
  syncline::PostgresOptions options{.servers = {address}, .database = "postgres", .user = "admin"};
  options.tables = {{.name = "customer", .keyspace = "customer/{id}", .columns = {"id", "name", "city"},
                     .allows_update = true}};

  auto replica = syncline::Replica::open({.hold = {""}, .judged = {"customer/"}});
  if (!replica) return tl::unexpected(replica.error());
  auto bridge = syncline::PostgresBridge::start(*replica, options);
  if (!bridge) return tl::unexpected(bridge.error());
  if (auto copied = bridge->catch_up(60s); !copied) return copied;

  auto written = replica->keyspace("customer/1").update([](auto& tx) {
    tx.doc("customer/1").merge(R"({"city":"Bremen"})");
  });
  if (!written) return tl::unexpected(written.error());
  return bridge->catch_up(60s);  // PostgreSQL has judged the edit.
}
// clang-format on

// The hash of the database differs with each server, so the golden file has none.
void expect_golden_binding(Replica& replica) {
  std::string key;
  std::string generation;
  std::string table;
  std::ifstream(source_path("tests/bridges/golden/postgres_binding_1.txt")) >> key >> generation >> table;
  std::string stored;
  EXPECT_TRUE(replica.keyspace("syncline.bridges")
                  .map(key)
                  .for_each({}, [&](std::string_view scope, const Value& record) {
                    stored.append(scope).append(*record.text());
                    return true;
                  }));
  EXPECT_THAT(stored, ::testing::MatchesRegex(generation + " [0-9a-f]{16} " + table));
}

TEST(PostgresBridge, RunsFromCpp) {
  const Folder folder;
  const std::string setup = folder / "setup.sql";
  const std::string port_file = folder / "port";
  PostgresOptions options{.servers = {"later"}, .database = "postgres", .user = "admin"};
  options.tables = {{.name = "customer", .keyspace = "customer/{id}", .columns = {"city"}}};
  std::ofstream(setup) << PostgresBridge::setup_sql(options).value();
  ASSERT_EQ(::mkfifo(port_file.c_str(), 0600), 0);
  const std::string demo = "'" + source_path("demos/postgres/");
  const std::string command = "python3 -B " + demo + "private_postgres.py' " + demo + "shop.sql' '" + setup +
                              "' > '" + port_file + "'";
  // NOLINTNEXTLINE(bugprone-command-processor, cert-env33-c): The server ends when this pipe does.
  const std::unique_ptr<FILE, int (*)(FILE*)> server(::popen(command.c_str(), "w"), ::pclose);
  std::string port;
  std::ifstream(port_file) >> port;
  if (port == "none") GTEST_SKIP() << "PostgreSQL 15 isn't installed";
  options.servers = {"127.0.0.1:" + port};
  ASSERT_THAT(PostgresBridge::check(options).value(), ::testing::IsEmpty());

  ASSERT_EQ(error_text(move_customer(options.servers.front())), "");
  Replica other = Replica::open().value();
  EXPECT_EQ(error_text(PostgresBridge::start(other, options).value().catch_up(60s)), "");
  {
    const PostgresBridge again = PostgresBridge::start(other, options).value();
    const test::WaitAnswer caught_up;
    again.catch_up_async(60s, caught_up.completion());
    EXPECT_EQ(caught_up.get(60s), "ok");
  }
  EXPECT_EQ(other.keyspace("customer/1").doc("customer/1").json().value(), R"({"city":"Bremen"})");
  expect_golden_binding(other);

  options.tables.front().columns = {"town"};
  const PostgresBridge wrong = PostgresBridge::start(other, options).value();
  ASSERT_TRUE(test::eventually([&] { return wrong.status().error.has_value(); }));
  EXPECT_THAT(error_text(wrong.catch_up(0s)), HasSubstr(R"(has no column "town")"));
  options.tables.clear();
  EXPECT_EQ(PostgresBridge::start(other, options).error().code, Errc::invalid_argument);
}

}  // namespace
}  // namespace syncline::postgres
