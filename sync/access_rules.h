// What one peer may do in each keyspace of this replica.
//
// Peers without a limit may do everything, as in a cluster without certificates. A peer with a limit, such as
// a phone, gets an Access for each keyspace. Where it may write, it writes under actors of its own only.
// Their ids begin with a hash of its name, so that nobody else's changes come from it (R-SEC-3).
//
// The votes about an agreed keyspace contain its data, and a request among them changes it. So the access to
// "votes/X" follows from the access to "agreed/X".
//
// docs/users/security.md explains them.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "../crdt/dot.h"
#include "../crdt/export.h"
#include "../wire/values.h"
#include "rules/claim_binding.h"
#include "rules/write_terms.h"

namespace syncline {

class PeerRoles;

// The first bytes of all actor ids under which one name writes.
struct ActorPrefix {
  std::array<std::uint8_t, 10> bytes{};

  bool begins(const ActorId& actor) const {
    return std::equal(bytes.begin(), bytes.end(), actor.bytes.begin());
  }
  friend auto operator<=>(const ActorPrefix&, const ActorPrefix&) = default;
};

class SYNCLINE_EXPORT AccessRules {
 public:
  struct Rule {
    std::string keyspaces;  // A name, or the beginning of names followed by '*'.
    Access access = Access::none;

    bool matches(std::string_view keyspace) const;
    friend bool operator==(const Rule&, const Rule&) = default;
  };

  // An access, and the place of the rule that decides it. Without a place, no rule matches.
  struct Ruling {
    Access access = Access::none;
    std::optional<std::size_t> rule;
  };

  // Allows everything.
  AccessRules() = default;
  // Allows only what the rules say. The peer writes under actors with this prefix. A hub also carries system
  // keyspaces, such as the list of members.
  AccessRules(std::vector<Rule> rules, const ActorPrefix& writer, bool is_hub = false);
  // Allows what an application answers, keyspace by keyspace; see Session::take_questions(). Allows nothing
  // in the others.
  static AccessRules answered(const ActorPrefix& writer);

  // Also accepts changes that the peer wrote under a former name.
  void add_former_name(const ActorPrefix& writer);
  // Returns whether the application must say what the peer may do in this keyspace.
  bool needs_answer(std::string_view keyspace) const;
  void answer(std::string keyspace, Access access);
  const std::map<std::string, Access, std::less<>>& answers() const { return answers_; }

  // Adds the access that roles give (sync/grants/peer_roles.h). A rule that says `none` still wins.
  void set_roles(std::shared_ptr<const PeerRoles> roles);
  void bind_roles(std::vector<ClaimBinding> bindings);
  // Returns null on a hub without grants.
  const std::shared_ptr<const PeerRoles>& roles() const { return roles_; }
  // Returns how the names begin under which the user may be a creator.
  std::vector<std::string> created_prefixes() const;
  // Returns an empty text if the peer has no role.
  std::string_view role_in(std::string_view keyspace) const;
  // Like of(), but ignores the roles.
  Access without_roles(std::string_view keyspace) const;
  // Returns the greatest access of the rules that name the keyspace without a star.
  Access by_name(std::string_view keyspace) const;
  // Returns whether no role counts in the keyspace: a rule says `none`, or a binding excludes it.
  bool shuts(std::string_view keyspace) const;

  // Returns the greatest access of all rules that match. If one of them says `none`, it wins. Every peer that
  // can read anything can read system keyspaces.
  //
  // The votes about an agreed keyspace have its access, unless a rule or an answer is about them. They are
  // shut if the keyspace is shut.
  Access of(std::string_view keyspace) const;
  // Returns whether the peer has this access to every keyspace that begins with `prefix`, including future
  // ones. System keyspaces and votes don't count.
  bool allows_all_under(std::string_view prefix, Access access) const;
  // Returns whether the peer may read some keyspace that begins with `prefix`. True if the application
  // decides, because it can only be asked about whole names.
  bool allows_any_under(std::string_view prefix) const;
  // Returns patterns, as in a Rule, that cover all keyspaces to which the rules or the application may give
  // access. Roles, votes and system keyspaces don't count.
  std::vector<std::string> reach() const;
  // Like of(), but looks only at the rules, and treats system keyspaces like all others.
  Ruling ruling(std::string_view keyspace) const;
  bool is_limited() const { return is_limited_; }
  // Returns whether the peer may name the addresses of other nodes.
  bool may_introduce() const { return !is_limited_ || is_hub_; }
  // Returns whether the peer may do nothing at all, whatever the application answers later.
  bool is_nothing() const { return is_limited_ && !asks_ && !allows_something(); }
  // Returns whether a rule shuts this user out of everything. A device may still come to hear of removals.
  bool is_shut_out() const;
  // Returns whether the peer may bring changes of this actor.
  bool covers(const ActorId& actor) const;
  // Returns how the ids begin under which the peer writes now. The peer must be limited.
  const ActorPrefix& writer() const { return writers_.front(); }
  // Returns which keys the peer may change where it may write, but not carry.
  const WriteTerms& write_terms() const { return write_terms_; }
  WriteTerms& write_terms() { return write_terms_; }

  friend bool operator==(const AccessRules&, const AccessRules&) = default;

 private:
  bool allows_something() const;
  Access answer_about(std::string_view keyspace) const;
  Ruling ruling_on_votes(std::string_view votes) const;

  bool is_limited_ = false;
  bool is_hub_ = true;
  bool asks_ = false;  // The application decides, and `answers_` has what it said.
  std::vector<Rule> rules_;
  std::map<std::string, Access, std::less<>> answers_;  // By keyspace.
  std::vector<ActorPrefix> writers_;                    // Of its name, then of its former names.
  std::shared_ptr<const PeerRoles> roles_;
  std::vector<ClaimBinding> bindings_;
  WriteTerms write_terms_;
};

}  // namespace syncline
