#include "store/health/id_census.h"

#include "sync/engine.h"
#include "sync/names/name_quotas.h"
#include "sync/replica/spare_ids.h"
#include "sync/session.h"
#include "sync/session/id_exchange.h"
#include "sync/state/keyspace_queries.h"

namespace syncline {

void IdCensus::handle_work(const Session& session, Millis now) {
  has_met_instance_ = has_met_instance_ || session.is_to_ephemeral();
  const AccessRules& rules = session.peer_rules();
  if (!rules.is_limited() || !session.established()) return;
  // The peer's own new id must count as growth, so this comes before the count.
  IdExchange* const exchange = session.spare_ids();
  const bool may_inherit = exchange != nullptr && exchange->take_begun();
  const auto for_each_use = [&](auto visit) {
    auto each = uses_.lower_bound({rules.writer(), std::string()});
    for (; each != uses_.end() && each->first.first == rules.writer(); ++each)
      if (rules.of(each->first.second) == Access::write) visit(each->second);
  };
  if (may_inherit) for_each_use([](Use& use) { use.ids_before_reuse = use.ids; });
  count_changed();
  for_each_use([&](Use& use) {
    use.name = session.peer_name();
    use.linked_at = now;
  });
}

void IdCensus::count_changed() {
  counted_until_ = engine_.for_each_changed(counted_until_, [this](std::string_view name) {
    const KeyspaceState* const keyspace = engine_.find_keyspace(name);
    if (keyspace == nullptr || !may_have_spare_ids(name)) return;
    if (keyspace->actors().size() > largest_.ids) largest_ = {keyspace->name(), keyspace->actors().size()};
    count_names(*keyspace);
  });
}

void IdCensus::count_names(const KeyspaceState& keyspace) {
  const std::size_t quota = engine_.options().begun_by_name.at_first;
  const std::size_t ids_min = quota - quota / 4;
  if (!engine_.is_hub() || keyspace.actors().size() < ids_min) return;
  std::uint32_t& counted = counted_[keyspace.name()];
  if (counted > keyspace.actors().size()) counted = 0;  // The keyspace was dropped.
  for (; counted < keyspace.actors().size(); ++counted) {
    const ActorPrefix name = prefix_of(keyspace.actors()[counted]);
    if (const std::size_t ids = actors_of(keyspace, name); ids >= ids_min)
      uses_[{name, keyspace.name()}].ids = ids;
  }
}

std::size_t IdCensus::ids_in(const std::string& keyspace) const {
  const KeyspaceState* const found = engine_.find_keyspace(keyspace);
  return found != nullptr ? found->actors().size() : 0;
}

IdFacts IdCensus::facts(Millis now) {
  if (ids_in(largest_.keyspace) < largest_.ids) {  // It was dropped, so all others count anew.
    largest_ = {};
    counted_until_ = 0;
  }
  std::erase_if(counted_, [this](const auto& each) { return ids_in(each.first) < each.second; });
  std::erase_if(uses_, [this](const auto& each) { return ids_in(each.first.second) < each.second.ids; });
  count_changed();
  IdFacts facts{.quota = engine_.options().begun_by_name};
  const bool has_instances = has_met_instance_ || engine_.is_ephemeral();
  if (has_instances && !engine_.spare_ids().is_on() && largest_.ids >= growing_ids_min)
    facts.growing = largest_;
  for (const auto& [key, use] : uses_)
    if (!use.name.empty() && use.ids > use.ids_before_reuse && now < use.linked_at + absence_max)
      facts.near_quota.push_back({key.second, use.ids, use.name});
  return facts;
}

}  // namespace syncline
