// Judges tokens, and whether what a peer or a caller has proved still holds. Any thread may call it.
#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "net/tls/tls_context.h"
#include "store/finding.h"

namespace syncline {

class GrantAnswerer;
class GrantService;
namespace granting {
class RolelessGrants;
}

// Why a node turns a peer or a caller away.
struct Denial {
  enum class Kind {
    bad_token,       // A new token may help.
    no_access,       // Only an operator can help.
    access_changed,  // The peer may connect again at once.
    no_room,         // The peer may try again later.
  };
  Kind kind{};
  std::string reason;

  Error error() const { return {kind == Kind::no_room ? Errc::limit : Errc::denied, reason}; }
  LinkFault fault() const {
    if (kind == Kind::bad_token) return LinkFault::bad_token;
    return kind == Kind::no_access ? LinkFault::no_access : LinkFault::other;
  }
};

class Credentials {
 public:
  using Moment = std::chrono::system_clock::time_point;
  using Files = std::shared_ptr<const TlsContext>;

  // Judges by these tokens, keys and this policy from now on.
  void use(Files files);
  // Returns null if no peer can prove a name.
  Files files() const;
  // Also judges by these grants from now on.
  void use_grants(std::shared_ptr<GrantService> grants);
  // Returns null unless this is a hub with grants.
  std::shared_ptr<GrantService> grants() const;
  // Lets this stand in until there are grants.
  void use_roleless(std::shared_ptr<granting::RolelessGrants> stand_in);
  std::shared_ptr<granting::RolelessGrants> roleless() const;
  // Returns the grants, or else their stand-in, or null.
  std::shared_ptr<GrantAnswerer> grant_answerer() const;
  // Adds the roles to a proof, unless it has them.
  void add_roles(Proof& proof) const;
  // Like check(), but only looks at the roles.
  std::optional<Denial> check_roles(const Proof& proof) const;

  // Returns what a token proves, even if its name may do nothing. Needs files().
  tl::expected<Proof, Denial> prove(std::string_view token, Moment now) const;
  // Like prove(), but refuses a name that may do nothing.
  tl::expected<Proof, Denial> identify(std::string_view token, Moment now) const;
  // Counts a token that was too long to read, and returns its denial.
  Denial refuse_long_token(Moment now) const;
  // Extends a proof by a newer token, which must give the same name and access. Needs files().
  std::optional<Denial> renew(Proof& proof, std::string_view token, Moment now) const;
  // Returns why a proof no longer holds, or nothing. `checked` keeps the files that last confirmed the
  // access, so that most calls are cheap. Reset it to ask Security::access again.
  std::optional<Denial> check(const Proof& proof, Files& checked, Moment now) const;

 private:
  mutable std::mutex mutex_;  // Guards the fields below.
  Files files_;
  std::shared_ptr<GrantService> grants_;
  std::shared_ptr<granting::RolelessGrants> roleless_;
};

}  // namespace syncline
