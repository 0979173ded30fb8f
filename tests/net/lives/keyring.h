// The secrets, certificates and the policy that the operator hands to the machines.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "net/keys.h"
#include "tests/net/lives/host.h"

namespace syncline::lives {

class Keyring {
 public:
  enum class Links { plain, secret, certificates };
  static constexpr const char* cluster = "lives";

  Keyring(Links links, std::string folder);

  Links links() const { return links_; }
  // Writes the current files of the host, and returns their names.
  Security issue(const Host& host);
  // Returns whether the files that `from` has let it dial `to`.
  bool admits(const Host& from, const Host& to) const;

  // These change what issue() writes from now on. Secrets have numbers, and hosts dial with the first.
  int newest_secret() const { return newest_secret_; }
  void set_secrets(std::vector<int> numbers);
  void set_policy(std::string policy) { policy_ = std::move(policy); }
  void set_rules(std::string rules) { rules_ = std::move(rules); }

 private:
  std::string save(const std::string& name, const std::string& text) const;

  const Links links_;
  const std::string folder_;
  std::vector<int> secrets_{1};
  int newest_secret_ = 1;
  std::map<std::string, std::vector<int>> issued_secrets_;  // By the names of the hosts.
  std::optional<KeyPair> authority_;
  std::map<std::string, KeyPair> certificates_;
  std::string policy_ = "device/* app write\n";
  std::string rules_;
};

}  // namespace syncline::lives
