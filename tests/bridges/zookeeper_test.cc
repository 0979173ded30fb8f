// Mirrors a real ZooKeeper.
#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <syncline/store.h>
#include <syncline/zookeeper.h>
#include <sys/socket.h>
#include <unistd.h>
#include <zookeeper/zookeeper.h>

#include <array>
#include <iostream>
#include <string>

#include "bridges/shared_value.h"
#include "tests/bridges/binding_checks.h"
#include "tests/bridges/log_lines.h"
#include "tests/bridges/mirror_checks.h"
#include "tests/bridges/servers.h"
#include "tests/store/harness.h"
#include "tests/support/descriptors.h"
#include "tests/support/eventually.h"

namespace syncline {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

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

  void log_in(const std::string& login) {
    ASSERT_EQ(zoo_add_auth(handle_, "digest", login.data(), static_cast<int>(login.size()), nullptr, nullptr),
              ZOK);
  }
  // Gives rights for a node to this id alone. The scheme "auth" stands for this writer's login.
  int allow(const std::string& path, std::string scheme, std::string id = {}, int rights = ZOO_PERM_ALL) {
    ACL entry{rights, {scheme.data(), id.data()}};
    const ACL_vector list{1, &entry};
    return zoo_set_acl(handle_, path.c_str(), -1, &list);
  }
  // Returns "scheme:id:rights " for each entry, with the rights as a number and without digests.
  std::string acl(const std::string& path) {
    ACL_vector list{};
    Stat stat{};
    if (const int code = zoo_get_acl(handle_, path.c_str(), &list, &stat); code != ZOK) return zerror(code);
    std::string text;
    for (int i = 0; i < list.count; ++i) {
      const std::string id = list.data[i].id.id;
      text += list.data[i].id.scheme + (":" + id.substr(0, id.find(':'))) + ":" +
              std::to_string(list.data[i].perms) + " ";
    }
    deallocate_ACL_vector(&list);
    return text;
  }
  // Makes a transaction, and returns its id.
  std::int64_t next_transaction() {
    Stat stat{};
    EXPECT_EQ(zoo_set2(handle_, "/", "", 0, -1, &stat), ZOK);
    return stat.mzxid;
  }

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
    start(options());
  }
  ZooKeeperOptions options() const {
    return {.servers = server.address(),
            .path = "/app",
            .keyspace = "config",
            .session_timeout = 2s,
            .check_period = 1s,
            .retry_max = 100ms};
  }
  void start(const ZooKeeperOptions& its_options) {
    mirror.reset();
    mirror.emplace(started(ZooKeeperMirror::start(replica, its_options)));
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
  ZooKeeperOptions only_watching = options();
  only_watching.check_period = 1h;
  start(only_watching);
  ASSERT_TRUE(test::eventually([&] { return mirror->status().age.has_value(); }, soon))
      << "there is no /app yet";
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

// Uses a mirror as docs/bridges/mirrors.md describes it.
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

// Returns how many watches the server keeps.
int watches_of(const std::string& address) {
  const int socket = open_socket(AF_INET);
  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  to.sin_port = htons(static_cast<std::uint16_t>(std::stoi(address.substr(address.find(':') + 1))));
  EXPECT_EQ(::connect(socket, reinterpret_cast<sockaddr*>(&to), sizeof to), 0);
  EXPECT_EQ(::send(socket, "mntr", 4, MSG_NOSIGNAL), 4);
  std::string text;
  std::array<char, 4096> buffer{};
  for (ssize_t size = 0; (size = ::recv(socket, buffer.data(), buffer.size(), 0)) > 0;)
    text.append(buffer.data(), static_cast<std::size_t>(size));
  ::close(socket);
  constexpr std::string_view name = "zk_watch_count\t";
  return std::stoi(text.substr(text.find(name) + name.size()));
}

TEST_F(ZooKeeper, LeavesNoWatchesOfDeletedNodes) {
  Writer writer(server.address());
  ASSERT_EQ(writer.create("/app", "1"), ZOK);
  for (int i = 0; i < 300; ++i) ASSERT_EQ(writer.create("/app/n" + std::to_string(i), ""), ZOK);
  ASSERT_EQ(writer.create("/app/c", ""), ZOK);
  wait_for("/app=1 /app/c= ");
  clock.advance(1h);
  ASSERT_TRUE(becomes_healthy(*mirror));
  for (int i = 0; i < 300; ++i) ASSERT_EQ(writer.remove("/app/n" + std::to_string(i)), ZOK);
  ASSERT_EQ(writer.remove("/app/c"), ZOK);
  expect_copy(config, "/", R"({"/app":"1"})");
  EXPECT_LE(watches_of(server.address()), 2) << "for the data and the children of /app";
}

TEST_F(ZooKeeper, FollowsARestoreButNotAWrongChroot) {
  ASSERT_EQ(Writer(server.address()).create("/app", "EUR"), ZOK);
  server.stop();
  server.back_up();
  server.start();
  ASSERT_EQ(Writer(server.address()).set("/app", "USD"), ZOK);
  wait_for("/app=USD ");
  server.stop();
  server.restore();
  server.start();
  wait_for("/app=EUR ");

  ZooKeeperOptions wrong = options();
  wrong.servers += "/misspelt";
  start(wrong);
  error_of(*mirror, "the path at the end of `servers`");
  wrong.servers = "shop:s3cret@" + server.address();
  start(wrong);
  EXPECT_THAT(error_of(*mirror, server.address()), Not(HasSubstr("s3cret")));
  wrong = options();
  wrong.path = "/misspelt";
  start(wrong);
  wrong.confirm = confirmation_in(error_of(*mirror, "erases 1 key "));
  EXPECT_EQ(*config.to_json("/"), R"({"/app":"EUR"})");
  start(wrong);
  expect_copy(config, "/", "{}");
}

TEST_F(ZooKeeper, KeepsForbiddenNodesAndCopiesTheOthers) {
  Writer writer(server.address());
  writer.log_in("shop:s3cret");
  for (const char* path : {"/app", "/app/a", "/app/a/b", "/app/c"}) ASSERT_EQ(writer.create(path, "1"), ZOK);
  wait_for("/app=1 /app/a=1 /app/a/b=1 /app/c=1 ");
  ASSERT_EQ(writer.allow("/app/a", "auth"), ZOK);
  EXPECT_THAT(error_of(*mirror, "such as /app/a:"), StartsWith("denied"));
  clock.advance(1h);
  ASSERT_EQ(writer.set("/app/a", "2"), ZOK);
  ASSERT_EQ(writer.remove("/app/c"), ZOK);
  wait_for("/app=1 /app/a=1 /app/a/b=1 ");
  start(options());
  ASSERT_EQ(writer.set("/app", "2"), ZOK);
  wait_for("/app=2 /app/a=1 /app/a/b=1 ");
  EXPECT_EQ(mirror->status().age, 1h);

  ASSERT_EQ(writer.allow("/app/a", "world", "anyone"), ZOK);
  ASSERT_TRUE(becomes_healthy(*mirror));
  wait_for("/app=2 /app/a=2 /app/a/b=1 ");

  ASSERT_EQ(writer.allow("/app/a", "auth"), ZOK);
  ZooKeeperOptions skipping = options();
  skipping.skip_forbidden = true;
  start(skipping);
  wait_for("/app=2 ");
  EXPECT_TRUE(becomes_healthy(*mirror));
}

TEST_F(ZooKeeper, ReadsWithALoginAndKeepsItsCopyWithAWrongOne) {
  Writer writer(server.address());
  writer.log_in("shop:s3cret");
  mirror.reset();
  ASSERT_EQ(writer.create("/app", "1"), ZOK);
  ASSERT_EQ(writer.allow("/app", "auth"), ZOK);
  ZooKeeperOptions login = options();
  login.user = "shop";
  login.password = "s3cret";
  start(login);
  wait_for("/app=1 ");
  login.password = "s3cret?";
  login.skip_forbidden = true;
  start(login);
  EXPECT_THAT(error_of(*mirror, "denied: "), Not(HasSubstr("s3cret")));
  EXPECT_EQ(*config.to_json("/"), R"({"/app":"1"})");
}

TEST_F(ZooKeeper, TheNodesOfAnOrderAreNotOpenToEveryone) {
  mirror.reset();
  Writer writer(server.address());
  writer.log_in("shop:s3cret");
  const auto acl_of_order = [&](ZooKeeperOrderOptions order) {
    order.servers = server.address();
    EXPECT_EQ(must(must(order_in_zookeeper(order))->create("a/0", "", "1", soon)), "1");
    EXPECT_EQ(writer.acl(order.path + "/a"), writer.acl(order.path + "/a/0"));
    return writer.acl(order.path + "/a/0");
  };
  EXPECT_EQ(acl_of_order({.path = "/own", .user = "shop", .password = "s3cret"}), "digest:shop:31 ");
  EXPECT_EQ(acl_of_order({.path = "/given", .acl = {"ip:127.0.0.1:cdr", "world:anyone:r"}}),
            "ip:127.0.0.1:13 world:anyone:1 ");
  ASSERT_EQ(writer.create("/local", ""), ZOK);
  ASSERT_EQ(writer.create("/local/order", ""), ZOK);
  ASSERT_EQ(writer.allow("/local", "ip", "127.0.0.1", ZOO_PERM_READ), ZOK);
  ASSERT_EQ(writer.allow("/local/order", "ip", "127.0.0.1"), ZOK);
  EXPECT_EQ(acl_of_order({.path = "/local/order"}), "ip:127.0.0.1:31 ");
  // Without the right `a`, the order can't see the digest.
  ASSERT_EQ(writer.create("/masked", ""), ZOK);
  ASSERT_EQ(writer.allow("/masked", "auth", "", ZOO_PERM_READ | ZOO_PERM_CREATE | ZOO_PERM_DELETE), ZOK);
  EXPECT_EQ(acl_of_order({.path = "/masked", .user = "shop", .password = "s3cret"}), "digest:shop:13 ");

  const auto stranger = must(order_in_zookeeper({.servers = server.address(), .path = "/own"}));
  EXPECT_EQ(code_of(stranger->read("a/0", soon)), "denied");
  EXPECT_EQ(code_of(stranger->remove("a/0", soon)), "denied");
  EXPECT_EQ(code_of(replica.found(registry, stranger, soon)), "denied");
}

// Only a transaction proves that the server's leader still has a majority.
TEST_F(ZooKeeper, EachReadOfAnOrderIsATransaction) {
  mirror.reset();
  Writer writer(server.address());
  const auto order = must(order_in_zookeeper({.servers = server.address()}));
  must(order->create("there", "", "1", soon));
  for (const char* key : {"there", "missing"}) {
    const std::int64_t before = writer.next_transaction();
    must(order->read(key, soon));
    EXPECT_GT(writer.next_transaction(), before + 1) << key;
  }
}

TEST(ZooKeeperOptions, AWrongLoginOrAclIsRefusedAndNotQuoted) {
  for (ZooKeeperOrderOptions options : std::vector<ZooKeeperOrderOptions>{{.password = "s3cret"},
                                                                          {.user = "shop:s3cret"},
                                                                          {.acl = {"digest:shop:s3cret"}},
                                                                          {.acl = {"world:r"}},
                                                                          {.acl = {"world:anyone:"}},
                                                                          {.acl = {"auth::cdr"}}}) {
    options.servers = "127.0.0.1:1";  // It is never contacted.
    const auto order = order_in_zookeeper(options);
    ASSERT_EQ(code_of(order), "invalid_argument");
    EXPECT_THAT(order.error().detail, Not(HasSubstr("s3cret")));
  }
}

}  // namespace
}  // namespace syncline
