#include "net/login/jwt.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "crdt/document/json_scalars.h"
#include "crdt/document/json_tree.h"
#include "net/login/claims.h"
#include "net/names/users.h"

namespace syncline {
namespace {

using document::JsonKind;
using document::JsonNode;
using document::JsonTree;
using WallTime = std::chrono::system_clock::time_point;

std::optional<JsonTree> object_in(const std::optional<std::string>& json) {
  if (!json) return std::nullopt;
  auto tree = JsonTree::parse(*json, {.levels_max = 32, .values_max = login_token_bytes_max});
  if (!tree || !tree->root().is_object()) return std::nullopt;
  return std::move(*tree);
}

// Returns whether the text begins with the escape of a surrogate whose second digit is among `digits`.
bool starts_with_surrogate(std::string_view text, std::string_view digits) {
  return text.size() >= 6 && (text.starts_with("\\ud") || text.starts_with("\\uD")) &&
         digits.find(text[3]) != std::string_view::npos;
}

// A provider that truncates a name may leave half a surrogate pair, which UTF-8 can't hold. Such a string
// becomes null. With a replacement character, two different ids could become equal.
std::string without_half_pairs(std::string_view json) {
  constexpr std::string_view high = "89abAB";
  constexpr std::string_view low = "cdefCDEF";
  std::string kept;
  for (std::size_t begin = json.find('"'); begin != std::string_view::npos; begin = json.find('"')) {
    bool is_whole = true;
    std::size_t end = begin + 1;
    while (end < json.size() && json[end] != '"') {
      const std::string_view rest = json.substr(end);
      if (starts_with_surrogate(rest, high) && starts_with_surrogate(rest.substr(6), low)) {
        end += 12;
        continue;
      }
      if (starts_with_surrogate(rest, high) || starts_with_surrogate(rest, low)) is_whole = false;
      end += rest.front() == '\\' ? 2U : 1U;
    }
    if (end >= json.size()) break;
    kept.append(json.substr(0, is_whole ? end + 1 : begin)).append(is_whole ? "" : "null");
    json.remove_prefix(end + 1);
  }
  return kept.append(json);
}

std::optional<JsonTree> claims_in(const std::optional<std::string>& json) {
  auto claims = object_in(json);
  if (claims || !json) return claims;
  return object_in(without_half_pairs(*json));
}

std::optional<std::string> string_in(const JsonNode* node) {
  if (node == nullptr || node->kind() != JsonKind::string) return std::nullopt;
  return node->string();
}

// Refuses times after the year 9999. They count milliseconds by mistake, and such a token would never expire.
std::optional<WallTime> time_in(const JsonNode* node) {
  constexpr double year_10000 = 253'402'300'800;
  constexpr double year_2200 = 7'258'118'400;  // The system's clock ends soon after it.
  if (node == nullptr || node->kind() != JsonKind::number) return std::nullopt;
  const auto number = document::value_of(node->text());
  if (!number) return std::nullopt;
  const double seconds =
      number->real() != nullptr ? *number->real() : static_cast<double>(*number->integer());
  if (seconds >= year_10000) return std::nullopt;
  const std::chrono::duration<double> since_1970(std::clamp(seconds, 0.0, year_2200));
  return WallTime(std::chrono::duration_cast<std::chrono::milliseconds>(since_1970));
}

bool is_among(const std::vector<std::string>& texts, const std::optional<std::string>& text) {
  return text && std::find(texts.begin(), texts.end(), *text) != texts.end();
}

// Providers sign these with the keys, the issuer and the audience of their logins (RFC 8725, 3.11).
bool has_other_purpose(const JsonNode& header, const JsonNode& claims) {
  std::string type = string_in(header.member("typ")).value_or("");
  for (char& c : type) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  if (is_among({"logout+jwt", "secevent+jwt", "dpop+jwt", "token-introspection+jwt", "oauth-authz-req+jwt"},
               type.substr(type.find('/') + 1)))
    return true;
  // A logout or another security event needs no type. It names its events by URIs (RFC 8417).
  const JsonNode* const events = claims.member("events");
  return events != nullptr && events->is_object() &&
         std::any_of(events->children().begin(), events->children().end(), [](const JsonNode& event) {
           return event.is_object() && event.name().find(':') != std::string_view::npos;
         });
}

// A token with `aud` is meant for that receiver, whichever client has asked for it.
std::string audience_claim_in(const JsonNode& claims) {
  for (const char* const name : {"aud", "client_id", "azp"})
    if (claims.member(name) != nullptr) return name;
  return "aud";
}

OrRefused<void> check_audience(const JsonNode& claims, const JwtProvider& provider) {
  const std::string claim =
      provider.audience_claim.empty() ? audience_claim_in(claims) : provider.audience_claim;
  for (const std::string& value : claim_values(claims, claim))
    if (is_among(provider.audiences, value)) return {};
  return refused_login(
      LoginFault::audience,
      fmt::format("the token's {} doesn't name {}{}", claim, provider.audiences.front(),
                  provider.audiences.size() > 1 ? " or another of the hub's audiences" : ""));
}

// Returns when the token expires.
OrRefused<WallTime> check_lifetime(const JsonNode& claims, WallTime now) {
  const auto expires = time_in(claims.member("exp"));
  if (!expires)
    return refused_login(LoginFault::malformed, "the token needs the claim exp, in seconds since 1970");
  if (*expires <= now) return refused_login(LoginFault::expired, "the token has expired");
  if (const JsonNode* const claim = claims.member("nbf")) {
    const auto begins = time_in(claim);
    if (!begins || *begins > now + not_before_leeway)
      return refused_login(LoginFault::not_yet_valid, "the token's nbf isn't a time in the past");
  }
  return *expires;
}

// Returns what the token grants, if it has the required claims.
OrRefused<std::vector<AccessRules::Rule>> check_own_claims(const JsonNode& claims,
                                                           const JwtProvider& provider) {
  for (const std::string& text : provider.require)
    if (const auto demand = ClaimDemand::parse(text); !demand || !demand->is_met_by(claims))
      return refused_login(LoginFault::claim, "the hub requires tokens with " + text);
  auto grants = claim_grants(claims, provider.access_claim);
  if (grants) return std::move(*grants);
  return refused_login(LoginFault::claim,
                       R"(the token's access must be like {"shop":"write","menu/*":"read"} or ["shop"])");
}

}  // namespace

Jwt::Jwt(JsonTree header, JsonTree claims, std::string_view signed_text, std::string signature)
    : header_(std::move(header)),
      claims_(std::move(claims)),
      signed_text_(signed_text),
      signature_(std::move(signature)) {}

OrRefused<Jwt> Jwt::parse(std::string_view token) {
  if (token.size() > login_token_bytes_max)
    return refused_login(LoginFault::too_large, "the token has more than 16 KiB");
  if (std::count(token.begin(), token.end(), '.') != 2)
    return refused_login(LoginFault::malformed, "the token isn't a signed JWT, which has three parts");
  const std::size_t first = token.find('.');
  const std::size_t last = token.rfind('.');
  auto header = object_in(from_base64url(token.substr(0, first)));
  auto claims = claims_in(from_base64url(token.substr(first + 1, last - first - 1)));
  auto signature = from_base64url(token.substr(last + 1));
  if (!header || !claims || !signature)
    return refused_login(LoginFault::malformed, "a part of the token is malformed");
  return Jwt(std::move(*header), std::move(*claims), token.substr(0, last), std::move(*signature));
}

bool Jwt::names_issuer_of(const JwtProvider& provider) const {
  const auto issuer = string_in(claims_.root().member("iss"));
  return issuer == provider.issuer || is_among(provider.issuer_aliases, issuer);
}

OrRefused<std::string> Jwt::subject() const {
  const JsonNode* const claim = claims_.root().member("sub");
  const bool is_whole_number =
      claim != nullptr && claim->text().find_first_not_of("-0123456789") == std::string_view::npos;
  std::string user = is_whole_number ? std::string(claim->text()) : string_in(claim).value_or("");
  if (is_user_id(user)) return user;
  return refused_login(LoginFault::subject, fmt::format("the token's sub must be {}", user_id_rule));
}

OrRefused<std::string> Jwt::check_signature(const JwtProvider& provider, const KeySet& keys) const {
  const JsonNode& header = header_.root();
  const std::string algorithm = string_in(header.member("alg")).value_or("");
  if (!is_among(provider.algorithms, algorithm) &&
      !is_among(provider.algorithms, std::string(general_algorithm(algorithm))))
    return refused_login(
        LoginFault::algorithm,
        fmt::format("the token's alg isn't among the hub's algorithms{}",
                    algorithm.starts_with("HS") ? ": sign with a private key, not a shared secret" : ""));
  if (header.member("crit") != nullptr)
    return refused_login(LoginFault::malformed, "the token's crit demands an unknown extension");
  const auto id = string_in(header.member("kid"));
  if (!id && header.member("kid") != nullptr)
    return refused_login(LoginFault::malformed, "the token's kid isn't a string");
  auto key = keys.verify(algorithm, id, signed_text_, signature_);
  if (key) return std::move(*key);
  return refused_login(keys.serves(algorithm, id) ? LoginFault::signature : LoginFault::unknown_key,
                       key.error().detail);
}

OrRefused<CheckedLogin> Jwt::check(const JwtProvider& provider, const KeySet& keys, WallTime now) const {
  const JsonNode& claims = claims_.root();
  auto key = check_signature(provider, keys);
  if (!key) return tl::unexpected(key.error());
  if (has_other_purpose(header_.root(), claims))
    return refused_login(LoginFault::type, "the token is for a logout or another purpose, not for a login");
  if (const auto bound = check_audience(claims, provider); !bound) return tl::unexpected(bound.error());
  const auto expires = check_lifetime(claims, now);
  if (!expires) return tl::unexpected(expires.error());
  auto user = subject();
  if (!user) return tl::unexpected(user.error());
  if (!provider.name.empty()) *user = provider.name + ':' + *user;
  if (user->size() > user_bytes_max)
    return refused_login(LoginFault::subject, "the token's sub and its provider's name exceed 254 bytes");
  auto grants = check_own_claims(claims, provider);
  if (!grants) return tl::unexpected(grants.error());
  return CheckedLogin{
      {std::move(*user), *expires, std::move(*grants)}, std::move(*key), std::string(claims.text())};
}

std::optional<WallTime> Jwt::expiry() const { return time_in(claims_.root().member("exp")); }

Result<std::string> unchecked_user_of(std::string_view token) {
  auto user = Jwt::parse(token).and_then([](const Jwt& jwt) { return jwt.subject(); });
  if (!user) return failure(Errc::denied, user.error().detail);
  return std::move(*user);
}

}  // namespace syncline
