// Mirrors a real etcd.
#include <absl/strings/escaping.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <syncline/etcd.h>
#include <syncline/store.h>

#include <atomic>
#include <fstream>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "bridges/etcd/etcd_client.h"
#include "tests/bridges/binding_checks.h"
#include "tests/bridges/log_lines.h"
#include "tests/bridges/mirror_checks.h"
#include "tests/bridges/servers.h"
#include "tests/bridges/web.h"
#include "tests/store/harness.h"
#include "tests/support/answer.h"

namespace syncline {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

class Etcd : public ::testing::Test {
 protected:
  void SetUp() override {
    if (!EtcdServer::is_installed())
      GTEST_SKIP() << "etcd isn't installed (Debian: apt-get install etcd-server)";
    server.start();
    mirror.emplace(start());
  }

  EtcdMirror start() {
    auto started = EtcdMirror::start(replica, options());
    EXPECT_TRUE(started) << to_string(started.error());
    return std::move(*started);
  }
  EtcdOptions options() const {
    return {.servers = {server.address()},
            .prefix = "app/",
            .keyspace = "config",
            .check_period = check_period,
            .retry_max = 100ms,
            .user = user,
            .password = password};
  }
  // Sends a request that the mirror itself never makes.
  std::int64_t ask(const std::string& path, const std::string& body) {
    const WebAnswer answer = web_call(bridges::Http::Method::post, server.address() + path, body);
    EXPECT_EQ(answer.status, 200) << answer.text;
    return std::stoll(nlohmann::json::parse(answer.text).at("header").value("revision", "0"));
  }
  // Writes a key without the mirror.
  std::int64_t put(const std::string& key, const std::string& value) {
    return ask("/v3/kv/put", R"({"key":")" + absl::Base64Escape(key) + R"(","value":")" +
                                 absl::Base64Escape(value) + R"("})");
  }
  // Leaves the copy with USD at a revision that the restored etcd, which has EUR, hasn't reached.
  void restore_behind_the_mirror() {
    put("app/currency", "EUR");
    server.stop();
    server.back_up();
    server.start();
    wait_for(put("app/currency", "USD"));
    mirror.reset();
    server.stop();
    server.restore();
    server.start();
  }
  void wait_for(std::int64_t revision) {
    const auto arrived = mirror->wait_for(revision, soon);
    ASSERT_TRUE(arrived) << to_string(arrived.error());
  }
  // Returns the copied keys as JSON.
  std::string copied() { return *config.to_json("app/"); }

  std::chrono::milliseconds check_period = 30s;
  std::string user;
  std::string password;
  EtcdServer server;
  TestClock clock;
  LogLines log;
  Replica replica = open_replica(clock, 1, {.log = log.hook()});
  Keyspace config = replica.keyspace("config");
  std::optional<EtcdMirror> mirror;
};

TEST_F(Etcd, CopiesWhatIsThereAndWhatChanges) {
  ASSERT_TRUE(mirror->put("app/limit", "10"));
  ASSERT_TRUE(mirror->put("app/name", "shop"));
  ASSERT_TRUE(mirror->put("other", "1"));
  wait_for(*mirror->put("app/limit", "20"));
  EXPECT_EQ(copied(), R"({"app/limit":"20","app/name":"shop"})");
  EXPECT_EQ(*config.reg("other").value(), std::nullopt);
  wait_for(*mirror->erase("app/name"));
  EXPECT_EQ(copied(), R"({"app/limit":"20"})");
}

TEST_F(Etcd, AMirrorAnswersWaitsAndEndsInsideAnUpdate) {
  const std::int64_t revision = *mirror->put("app/limit", "10");
  const test::WaitAnswer arrived, ended;
  mirror->wait_for_async(revision, soon, arrived.completion());
  mirror->wait_for_async(revision + 1, 10 * soon, ended.completion());
  EXPECT_EQ(arrived.get(), "ok");
  EXPECT_EQ(copied(), R"({"app/limit":"10"})");
  EXPECT_TRUE(config.update([&](Update&) { const EtcdMirror ends = std::move(*mirror); }));
  EXPECT_EQ(ended.get(), "closed");
  EXPECT_EQ(mirror->status().error.value().code, Errc::closed);
}

TEST_F(Etcd, ATransactionIsOneUpdate) {
  wait_for(*mirror->put("app/a", "0"));
  std::vector<std::size_t> sizes;
  const Subscription watched =
      config.watch("app/", [&sizes](const EventBatch& batch) { sizes.push_back(batch.events.size()); });
  // Sets the keys app/a and app/b to "1".
  const std::int64_t revision = ask("/v3/kv/txn", R"({"success":[
      {"request_put":{"key":"YXBwL2E=","value":"MQ=="}},{"request_put":{"key":"YXBwL2I=","value":"MQ=="}}]})");
  wait_for(revision);
  EXPECT_EQ(copied(), R"({"app/a":"1","app/b":"1"})");
  EXPECT_THAT(sizes, ::testing::ElementsAre(2));
}

TEST_F(Etcd, IsReadOfflineAndTellsItsAge) {
  wait_for(*mirror->put("app/limit", "10"));
  server.stop();
  ASSERT_TRUE(log.wait_for("a bridge failed and tries again"));
  clock.advance(1h);
  EXPECT_EQ(copied(), R"({"app/limit":"10"})");
  const MirrorStatus status = mirror->status();
  EXPECT_EQ(status.age, 1h);
  EXPECT_THAT(status.error->detail, HasSubstr(server.address()));
  EXPECT_THAT(status.error->detail, HasSubstr("; tries again in 1 s"));

  const auto written = mirror->put("app/limit", "20");
  EXPECT_EQ(written.error().code, Errc::network);
  EXPECT_THAT(written.error().detail, HasSubstr(server.address()));
}

TEST_F(Etcd, ContinuesAfterTheServerWasGone) {
  wait_for(*mirror->put("app/limit", "10"));
  for (int i = 0; i < 3; ++i) {
    server.stop();
    server.start();
    wait_for(*mirror->put("app/limit", std::to_string(i)));
  }
  EXPECT_EQ(copied(), R"({"app/limit":"2"})");
  EXPECT_EQ(mirror->status().full_reads, 1U);
}

TEST_F(Etcd, CatchesUpWithManyChangesInOrder) {
  wait_for(*mirror->put("app/0", "0"));
  mirror.reset();
  EtcdMirror writer =
      *EtcdMirror::start(replica, {.servers = {server.address()}, .prefix = "x", .keyspace = "x"});
  std::int64_t revision = 0;
  for (int i = 0; i < 1'500; ++i) revision = *writer.put("app/" + std::to_string(i), "1");
  mirror.emplace(start());
  wait_for(revision);
  EXPECT_EQ(*bridges::MirroredKeyspace(config).size(), 1'500U);
  EXPECT_EQ(mirror->status().full_reads, 0U);
}

TEST_F(Etcd, ReadsAllKeysAgainAfterTheHistoryWasCompacted) {
  ASSERT_TRUE(mirror->put("app/gone", "1"));
  wait_for(*mirror->put("app/limit", "10"));
  mirror.reset();
  EtcdMirror writer =
      *EtcdMirror::start(replica, {.servers = {server.address()}, .prefix = "x", .keyspace = "x"});
  ASSERT_TRUE(writer.erase("app/gone"));
  const std::int64_t revision = *writer.put("app/limit", "20");
  ask("/v3/kv/compaction", R"({"revision":")" + std::to_string(revision) + R"("})");

  mirror.emplace(start());
  wait_for(revision);
  EXPECT_EQ(copied(), R"({"app/limit":"20"})");
  EXPECT_EQ(mirror->status().full_reads, 1U);
}

TEST_F(Etcd, RepairsAKeyThatWasErasedHere) {
  check_period = 200ms;
  mirror.emplace(start());
  wait_for(*mirror->put("app/limit", "10"));
  ASSERT_TRUE(config.update([](Update& tx) { tx.erase("app/limit"); }));
  ASSERT_TRUE(
      config.wait_until([](Reader& reader) { return reader.reg("app/limit").value().has_value(); }, soon));
}

TEST_F(Etcd, AsksTheNextServerIfOneIsGone) {
  wait_for(*mirror->put("app/limit", "10"));
  EtcdOptions two = options();
  const OwnPort closed;
  two.servers = {closed.address(), server.address()};
  two.keyspace = "second";
  auto second = EtcdMirror::start(replica, two);
  ASSERT_TRUE(second);
  ASSERT_TRUE(second->wait_for(*second->put("app/limit", "20"), soon));
  EXPECT_EQ(replica.keyspace("second").to_json("app/"), R"({"app/limit":"20"})");
}

TEST_F(Etcd, NoticesARestoreThoughTheRevisionIsBack) {
  restore_behind_the_mirror();
  for (int i = 0; i < 3; ++i) put("other", "1");
  mirror.emplace(start());
  expect_copy(config, "app/", R"({"app/currency":"EUR"})");
}

TEST_F(Etcd, NoticesARestoreThatWritesTheSameKeyAtTheSameRevision) {
  restore_behind_the_mirror();
  put("app/currency", "GBP");
  mirror.emplace(start());
  expect_copy(config, "app/", R"({"app/currency":"GBP"})");
}

TEST_F(Etcd, NoticesARestoreWhoseHistoryIsCompacted) {
  restore_behind_the_mirror();
  put("other", "1");
  ask("/v3/kv/compaction", R"({"revision":")" + std::to_string(put("other", "2")) + R"("})");
  mirror.emplace(start());
  expect_copy(config, "app/", R"({"app/currency":"EUR"})");
}

TEST_F(Etcd, WaitsForItsOwnWriteAfterARestore) {
  restore_behind_the_mirror();
  // Only writes get through, so the mirror can't learn of the restore by itself.
  const FakeServer proxy([this](const std::string& request) -> FakeServer::Reply {
    if (!request.starts_with("POST /v3/kv/put")) return {503};
    const std::string body = request.substr(request.find('{'));
    return {200, web_call(bridges::Http::Method::post, server.address() + "/v3/kv/put", body).text};
  });
  auto behind =
      EtcdMirror::start(replica, {.servers = {proxy.address()}, .prefix = "app/", .keyspace = "config"});
  EXPECT_EQ(code_of(behind->wait_for(must(behind->put("app/currency", "GBP")), 0s)), "timeout");
}

TEST_F(Etcd, CatchesUpWithMoreThanOneChangeTakes) {
  wait_for(put("app/limit", "10"));
  mirror.reset();
  Replica small = open_replica(clock, 2, {.engine = {.change_bytes_max = 100'000}});
  ASSERT_TRUE(started(EtcdMirror::start(small, options())).wait_for(2, soon));
  std::int64_t revision = 0;
  for (int i = 0; i < 30; ++i) revision = put("app/" + std::to_string(i), std::string(10'000, 'x'));
  const EtcdMirror again = started(EtcdMirror::start(small, options()));
  must(again.wait_for(revision, soon));
  EXPECT_EQ(*bridges::MirroredKeyspace(small.keyspace("config")).size(), 31U);
  EXPECT_EQ(again.status().full_reads, 0U);
}

TEST_F(Etcd, GetsPastAValueThatIsTooLarge) {
  check_period = 100ms;
  mirror.emplace(start());
  wait_for(put("app/limit", "10"));
  put("app/large", std::string(100'000, 'x'));
  wait_for(put("app/limit", "20"));
  wait_for(put("other", "1"));  // Only a check brings such a revision.
  const std::uint64_t full_reads = mirror->status().full_reads;
  for (int i = 0; i < 3; ++i) wait_for(put("other", "1"));
  EXPECT_EQ(copied(), R"({"app/limit":"20"})");
  EXPECT_EQ(mirror->status().too_large, 1U);
  EXPECT_EQ(mirror->status().full_reads, full_reads);
  EXPECT_TRUE(log.wait_for("a mirror left out values that are too large"));
  wait_for(put("app/large", "small"));
  EXPECT_EQ(copied(), R"({"app/large":"small","app/limit":"20"})");
}

TEST_F(Etcd, KeepsItsCopyIfTheClusterHasLostItsKeysThoughTheRevisionIsBack) {
  server.stop();
  server.back_up();
  server.start();
  put("app/a", "1");
  wait_for(put("app/b", "2"));
  mirror.reset();
  server.stop();
  server.restore();
  server.start();
  for (int i = 0; i < 3; ++i) put("app/c", "3");
  EtcdOptions confirmed = options();
  confirmed.confirm = confirmation_in(error_of(start(), "erases 2 keys"));
  EXPECT_EQ(copied(), R"({"app/a":"1","app/b":"2"})");
  mirror.emplace(started(EtcdMirror::start(replica, confirmed)));
  expect_copy(config, "app/", R"({"app/c":"3"})");
}

TEST_F(Etcd, KeepsItsCopyIfAnotherServerAnswers) {
  wait_for(put("app/limit", "10"));
  mirror.reset();
  const std::string header = R"({"header":{"cluster_id":"7","revision":"9"},)";
  for (const std::string& body :
       {std::string("{}"), std::string(R"({"status":"ok"})"), header + R"("count":"1"})",
        header + R"("count":"1","kvs":[{"key":"YXBwL2E=","value":"?","mod_revision":"2"}]})",
        header + R"("count":"2","more":true,"kvs":[{"key":"YXBwL2E=","mod_revision":"2"}]})"}) {
    const FakeServer other([&body](const std::string&) { return FakeServer::Reply{200, body}; });
    const auto wrong =
        EtcdMirror::start(replica, {.servers = {other.address()}, .prefix = "app/", .keyspace = "config"});
    EXPECT_THAT(error_of(*wrong), StartsWith("network")) << body;
    ASSERT_EQ(copied(), R"({"app/limit":"10"})") << body;
  }
}

// ---- authentication ----

class EtcdWithLogin : public Etcd {
 protected:
  void SetUp() override {
    if (!EtcdServer::is_installed()) GTEST_SKIP() << "etcd isn't installed";
    check_period = 200ms;
    user = "shop";
    password = "s3cret";
    server.add_flag("--bcrypt-cost=4");
  }
  // Starts etcd with a user that may use the keys under app/.
  void start_server() {
    server.start();
    ask("/v3/auth/user/add", R"({"name":"root","password":"root"})");
    ask("/v3/auth/user/grant", R"({"user":"root","role":"root"})");
    ask("/v3/auth/user/add", R"({"name":"shop","password":"s3cret"})");
    ask("/v3/auth/role/add", R"({"name":"shop"})");
    ask("/v3/auth/role/grant", R"({"name":"shop","perm":{"permType":"READWRITE",)" + range + "}}");
    ask("/v3/auth/user/grant", R"({"user":"shop","role":"shop"})");
  }
  void enable() { ask("/v3/auth/enable", "{}"); }
  void as_root(const std::string& path, const std::string& body) {
    const auto post = bridges::Http::Method::post;
    const auto login =
        web_call(post, server.address() + "/v3/auth/authenticate", R"({"name":"root","password":"root"})");
    const std::string token = nlohmann::json::parse(login.text).at("token");
    const WebAnswer answer = web_call(post, server.address() + path, body, "Authorization: " + token);
    EXPECT_EQ(answer.status, 200) << answer.text;
  }
  std::shared_ptr<Order> order(const std::string& its_password) const {
    return must(order_in_etcd(
        {.servers = {server.address()}, .prefix = "app/", .user = user, .password = its_password}));
  }
  // Both kinds of tokens end when the user gets a password, even the same.
  void check_renews_its_token() {
    start_server();
    enable();
    mirror.emplace(start());
    const auto ordered = order(password);
    for (const char* value : {"1", "2"}) {
      wait_for(must(mirror->put("app/limit", value)));
      EXPECT_EQ(must(ordered->create(value, "", "first", soon)), "first");
      as_root("/v3/auth/user/changepw", R"({"name":"shop","password":"s3cret"})");
      clock.advance(1h);
      ASSERT_TRUE(becomes_healthy(*mirror));
    }
    expect_copy(config, "app/", R"({"app/1":"first","app/2":"first","app/limit":"2"})");
  }

  const std::string range = R"("key":"YXBwLw==","range_end":"YXBwMA==")";  // From app/ to app0.
};

TEST_F(EtcdWithLogin, RenewsASimpleToken) { check_renews_its_token(); }

TEST_F(EtcdWithLogin, RenewsASignedToken) {
  const Folder folder;
  std::ofstream(folder / "key") << "a key for tests";
  server.add_flag("--auth-token=jwt,sign-method=HS256,priv-key=" + folder / "key");
  check_renews_its_token();
}

TEST_F(EtcdWithLogin, WorksBeforeAndAfterAuthenticationIsEnabled) {
  start_server();
  mirror.emplace(start());
  wait_for(must(mirror->put("app/limit", "10")));
  enable();
  wait_for(must(mirror->put("app/limit", "20")));
  EXPECT_EQ(copied(), R"({"app/limit":"20"})");
}

TEST_F(EtcdWithLogin, KeepsItsCopyAndSaysSoWhileARightIsNarrowed) {
  start_server();
  enable();
  mirror.emplace(start());
  wait_for(must(mirror->put("app/limit", "10")));
  // From app/ to app/b.
  as_root("/v3/auth/role/grant", R"({"name":"shop","perm":{"key":"YXBwLw==","range_end":"YXBwL2I="}})");
  as_root("/v3/auth/role/revoke", R"({"role":"shop",)" + range + "}");
  EXPECT_THAT(error_of(*mirror, "permission denied"), StartsWith("denied"));
  clock.advance(1h);
  EXPECT_EQ(mirror->status().age, 1h);
  EXPECT_EQ(copied(), R"({"app/limit":"10"})");
  as_root("/v3/auth/role/grant", R"({"name":"shop","perm":{)" + range + "}}");
  EXPECT_TRUE(becomes_healthy(*mirror));
}

TEST_F(EtcdWithLogin, AnOrderSaysAtOnceThatItIsRefused) {
  start_server();
  enable();
  EXPECT_EQ(code_of(replica.found(registry, order("wrong"), soon)), "denied");
  must(replica.found(registry, order(password), soon));
  Keyspace names = replica.keyspace(registry);
  as_root("/v3/auth/role/grant", R"({"name":"shop","perm":{"permType":"READ",)" + range + "}}");
  EXPECT_EQ(code_of(names.agree([](Update& tx) { tx.reg("ada").set(1); }, soon)), "denied");
  as_root("/v3/auth/role/grant", R"({"name":"shop","perm":{"permType":"READWRITE",)" + range + "}}");
  must(names.agree([](Update& tx) { tx.reg("bob").set(1); }, soon));
  EXPECT_EQ(*names.to_json(), R"({"bob":1})");
}

TEST_F(EtcdWithLogin, SaysThatALoginIsMissing) {
  start_server();
  enable();
  user.clear();
  EXPECT_EQ(code_of(EtcdMirror::start(replica, options())), "invalid_argument");
  password.clear();
  EXPECT_THAT(error_of(start(), "set `user` and `password`"), StartsWith("denied"));
}

// ---- answers that the installed etcd doesn't give ----

class FakeEtcd : public ::testing::Test {
 protected:
  EtcdMirror start(const std::string& address, const std::string& password = {}) {
    return started(EtcdMirror::start(replica, {.servers = {address},
                                               .keyspace = "config",
                                               .user = password.empty() ? "" : "shop",
                                               .password = password}));
  }

  const std::string header = R"("header":{"cluster_id":"7","revision":"9"})";
  TestClock clock;
  Replica replica = open_replica(clock, 1);
};

TEST_F(FakeEtcd, GivesTheReasonOfVersion36) {
  const FakeServer server([](const std::string&) {
    return FakeServer::Reply{503, R"({"code":14,"message":"etcdserver: no leader"})"};
  });
  EXPECT_THAT(error_of(start(server.address())), HasSubstr("status 503, etcdserver: no leader;"));
}

TEST_F(FakeEtcd, RestsLongerIfOnlyItsWatchesFail) {
  for (const std::string& watched :
       {std::string(), std::string(R"({"result":{"compact_revision":"9"}})") + "\n"}) {
    const FakeServer server([&](const std::string& request) {
      return FakeServer::Reply{200, request.starts_with("POST /v3/watch") ? watched : "{" + header + "}"};
    });
    error_of(start(server.address()), "tries again in 2 s");
  }
}

TEST_F(FakeEtcd, ReadsSmallerPagesOfLargeValues) {
  const FakeServer server([&](const std::string& request) -> FakeServer::Reply {
    if (request.find(R"("limit":"500")") != std::string::npos) return {200, std::string(65 << 20, ' ')};
    return {200, "{" + header + R"(,"count":"1","kvs":[{"key":"YQ==","value":"MQ==","mod_revision":"2"}]})"};
  });
  must(start(server.address()).wait_for(9, soon));
  EXPECT_EQ(*replica.keyspace("config").to_json("a"), R"({"a":"1"})");
}

TEST_F(FakeEtcd, GetsPastTheGatewayLimitOfOldVersions) {
  const std::string refusal =
      R"json({"message":"grpc: received message larger than max (4778467 vs. 4194304)"})json";
  const FakeServer server([&](const std::string& request) -> FakeServer::Reply {
    if (request.starts_with("POST /v3/watch")) return {200, R"({"error":)" + refusal + "}\n"};
    if (request.find(R"("limit":"500")") != std::string::npos) return {429, refusal};
    return {200, "{" + header + R"(,"count":"1","kvs":[{"key":"YQ==","value":"MQ==","mod_revision":"2"}]})"};
  });
  EXPECT_THAT(error_of(start(server.address())), HasSubstr("too large to follow; before 3.4.17"));
  EXPECT_EQ(*replica.keyspace("config").to_json("a"), R"({"a":"1"})");
}

TEST_F(FakeEtcd, StaysOldWhileMoreChangesAreWaiting) {
  const bridges::MirrorPlace place{"7 ", 1, replica.now().wall};
  must(bridges::MirroredKeyspace(replica.keyspace("config")).keep(place));
  clock.advance(1h);
  const std::string later = R"("header":{"cluster_id":"7","revision":"5000"})";
  const FakeServer server([&](const std::string& request) -> FakeServer::Reply {
    if (request.find("keys_only") != std::string::npos) return {200, "{" + later + R"(,"count":"2"})"};
    if (!request.starts_with("POST /v3/watch"))
      return {request.ends_with(R"("1"})") ? 200 : 503, "{" + later + "}"};
    std::string events;
    for (int revision = 2; revision <= 1'001; ++revision)
      events += R"(,{"kv":{"key":"YQ==","mod_revision":")" + std::to_string(revision) + R"("}})";
    return {200, R"({"result":{)" + later + R"(,"events":[)" + events.substr(1) + "]}}\n"};
  });
  const EtcdMirror mirror = start(server.address());
  must(mirror.wait_for(1'001, soon));
  EXPECT_EQ(mirror.status().age, 1h);
}

TEST_F(FakeEtcd, NoErrorHasACredential) {
  const OwnPort closed;
  EXPECT_THAT(error_of(start("http://ada:s3cret@" + closed.host()), closed.host()), Not(HasSubstr("s3cret")));
  std::atomic<bool> logs_in = false;
  const FakeServer echo([&](const std::string& request) -> FakeServer::Reply {
    if (logs_in && request.starts_with("POST /v3/auth"))
      return {200, "{" + header + R"(,"token":"s3cret.1"})"};
    return {500, "\x1b[2J" + request.substr(request.find(logs_in ? "Authorization" : "{"))};
  });
  EXPECT_THAT(error_of(start(echo.address(), "s3c\"ret")),
              HasSubstr(R"x(500,  [2J{"name":"shop","password":"(hidden)"})x"));
  logs_in = true;
  EXPECT_THAT(error_of(start(echo.address(), "other")), HasSubstr("Authorization: (hidden) "));
  EXPECT_THAT(error_of(start("http://ada:s3cret@" + echo.host())),
              HasSubstr("Authorization: Basic (hidden) "));
}

TEST_F(FakeEtcd, AnOrderTakesNoOtherAnswerForEtcds) {
  std::atomic<int> status = 200;
  const FakeServer other([&](const std::string&) { return FakeServer::Reply{status, "{}"}; });
  const auto order = must(order_in_etcd({.servers = {other.address()}}));
  EXPECT_EQ(code_of(order->read("a", soon)), "network");
  EXPECT_EQ(code_of(order->remove("a", soon)), "network");
  status = 404;
  EXPECT_EQ(code_of(order->create("a", "", "1", soon)), "no_peer");
}

}  // namespace
}  // namespace syncline
