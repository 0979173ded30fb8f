#include "net/grants/lost_roles.h"

#include <map>
#include <set>

#include "fmt/core.h"
#include "net/grants/grant_reader.h"
#include "store/reader.h"

namespace syncline::granting {
namespace {

struct LostRole {
  std::set<std::string> users;
  std::string example;
};

void add_lost_roles(const GrantReader<Reader>& book, const RulesFile& next, const std::string& keyspace,
                    std::map<std::string, LostRole>& lost) {
  for (const auto& [user, entry] : book.members(keyspace)) {
    const bool is_kept = entry.serial == 0 ? creator_of(next, keyspace) == user
                                           : next.right_of(keyspace, entry.role).has_value();
    if (entry.role.empty() || is_kept || book.deleted_at(keyspace) != 0) continue;
    LostRole& role = lost[entry.role];
    if (role.users.empty()) role.example = fmt::format("'{}' in \"{}\"", user, keyspace);
    role.users.insert(user);
  }
}

}  // namespace

// Each keyspace has a read of its own, so that the hub goes on meanwhile.
std::vector<std::string> lost_roles(const Keyspace& grants, const std::vector<std::string>& held,
                                    const RulesFile& present, const RulesFile& next) {
  std::set<std::string> keyspaces(held.begin(), held.end());
  Result<void> read = grants.for_each_key(by_keyspace, [&](std::string_view key, Type) {
    keyspaces.emplace(key.substr(by_keyspace.size()));
    return true;
  });
  std::map<std::string, LostRole> lost;
  for (const std::string& keyspace : keyspaces)
    if (read)
      read = grants.read([&](Reader& reader) { add_lost_roles({reader, present}, next, keyspace, lost); });
  std::vector<std::string> sentences;
  if (!read) sentences.push_back("the roles in use can't be compared with the rules: " + read.error().detail);
  for (const auto& [role, its] : lost)
    sentences.push_back(
        fmt::format("the rules lack the role '{}', which locks out {} {}, such as {}: keep the role in the "
                    "rules until each has another",
                    role, its.users.size(), its.users.size() == 1 ? "user" : "users", its.example));
  return sentences;
}

}  // namespace syncline::granting
