#include "sync/rules/rules_border.h"

#include <utility>

#include "sync/rules/judge.h"
#include "sync/rules/rules_talk.h"
#include "sync/session/link_context.h"

namespace syncline::rules {

const std::shared_ptr<const Judge>& RulesBorder::judge() const {
  if (!std::exchange(is_bound_, true)) judge_ = Judge::of(link_.peer.rules().write_terms(), keyspace_.name);
  return judge_;
}

bool RulesBorder::admits(const ChangeView& change) {
  // The engine applies no known dot again, and a change is judged only once.
  if (!judge() || change.first <= keyspace_.version()[change.actor]) return true;
  // Later changes would fill the buffer for early ones, and stay there after the device has started over.
  if (is_shut() && !keyspace_.is_due(change)) return false;
  const std::optional<Breach> breach = judge_->check(change.rows);
  if (!breach) return true;
  const bool is_known = change.actor < keyspace_.actors.size();
  refuse({is_known ? keyspace_.actors[change.actor] : link_.translator.strangers().front(), change.last()},
         breach->sentence);
  return false;
}

void RulesBorder::refuse(const Dot& last, const std::string& sentence) {
  if (is_shut()) return;
  refused_ = last;
  ++link_.core.metrics.changes_forbidden;
  link_.obstacles.set_rule(keyspace_.name, sentence);
  RulesTalk::send_breach(link_, keyspace_.name, sentence);
}

bool RulesBorder::is_shut() const {
  if (!refused_) return false;
  const std::uint32_t actor = keyspace_.actors.find(refused_->actor);
  return actor == ActorTable::none || keyspace_.version()[actor] < refused_->counter;
}

}  // namespace syncline::rules
