#include "net/grants/paused_roles.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "net/grants/grant_reader.h"

namespace syncline::granting {
namespace {

Result<std::vector<std::string>> grant_keys_under(const Keyspace& grants, std::string_view kind) {
  std::vector<std::string> keys;
  const auto listed = grants.for_each_key(kind, [&](std::string_view key, Type) {
    keys.emplace_back(key);
    return true;
  });
  if (!listed) return tl::unexpected(listed.error());
  return keys;
}

// A clock may have been ahead before the restore, so the present time wouldn't do.
Result<std::uint64_t> newest_serial_in(const Keyspace& grants) {
  std::uint64_t newest = 0;
  for (const std::string_view kind : {by_keyspace, invitations}) {
    const auto keys = grant_keys_under(grants, kind);
    if (!keys) return tl::unexpected(keys.error());
    for (const std::string& key : *keys) {
      const auto read = grants.map(key).for_each({}, [&](std::string_view field, const Value& value) {
        if (kind == by_keyspace) newest = std::max(newest, RoleEntry::from(value).serial);
        if (kind == invitations && field == "serial") newest = std::max(newest, number_in(value));
        return true;
      });
      if (!read) return tl::unexpected(read.error());
    }
  }
  return newest;
}

bool has_open_invitation(const Keyspace& grants, const RulesFile& rules, std::uint64_t until,
                         std::chrono::milliseconds now) {
  const auto keys = grant_keys_under(grants, invitations).value_or(std::vector<std::string>());
  return std::ranges::any_of(keys, [&](std::string_view key) {
    StoredInvitation each;
    static_cast<void>(grants.read([&](Reader& reader) {
      each = GrantReader<Reader>(reader, rules).invitation(key.substr(invitations.size()));
    }));
    return each.serial <= until && std::cmp_greater(each.deadline, now.count());
  });
}

}  // namespace

Result<void> pause_roles(Keyspace grants, std::chrono::milliseconds timeout) {
  const Result<std::uint64_t> newest = newest_serial_in(grants);
  if (!newest) return tl::unexpected(newest.error());
  const auto paused = grants.agree(
      [&](Update& tx) { tx.reg(paused_until_key).set(static_cast<std::int64_t>(*newest)); }, timeout);
  return paused ? Result<void>() : tl::unexpected(paused.error());
}

// On error, the check of the data reports the damage.
bool has_paused_role(const Keyspace& grants, const RulesFile& rules, bool pauses_all,
                     std::chrono::milliseconds now) {
  const std::uint64_t until =
      pauses_all ? all_serials : number_in(grants.reg(paused_until_key).value().value_or(std::nullopt));
  if (until == 0) return false;
  bool is_found = false;
  for (const std::string& key : grant_keys_under(grants, by_keyspace).value_or(std::vector<std::string>())) {
    const std::string_view keyspace = std::string_view(key).substr(by_keyspace.size());
    static_cast<void>(grants.read([&](Reader& reader) {
      const GrantReader<Reader> book(reader, rules);
      if (book.deleted_at(keyspace) != 0) return;
      for (const auto& [user, entry] : book.members(keyspace))
        is_found = is_found || book.is_paused(keyspace, user, entry, until);
    }));
    if (is_found) break;
  }
  return is_found || has_open_invitation(grants, rules, until, now);
}

}  // namespace syncline::granting
