// Mirrors a real Consul.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <syncline/consul.h>
#include <syncline/store.h>

#include <iostream>
#include <string>

#include "tests/bridges/log_lines.h"
#include "tests/bridges/servers.h"
#include "tests/store/harness.h"

namespace syncline {
namespace {

using ::testing::HasSubstr;

constexpr auto soon = 60s;  // For what must happen, however slow the machine is.

class Consul : public ::testing::Test {
 protected:
  void SetUp() override {
    if (!ConsulServer::is_installed()) GTEST_SKIP() << "Consul isn't installed; conda-forge has it";
    server.start();
    auto started = ConsulMirror::start(replica, {.server = server.address(),
                                                 .prefix = "app/",
                                                 .keyspace = "config",
                                                 .check_period = 2s,
                                                 .retry_max = 100ms});
    ASSERT_TRUE(started) << to_string(started.error());
    mirror.emplace(std::move(*started));
  }
  void wait_for(const std::string& key, const std::optional<Value>& value) {
    const auto is_here = [&](Reader& reader) { return reader.reg(key).value() == value; };
    ASSERT_TRUE(config.wait_until(is_here, soon));
  }

  ConsulServer server;
  TestClock clock;
  LogLines log;
  Replica replica = open_replica(clock, 1, {.log = log.hook()});
  Keyspace config = replica.keyspace("config");
  std::optional<ConsulMirror> mirror;
};

TEST_F(Consul, CopiesWhatChangesAndContinuesAfterARestart) {
  ASSERT_TRUE(mirror->put("app/limit", "10"));
  ASSERT_TRUE(mirror->put("app/a key", "größe"));
  ASSERT_TRUE(mirror->put("other", "1"));
  wait_for("app/a key", "größe");
  ASSERT_TRUE(mirror->erase("app/a key"));
  wait_for("app/a key", std::nullopt);
  EXPECT_EQ(*config.to_json("app/"), R"({"app/limit":"10"})");
  EXPECT_EQ(*config.reg("other").value(), std::nullopt);

  server.stop();
  ASSERT_TRUE(log.wait_for("a bridge failed and tries again"));
  clock.advance(1h);
  EXPECT_EQ(mirror->status().age, 1h);
  EXPECT_THAT(mirror->status().error->detail, HasSubstr(server.address()));
  EXPECT_EQ(*config.to_json("app/"), R"({"app/limit":"10"})");
  EXPECT_EQ(mirror->put("app/limit", "20").error().code, Errc::network);

  server.start();
  ASSERT_TRUE(mirror->put("app/limit", "20"));
  wait_for("app/limit", "20");
}

// The code of docs/bridges/README.md.
TEST(ConsulExample, DoesWhatThePageSays) {
  if (!ConsulServer::is_installed()) GTEST_SKIP() << "consul isn't installed";
  ConsulServer server;
  server.start();
  const std::string address = server.address();
  const auto report = [](const Error& error) { ADD_FAILURE() << to_string(error); };

  auto replica = syncline::Replica::open();  // In a program, with a path.
  if (!replica) return report(replica.error());
  syncline::Keyspace config = replica->keyspace("config");

  auto mirror =
      syncline::ConsulMirror::start(*replica, {.server = address, .prefix = "shop/", .keyspace = "config"});
  if (!mirror) return report(mirror.error());

  auto written = mirror->put("shop/currency", "EUR");  // Goes to Consul, or fails at once.
  if (!written) return report(written.error());
  auto copied =
      config.wait_until([](syncline::Reader& reader) { return reader.reg("shop/currency").value() == "EUR"; },
                        std::chrono::seconds(30));
  if (!copied) return report(copied.error());

  const syncline::MirrorStatus status = mirror->status();
  if (status.error && status.age > std::chrono::hours(1)) std::cout << "The settings may be old.\n";

  EXPECT_FALSE(status.error);
}

TEST_F(Consul, ErasesWhatConsulLost) {
  ASSERT_TRUE(mirror->put("app/limit", "10"));
  wait_for("app/limit", "10");
  server.stop();
  server.lose_data();
  server.start();
  wait_for("app/limit", std::nullopt);
}

}  // namespace
}  // namespace syncline
