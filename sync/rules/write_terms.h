// All that decides which keys one writer may change: the rules, the writer's id, and its roles.
//
// A hub has them for each limited peer and caller, as a part of their AccessRules. It sends them to the
// device, which so reaches the hub's verdict offline.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "../../crdt/error.h"
#include "../../crdt/export.h"

namespace syncline {

class AccessRules;
class RulesFile;

class SYNCLINE_EXPORT WriteTerms {
 public:
  // Allows every key.
  WriteTerms() = default;
  // `file` may be null. `user` is the writer's Login::user, or empty if the writer is no user.
  WriteTerms(std::shared_ptr<const RulesFile> file, std::string_view user);

  // Gives the writer a role, or "none". Without this call, the user in the place of {owner} is the owner.
  void set_role(std::string_view keyspace, std::string_view role);
  void forget_roles() { roles_.clear(); }
  // Returns "none" if the writer has no role.
  std::string_view role_in(std::string_view keyspace) const;
  // Returns null unless there are rules for keys.
  const std::shared_ptr<const RulesFile>& file() const { return file_; }
  // Returns what {user} stands for.
  const std::string& spelled_user() const { return user_; }
  // Returns whether the schemas allow the notes by which edits name their record. A hub of 0.8 refuses them.
  bool takes_notes() const { return takes_notes_; }

  // Returns the terms as a device gets and stores them (sync/rules/format.md). Leaves out the patterns
  // under which `access` allows nothing, or lets the device carry everything. Is empty if no rule remains.
  std::string to_json(const AccessRules& access) const;
  // Reads to_json(). Fails like RulesFile::parse(), or as `malformed`.
  static Result<WriteTerms> from_json(std::string_view json);

  bool operator==(const WriteTerms& other) const;

 private:
  std::shared_ptr<const RulesFile> file_;
  std::string user_;
  std::map<std::string, std::string, std::less<>> roles_;  // By keyspace.
  bool takes_notes_ = true;
};

}  // namespace syncline
