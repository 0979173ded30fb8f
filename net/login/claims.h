// Finds the claims of a token by their paths, and judges them.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/document/json_tree.h"
#include "sync/access_rules.h"

namespace syncline {

// Returns a claim, or null. `path` is a name, names with dots between, or a JSON Pointer through objects.
// Names may contain dots themselves, and the longest one wins.
const document::JsonNode* find_claim(const document::JsonNode& claims, std::string_view path);

// Returns the strings, numbers and booleans that a claim is or lists, as sorted texts. Leaves out empty ones.
// Takes `scope` and `scp` as lists of words.
std::vector<std::string> claim_values(const document::JsonNode& claims, std::string_view path);
// Like claim_values(), but leaves out Keycloak's default roles, whose keyspaces all users would share.
std::vector<std::string> granting_values(const document::JsonNode& claims, std::string_view path);

// Returns what a claim grants; see JwtOptions::access_claim. Returns nothing if the claim is malformed.
std::optional<std::vector<AccessRules::Rule>> claim_grants(const document::JsonNode& claims,
                                                           std::string_view path);

// One entry of JwtProvider::require.
class ClaimDemand {
 public:
  static std::optional<ClaimDemand> parse(std::string_view text);
  bool is_met_by(const document::JsonNode& claims) const;

 private:
  enum class Kind { is_set, has, lacks };

  Kind kind_ = Kind::is_set;
  std::string path_;
  std::string value_;
};

}  // namespace syncline
