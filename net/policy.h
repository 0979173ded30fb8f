// Says what each node of a cluster may do in which keyspace. Its text is a file that an operator writes:
//
//   # name        keyspaces    access
//   phone/*       orders       write
//   phone/*       menu         read
//   phone/ada     *            none
//
// A star stands only at the end, for any rest. If several lines match, `none` wins, and otherwise the
// greatest access. A hub may do everything, unless a line matches its name. Votes follow their agreed
// keyspace; see AccessRules::of(). docs/users/security.md explains the words.
//
// Only "*" and names that begin with "user:" match users. In their lines, "{user}" in the keyspaces stands
// for the user's id, and a word like "{org_id}" for each value of that claim; see docs/users/access.md.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "../crdt/error.h"
#include "../crdt/export.h"
#include "../sync/access_rules.h"

namespace syncline {

class SYNCLINE_EXPORT Policy {
 public:
  // What a name may do in a keyspace, and the line that decides. Line 0 stands for "no line matches".
  struct Verdict {
    Access access = Access::none;
    std::size_t line = 0;
  };

  // Returns the values of a claim in a user's token.
  using Claims = std::function<std::vector<std::string>(std::string_view claim)>;

  // Takes UTF-8, or UTF-16 with a byte order mark. Fails with `invalid_argument`, which names the line. Also
  // refuses each line that can give more than was meant, such as a revocation with quotes.
  static Result<Policy> parse(std::string_view text);
  // Returns a sentence about each line that probably grants nothing, such as one with quotes. Each begins
  // with "line N: ". The lines count as they are written.
  std::vector<std::string> warnings() const;
  // Fails with `invalid_argument` if a line may be meant for hubs, but its name can match none. Those hubs
  // could do everything. Call it where hubs have names, which only certificates give them.
  Result<void> check_names_of_hubs() const;
  // Fails with `invalid_argument` if only users get access, but a revocation lacks "user:". Call it where
  // only users have names.
  Result<void> check_names_of_users() const;

  // Returns what a node of this name may do. `writer` begins the ids of its actors.
  AccessRules rules_for(std::string_view name, bool is_hub, const ActorPrefix& writer) const;
  // Like rules_for(), but adds what the token of a user grants.
  AccessRules rules_with(std::vector<AccessRules::Rule> grants, std::string_view name, bool is_hub,
                         const ActorPrefix& writer) const;
  // Like rules_with(), but also fills in the placeholders of claims. Elsewhere, their lines grant nothing.
  AccessRules rules_with_claims(const Claims& claims, std::vector<AccessRules::Rule> grants,
                                std::string_view name, bool is_hub, const ActorPrefix& writer) const;
  Verdict check(std::string_view name, bool is_hub, std::string_view keyspace) const;
  // Returns whether one of these two hubs may write to some keyspace that the other may read.
  bool lets_hubs_exchange(std::string_view one, std::string_view other) const;
  // Returns whether a line has this claim as a placeholder.
  bool has_claim(std::string_view claim) const;
  // Returns whether a line may let a device, or a user other than this one, write to the keyspace.
  bool lets_others_write(std::string_view user, std::string_view keyspace) const;
  // Returns whether a line may let a user other than this one read the keyspace.
  bool lets_other_users_read(std::string_view user, std::string_view keyspace) const;

 private:
  struct Line {
    std::size_t number = 0;
    std::string names;  // A name, or the beginning of names and a star.
    AccessRules::Rule rule;

    // Returns what the line says about a name. `name` has the escapes of a policy.
    std::vector<AccessRules::Rule> rules_for(std::string_view name, const Claims& claims = {}) const;
  };

  // Like warnings(), but for the lines that can give more than was meant.
  std::vector<std::string> errors() const;

  std::vector<Line> lines_;
};

// Returns the word for an access, as a policy has it.
SYNCLINE_EXPORT std::string_view to_string(Access access);

}  // namespace syncline
