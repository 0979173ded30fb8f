#include "service/access/dev_login.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "absl/strings/escaping.h"
#include "net/login/jwt.h"
#include "net/names/address.h"
#include "service/access/gate.h"

namespace syncline::service {
namespace {

constexpr std::chrono::hours dev_login_lifetime{24};

std::string_view host_of(std::string_view origin) {
  const std::size_t scheme_end = origin.find("://");
  if (scheme_end == std::string_view::npos) return {};
  const std::string_view host = origin.substr(scheme_end + 3);
  const std::size_t last = host.find_last_not_of("0123456789");
  return last != std::string_view::npos && host[last] == ':' ? host.substr(0, last) : host;
}

// App shells serve their pages themselves, as capacitor://localhost or http://tauri.localhost.
bool is_origin_of_app_shell(std::string_view origin) {
  const std::string_view host = host_of(origin);
  return host == "localhost" || host.ends_with(".localhost");
}

Result<void> check_dev_options(const ServiceOptions& options) {
  const auto wrong = [](const std::string& why) {
    return failure(Errc::invalid_argument, "--dev lets each caller log in as any user, so it " + why);
  };
  const NodeOptions& node = options.node;
  std::vector<std::string> addresses = {options.http, node.listen, node.advertise};
  addresses.insert(addresses.end(), node.join.begin(), node.join.end());
  for (const std::string& text : addresses)
    if (const auto address = parse_address(text); address && !is_this_machine(address->host))
      return wrong(fmt::format("stays on loopback: use 127.0.0.1 instead of {}", text));
  if (node.insecure_plaintext) return wrong("stays on loopback: don't allow plaintext beyond it");
  if (options.behind_proxy) return wrong("stays on loopback: leave out --behind-proxy");
  if (!node.attach.empty()) return wrong("must be a hub: leave out --attach");
  for (const std::string& origin : options.origins)
    if (!is_local_origin(origin) && !is_origin_of_app_shell(origin))
      return wrong(fmt::format("allows only local pages: leave out {}", origin));
  if (node.security.enabled() || node.security.takes_logins() || !node.security.tokens.empty() ||
      !options.logins.providers.empty() || !options.certificate.empty())
    return wrong("takes no secret, certificate, tokens or JWTs: leave out these, or --dev");
  return {};
}

}  // namespace

Result<void> add_dev_login(ServiceOptions& options, const Replica& replica) {
  if (auto good = check_dev_options(options); !good) return good;
  std::vector<AccessRules::Rule> grants;
  if (options.node.security.policy.empty()) grants.push_back({"*", Access::write});
  options.node.security.check_token = [&replica, grants](std::string_view token) -> Result<Login> {
    const auto user = unchecked_user_of(token);
    if (!user || token != dev_token_of(*user))
      return failure(Errc::denied, "with --dev, the hub takes only the tokens of /v1/dev/token?user=NAME");
    return Login{*user, std::chrono::system_clock::time_point(replica.now().wall + dev_login_lifetime),
                 grants};
  };
  return {};
}

std::string dev_token_of(const std::string& user) {
  const auto part = [](std::string_view bytes) {
    return absl::WebSafeBase64Escape({bytes.data(), bytes.size()});
  };
  const nlohmann::json claims = {{"iss", "syncline-dev"}, {"sub", user}};
  return fmt::format("{}.{}.", part(R"({"alg":"none"})"), part(claims.dump()));
}

bool is_local_origin(std::string_view origin) {
  if (!origin.starts_with("http://") && !origin.starts_with("https://")) return false;
  const std::string_view host = host_of(origin);
  return host == "localhost" || host == "127.0.0.1" || host == "[::1]";
}

}  // namespace syncline::service
