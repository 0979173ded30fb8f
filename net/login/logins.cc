#include "net/logins.h"

#include "net/login/login_check.h"
#include "net/system/system.h"

namespace syncline {

Result<JwtLogins> JwtLogins::open(const LoginOptions& options) {
  auto check = LoginCheck::open(options, LoginCheck::Fetch::and_wait);
  if (!check) return tl::unexpected(std::move(check.error()));
  return JwtLogins(std::move(*check));
}

Result<Login> JwtLogins::operator()(std::string_view token) const {
  check_->follow_files();
  return check_->check(token, os::time_of_day()).map([](CheckedLogin checked) {
    return std::move(checked.login);
  });
}

LoginStatus JwtLogins::status() const { return check_->status(); }

}  // namespace syncline
