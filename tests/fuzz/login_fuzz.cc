// Fuzzes what a login reads: JWTs, key sets, the records of devices, URLs, and the answers of web servers.
#include <gtest/gtest.h>

#include <array>
#include <memory>
#include <string>
#include <string_view>

#include "net/login/claims.h"
#include "net/login/jwt.h"
#include "net/login/login_records.h"
#include "net/web/web_tunnel.h"
#include "tests/fuzz/target.h"
#include "tests/net/token_issuer.h"

namespace syncline::fuzz {
namespace {

using namespace std::string_literals;
using test::TokenIssuer;
using test::url_digits;

// Takes the claim `path` as a demand, and as the placeholder of a policy.
void read_claims(const std::string& json) {
  const auto claims = document::JsonTree::parse(json);
  ASSERT_TRUE(claims);
  const Policy policy = *Policy::parse("user:* o/{c} write");
  for (const std::string& path : claim_values(claims->root(), "path")) {
    if (const auto demand = ClaimDemand::parse(path)) demand->is_met_by(claims->root());
    const auto values_of = [&](std::string_view) { return claim_values(claims->root(), path); };
    const AccessRules rules = policy.rules_with_claims(values_of, {}, "user:a", false, {});
    EXPECT_EQ(rules.of("o/a/b"), Access::none);
  }
}

// The input is a header, a line end, and claims. It gets signed, or none would get past the signature.
bool read_jwt(std::string_view input) {
  static const TokenIssuer issuer;
  static const KeySet keys = *KeySet::parse(issuer.public_key());
  const JwtProvider provider{.issuer = "i", .audiences = {"a"}, .require = {"o.r!=x"}, .access_claim = "may"};
  const std::chrono::system_clock::time_point now(std::chrono::seconds(1000));
  const auto check = [&](std::string_view text) {
    return Jwt::parse(text).and_then([&](const Jwt& jwt) { return jwt.check(provider, keys, now); });
  };
  EXPECT_FALSE(check(input));
  const std::string_view header = input.substr(0, input.find('\n'));
  const std::string token = issuer.token(header, input.substr(header.size()));
  const auto checked = check(token);
  if (!checked) return false;
  read_claims(checked->claims);
  EXPECT_GT(checked->login.expires, now);
  EXPECT_TRUE(is_user_id(checked->login.user));
  EXPECT_EQ(unchecked_user_of(token).value_or(""), checked->login.user);
  for (const AccessRules::Rule& grant : checked->login.grants) EXPECT_LE(grant.access, Access::write);
  std::string changed = token;
  changed[(input.size() * 31) % changed.size()] ^= 1;
  EXPECT_FALSE(check(changed));
  return true;
}

std::string some_jwt(sim::Rng& rng) {
  return R"({"alg":"EdDSA","kid":"a"})"
         "\n"s +
         (rng.one_in(2)
              ? R"({"iss":"i","azp":"a","sub":7,"exp":2000,"may":["shop"],"o":{"r":["*","a/b"]},)"
                R"("scope":"a b","path":["o.r","/o/r","/~0~1","scope!=a"]})"
              : R"({"iss":"i","aud":["b","a"],"sub":"j\u00f6","exp":1.5e3,"nbf":9,"may":{"m*":"read"}})");
}

bool read_key_set(std::string_view input) {
  const auto keys = KeySet::parse(input);
  if (!keys) return false;
  for (const char* const algorithm : {"RS256", "PS512", "ES256", "ES512"}) {
    for (const std::size_t size : {64U, 132U, 256U})
      EXPECT_FALSE(keys->verify(algorithm, {}, "text", std::string(size, '\1')));
  }
  return true;
}

constexpr const char* certificates_by_id =
    R"({"a":")"
    R"(-----BEGIN CERTIFICATE-----\n)"
    R"(MIIBFDCBvwIUUbhhAY1x3Z0KgfSOkYpV2MrXWbAwDQYJKoZIhvcNAQELBQAwDDEK\n)"
    R"(MAgGA1UEAwwBYTAeFw0yNjEyMjgwNjUxMjZaFw0yNzAxMjcwNjUxMjZaMAwxCjAI\n)"
    R"(BgNVBAMMAWEwXDANBgkqhkiG9w0BAQEFAANLADBIAkEA1QGM3WgiFE3neWl8zMmo\n)"
    R"(5H47jtKfq5AfSqGRRswAH5vPCHxplkH0HGgK7NxpIGgtYNtBUhtUtgLhj0cyjFU4\n)"
    R"(fQIDAQABMA0GCSqGSIb3DQEBCwUAA0EAGtK/krSTYE6xzU4a2bbHPdBnK1B0yHKg\n)"
    R"(3mX1vbWhXS+X/ksMCcqAZ8w0LnrqKFdlRd7JkaGvyrcMv9nf+LzUDw==\n)"
    R"(-----END CERTIFICATE-----\n)"
    R"("})";

std::string some_key_set(sim::Rng& rng) {
  if (rng.one_in(4)) return certificates_by_id;
  const std::array<std::string, 3> keys = {
      TokenIssuer().public_key(),
      R"({"kty":"RSA","use":"sig","alg":"RS256","e":"AQAB","n":")" + url_digits(std::string(256, '\xc5')) +
          "\"}",
      R"({"kty":"EC","crv":"P-256","key_ops":["verify"],"x":"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU",)"
      R"("y":"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"})"};
  return R"({"keys":[)" + rng.pick(keys) + ",\r\n" + rng.pick(keys) + "]}";
}

// Expects that it doesn't matter how the bytes are cut. `read` takes the size of the pieces.
template <class Read>
bool reads_alike(const Read& read) {
  const auto whole = read(std::size_t{1} << 20);
  EXPECT_EQ(read(1), whole);
  EXPECT_EQ(read(7), whole);
  return !whole.ends_with("!");
}

bool read_login_records(std::string_view input) {
  return reads_alike([&](std::size_t step) {
    LoginRecords records;
    std::string seen;
    for (std::size_t at = 0; at < input.size(); at += step) {
      for (std::string_view bytes = input.substr(at, step); !bytes.empty();) {
        const auto piece = records.read(bytes);
        if (!piece) return seen + "!";
        seen.append(piece->frames)
            .append(piece->name)
            .append(piece->has_token ? "|" : "")
            .append(piece->token);
      }
    }
    return seen + ".";
  });
}

std::string some_login_records(sim::Rng& rng) {
  const std::size_t size = rng.below(300);
  const std::string login = LoginRecords::token_record("user:ada", "a.b.c");
  return login + LoginRecords::frames_head(size) + std::string(size, 'f') + login;
}

// The input is what a proxy and then the hub send. '@' stands for the header that answers the key.
bool read_tunnel(std::string_view input) {
  static const auto context = *TlsContext::read_for_urls({.user = "ada"}, "test");
  return reads_alike([&](std::size_t step) {
    WebTunnel tunnel(context, *parse_hub_url("ws://localhost"), "localhost:1", "a.b.c");
    std::string frames;
    const auto feed = [&](std::string_view bytes) {
      for (std::size_t at = 0; at < bytes.size(); at += step)
        if (!tunnel.receive(bytes.substr(at, step), frames)) return false;
      return true;
    };
    const std::string_view before = input.substr(0, input.find('@'));
    if (!feed(before)) return frames + std::to_string(tunnel.retry_after({}).count()) + "!";
    if (before.size() == input.size()) return frames + "!";
    const std::string request = tunnel.take_output();
    const std::size_t key = request.find("Key: ");
    if (key == std::string::npos) return frames + "!";
    const bool is_good =
        feed(websocket_accept_of(request.substr(key + 5, 24))) && feed(input.substr(before.size() + 1));
    return frames + (is_good && tunnel.is_open() ? "." : "!");
  });
}

std::string some_web_answer(sim::Rng& rng) {
  std::string bytes =
      "HTTP/1.1 200 OK\r\n\r\nHTTP/1.1 103 Hints\r\nDate: Sun, 06 Nov 1994 08:49:37 GMT\r\nRetry-After: "
      "5\r\n\r\n"
      "HTTP/1.1 101 Go\r\nSec-WebSocket-Protocol: syncline\r\nsec-websocket-accept: "
      "@\r\n\r\n";
  const std::array<std::string, 4> messages = {"\x82\x02hi", "\x02\x01x\x89\x01p\x80\x00"s,
                                               "\x82\x7e\x01\x00"s + std::string(256, 'x'),
                                               "\x82\x7f\0\0\0\0\0\0\0\x01x"s};
  return bytes + rng.pick(messages) + "\x01\x01{\x80\x12\"name\":\"user:ada\"}" + rng.pick(messages);
}

bool read_url(std::string_view input) {
  if (const auto file = parse_web_url(input)) {
    EXPECT_EQ((file->server.host() + file->target).find_first_of(" \r\n"), std::string::npos);
    return true;
  }
  const auto url = parse_hub_url(input);
  if (!url) return parse_proxy(input).has_value();
  EXPECT_EQ(parse_hub_url(to_string(*url)).value_or(HubUrl()), *url);
  EXPECT_EQ((url->host() + url->path()).find_first_of(" \r\n"), std::string::npos);
  return true;
}

std::string some_url(sim::Rng& rng) {
  constexpr std::array<std::string_view, 5> urls = {"https://id.example/a@b?c", "wss://hub.example",
                                                    "WS://[::1]:80/sync/v1/peer",
                                                    "http://ada:p%40ss@proxy:3128/", "10.0.0.1:8080"};
  return std::string(rng.pick(urls));
}

const AddTargets login_targets(
    {{.name = "jwt", .run = read_jwt, .seed = some_jwt},
     {.name = "key_set", .run = read_key_set, .seed = some_key_set},
     {.name = "login_records", .run = read_login_records, .seed = some_login_records},
     {.name = "web_tunnel", .run = read_tunnel, .seed = some_web_answer},
     {.name = "url", .run = read_url, .seed = some_url}});

}  // namespace
}  // namespace syncline::fuzz
