#include "sync/border/rules_border.h"

#include <utility>

#include "crdt/leaf_key.h"
#include "sync/link/link_context.h"
#include "sync/link/rules_exchange.h"
#include "sync/rules/write_check.h"

namespace syncline::rules {

const std::shared_ptr<const WriteCheck>& RulesBorder::write_check() const {
  if (std::exchange(is_bound_, true)) return write_check_;
  const bool takes_edits = link_.edits.covers(keyspace_.name());
  write_check_ = WriteCheck::of(link_.peer.rules().write_terms(), keyspace_.name(), takes_edits);
  if (!write_check_ && takes_edits) write_check_ = WriteCheck::of_edits_alone();
  return write_check_;
}

// A second value under the key of a record would make the judge reject the first.
std::optional<Breach> RulesBorder::check_records_are_new(const ChangeView& change) const {
  for (const RowView& row : change.rows) {
    if (!write_check_->is_edit_record_at(row.leaf)) continue;
    const auto found = keyspace_.leaves().find(row.leaf);
    if (!found || !*found) continue;  // If the leaf can't be read, the engine fails on it, too.
    bool is_foreign = false;
    for_each_run_in(**found, [&](const IndexedLive& run) {
      is_foreign = is_foreign || !link_.peer.rules().covers(keyspace_.actors()[run.dot.actor]);
    });
    if (is_foreign) return breach_of_edit_record(path_names(row.leaf).key);
  }
  return std::nullopt;
}

bool RulesBorder::admits(const ChangeView& change) {
  // The engine applies no known dot again, and a change is judged only once.
  if (!write_check() || change.first <= keyspace_.version()[change.actor]) return true;
  // Later changes would fill the buffer for early ones, and stay there after the device has started over.
  if (is_shut() && !is_due(keyspace_, change)) return false;
  std::optional<Breach> breach = write_check_->check(change.rows);
  if (!breach) breach = check_records_are_new(change);
  if (!breach) return true;
  const bool is_known = change.actor < keyspace_.actors().size();
  refuse({is_known ? keyspace_.actors()[change.actor] : link_.translator.strangers().front(), change.last()},
         breach->sentence);
  return false;
}

void RulesBorder::refuse(const Dot& last, const std::string& sentence) {
  if (is_shut()) return;
  refused_ = last;
  RulesExchange::note_breach(link_, keyspace_, sentence);
  RulesExchange::send_breach(link_, keyspace_.name(), sentence);
}

bool RulesBorder::is_shut() const {
  if (!refused_) return false;
  const std::uint32_t actor = keyspace_.actors().find(refused_->actor);
  return actor == ActorTable::none || keyspace_.version()[actor] < refused_->counter;
}

}  // namespace syncline::rules
