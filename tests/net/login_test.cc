// Users who log in at a Node. tests/service/login_test.py has the JWTs of another implementation, and URLs.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <map>
#include <stdexcept>
#include <string>

#include "net/check_options.h"
#include "net/login/base64.h"
#include "net/login/jwt.h"
#include "net/login/login_records.h"
#include "net/policy.h"
#include "net/tls/web_tls.h"
#include "net/web/web_address.h"
#include "tests/net/certificates.h"
#include "tests/net/fixture.h"

namespace syncline {
namespace {

using namespace test;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class Logins : public ::testing::Test, protected CertificateFiles {
 protected:
  struct AppSession {
    std::string user;
    std::chrono::system_clock::time_point expires;
  };

  NodeOptions hub(const std::string& name = "hub-1") {
    NodeOptions options = quick();
    options.security = files(authority, name, authority);
    options.security.policy = file("policy", "user:* shop write");
    options.security.check_token = [&](std::string_view token) -> Result<Login> {
      const auto session = sessions.find(token);
      if (session == sessions.end()) return failure(Errc::denied, "no such session");
      return Login{.user = session->second.user, .expires = session->second.expires};
    };
    return options;
  }
  NodeOptions device(const std::string& user, const std::string& address) {
    NodeOptions options = attached({address});
    options.security.authority = file("authority", authority.certificate);
    options.security.user = user;
    return options;
  }
  // Returns a clock that is `minutes_ahead`.
  std::function<Time()> clock() {
    return [this] {
      const auto since = [](auto now) {
        return std::chrono::duration_cast<milliseconds>(now.time_since_epoch());
      };
      return Time{since(std::chrono::steady_clock::now()),
                  since(std::chrono::system_clock::now()) + std::chrono::minutes(minutes_ahead)};
    };
  }
  static bool logs(const Peer& peer, LogLevel level, std::string_view part) {
    return eventually([&] { return peer.log.count(level, part) > 0; });
  }

  std::atomic<int> minutes_ahead = 0;
  const std::chrono::system_clock::time_point start = std::chrono::system_clock::now();
  const std::map<std::string, AppSession, std::less<>> sessions = {
      {"first", {"auth0|123", start + std::chrono::minutes(10)}},
      {"second", {"auth0|123", start + std::chrono::minutes(30)}},
      {"third", {"auth0|123", start + std::chrono::minutes(50)}},
      {"other", {"j\u00f6rg", start + std::chrono::minutes(50)}}};
};

TEST_F(Logins, AreRenewedOnTheOpenLinkAndTheirExpiryCostsNoWork) {
  std::atomic<int> renewals = 0;
  NodeOptions checking = hub();
  checking.security.check_token = [&, check = checking.security.check_token](std::string_view token) {
    renewals += token == "second" ? 1 : 0;
    return check(token);
  };
  Peer a({}, clock());
  a.start(checking);
  Replica replica = *Replica::open();
  NodeOptions options = attached({a.address()});
  options.security.authority = file("authority", authority.certificate);
  const std::string token = "first";
  options.security.user = "auth0|123";
  auto node = Node::start(replica, options);  // Works offline, and dials once it has a token.
  node->log_in(token);                        // Call it again before the token expires.
  const auto write = [&] {
    return *replica.keyspace("shop").update([](Update& tx) { tx.counter("n").add(1); });
  };
  ASSERT_TRUE(a.shop.wait_for(write(), patience));
  EXPECT_EQ(a.peers(State::connected).front().name, "user:auth0|123");

  ASSERT_TRUE(node->log_in("second"));
  ASSERT_TRUE(eventually([&] { return renewals == 1; }));
  minutes_ahead = 20;
  ASSERT_TRUE(a.shop.wait_for(write(), patience));
  EXPECT_EQ(a.node->metrics().links.lost + a.node->metrics().links.refused, 0U);

  minutes_ahead = 40;
  ASSERT_TRUE(logs(a, LogLevel::warning, "the token has expired"));
  const Version offline = write();
  EXPECT_FALSE(a.has(offline));
  ASSERT_TRUE(node->log_in("third"));
  EXPECT_TRUE(a.shop.wait_for(offline, patience));
}

TEST_F(Logins, OfAnotherUserBringNoData) {
  Peer a(hub());
  const Version secret = a.put("tea", "2.50");
  Peer x(device("auth0|123", a.address()));
  ASSERT_TRUE(x.node->log_in("other"));
  ASSERT_TRUE(logs(a, LogLevel::warning, "but the device isn't"));
  EXPECT_EQ(x.node->metrics().traffic.frames_in, 0U);
  ASSERT_TRUE(x.node->log_in("first"));
  ASSERT_TRUE(x.shop.wait_for(secret, patience));
  ASSERT_TRUE(x.node->log_in("other"));
  EXPECT_TRUE(logs(a, LogLevel::info, "the new token is that of another user"));
}

TEST_F(Logins, KeepTokensOutOfTheLogWhateverTheFunctionDoes) {
  NodeOptions options = hub();
  options.security.check_token = [](std::string_view token) -> Result<Login> {
    if (token == "thrown-secret") throw std::runtime_error(std::string(token));
    return failure(Errc::denied, "unknown: " + std::string(token));
  };
  Peer a(options);
  Peer x(device("ada", a.address()));
  ASSERT_TRUE(x.node->log_in("quoted-secret"));
  ASSERT_TRUE(logs(a, LogLevel::warning, "unknown: ..."));
  ASSERT_TRUE(x.node->log_in("thrown-secret"));
  ASSERT_TRUE(logs(a, LogLevel::warning, "threw an exception"));
  EXPECT_EQ(a.log.count(LogLevel::warning, "-secret") + x.log.count(LogLevel::warning, "-secret"), 0U);
}

TEST_F(Logins, GetNoMoreThanWriteFromTheirTokens) {
  NodeOptions options = hub();
  options.security.policy.clear();
  options.security.check_token = [this](std::string_view token) -> Result<Login> {
    return Login{"ada", start + hour, {{"shop", token == "reader" ? Access::read : Access::carry}}};
  };
  Peer a(options);
  Peer x(device("ada", a.address()));
  ASSERT_TRUE(x.node->log_in("reader"));
  ASSERT_TRUE(eventually([&] { return x.shop.access() == Access::read; }));
  ASSERT_TRUE(x.node->log_in("carrier"));
  EXPECT_TRUE(eventually([&] { return x.shop.access() == Access::write; }));
}

TEST_F(Logins, WithNamesBeyondAsciiAreListedAtOtherHubs) {
  Peer a(hub());
  NodeOptions second = hub("hub-2");
  second.join = {a.address()};
  Peer b(second);
  Peer x(device("j\u00f6rg", a.address()));
  ASSERT_TRUE(x.node->log_in("other"));
  for (const Peer* each : {&a, &b}) {
    EXPECT_TRUE(eventually([&] {
      const auto nodes = each->node->nodes();
      return std::any_of(nodes.begin(), nodes.end(),
                         [](const NodeInfo& one) { return one.name == "user:j%C3%B6rg"; });
    }));
    EXPECT_EQ(each->log.count(LogLevel::info, "invalid character"), 0U);
  }
}

TEST_F(Logins, NeedOptionsThatAreSafe) {
  const auto error = [](NodeOptions options) {
    Peer x;
    const auto started = Node::start(x.replica, std::move(options));
    return started ? std::string("started") : started.error().detail;
  };
  NodeOptions options = quick();
  options.security.check_token = hub().security.check_token;
  EXPECT_THAT(error(options), HasSubstr("needs a certificate"));
  EXPECT_THAT(error(device("a b", "127.0.0.1:1")), HasSubstr("without blanks"));
  EXPECT_THAT(error(attached({"wss://localhost:1", "127.0.0.1:1"})), HasSubstr("not to both"));
  EXPECT_THAT(error(quick({"wss://localhost:1"})), HasSubstr("only a device"));
  options = attached({"ws://localhost:1"});
  options.proxy = "127.0.0.1:1";
  EXPECT_THAT(error(options), HasSubstr("a proxy could read"));
  EXPECT_FALSE(check_hub_url("ws://hub.example", false));
  EXPECT_FALSE(Peer(hub()).node->log_in("first"));
}

TEST(UserPolicy, GivesUsersNothingThatIsMeantForCertificates) {
  const Policy policy = *Policy::parse(
      "user* payroll write\n* shop carry\nuser:root syncline.members carry\nuser:* {user} carry\n"
      "user:a%23b menu read\nuser:%2A menu write\nphone/* notes/{user} read");
  const auto access = [&](std::string_view name, std::string_view keyspace) {
    return policy.check(name, false, keyspace).access;
  };
  EXPECT_EQ(access("user:ada", "payroll"), Access::none);
  EXPECT_EQ(access("user:ada", "shop"), Access::write);
  EXPECT_EQ(access("user:root", "syncline.members"), Access::carry);
  EXPECT_EQ(access("user:syncline.members", "syncline.members"), Access::none);
  EXPECT_EQ(access("user:a#b", "menu"), Access::read);
  EXPECT_EQ(access("user:a%23b", "menu"), Access::none);
  EXPECT_EQ(access("user:*", "menu"), Access::write);
  EXPECT_EQ(access("phone/ada", "notes/{user}"), Access::read);
}

TEST(UserPolicy, WarnsOfLinesThatReachOtherUsers) {
  const Policy policy =
      *Policy::parse("user:* {user} read\nuser:* a/{user}* read\nuser:auth0|1 b/{user}/* write");
  EXPECT_THAT(policy.warnings(), ElementsAre(HasSubstr("choose any keyspace"), HasSubstr("longer id")));
}

// The examples of RFC 7515, A.3, and of RFC 8037, A.4.
TEST(KeySet, VerifiesTheExamplesOfTheStandards) {
  const KeySet keys = *KeySet::parse(R"({"keys":[
      {"kty":"EC","crv":"P-256","x":"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU",
       "y":"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"},
      {"kty":"OKP","crv":"Ed25519","x":"11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo="}]})");
  EXPECT_TRUE(keys.verify(
      "ES256", {},
      "eyJhbGciOiJFUzI1NiJ9."
      "eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGxlLmNvbS9pc19yb290Ijp0cnVlfQ",
      *from_base64url(
          "DtEhU3ljbEg8L38VWAfUAqOyKAM6-Xx-F4GawxaepmXFCgfTjDxw5djxLa8ISlSApmWQxfKTUJqPP3-Kg6NU1Q")));
  EXPECT_TRUE(keys.verify(
      "EdDSA", {}, "eyJhbGciOiJFZERTQSJ9.RXhhbXBsZSBvZiBFZDI1NTE5IHNpZ25pbmc",
      *from_base64url(
          "hgyY0il_MGCjP0JzlnLWG1PPOt7-09PGcvMg3AIbQR6dWbhijcNR4ki4iylGjg5BhVsPt9g7sVvpAr_MuM0KAg")));
}

TEST(KeySet, SkipsKeysThatProveNothing) {
  const std::string modulus = to_base64_digits(std::string(256, '\xc5'), base64url_digits);
  const KeySet keys =
      *KeySet::parse(R"({"keys":[{"kty":"oct","k":"AAAA"},{"kty":"EC","crv":"P-256","x":"AQ","y":"AQ"},)"
                     R"({"kty":"RSA","e":"AQ","n":")" +
                     modulus + "\"}]}");
  EXPECT_THAT(keys.warnings(),
              ElementsAre(HasSubstr("its kty"), HasSubstr("its numbers"), HasSubstr("its e ")));
  EXPECT_FALSE(KeySet::parse(std::string(KeySet::bytes_max, ' ') + R"({"keys":[]})"));
}

TEST(LoginRecords, RefuseFramesBeforeATokenAndALongTokenByItsLength) {
  const std::string long_token = LoginRecords::token_record("user:ada", std::string(9000, 'x'));
  for (const std::string& head : {LoginRecords::frames_head(1), long_token.substr(0, 5)}) {
    std::string_view bytes = head;
    EXPECT_FALSE(LoginRecords().read(bytes));
  }
}

TEST(HubUrls, HaveOneSpellingAndKeepSecretsOutOfErrors) {
  EXPECT_EQ(to_string(*parse_hub_url("WSS://hub.example:443/sync/v1/peer/")), "wss://hub.example/sync");
  EXPECT_EQ((*parse_hub_url("wss://[::1]:8443")).host(), "[::1]:8443");
  for (const char* const text :
       {"wss://a/?t=secret", "wss://a:secret@b", "https://secret", "wss://a/secret\r\nb"}) {
    const auto url = parse_hub_url(text);
    ASSERT_FALSE(url) << text;
    EXPECT_THAT(url.error().detail, ::testing::Not(HasSubstr("secret")));
  }
  EXPECT_EQ(websocket_accept_of("dGhlIHNhbXBsZSBub25jZQ=="),
            "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");  // RFC 6455, 1.3.
}

}  // namespace
}  // namespace syncline
