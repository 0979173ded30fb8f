#include "store/core/keyspaces/rights_giver.h"

#include <utility>

#include "crdt/asking.h"
#include "store/core/access/guarded.h"
#include "sync/replica/known_rules.h"
#include "sync/rules/write_check.h"

namespace syncline {

bool RightsGiver::answer(const WriteAccess& access, const Asked& asked) {
  const auto object = object_leaf(asked.leaf);
  // After a restart, the app may not have opened the keyspace yet.
  KeyspaceState* const keyspace = access.engine().find_keyspace(asked.keyspace) != nullptr
                                      ? keyspaces_.slot(asked.keyspace).find(access)
                                      : nullptr;
  // A replica that never wrote here has nothing to give.
  if (keyspace == nullptr || !object || !access.engine().own_actor(*keyspace) || committer_.refusal(access))
    return false;
  const rules::WriteCheck* const write_check = access.engine().rules_desk().check_for(*keyspace);
  if (write_check != nullptr && !write_check->may_write_at(asked.leaf)) return false;
  Transaction transaction = access.engine().begin(*keyspace, access.now());
  transaction.make_no_edit_record();
  const auto rule = [&](std::int64_t lacking, std::int64_t held) {
    if (!rule_) return rights_to_give(lacking, held);
    RightsAsked rights{asked.keyspace, {}, {}, asked.asker, lacking, held};
    PathNames names = path_names(object->place);
    rights.key = std::move(names.key);
    for (auto& [map, name] : names.names) rights.path.push_back(std::move(name));
    const Inside caller = access.inside();
    std::int64_t given = 0;
    if (const auto thrown = guarded([&] { given = rule_(rights); }); thrown)
      log_.add(LogLevel::error, "give_rights threw", {{"what", *thrown}});
    if (!caller.has_nested_call()) return given;
    log_.add(LogLevel::error, "give_rights called the replica", {{"detail", inside_error().detail}});
    return std::int64_t{0};
  };
  if (!answer_request(transaction, Place::at(object->place), object->type, asked.asker, asked.request, rule))
    return false;
  return access.engine().commit(std::move(transaction)).has_value();
}

}  // namespace syncline
