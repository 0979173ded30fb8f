// Checks the tokens of users for a hub: as JWTs against a file of keys, or by the application's function.
//
// Any thread may call it.
#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "net/login/jwt.h"

namespace syncline {

class LoginCheck {
 public:
  // What refresh() found.
  struct News {
    bool has_new_keys = false;
    std::vector<std::string> warnings;
  };

  // Reads the keys. Fails with `invalid_argument` for wrong options, and if no key is usable.
  static Result<std::unique_ptr<LoginCheck>> open(const Security& security);
  explicit LoginCheck(const Security& security) : options_(security.jwt), function_(security.check_token) {}

  // Fails with `denied`, and never quotes the token. The grants are sorted, and give at most `write`.
  Result<CheckedLogin> check(std::string_view token, std::chrono::system_clock::time_point now) const;
  // Returns whether the key of a checked login is still in the set.
  bool trusts(std::string_view key) const { return key.empty() || keys()->contains(key); }
  const std::string& keys_file() const { return options_.keys; }
  // Returns what is suspicious about the keys in use.
  std::vector<std::string> warnings() const;
  // Reads the file again. If it has become unusable, as during a download, the old keys stay. Reports each
  // state of the file once.
  News refresh();

 private:
  Result<Login> ask_application(std::string_view token, std::chrono::system_clock::time_point now) const;
  // Returns a complaint if no key of the set fits an allowed algorithm.
  std::optional<std::string> lack_of_keys(const KeySet& keys) const;
  std::shared_ptr<const KeySet> keys() const;

  const JwtOptions options_;
  const decltype(Security::check_token) function_;
  mutable std::mutex mutex_;  // Guards the fields below.
  std::string seen_;          // The bytes of the file, or why it couldn't be read.
  std::shared_ptr<const KeySet> keys_ = std::make_shared<KeySet>();
};

}  // namespace syncline
