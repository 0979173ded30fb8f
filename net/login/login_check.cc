#include "net/login/login_check.h"

#include <fmt/core.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "net/login/users.h"
#include "net/saved_text.h"

namespace syncline {
namespace {

constexpr std::string_view key_set_title = "the key set";

Result<void> check_login_options(const Security& security) {
  const auto wrong = [](std::string why) { return failure(Errc::invalid_argument, std::move(why)); };
  const JwtOptions& jwt = security.jwt;
  if (security.check_token)
    return jwt.enabled() ? wrong("security needs either jwt or the function check_token, not both")
                         : Result<void>();
  if (jwt.keys.empty() || jwt.issuer.empty() || jwt.audience.empty())
    return wrong("JWTs need all three of keys, issuer and audience");
  if (!jwt.access_claim.empty() && security.access)
    return wrong("security needs either an access claim or the function `access`, not both");
  if (jwt.algorithms.empty()) return wrong("JWTs need at least one algorithm");
  for (const std::string& name : jwt.algorithms) {
    if (is_signature_algorithm(name)) continue;
    return wrong(fmt::format(
        "'{}' isn't an algorithm with public keys: use EdDSA, or RS, PS or ES with 256, 384 or 512", name));
  }
  return {};
}

}  // namespace

Result<std::unique_ptr<LoginCheck>> LoginCheck::open(const Security& security) {
  if (auto good = check_login_options(security); !good) return tl::unexpected(std::move(good.error()));
  auto check = std::make_unique<LoginCheck>(security);
  if (security.check_token) return check;
  auto text = read_saved(key_set_title, security.jwt.keys);
  if (!text) return tl::unexpected(std::move(text.error()));
  auto keys = KeySet::parse(*text);
  if (!keys) return failure(Errc::invalid_argument, security.jwt.keys + ": " + keys.error().detail);
  if (auto lack = check->lack_of_keys(*keys)) return failure(Errc::invalid_argument, std::move(*lack));
  check->seen_ = std::move(*text);
  check->keys_ = std::make_shared<KeySet>(std::move(*keys));
  return check;
}

Result<CheckedLogin> LoginCheck::check(std::string_view token,
                                       std::chrono::system_clock::time_point now) const {
  auto checked = function_ ? ask_application(token, now).map([](Login login) {
    return CheckedLogin{.login = std::move(login)};
  })
                           : check_jwt(token, *keys(), options_, now);
  if (!checked) return checked;
  auto& grants = checked->login.grants;
  for (AccessRules::Rule& grant : grants) grant.access = std::min(grant.access, Access::write);
  // A renewed token may list equal rights in another order.
  std::sort(grants.begin(), grants.end(), [](const AccessRules::Rule& a, const AccessRules::Rule& b) {
    return std::tie(a.keyspaces, a.access) < std::tie(b.keyspaces, b.access);
  });
  return checked;
}

Result<Login> LoginCheck::ask_application(std::string_view token,
                                          std::chrono::system_clock::time_point now) const {
  if (!is_token_text(token)) return failure(Errc::denied, "the token is missing, malformed or above 8 KiB");
  Result<Login> login = failure(Errc::denied, "the function check_token threw an exception");
  try {
    login = function_(token);
  } catch (...) {  // Many libraries for tokens throw on bad input, which any stranger can send.
    return login;
  }
  if (!login) return failure(Errc::denied, without_token(login.error().detail, token));
  if (!is_user_id(login->user)) return failure(Errc::denied, fmt::format("a user must be {}", user_id_rule));
  if (login->expires <= now) return failure(Errc::denied, "the token has expired");
  return login;
}

std::optional<std::string> LoginCheck::lack_of_keys(const KeySet& keys) const {
  std::string names;
  for (const std::string& name : options_.algorithms) {
    if (keys.serves(name)) return std::nullopt;
    names += (names.empty() ? "" : ", ") + name;
  }
  return fmt::format("{} has no key for the algorithms {}{}", options_.keys, names,
                     keys.warnings().empty() ? "" : ": " + keys.warnings().front());
}

std::vector<std::string> LoginCheck::warnings() const {
  if (function_) return {};
  const auto current = keys();
  std::vector<std::string> all;
  for (const std::string& each : current->warnings()) all.push_back(options_.keys + ", " + each);
  if (auto lack = lack_of_keys(*current)) all.push_back(std::move(*lack));
  return all;
}

LoginCheck::News LoginCheck::refresh() {
  if (function_) return {};
  // Compares bytes, because a file can change twice within one tick of the file system's clock.
  const auto text = read_saved(key_set_title, options_.keys);
  {
    const std::lock_guard lock(mutex_);
    const std::string& found = text ? *text : text.error().detail;
    if (found == seen_) return {};
    seen_ = found;
    if (!text) return {.warnings = {found + "; the old keys stay in use"}};
    auto parsed = KeySet::parse(found);
    if (!parsed)
      return {.warnings = {
                  fmt::format("{}: {}; the old keys stay in use", options_.keys, parsed.error().detail)}};
    keys_ = std::make_shared<KeySet>(std::move(*parsed));
  }
  return {.has_new_keys = true, .warnings = warnings()};
}

std::shared_ptr<const KeySet> LoginCheck::keys() const {
  const std::lock_guard lock(mutex_);
  return keys_;
}

}  // namespace syncline
