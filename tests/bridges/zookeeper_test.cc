// Mirrors a real ZooKeeper.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <syncline/store.h>
#include <syncline/zookeeper.h>
#include <zookeeper/zookeeper.h>

#include <iostream>
#include <string>

#include "bridges/shared_value.h"
#include "tests/bridges/log_lines.h"
#include "tests/bridges/servers.h"
#include "tests/store/harness.h"
#include "tests/support/eventually.h"

namespace syncline {
namespace {

using ::testing::HasSubstr;

constexpr auto soon = 60s;  // For what must happen, however slow the machine is.

// Writes nodes, like another program.
class Writer {
 public:
  explicit Writer(const std::string& address) {
    const auto on_session = [](zhandle_t*, int, int state, const char*, void* self) {
      const bool is_connected = state == ZOO_CONNECTED_STATE;
      static_cast<Writer*>(self)->connected_.change([is_connected](bool& now) { now = is_connected; });
    };
    handle_ = zookeeper_init2(address.c_str(), on_session, 10'000, nullptr, this, 0, [](const char*) {});
    EXPECT_TRUE(connected_.wait(soon, [](bool is_connected) { return is_connected; }));
  }
  ~Writer() { zookeeper_close(handle_); }
  Writer(const Writer&) = delete;

  int create(const std::string& path, const std::string& data) {
    return zoo_create(handle_, path.c_str(), data.data(), static_cast<int>(data.size()), &ZOO_OPEN_ACL_UNSAFE,
                      0, nullptr, 0);
  }
  int set(const std::string& path, const std::string& data) {
    return zoo_set(handle_, path.c_str(), data.data(), static_cast<int>(data.size()), -1);
  }
  int remove(const std::string& path) { return zoo_delete(handle_, path.c_str(), -1); }

 private:
  bridges::SharedValue<bool> connected_;
  zhandle_t* handle_ = nullptr;
};

class ZooKeeper : public ::testing::Test {
 protected:
  void SetUp() override {
    if (!ZooKeeperServer::is_installed())
      GTEST_SKIP() << "ZooKeeper isn't installed (Debian: apt-get install zookeeper)";
    server.start();
    auto started = ZooKeeperMirror::start(replica, {.servers = server.address(),
                                                    .path = "/app",
                                                    .keyspace = "config",
                                                    .session_timeout = 2s,
                                                    .check_period = 1s,
                                                    .retry_max = 100ms});
    ASSERT_TRUE(started) << to_string(started.error());
    mirror.emplace(std::move(*started));
  }
  void wait_for(const std::string& json) {
    const auto is_here = [&](Reader& reader) {
      std::string all;
      for (const char* key : {"/app", "/app/a", "/app/a/b", "/app/c"})
        if (const auto value = reader.reg(key).value()) all += std::string(key) + "=" + *value->text() + " ";
      return all == json;
    };
    ASSERT_TRUE(config.wait_until(is_here, soon)) << (*config.to_json("/")).substr(0, 1'000);
  }

  ZooKeeperServer server;
  TestClock clock;
  LogLines log;
  Replica replica = open_replica(clock, 1, {.log = log.hook()});
  Keyspace config = replica.keyspace("config");
  std::optional<ZooKeeperMirror> mirror;
};

TEST_F(ZooKeeper, CopiesNodesThatComeChangeAndGo) {
  ASSERT_TRUE(test::eventually([&] { return mirror->status().age.has_value(); }, soon)) << "there is no /app yet";
  Writer writer(server.address());
  ASSERT_EQ(writer.create("/app", "root"), ZOK);
  ASSERT_EQ(writer.create("/app/a", "1"), ZOK);
  ASSERT_EQ(writer.create("/app/a/b", std::string(10'000, 'x')), ZOK);
  ASSERT_EQ(writer.create("/other", "1"), ZOK);
  wait_for("/app=root /app/a=1 /app/a/b=" + std::string(10'000, 'x') + " ");
  ASSERT_EQ(writer.set("/app/a", "2"), ZOK);
  ASSERT_EQ(writer.remove("/app/a/b"), ZOK);
  ASSERT_EQ(writer.create("/app/c", ""), ZOK);
  wait_for("/app=root /app/a=2 /app/c= ");
  EXPECT_EQ(*config.reg("/other").value(), std::nullopt);
}

// The code of docs/bridges/README.md.
TEST(ZooKeeperExample, DoesWhatThePageSays) {
  if (!ZooKeeperServer::is_installed()) GTEST_SKIP() << "ZooKeeper isn't installed";
  ZooKeeperServer server;
  server.start();
  const std::string servers = server.address();
  Writer writer(servers);
  ASSERT_EQ(writer.create("/shop", ""), ZOK);
  ASSERT_EQ(writer.create("/shop/currency", "EUR"), ZOK);
  const auto report = [](const Error& error) { ADD_FAILURE() << to_string(error); };

  auto replica = syncline::Replica::open();  // In a program, with a path.
  if (!replica) return report(replica.error());
  syncline::Keyspace config = replica->keyspace("config");

  auto mirror =
      syncline::ZooKeeperMirror::start(*replica, {.servers = servers, .path = "/shop", .keyspace = "config"});
  if (!mirror) return report(mirror.error());

  auto copied = config.wait_until(  // Only at the first start. Later, the copy is there at once.
      [](syncline::Reader& reader) { return reader.reg("/shop/currency").value().has_value(); },
      std::chrono::seconds(30));
  if (!copied) return report(copied.error());

  const syncline::MirrorStatus status = mirror->status();
  if (status.error && status.age > std::chrono::hours(1)) std::cout << "The settings may be old.\n";

  EXPECT_EQ(*config.reg("/shop/currency").value(), Value("EUR"));
}

TEST_F(ZooKeeper, ContinuesAfterARestartThatEndedItsSession) {
  {
    Writer writer(server.address());
    ASSERT_EQ(writer.create("/app", "1"), ZOK);
  }
  wait_for("/app=1 ");
  server.stop();
  ASSERT_TRUE(log.wait_for("a bridge failed and tries again"));
  clock.advance(1h);
  EXPECT_EQ(mirror->status().age, 1h);
  EXPECT_THAT(mirror->status().error->detail, HasSubstr("ZooKeeper at " + server.address()));
  wait_for("/app=1 ");

  server.start();
  Writer writer(server.address());
  ASSERT_EQ(writer.set("/app", "2"), ZOK);
  wait_for("/app=2 ");
}

TEST_F(ZooKeeper, BeginsANewSessionAfterTheServerStoodStill) {
  {
    Writer writer(server.address());
    ASSERT_EQ(writer.create("/app", "1"), ZOK);
  }
  wait_for("/app=1 ");
  server.process().freeze();
  ASSERT_TRUE(log.wait_for("a bridge failed and tries again"));
  server.process().wake();
  Writer writer(server.address());
  ASSERT_EQ(writer.set("/app", "2"), ZOK);
  wait_for("/app=2 ");
}

}  // namespace
}  // namespace syncline
