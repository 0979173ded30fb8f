// Lets the users of login providers into a hub. docs/users/login.md explains the options, and
// docs/users/providers.md has recipes.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "../crdt/error.h"
#include "../crdt/export.h"
#include "security.h"

namespace syncline {

// Says which JWTs of one issuer a hub accepts. A claim is named like "org_id", "realm_access.roles" or
// "/realm_access/roles".
struct JwtProvider {
  // Keeps the users of several providers apart: their ids are this name, a colon and the `sub`. It has up to
  // 32 letters, digits, '-' and '_'. One provider may have no name, and its ids are the `sub` alone.
  std::string name{};
  // A file or a URL with the public keys. A URL begins with https://, or with http:// on this machine.
  // It needs libcurl at run time.
  std::string keys{};
  std::string issuer{};                       // Must equal the claim `iss`.
  std::vector<std::string> issuer_aliases{};  // Other values of `iss`, for the very same users.
  std::vector<std::string> audiences{};       // The names of this app. A token must have one of them.
  // The claim that names the app. If this is empty, the first of `aud`, `client_id` and `azp` that a token
  // has does.
  std::string audience_claim{};
  std::vector<std::string> require{};  // Each is "CLAIM", "CLAIM=VALUE" or "CLAIM!=VALUE". All must hold.
  std::string access_claim{};          // See JwtOptions::access_claim.
  std::vector<std::string> algorithms = JwtOptions().algorithms;
  std::string authority{};  // PEM, for the server of `keys`. Empty means the system's authorities.
};

// Returns the provider without a name that these options describe.
SYNCLINE_EXPORT JwtProvider provider_of(const JwtOptions& options);

// Says how a hub fetches keys from URLs.
struct KeyFetching {
  // An existing folder that keeps the last good keys over a restart. If this is empty, only memory does.
  std::string folder{};
  std::string proxy{};  // For https://, as "http://[USER:PASSWORD@]HOST:PORT".
  std::chrono::milliseconds interval = std::chrono::minutes(5);
  // Tokens with unknown keys cause at most one more download in this time.
  std::chrono::milliseconds pause = std::chrono::seconds(10);
  std::chrono::milliseconds timeout = std::chrono::seconds(10);  // For a whole download, after the lookup.
  std::chrono::milliseconds resolve_timeout = std::chrono::seconds(35);  // Like NodeOptions::resolve_timeout.
};

struct LoginOptions {
  std::vector<JwtProvider> providers{};  // At most 64.
  KeyFetching fetching{};
};

struct LoginStatus {
  struct Refusals {
    std::string reason;  // A fixed word, such as "unknown_key".
    std::uint64_t count = 0;
    std::string detail{};  // Of the last one. It quotes no token.
    std::chrono::system_clock::time_point last{};
    std::string advice{};
    bool is_routine = false;  // Such refusals also happen if the hub is set up right.
  };
  struct Keys {
    std::string source;  // The file, or the URL without its query.
    std::uint64_t count = 0;
    std::uint64_t failures = 0;  // Of downloads, or of changed files.
    std::string trouble{};       // What is wrong now. Empty if nothing is.
  };

  std::vector<Refusals> refusals;  // One for each reason.
  std::vector<Keys> keys;
};

class LoginCheck;

// Checks the JWTs of providers, and follows their keys. Assign it to Security::check_token. The node then
// also fills claims into its policy, and ends links whose key is gone. It can do neither if you call this
// object from a function of your own.
//
// Copies share their state, and any thread may call them. Each URL has a thread until the last copy is gone.
// A forked child lacks these threads, so open the logins after daemon().
class SYNCLINE_EXPORT JwtLogins {
 public:
  // Reads the files, and starts to fetch. Waits up to 3 s for URLs of which no keys were kept. Fails with
  // `invalid_argument` for wrong options and files. A failed download is no error; see status().
  static Result<JwtLogins> open(const LoginOptions& options);
  // A move copies, so the old object stays usable.
  JwtLogins(const JwtLogins&) = default;
  JwtLogins& operator=(const JwtLogins&) = default;

  // Returns what a token proves now. Never waits for the network. Fails with `denied`.
  Result<Login> operator()(std::string_view token) const;
  LoginStatus status() const;

 private:
  friend class LoginCheck;
  explicit JwtLogins(std::shared_ptr<LoginCheck> check) : check_(std::move(check)) {}

  std::shared_ptr<LoginCheck> check_;
};

}  // namespace syncline
