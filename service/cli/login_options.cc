#include "service/cli/login_options.h"

#include <fmt/format.h>

#include <algorithm>

#include "net/login/providers.h"
#include "net/names/users.h"
#include "service/data/duration.h"

namespace syncline::service {
namespace {

// Returns what all spellings of one issuer have in common.
std::string_view bare_issuer(std::string_view issuer) {
  if (issuer.starts_with("https://")) issuer.remove_prefix(issuer.find('/') + 2);
  if (issuer.ends_with('/')) issuer.remove_suffix(1);
  return issuer;
}

// Returns all that the flags say about a provider, except its name and issuer.
JwtProvider provider_in_flags(const CommandLine& line) {
  JwtProvider provider{.keys = line.option("jwt-keys"),
                       .issuer_aliases = line.values("jwt-issuer-alias"),
                       .audiences = line.values("jwt-audience"),
                       .audience_claim = line.option("jwt-audience-claim"),
                       .require = line.values("jwt-require"),
                       .access_claim = line.option("jwt-access-claim"),
                       .authority = line.option("jwt-authority")};
  if (line.has("jwt-algorithms")) provider.algorithms = line.list("jwt-algorithms");
  return provider;
}

std::vector<JwtProvider> providers_in_flags(const CommandLine& line, std::vector<std::string>& warnings) {
  const JwtProvider common = provider_in_flags(line);
  if (line.option("jwt-issuer").empty()) {
    if (!common.keys.empty() || !line.option("jwt-audience").empty() || !common.access_claim.empty())
      return {common};  // The library says what is missing.
    for (const char* const option :
         {"jwt-algorithms", "jwt-issuer-alias", "jwt-audience-claim", "jwt-require", "jwt-authority"})
      if (line.has(option)) throw line.wrong(option, "needs --jwt-keys");
    return {};
  }
  std::vector<JwtProvider> providers;
  for (const std::string& text : line.values("jwt-issuer")) {
    JwtProvider next = common;
    const std::size_t equals = text.find("=http");
    const bool is_named = equals != std::string::npos && is_provider_name(text.substr(0, equals));
    next.name = is_named ? text.substr(0, equals) : "";
    next.issuer = is_named ? text.substr(equals + 1) : text;
    const auto known = std::find_if(providers.begin(), providers.end(),
                                    [&](const JwtProvider& each) { return each.name == next.name; });
    if (known == providers.end()) {
      providers.push_back(std::move(next));
    } else if (bare_issuer(known->issuer) == bare_issuer(next.issuer)) {
      known->issuer_aliases.push_back(next.issuer);
    } else {
      // Equal subs of both would be one user. So the later one overrides, as a repeated option does.
      warnings.push_back(
          fmt::format("--jwt-issuer {} overrides {}: to accept both, write one as NAME=URL, or as "
                      "--jwt-issuer-alias if both have the very same users",
                      next.issuer, known->issuer));
      *known = std::move(next);
    }
  }
  if (providers.size() > 1 && (line.values("jwt-keys").size() > 1 || !common.issuer_aliases.empty()))
    throw line.wrong("jwt-issuer",
                     "has providers with their own keys or aliases: give each a table [[login]]");
  return providers;
}

JwtProvider provider_in_table(const ConfigTable& table) {
  table.allow_only({"name", "keys", "issuer", "issuer-alias", "audience", "audience-claim", "require",
                    "access-claim", "algorithms", "authority"});
  table.require({"keys", "issuer", "audience"});
  return {.name = table.text("name").value_or(""),
          .keys = *table.path_or_url("keys"),
          .issuer = *table.text("issuer"),
          .issuer_aliases = table.whole_texts("issuer-alias"),
          .audiences = table.whole_texts("audience"),
          .audience_claim = table.text("audience-claim").value_or(""),
          .require = table.whole_texts("require"),
          .access_claim = table.text("access-claim").value_or(""),
          .algorithms = table.texts("algorithms").value_or(JwtProvider().algorithms),
          .authority = table.path("authority").value_or("")};
}

}  // namespace

std::vector<std::string> login_warnings_of(const CommandLine& line) {
  std::vector<std::string> warnings;
  providers_in_flags(line, warnings);
  return warnings;
}

std::chrono::milliseconds resolve_timeout_of(const CommandLine& line) {
  if (!line.has("resolve-timeout")) return KeyFetching().resolve_timeout;
  const std::chrono::milliseconds timeout =
      parse_duration("--resolve-timeout", line.option("resolve-timeout"));
  if (timeout.count() > 0 && timeout <= std::chrono::hours(24)) return timeout;
  throw line.wrong("resolve-timeout", "takes 1ms to 24h, not " + line.option("resolve-timeout"));
}

LoginOptions login_options_of(const CommandLine& line) {
  std::vector<std::string> warnings;
  LoginOptions options{.providers = providers_in_flags(line, warnings)};
  // Errors of the flags come later, and must not get the line of a table.
  const bool has_good_flags = options.providers.empty() || check_login_options(options).has_value();
  for (const ConfigTable& table : line.config().tables("login")) {
    options.providers.push_back(provider_in_table(table));
    if (const auto good = check_login_options(options); !good && has_good_flags)
      throw invalid(fmt::format("{}: {}", table.place(), good.error().detail));
  }
  KeyFetching& fetching = options.fetching;
  fetching.proxy = line.option("jwt-proxy");
  fetching.resolve_timeout = resolve_timeout_of(line);
  if (line.has("jwt-refresh"))
    fetching.interval = parse_duration("--jwt-refresh", line.option("jwt-refresh"));
  if (fetching.interval < std::chrono::seconds(1) || fetching.interval > std::chrono::hours(24))
    throw line.wrong("jwt-refresh", "takes 1s to 24h, not " + line.option("jwt-refresh"));
  return options;
}

}  // namespace syncline::service
