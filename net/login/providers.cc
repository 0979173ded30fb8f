#include "net/login/providers.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "net/crypto/key_set.h"
#include "net/login/claims.h"
#include "net/names/users.h"

namespace syncline {
namespace {

constexpr std::size_t providers_max = 64;

tl::unexpected<Error> wrong_login(std::string why) { return failure(Errc::invalid_argument, std::move(why)); }

bool lists_text(const std::vector<std::string>& texts, std::string_view text) {
  return std::find(texts.begin(), texts.end(), text) != texts.end();
}

Result<void> check_provider(const JwtProvider& provider) {
  if (provider.keys.empty() || provider.issuer.empty() || provider.audiences.empty() ||
      lists_text(provider.audiences, "") || lists_text(provider.issuer_aliases, ""))
    return wrong_login("JWTs need all three of keys, issuer and audience");
  if (!provider.name.empty() && !is_provider_name(provider.name))
    return wrong_login(
        fmt::format("'{}' can't name a provider: use up to 32 letters, digits, '-' and '_'", provider.name));
  if (is_edited_by_users(provider.access_claim))
    return wrong_login(
        fmt::format("users can edit the access claim {}: choose another one", provider.access_claim));
  if (provider.access_claim.ends_with("groups") || provider.access_claim.ends_with("Groups"))
    return wrong_login(
        fmt::format("with the access claim {0}, the name of a group could choose any keyspace: use a "
                    "line of the policy instead, such as user:* team/{{{0}}} write",
                    provider.access_claim));
  if (provider.algorithms.empty()) return wrong_login("JWTs need at least one algorithm");
  for (const std::string& name : provider.algorithms) {
    if (is_signature_algorithm(name)) continue;
    return wrong_login(fmt::format(
        "'{}' isn't an algorithm with public keys: use EdDSA, or RS, PS or ES with 256, 384 or 512", name));
  }
  for (const std::string& demand : provider.require) {
    if (ClaimDemand::parse(demand)) continue;
    return wrong_login(fmt::format(
        "'{}' isn't a valid requirement: write CLAIM, CLAIM=VALUE or CLAIM!=VALUE, without blanks or quotes",
        demand));
  }
  return {};
}

}  // namespace

JwtProvider provider_of(const JwtOptions& options) {
  return {.keys = options.keys,
          .issuer = options.issuer,
          .audiences = {options.audience},
          .access_claim = options.access_claim,
          .algorithms = options.algorithms};
}

Result<void> check_login_options(const LoginOptions& options) {
  if (options.providers.empty() || options.providers.size() > providers_max)
    return wrong_login(fmt::format("JWTs need 1 to {} providers", providers_max));
  for (const auto time : {options.fetching.interval, options.fetching.pause, options.fetching.timeout,
                          options.fetching.resolve_timeout})
    if (time.count() <= 0 || time > std::chrono::hours(24))
      return wrong_login("the interval, pause and timeout for fetching keys must be 1 ms to 24 h");
  std::set<std::string> names;
  std::set<std::string> issuers;
  std::map<std::string, std::string> authorities;  // By keys, which providers may share.
  for (const JwtProvider& provider : options.providers) {
    if (auto good = check_provider(provider); !good) return good;
    if (!names.insert(provider.name).second)
      return wrong_login(fmt::format(
          "users of {} and of another issuer would share their ids: give the new provider a name of its own",
          provider.issuer));
    if (authorities.emplace(provider.keys, provider.authority).first->second != provider.authority)
      return wrong_login("providers with the same keys need the same authority");
    std::set<std::string> own(provider.issuer_aliases.begin(), provider.issuer_aliases.end());
    own.insert(provider.issuer);
    issuers.merge(own);
    if (!own.empty())
      return wrong_login(
          fmt::format("two providers have the issuer {}: keep one, with all audiences", *own.begin()));
  }
  return {};
}

std::vector<std::string> doubts_about(const JwtProvider& provider) {
  std::vector<std::string> doubts;
  if (provider.issuer.find("/realms/") != std::string::npos && lists_text(provider.audiences, "account"))
    doubts.push_back(fmt::format(
        "all apps of {} have the audience account: name your client instead, with the audience claim azp",
        provider.issuer));
  return doubts;
}

}  // namespace syncline
