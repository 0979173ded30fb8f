#include "net/login/login_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "net/login/providers.h"
#include "net/names/users.h"
#include "store/system/forks.h"

namespace syncline {
namespace {

constexpr std::chrono::seconds first_keys_wait{3};

}  // namespace

Result<std::shared_ptr<LoginCheck>> LoginCheck::open(const LoginOptions& options, Fetch fetch) {
  if (auto good = check_login_options(options); !good) return tl::unexpected(std::move(good.error()));
  auto opened = os::make_for_this_process<LoginCheck>();
  opened->providers_ = options.providers;
  for (const JwtProvider& provider : options.providers) {
    if (opened->sources_.contains(provider.keys)) continue;  // Tenants often share their keys.
    auto source = KeySource::open(provider, options.fetching);
    if (!source) return tl::unexpected(std::move(source.error()));
    opened->sources_.emplace(provider.keys, std::move(*source));
  }
  if (auto started = opened->start_fetching(fetch); !started)
    return tl::unexpected(std::move(started.error()));
  return opened;
}

Result<void> LoginCheck::start_fetching(Fetch fetch) {
  if (fetch == Fetch::never) return {};
  for (const auto& [_, source] : sources_)
    if (auto started = source->start(); !started) return started;
  if (fetch == Fetch::in_background) return {};
  const auto until = std::chrono::steady_clock::now() + first_keys_wait;
  for (const auto& [_, source] : sources_) source->wait(until);
  return {};
}

Result<void> LoginCheck::install(Security& security, LoginOptions options, Fetch fetch) {
  if (security.jwt.enabled()) options.providers.push_back(provider_of(security.jwt));
  if (options.providers.empty()) return {};
  if (security.check_token)
    return failure(Errc::invalid_argument, "security needs either jwt or the function check_token, not both");
  auto opened = open(options, fetch);
  if (!opened) return tl::unexpected(std::move(opened.error()));
  security.jwt = {};
  security.check_token = JwtLogins(std::move(*opened));
  return {};
}

Result<std::shared_ptr<LoginCheck>> LoginCheck::of(Security security) {
  if (auto good = install(security, {}, Fetch::never); !good) return tl::unexpected(std::move(good.error()));
  const JwtLogins* const logins = security.check_token.target<JwtLogins>();
  if (logins == nullptr) {
    auto asking = std::make_shared<LoginCheck>();
    asking->function_ = std::move(security.check_token);
    return asking;
  }
  if (logins->check_->may_grant() && security.access)
    return failure(Errc::invalid_argument,
                   "security needs either an access claim or the function `access`, not both");
  for (const auto& [_, source] : logins->check_->sources_)
    if (auto read = source->read_file(); !read) return tl::unexpected(std::move(read.error()));
  return logins->check_;
}

Result<CheckedLogin> LoginCheck::check(std::string_view token, Moment now) {
  auto checked = function_ ? ask_application(token, now) : ask_provider(token, now);
  if (!checked) {
    refused_.add(checked.error(), now);
    return failure(Errc::denied, std::move(checked.error().detail));
  }
  auto& grants = checked->login.grants;
  for (AccessRules::Rule& grant : grants) grant.access = std::min(grant.access, Access::write);
  // A renewed token may list equal rights in another order.
  std::sort(grants.begin(), grants.end(), [](const AccessRules::Rule& a, const AccessRules::Rule& b) {
    return std::tie(a.keyspaces, a.access) < std::tie(b.keyspaces, b.access);
  });
  return std::move(*checked);
}

OrRefused<CheckedLogin> LoginCheck::ask_provider(std::string_view token, Moment now) const {
  const auto jwt = Jwt::parse(token);
  if (!jwt) return tl::unexpected(jwt.error());
  const auto provider = std::find_if(providers_.begin(), providers_.end(),
                                     [&](const JwtProvider& each) { return jwt->names_issuer_of(each); });
  if (provider == providers_.end())
    return refused_login(LoginFault::issuer,
                         "the token's iss isn't " +
                             (providers_.size() == 1 ? providers_[0].issuer : "among the hub's issuers"));
  KeySource& source = *sources_.at(provider->keys);
  auto checked = jwt->check(*provider, *source.keys(), now);
  if (!checked) {
    // A new key without a new kid looks like a wrong signature.
    const LoginFault fault = checked.error().fault;
    if (fault == LoginFault::unknown_key || fault == LoginFault::signature) source.fetch_soon();
    return checked;
  }
  for (const JwtProvider& other : providers_)
    if (provider->name.empty() && !other.name.empty() && checked->login.user.starts_with(other.name + ':'))
      return refused_login(LoginFault::subject, "the token's sub begins with the name of another provider");
  checked->key.insert(0, provider->name + ':');
  return checked;
}

OrRefused<CheckedLogin> LoginCheck::ask_application(std::string_view token, Moment now) const {
  if (!is_token_text(token))
    return refused_login(LoginFault::malformed, "the token is missing, malformed or above 16 KiB");
  Result<Login> login;
  try {
    login = function_(token);
  } catch (...) {  // Many libraries for tokens throw on bad input, which any stranger can send.
    return refused_login(LoginFault::application, "the function check_token threw an exception");
  }
  if (!login) return refused_login(LoginFault::application, without_token(login.error().detail, token));
  if (!is_user_id(login->user))
    return refused_login(LoginFault::subject, fmt::format("a user must be {}", user_id_rule));
  if (login->expires <= now) return refused_login(LoginFault::expired, "the token has expired");
  return CheckedLogin{.login = std::move(*login)};
}

bool LoginCheck::trusts(std::string_view key) const {
  const std::size_t colon = key.find(':');
  return key.empty() || std::any_of(providers_.begin(), providers_.end(), [&](const JwtProvider& each) {
           return each.name == key.substr(0, colon) &&
                  sources_.at(each.keys)->keys()->contains(key.substr(colon + 1));
         });
}

bool LoginCheck::may_grant() const {
  return function_ || std::any_of(providers_.begin(), providers_.end(),
                                  [](const JwtProvider& each) { return !each.access_claim.empty(); });
}

std::vector<std::string> LoginCheck::warnings() const {
  std::vector<std::string> all;
  for (const JwtProvider& provider : providers_)
    for (std::string& each : doubts_about(provider)) all.push_back(std::move(each));
  for (const auto& [_, source] : sources_)
    for (std::string& each : source->warnings()) all.push_back(std::move(each));
  return all;
}

LoginStatus LoginCheck::status() const {
  LoginStatus now{refused_.all(), {}};
  for (const auto& [_, source] : sources_) now.keys.push_back(source->status());
  return now;
}

void LoginCheck::follow_files() {
  for (const auto& [_, source] : sources_) static_cast<void>(source->read_file());  // The news have errors.
}

void LoginCheck::fetch_soon() {
  for (const auto& [_, source] : sources_) source->fetch_soon();
}

LoginCheck::News LoginCheck::take_news() {
  News all;
  for (const auto& [_, source] : sources_) {
    KeySource::News news = source->take_news();
    if (!news.trouble.empty()) all.warnings.push_back(std::move(news.trouble));
    if (!news.has_new_keys) continue;
    all.renewed.push_back(source->name());
    const auto keys = source->keys();
    for (const std::string& each : keys->warnings())
      all.warnings.push_back(fmt::format("{}, {}", source->name(), each));
  }
  return all;
}

}  // namespace syncline
