#include "sync/link/change_translator.h"

namespace syncline {

Result<ChangeView> ChangeTranslator::translate(const ChangeView& change, const ActorNames& names,
                                               const ActorTable& actors) {
  dots_.clear();
  removed_.clear();
  strangers_.clear();
  const auto index_of = [&](std::uint32_t actor) {
    if (!is_stranger(actor)) return actor;
    strangers_.push_back(names.strangers().id_of(actor));
    return actors.size() + static_cast<std::uint32_t>(strangers_.size() - 1);
  };
  const auto actor = names.dot_of({change.actor, change.first});
  if (!actor) return tl::unexpected(actor.error());
  const std::uint32_t own = index_of(actor->actor);  // If it is a stranger, it must be the first.
  const auto append = [&](auto& to, auto from) -> Result<void> {
    for (auto told : from) {
      const auto dot = names.dot_of({told.actor, told.counter});
      if (!dot) return tl::unexpected(dot.error());
      told.actor = index_of(dot->actor);
      to.push_back(told);
    }
    return {};
  };
  if (const auto ok = append(dots_, change.dependencies); !ok) return tl::unexpected(ok.error());
  for (const RowView& row : change.rows)
    if (const auto ok = append(removed_, row.removed); !ok) return tl::unexpected(ok.error());
  rows_.assign(change.rows.begin(), change.rows.end());
  const IndexedRange* removed = removed_.data();
  for (RowView& row : rows_) {
    row.removed = {removed, row.removed.size()};
    removed += row.removed.size();
  }
  return ChangeView{own, change.first, change.hlc, dots_, rows_, change.has_runs};
}

}  // namespace syncline
