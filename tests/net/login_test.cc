// Users who log in at a Node. tests/service/login_test.py has the JWTs of another implementation, and URLs.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <future>
#include <map>
#include <stdexcept>
#include <string>

#include "net/login/claims.h"
#include "net/login/jwt.h"
#include "net/login/login_records.h"
#include "net/login/own_token.h"
#include "net/logins.h"
#include "net/mesh/guest_link.h"
#include "net/names/web_address.h"
#include "net/peers/check_options.h"
#include "net/policy.h"
#include "net/tls/web_tls.h"
#include "net/web/fetch_schedule.h"
#include "store/open/peer_link.h"
#include "tests/net/certificates.h"
#include "tests/net/fixture.h"
#include "tests/net/token_issuer.h"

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
  node->log_in(token);                        // Call it again when replica.needs_login().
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

TEST_F(Logins, LetADeviceConfirmByHubsButGiveItNoTags) {
  NodeOptions options = hub();
  options.tags = {{"admin", "10.0.0.7:9000"}};
  Peer a(options);
  options = hub("hub-2");
  options.join = {a.address()};
  Peer b(options);
  options = device("auth0|123", a.address());
  options.watch_nodes = true;
  Peer x(options);
  ASSERT_TRUE(x.node->log_in("first"));
  EXPECT_EQ(x.node->set_tags({{"admin", "mine"}}).error().code, Errc::denied);
  ASSERT_TRUE(eventually([&] { return x.connected() == 2; }));
  ASSERT_TRUE(b.node->set_tags({{"admin", "10.0.0.8:9000"}}));
  const auto has_tags = [](const NodeInfo& node) { return !node.tags.empty(); };
  ASSERT_TRUE(eventually([&] { return std::ranges::count_if(a.node->nodes(), has_tags) == 2; }));
  ASSERT_TRUE(x.shop.confirm(x.put("tea", "2.50"), Quorum::hubs(2), patience));
  ASSERT_TRUE(x.node->wait_until_synced(patience));
  EXPECT_EQ(x.node->nodes().size(), 3U);
  EXPECT_TRUE(std::ranges::none_of(x.node->nodes(), has_tags));
}

TEST_F(Logins, BringNoTagsEvenIfTheDeviceSendsThem) {
  Peer a(hub());
  Peer x;
  GuestLink guest(a.replica, *a.node, [] {});
  guest.log_in("first", true);
  const auto link = x.replica.connect({.cluster = "test", .attached = true}, nullptr);
  const auto exchange = [&] {
    while (const auto frames = guest.send()) ASSERT_TRUE(link->receive(*frames));
    while (const auto frame = link->send()) guest.receive(*frame);
  };
  exchange();
  with_session(*link, &Session::send_node_list, {.tags = {1, {{"admin", "mine"}}}});
  exchange();
  std::promise<void> is_handled;
  a.node->post([&] { is_handled.set_value(); });
  is_handled.get_future().wait();
  ASSERT_EQ(a.node->nodes().size(), 2U);
  for (const NodeInfo& node : a.node->nodes()) EXPECT_TRUE(node.tags.empty());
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
  EXPECT_THAT(error(device("a\tb", "127.0.0.1:1")), HasSubstr("without control"));
  EXPECT_THAT(error(attached({"wss://localhost:1", "127.0.0.1:1"})), HasSubstr("not to both"));
  EXPECT_THAT(error(quick({"wss://localhost:1"})), HasSubstr("only a device"));
  options = attached({"ws://localhost:1"});
  options.proxy = "127.0.0.1:1";
  EXPECT_THAT(error(options), HasSubstr("a proxy could read"));
  EXPECT_FALSE(check_hub_url("ws://hub.example", false));
  EXPECT_FALSE(Peer(hub()).node->log_in("first"));
}

TEST_F(Logins, OfProvidersGetTheKeyspacesOfTheirClaimsAndAreCountedOverAReload) {
  const TokenIssuer issuer;
  const std::string keys = file("keys", issuer.public_key());
  NodeOptions options = hub();
  options.security.policy = file("by-claim", "user:staff:* sh{org.id} write");
  const JwtProvider staff{
      .name = "staff", .keys = keys, .issuer = "https://id.example", .audiences = {"web"}};
  const auto logins = JwtLogins::open({.providers = {staff}});
  options.security.check_token = logins.value();
  const auto token = [&](const std::string& app) {
    return issuer.token(
        R"({"alg":"Ed25519"})",
        R"({"iss":"https://id.example","sub":"a b","exp":7e9,"org":{"id":"op"},"aud":")" + app + "\"}");
  };
  EXPECT_EQ((*logins)(token("web")).value().user, "staff:a b");
  Peer a(options);
  Peer x(device("staff:a b", a.address()));
  ASSERT_TRUE(x.node->log_in(token("other")));
  ASSERT_TRUE(logs(a, LogLevel::warning, "logins refused"));
  ASSERT_TRUE(x.node->log_in(token("web")));
  ASSERT_TRUE(a.shop.wait_for(x.put("tea", "2.50"), patience));
  ASSERT_TRUE(a.node->reload());
  std::vector<std::string> reasons;
  for (const auto& each : logins->status().refusals)
    if (each.count > 0) reasons.push_back(each.reason);
  EXPECT_THAT(reasons, ElementsAre("audience"));
}

TEST(Claims, AreFoundByNamePathOrPointerAndCanBeDemanded) {
  const auto tree = document::JsonTree::parse(
      R"({"https://a.example/x":{"b.c":["q","p",7]},"no":false,"scope":"read write","none":[],"a~":{"b":1}})");
  for (const char* const path : {"https://a.example/x.b.c", "/https:~1~1a.example~1x/b.c"})
    EXPECT_THAT(claim_values(tree->root(), path), ElementsAre("7", "p", "q"));
  for (const char* const met : {"no=false", "scope=write", "scope", "missing!=x", "/a~0/b=1", "a~"})
    EXPECT_TRUE(ClaimDemand::parse(met)->is_met_by(tree->root())) << met;
  for (const char* const unmet : {"no", "none", "missing=false", "scope=rea", "scope!=read", "no.x", "/a~"})
    EXPECT_FALSE(ClaimDemand::parse(unmet)->is_met_by(tree->root())) << unmet;
  for (const char* const wrong : {"", "=x", "a=", "a != b", "a!==b", "a!=\"b\"", "!a"})
    EXPECT_FALSE(ClaimDemand::parse(wrong)) << wrong;
}

TEST(UserPolicy, NeverTakesTheValueOfAClaimAsAPattern) {
  const Policy policy =
      *Policy::parse("user:* org/{g} write\nuser:* syncline{g} read\nuser:* own/{sub} write");
  const auto groups = [](std::string_view) {
    return std::vector<std::string>{"*", "notes/*", "*All Staff", "{user}", ".members"};
  };
  const AccessRules rules = policy.rules_with_claims(groups, {}, "user:corp:ada", false, {});
  for (const char* const own :
       {"org/%2A", "org/notes%2F%2A", "org/%2AAll%20Staff", "org/{user}", "own/corp:ada"})
    EXPECT_EQ(rules.of(own), Access::write) << own;
  for (const char* const foreign : {"org/x", "notes/bob", "org/corp:ada", "org/{g}", "syncline.members"})
    EXPECT_EQ(rules.ruling(foreign).access, Access::none) << foreign;
}

TEST(UserPolicy, TakesEachWordInBracesForAClaim) {
  for (const std::string word : {"6f9619ff-8b86", "acme", "org_id", "groups", "/acme"}) {
    const std::string keyspace = "tenant/{" + word + "}";
    const Policy policy = *Policy::parse("user:* " + keyspace + " write");
    EXPECT_EQ(policy.check("user:ada", false, keyspace).access, Access::none) << word;
    EXPECT_EQ(policy.warnings().size(), 0U) << word;
  }
}

TEST(UserPolicy, GrantsNothingAndShutsMoreWithTooManyCombinations) {
  const Policy policy = *Policy::parse("user:* a/{g}/{g} write\nuser:* b/* write\nuser:* b/{g}/{g} none");
  for (const std::size_t count : {32U, 33U}) {
    const auto groups = [&](std::string_view) { return std::vector<std::string>(count, "x"); };
    const AccessRules rules = policy.rules_with_claims(groups, {}, "user:ada", false, {});
    EXPECT_EQ(rules.of("a/x/x"), count == 32 ? Access::write : Access::none);
    EXPECT_EQ(rules.of("b/x/x"), Access::none);
  }
}

TEST(FetchSchedule, BoundsTheRateWhateverTokensCome) {
  const auto downloads_in_ten_minutes = [](bool is_wanted, bool is_good) {
    FetchSchedule schedule({});
    int count = 0;
    for (int second = 0; second < 600; ++second) {
      const FetchSchedule::Moment now{std::chrono::seconds(second)};
      if (is_wanted) schedule.want();
      if (now < schedule.due()) continue;
      schedule.handle_begun(now);
      schedule.handle_ended(now, is_good);
      ++count;
    }
    return count;
  };
  EXPECT_EQ(downloads_in_ten_minutes(false, true), 2);
  EXPECT_EQ(downloads_in_ten_minutes(false, false), 15);
  EXPECT_EQ(downloads_in_ten_minutes(true, true), 60);
  EXPECT_EQ(downloads_in_ten_minutes(true, false), 63);
}

TEST(JwtLogins, GiveUpOnAServerThatNeverAnswers) {
  std::promise<void> over;
  std::promise<void> blocked;
  Peer silent(quick());
  silent.node->post([&blocked, end = over.get_future().share()] {
    blocked.set_value();
    end.wait();
  });
  blocked.get_future().wait();
  const JwtProvider provider{.keys = "http://" + silent.address(), .issuer = "i", .audiences = {"a"}};
  const auto logins = JwtLogins::open({{provider}, {.timeout = milliseconds(100)}});
  EXPECT_TRUE(eventually(
      [&] { return logins->status().keys[0].trouble.find("within 100 ms") != std::string::npos; }));
  over.set_value();
}

TEST(RefusedLogins, GetOneLineAMinuteForEachReason) {
  RefusedLogins refused;
  refused.add({LoginFault::issuer, "first"}, {});
  EXPECT_EQ(refused.take_due(milliseconds(0)).at(0).count, 1U);
  for (int i = 0; i < 49; ++i) refused.add({LoginFault::issuer, "later"}, {});
  EXPECT_TRUE(refused.take_due(milliseconds(59'999)).empty());
  EXPECT_EQ(refused.take_due(milliseconds(60'000)).at(0).count, 49U);
  EXPECT_TRUE(refused.take_due(milliseconds(999'000)).empty());
}

TEST(WebUrls, AreEncryptedOrOnThisMachine) {
  EXPECT_EQ((*parse_web_url("HTTPS://id.example/a@b?c=d")).target, "/a@b?c=d");
  EXPECT_EQ((*parse_web_url("http://[::1]:8080?a")).target, "/?a");
  for (const char* const text :
       {"http://id.example/", "http://localhost@id.example", "file:///keys", "https://"})
    EXPECT_FALSE(parse_web_url(text)) << text;
}

TEST(UserPolicy, GivesUsersNothingThatIsMeantForCertificates) {
  const Policy policy = *Policy::parse(
      "user* payroll write\n* shop carry\nuser:root syncline.members carry\nuser:s* {user} carry\n"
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

TEST(UserPolicy, RefusesLinesThatReachOtherUsers) {
  const auto policy =
      Policy::parse("user:* {user} read\nuser:* a/{user}* read\nuser:auth0|1 b/{user}/* write");
  ASSERT_FALSE(policy);
  EXPECT_THAT(policy.error().detail,
              ::testing::MatchesRegex("line 1: .*choose any keyspace.*; line 2: .*longer id[^;]*"));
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
  const std::string modulus = url_digits(std::string(256, '\xc5'));
  const KeySet keys =
      *KeySet::parse(R"({"keys":[{"kty":"oct","k":"AAAA"},{"kty":"EC","crv":"P-256","x":"AQ","y":"AQ"},)"
                     R"({"kty":"RSA","e":"AQ","n":")" +
                     modulus + "\"}]}");
  EXPECT_THAT(keys.warnings(),
              ElementsAre(HasSubstr("its kty"), HasSubstr("its numbers"), HasSubstr("its e ")));
  EXPECT_FALSE(KeySet::parse(std::string(KeySet::bytes_max, ' ') + R"({"keys":[]})"));
}

TEST(LoginRecords, RefuseFramesBeforeATokenAndALongTokenByItsLength) {
  const std::string long_token = LoginRecords::token_record("user:ada", std::string(17000, 'x'));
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

TEST(LoginNeed, ComesBeforeTheExpiryAndEndsIfAHubTakesTheToken) {
  const auto at = [](int seconds) { return LoginNeed::Moment(std::chrono::seconds(seconds)); };
  const char* const until_3600 = "eyJhbGciOiJFZERTQSJ9.eyJleHAiOjM2MDB9.AAAA";
  LoginNeed need;
  EXPECT_TRUE(need.is_due(at(0)));
  for (const auto& [given, due] : {std::pair(0, 3'540), std::pair(3'500, 3'590), std::pair(4'000, 4'005)}) {
    need.handle_token(until_3600, at(given));
    EXPECT_FALSE(need.is_due(at(due - 1)));
    EXPECT_TRUE(need.is_due(at(due)));
  }
  need.handle_admitted();  // So this clock is wrong.
  EXPECT_FALSE(need.is_due(at(5'000)));
}

}  // namespace
}  // namespace syncline
