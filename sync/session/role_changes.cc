// Changes the roles of a device on its open link.
#include <utility>

#include "sync/grants/peer_roles.h"
#include "sync/session/session_impl.h"

namespace syncline {
namespace {

std::vector<std::string> differing_entries(const PeerRoles& before, const PeerRoles& after) {
  std::vector<std::string> keyspaces;
  for (const Grant& each : after.entries())
    if (const Grant* const old = before.entry(each.keyspace); old == nullptr || *old != each)
      keyspaces.push_back(each.keyspace);
  for (const Grant& each : before.entries())
    if (after.entry(each.keyspace) == nullptr) keyspaces.push_back(each.keyspace);
  return keyspaces;
}

bool has_equal_rights(const AccessRules& before, const AccessRules& after, const std::string& keyspace) {
  return !before.needs_answer(keyspace) && before.of(keyspace) == after.of(keyspace) &&
         before.write_terms().role_in(keyspace) == after.write_terms().role_in(keyspace);
}

}  // namespace

std::vector<std::string> Session::change_roles(AccessRules rules, Time now) {
  Impl& impl = *impl_;
  const AccessRules before = impl.link.peer.rules();
  if (impl.is_void() || !before.roles() || !rules.roles()) return {};
  impl.link.peer.limit(std::move(rules));
  if (!established()) return {};
  const AccessRules& after = impl.link.peer.rules();
  std::vector<std::string> keyspaces = differing_entries(*before.roles(), *after.roles());
  impl.grants.tell_entries(keyspaces);
  // Equal rights at this hub may be news to the device, which can know a removal that the hub has lost.
  if (!keyspaces.empty()) impl.write_rules.renew_terms();
  std::erase_if(keyspaces, [&](const std::string& each) { return has_equal_rights(before, after, each); });
  for (const std::string& each : keyspaces) impl.announcer.relist(each, now);
  return keyspaces;
}

}  // namespace syncline
