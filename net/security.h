// What a node needs for encrypted links. docs/users/security.md explains the ways and the policy.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "../crdt/error.h"
#include "../sync/access_rules.h"
#include "../wire/values.h"

namespace syncline {

// This node's certificate or token expires soon.
struct ExpiresSoon {
  std::chrono::system_clock::time_point when;
  int days = 0;  // 30, 7 or 1: it expires within so many days.
};

// Says which JSON Web Tokens a hub accepts. Their `sub` is the user. docs/users/login.md explains them.
// net/logins.h has more options, and takes several providers.
struct JwtOptions {
  // The file or URL of a JSON Web Key Set with the issuer's public keys. The node follows its changes, and
  // ends the links whose key is gone.
  std::string keys{};
  std::string issuer{};    // Must equal the claim `iss`. Required.
  std::string audience{};  // Must be in `aud`, or without that in `client_id` or `azp`. Required.
  // The allowed values of `alg`. RS384, RS512, PS256, PS384, PS512, ES384 and ES512 are known, too.
  std::vector<std::string> algorithms = {"RS256", "ES256", "EdDSA"};
  // The name of a claim that gives Login::grants, as {"shop":"write","menu/*":"read"} or as a list of
  // keyspaces to write. If this is empty, tokens grant nothing by themselves. A claim with groups, or one
  // that users can edit, is refused.
  std::string access_claim{};

  bool enabled() const {
    return !keys.empty() || !issuer.empty() || !audience.empty() || !access_claim.empty();
  }
};

// What the token of a user proves.
struct Login {
  // The user's id: 1 to 255 bytes of UTF-8 without control or invisible characters. The device's name is
  // "user:" and this id.
  std::string user{};
  std::chrono::system_clock::time_point expires{};  // The link ends then, unless the device renews its token.
  // Count like further lines of the policy, but give at most `write`. Security::access ignores them.
  std::vector<AccessRules::Rule> grants{};
};

// Names one secret, or all three files of a certificate, or a token and its authority. Without any, links
// aren't encrypted.
struct Security {
  // Text with one or more secrets, each a line of 64 hexadecimal digits. Peers need one in common. A node
  // uses the first to dial, and accepts each.
  std::string secret{};

  std::string
      authority{};  // PEM, the certificates of the authorities. A peer's certificate must be from one.
  std::string certificate{};  // PEM, this node's certificate. It names the cluster and the node.
  std::string key{};          // PEM, the private key of `certificate`.

  // Text with a token, by which a device proves its name instead of a certificate. It needs `authority`,
  // unless the device attaches to URLs. If it is a user's token, such as a JWT, the node reads the file again
  // within a second of a change, and renews its login.
  std::string token{};
  // Text that lists the tokens of devices, for a hub with a certificate. Without it, each device needs a
  // certificate.
  std::string tokens{};

  // Text that says what each device may do (net/policy.h). Only hubs need it. Without it, devices may do
  // nothing. It needs certificates, because a secret names nobody.
  std::string policy{};
  // Decides what a device may do in a keyspace, instead of `policy`. Hubs may do everything. The node calls
  // it on its own thread, or on that of NodeOptions::loop, also with an executor. So be quick: all links
  // wait. If it throws, the log says so, and the device gets no access to that keyspace.
  //
  // The node asks when a device connects, when a new keyspace appears, after Node::reload(), and when you
  // call Node::check_access().
  //
  // The answer about "agreed/X" also holds for its votes, "votes/X". An answer about the votes can only raise
  // the access to them, and only if the device may read "agreed/X". With `write` there, it may ask for
  // changes.
  std::function<Access(std::string_view name, std::string_view keyspace)> access{};

  // Called like NodeOptions::on_peer 30, 7 and 1 days before this node's certificate or token expires. The
  // log says it, too.
  std::function<void(const ExpiresSoon&)> on_expiry{};

  // Lets devices log in with JWTs, on a hub with a certificate.
  JwtOptions jwt{};
  // Checks the tokens of users, instead of `jwt`. Returns an error to refuse one; the log gets its detail.
  // Called like `access` at each login and renewal, with up to 16 KiB of ASCII that any stranger may have
  // sent. An exception refuses the token. It may be a JwtLogins.
  std::function<Result<Login>(std::string_view token)> check_token{};
  // Makes this device that of a user, with this Login::user. It gets its tokens from Node::log_in() or from
  // `token`, and dials only once it has one. A JWT in `token` names its user anyway.
  std::string user{};

  // The JSON file with the app's roles, and with its rules for keys (docs/users/rules.md). Give each hub the
  // same. Like a policy, it needs certificates, and Node::reload() reads it again.
  std::string rules{};
  // The agreed keyspace in which hubs keep the roles of users (docs/users/grants.md). If this is empty and
  // `rules` has roles, it is "agreed/grants". A device ignores it.
  std::string grants{};

  bool enabled() const {
    return !secret.empty() || !authority.empty() || !certificate.empty() || !key.empty() || !token.empty() ||
           !user.empty();
  }
  // Returns whether users can log in at this hub.
  bool takes_logins() const { return jwt.enabled() || check_token; }
};

}  // namespace syncline
