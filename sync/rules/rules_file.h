// The rules of an app: its roles, who may write which keys, and which keys expire. See docs/users/rules.md.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "crdt/document/json_tree.h"
#include "crdt/error.h"
#include "crdt/export.h"
#include "sync/rules/name_pattern.h"

namespace syncline {

namespace rules {
class Schema;
}

// What a role may do in a keyspace. Each right includes those before it.
enum class RoleRight : std::uint8_t { read, write, manage };

// The role of the user in the place of {owner}, until a grant says otherwise.
inline constexpr std::string_view owner_role = "owner";

// Returns false for agreed keyspaces, their votes, and the keyspaces of Syncline. No pattern covers these.
SYNCLINE_EXPORT bool may_have_rules(std::string_view keyspace);

// One member of "keys".
struct KeyRule {
  NamePattern keys;
  std::vector<std::string> writers{};  // Roles, or "*" for each writer.
  std::vector<std::string> removers{};
  std::shared_ptr<const rules::Schema> schema{};  // May be null. Valid as long as the file.
};

// One member of "expire".
struct ExpiryRule {
  NamePattern keyspaces;
  NamePattern keys;
  std::string at{};  // Points to the deadline in a document. Empty if the key has a time in its name.
  std::chrono::seconds after{0};  // From that time to the deadline.

  bool covers(std::string_view keyspace) const {
    return keyspaces.match(keyspace) && may_have_rules(keyspace);
  }
};

// What the file says about one pattern of keyspaces.
struct RulesSection {
  NamePattern keyspaces;
  std::map<std::string, RoleRight, std::less<>> roles{};
  std::vector<KeyRule> keys{};
  std::string_view keys_json{};  // Empty if the section has no "keys". Valid as long as the file.
  std::vector<ExpiryRule> expire{};
  std::vector<NamePattern> sealed{};
  std::string_view sealed_json{};  // Like `keys_json`.

  bool binds_writers() const { return !keys_json.empty() || !sealed.empty(); }
  bool covers(std::string_view keyspace) const {
    return keyspaces.match(keyspace) && may_have_rules(keyspace);
  }
};

// Never changes, so any thread may read it. If several sections cover a keyspace, they add up.
class SYNCLINE_EXPORT RulesFile {
 public:
  static constexpr std::size_t bytes_max = std::size_t{1} << 20;
  static constexpr std::size_t levels_max = 64;
  static constexpr std::size_t rules_max = 256;  // Of "keys" and "sealed" in all sections; again of "expire".
  static constexpr std::size_t role_bytes_max = 64;

  // Fails with `invalid_argument`, which names the wrong rule, or with `too_large`.
  static Result<std::shared_ptr<const RulesFile>> parse(std::string_view json);
  // Like parse(), but reads only "keys" and "sealed", and takes any name for a role. Devices get no more.
  static Result<std::shared_ptr<const RulesFile>> parse_keys(std::string_view json);

  // Returns the canonical JSON. Files that differ only in layout and order have the same.
  std::string_view text() const { return tree_.root().text(); }
  std::span<const RulesSection> sections() const { return sections_; }

  bool has_roles(std::string_view keyspace) const;
  // Returns whether the keyspace has "keys" or "sealed".
  bool has_keys(std::string_view keyspace) const;
  // Returns nothing if the keyspace has no such role.
  std::optional<RoleRight> right_of(std::string_view keyspace, std::string_view role) const;
  // Returns the part of `keyspace` in the place of {owner}, which is a spelled_id(), or an empty text. The
  // most precise pattern with {owner} decides.
  std::string_view owner_of(std::string_view keyspace) const;

 private:
  explicit RulesFile(document::JsonTree tree) : tree_(std::move(tree)) {}
  static Result<std::shared_ptr<RulesFile>> read_sections(std::string_view json);

  document::JsonTree tree_;
  std::vector<RulesSection> sections_;  // One for each member of the tree's root.
};

}  // namespace syncline
