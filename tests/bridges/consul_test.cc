// Mirrors a real Consul.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <syncline/consul.h>
#include <syncline/store.h>

#include <atomic>
#include <iostream>
#include <string>

#include "tests/bridges/binding_checks.h"
#include "tests/bridges/log_lines.h"
#include "tests/bridges/mirror_checks.h"
#include "tests/bridges/servers.h"
#include "tests/bridges/web.h"
#include "tests/store/harness.h"

namespace syncline {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;
using Method = bridges::Http::Method;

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

// Uses a mirror as docs/bridges/mirrors.md describes it.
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

TEST_F(Consul, ErasesWhatConsulLostOnlyOnceThatIsConfirmed) {
  ASSERT_TRUE(mirror->put("app/limit", "10"));
  wait_for("app/limit", "10");
  server.stop();
  server.lose_data();
  server.start();
  const std::string word = confirmation_in(error_of(*mirror, "erases 1 key "));
  EXPECT_EQ(*config.to_json("app/"), R"({"app/limit":"10"})");
  mirror.emplace(started(ConsulMirror::start(
      replica, {.server = server.address(), .prefix = "app/", .keyspace = "config", .confirm = word})));
  wait_for("app/limit", std::nullopt);
}

TEST_F(Consul, KeepsItsCopyAtAWrongAddress) {
  ASSERT_TRUE(mirror->put("app/limit", "10"));
  wait_for("app/limit", "10");
  const std::string wrong = server.address() + "/v1";
  mirror.emplace(
      started(ConsulMirror::start(replica, {.server = wrong, .prefix = "app/", .keyspace = "config"})));
  error_of(*mirror, "check the address");
  EXPECT_EQ(*config.to_json("app/"), R"({"app/limit":"10"})");
  EXPECT_EQ(code_of(must(order_in_consul({.server = wrong}))->read("a", soon)), "no_peer");
}

TEST_F(Consul, FollowsARestore) {
  ASSERT_TRUE(mirror->put("app/currency", "EUR"));
  const WebAnswer backup = web_call(Method::get, server.address() + "/v1/snapshot", "");
  ASSERT_TRUE(mirror->put("app/currency", "USD"));
  ASSERT_TRUE(mirror->put("app/new", "1"));
  wait_for("app/new", "1");
  ASSERT_EQ(web_call(Method::put, server.address() + "/v1/snapshot", backup.text).status, 200);
  expect_copy(config, "app/", R"({"app/currency":"EUR"})");
}

// ---- access control ----

class ConsulWithTokens : public ::testing::Test {
 protected:
  void SetUp() override {
    if (!ConsulServer::is_installed()) GTEST_SKIP() << "Consul isn't installed; conda-forge has it";
    server.add_flag(R"(-hcl=primary_datacenter = "dc1"
                       acl { enabled = true, default_policy = "deny", tokens { master = "admin" } })");
    server.start();
    WebAnswer made;
    ASSERT_TRUE(test::eventually([&] {
      made = admin(Method::put, "acl/policy", R"({"Name":"shop"})");
      return made.status == 200;
    })) << made.text;
    policy = made.text.substr(made.text.find(R"("ID":")") + 6, 36);
    allow(rule("", "write"));
    made = admin(Method::put, "acl/token", R"({"SecretID":")" + token + R"(","Policies":[{"Name":"shop"}]})");
    ASSERT_EQ(made.status, 200) << made.text;
    put("app/limit", "10");
    put("app/private/pin", "1234");
  }
  WebAnswer admin(Method method, const std::string& path, const std::string& body = {}) const {
    return web_call(method, server.address() + "/v1/" + path, body, "X-Consul-Token: admin");
  }
  void put(const std::string& key, const std::string& value) const {
    ASSERT_EQ(admin(Method::put, "kv/" + key, value).status, 200);
  }
  static std::string rule(const std::string& prefix, const std::string& right) {
    return R"(key_prefix \")" + prefix + R"(\" { policy = \")" + right + R"(\" }\n)";
  }
  void allow(const std::string& rules) const {
    ASSERT_EQ(
        admin(Method::put, "acl/policy/" + policy, R"({"Name":"shop","Rules":")" + rules + R"("})").status,
        200);
  }
  void start(const std::string& its_token, bool skip_forbidden = false) {
    mirror.reset();
    mirror.emplace(started(ConsulMirror::start(replica, {.server = server.address(),
                                                         .prefix = "app/",
                                                         .keyspace = "config",
                                                         .token = its_token,
                                                         .check_period = 200ms,
                                                         .retry_max = 100ms,
                                                         .skip_forbidden = skip_forbidden})));
  }

  const std::string token = "5ec2e700-0000-4000-8000-000000000001";
  const std::string both = R"({"app/limit":"10","app/private/pin":"1234"})";
  std::string policy;
  ConsulServer server;
  TestClock clock;
  Replica replica = open_replica(clock, 1);
  Keyspace config = replica.keyspace("config");
  std::optional<ConsulMirror> mirror;
};

TEST_F(ConsulWithTokens, KeepsItsCopyAndSaysSoWithoutTheRight) {
  start(token + "\n");
  ASSERT_TRUE(becomes_healthy(*mirror));
  allow(rule("other/", "read"));
  EXPECT_THAT(error_of(*mirror, "the token may not read"), StartsWith("denied"));
  clock.advance(1h);
  EXPECT_EQ(mirror->status().age, 1h);
  for (const bool skip_forbidden : {false, true}) {
    start("", skip_forbidden);
    EXPECT_THAT(error_of(*mirror, "without a `token`"), StartsWith("denied"));
  }
  start("unknown");
  EXPECT_THAT(error_of(*mirror), StartsWith("denied"));
  EXPECT_EQ(*config.to_json("app/"), both);
}

TEST_F(ConsulWithTokens, KeepsHiddenKeysAndCopiesTheOthers) {
  // No address names this key.
  ASSERT_EQ(admin(Method::put, "txn", R"([{"KV":{"Verb":"set","Key":"app/a//b"}}])").status, 200);
  start(token);
  ASSERT_TRUE(becomes_healthy(*mirror));
  allow(rule("app/", "read") + rule("app/private/", "deny"));
  EXPECT_THAT(error_of(*mirror, "app/private/pin"), StartsWith("denied"));
  clock.advance(1h);
  put("app/private/pin", "0000");
  put("app/new", "1");
  ASSERT_EQ(admin(Method::remove, "kv/app/limit").status, 200);
  ASSERT_EQ(admin(Method::remove, "kv/app/a?recurse").status, 200);
  expect_copy(config, "app/", R"({"app/new":"1","app/private/pin":"1234"})");
  EXPECT_EQ(mirror->status().age, 1h);
  EXPECT_EQ(*age_of_mirror(replica, "config"), 1h);

  allow(rule("app/", "read"));
  ASSERT_TRUE(becomes_healthy(*mirror));
  EXPECT_EQ(*config.to_json("app/"), R"({"app/new":"1","app/private/pin":"0000"})");

  allow(rule("app/", "read") + rule("app/private/", "deny"));
  start(token, true);
  expect_copy(config, "app/", R"({"app/new":"1"})");
  EXPECT_EQ(mirror->status().failures, 0U);
}

TEST_F(ConsulWithTokens, AnOrderSaysAtOnceThatItMayNotWrite) {
  const auto order = must(order_in_consul({.server = server.address(), .token = token}));
  must(replica.found(registry, order, soon));
  Keyspace names = replica.keyspace(registry);
  allow(rule("", "read"));
  const auto refused = names.agree([](Update& tx) { tx.reg("ada").set(1); }, soon);
  ASSERT_EQ(code_of(refused), "denied");
  EXPECT_THAT(refused.error().detail, HasSubstr("Permission denied"));
  EXPECT_EQ(code_of(replica.found("agreed/new", order, soon)), "denied");
  EXPECT_EQ(code_of(order->remove("a", soon)), "denied");
  allow(rule("", "write"));
  must(names.agree([](Update& tx) { tx.reg("bob").set(1); }, soon));
  EXPECT_EQ(*names.to_json(), R"({"bob":1})");
}

// ---- answers that the installed Consul doesn't give ----

class FakeConsul : public ::testing::Test {
 protected:
  ConsulMirror start(const std::string& address, const std::string& token = {}) {
    return started(ConsulMirror::start(
        replica,
        {.server = address, .prefix = "app/", .keyspace = "config", .token = token, .check_period = 100ms}));
  }
  // Answers at once: a request for all keys with `list`, and any other with "no such key".
  static FakeServer::Reply reply(const std::string& request, const std::string& list,
                                 const std::string& headers = {}) {
    if (request.find("?recurse") == std::string::npos) return {404, "", "X-Consul-Index: 5\r\n"};
    return {200, list, "X-Consul-Index: 5\r\n" + headers};
  }

  const std::string one = R"([{"Key":"app/a","Value":"MQ==","ModifyIndex":5}])";
  const std::string two = R"([{"Key":"app/a","Value":"Mg==","ModifyIndex":5}])";
  TestClock clock;
  Replica replica = open_replica(clock, 1);
  Keyspace config = replica.keyspace("config");
};

TEST_F(FakeConsul, NoticesOtherValuesAtTheSameIndexAndDoesNotSpin) {
  std::atomic<int> lists = 0;
  const FakeServer server([&](const std::string& request) {
    if (request.find("?recurse") != std::string::npos) ++lists;
    return reply(request, lists < 5 ? one : two);
  });
  const auto begin = std::chrono::steady_clock::now();
  const ConsulMirror mirror = start(server.address());
  expect_copy(config, "app/", R"({"app/a":"2"})");
  EXPECT_GE(std::chrono::steady_clock::now() - begin, 300ms) << "a slow machine only takes longer";
}

TEST_F(FakeConsul, CopiesAllKeysOfAVersionThatRefusesPunctuation) {
  const FakeServer server([&](const std::string& request) {
    const bool is_odd = request.substr(0, request.find('?')).find_first_of("~%") != std::string::npos;
    return is_odd ? FakeServer::Reply{400, "invalid key name"} : reply(request, one);
  });
  const auto mirror =
      started(ConsulMirror::start(replica, {.server = server.address(), .keyspace = "config"}));
  expect_copy(config, "app/", R"({"app/a":"1"})");
}

TEST_F(FakeConsul, SaysThatANewerConsulLeftKeysOut) {
  const FakeServer server([&](const std::string& request) {
    return reply(request, one, "X-Consul-Results-Filtered-By-ACLs: true\r\n");
  });
  const ConsulMirror mirror = start(server.address());
  EXPECT_THAT(error_of(mirror), StartsWith("denied"));
  EXPECT_EQ(mirror.status().age, std::nullopt);
  EXPECT_EQ(*config.to_json("app/"), R"({"app/a":"1"})");
}

TEST_F(FakeConsul, KeepsItsCopyIfItCannotReadAKey) {
  must(config.update([](Update& tx) { tx.reg("app/a").set("1"); }));
  for (const std::string list : {R"([{"Key":"app/a"}])", R"([{"Key":"app/a","Value":"?","ModifyIndex":5}])",
                                 R"([{"Key":"app/a","Value":7,"ModifyIndex":5}])", "[1]", "<html>"}) {
    const FakeServer server([&](const std::string& request) { return reply(request, list); });
    error_of(start(server.address()), "isn't a list of keys");
    ASSERT_EQ(*config.to_json("app/"), R"({"app/a":"1"})") << list;
  }
}

TEST_F(FakeConsul, AnOrderTakesNoOtherAnswerForADecision) {
  for (const int status : {200, 409}) {
    const FakeServer other([&](const std::string& request) {
      return request.starts_with("PUT") ? FakeServer::Reply{status, "{}"} : reply(request, "");
    });
    EXPECT_EQ(code_of(must(order_in_consul({.server = other.address()}))->create("a", "", "1", soon)),
              "network");
  }
}

TEST_F(FakeConsul, NoErrorHasACredential) {
  const FakeServer echo([](const std::string& request) { return FakeServer::Reply{500, request}; });
  for (const std::string& address : {echo.address(), "http://ada:s3cret-a@" + echo.host(),
                                     "http://s3cret-b@" + echo.host(), echo.address() + "/?token=s3cret-c"}) {
    ConsulMirror mirror = start(address, "s3cret-d");
    for (const std::string& said : {error_of(mirror, "(hidden)"), mirror.put("a", "1").error().detail}) {
      EXPECT_THAT(said, Not(HasSubstr("s3cret")));
      EXPECT_THAT(said, Not(HasSubstr("YWRhOnMzY3JldC1h"))) << "the first password in Base64";
    }
  }
  EXPECT_EQ(code_of(order_in_consul({.server = echo.address(), .token = "a\r\nHost: b"})),
            "invalid_argument");
}

}  // namespace
}  // namespace syncline
