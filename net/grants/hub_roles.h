// What the grants and the rules let one peer or caller do, as a hub knew it at one moment.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "net/grants/grant_generations.h"
#include "store/reader.h"
#include "sync/grants/peer_roles.h"
#include "sync/rules/rules_file.h"

namespace syncline::granting {

// What all peers of a hub have in common. A reload makes a new one.
struct RoleSetting {
  RoleSetting(std::string its_keyspace, std::shared_ptr<const RulesFile> its_rules, bool its_roles_only);

  bool is_secret(std::string_view name) const {
    const std::string_view first = first_generation_of(name);
    return first == first_generation_of(keyspace) || first == first_generation_of(votes);
  }

  const std::string keyspace;  // Has the grants.
  const std::string votes;
  const std::shared_ptr<const RulesFile> rules;
  const bool roles_only;     // In keyspaces with roles, a user's token and the policy give nothing.
  std::vector<Grant> owned;  // See PeerRoles::owned().
  std::string print;         // Differs if the roles do.
};

class HubRoles final : public PeerRoles {
 public:
  enum class Kind : char {
    no_user,
    waiting,  // The hub can't tell the user's roles yet.
    unknown,  // Nor whether the user was deleted, because it has none of its cluster's data.
    deleted,
    user,
  };
  struct Content {
    Kind kind = Kind::no_user;
    std::string user{};
    std::vector<Grant> entries{};
    std::set<std::string, std::less<>> deleted{};  // Those of the entries' keyspaces that were deleted.
    Access to_secrets = Access::none;
    std::set<std::string, std::less<>> paused{};  // The keyspaces of the paused roles, which `entries` lacks.
    std::uint64_t deleted_at = 0;                 // See PeerRoles::deleted_at().
  };

  static Content read(Reader& reader, const RulesFile& rules, std::string_view user, bool pauses_all);
  HubRoles(std::shared_ptr<const RoleSetting> setting, Content content);

  Kind kind() const { return kind_; }
  bool is_paused(std::string_view keyspace) const { return paused_.contains(keyspace); }
  // Returns whether both differ at most in their entries.
  bool is_like(const HubRoles& other) const {
    return kind_ == other.kind_ && deleted_at_ == other.deleted_at_ &&
           setting_->print == other.setting_->print && paused_creations_ == other.paused_creations_;
  }
  // Is equal if the user's roles are.
  const std::string& print() const { return print_; }

  std::uint64_t deleted_at() const override { return deleted_at_; }
  const Grant* grant_in(std::string_view keyspace) const override;
  std::span<const Grant> owned() const override;
  Access access(std::string_view keyspace, Access otherwise) const override;
  bool may_add_under(std::string_view prefix) const override;
  bool may_take_under(std::string_view prefix) const override;
  bool is_behind() const override { return kind_ == Kind::waiting || kind_ == Kind::unknown; }
  bool is_undecided(std::string_view keyspace) const override;

 private:
  bool has_roles_under(std::string_view prefix) const;

  const std::shared_ptr<const RoleSetting> setting_;
  const Kind kind_;
  const std::string spelled_;
  const std::set<std::string, std::less<>> deleted_;
  const std::set<std::string, std::less<>> paused_;
  const Access to_secrets_;
  const std::uint64_t deleted_at_;
  // The paused keyspaces that the user has created. No entry need change when their pause ends.
  std::string paused_creations_;
  std::string print_;
};

}  // namespace syncline::granting
