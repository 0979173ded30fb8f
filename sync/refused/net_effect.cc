#include "sync/refused/net_effect.h"

#include <algorithm>
#include <utility>

#include "crdt/document/fresh_list.h"
#include "sync/state/live_views.h"

namespace syncline {

void NetEffect::add(const LoggedRow& row) {
  writers_.emplace(actors_[row.dot.actor], base_[row.dot.actor]);
  remove(row.leaf, row.removed);
  Touched& touched = leaves_[row.leaf];
  if (row.has_payload) touched.added.push_back(row.live());
  if (row.totals().empty()) return;
  if (std::exchange(touched.totals, row.totals()).empty()) touched.before = row.before.value_or("");
  Counted& counted = counters_[touched.totals];
  counted.has_only_additions = counted.has_only_additions && row.is_addition();
  if (!counted.has_only_additions) return;
  counter::Share was;
  for (const LiveDotView& live : sorted_views(row.before.value_or(""), actors_))
    was.see(actors_[row.dot.actor], live);
  const counter::Totals is = *counter::from_bytes(row.payload);
  counted.sum.plus += std::min(is.plus - was.totals.plus, ~counted.sum.plus);
  counted.sum.minus += std::min(is.minus - was.totals.minus, ~counted.sum.minus);
}

void NetEffect::remove(std::string_view leaf, std::span<const IndexedRange> dots) {
  std::vector<IndexedRange>& removed = leaves_[leaf].removed;
  removed.insert(removed.end(), dots.begin(), dots.end());
}

void NetEffect::leave_out(const LoggedRow& row) {
  if (!row.removed.empty() && !row.names_record()) leaves_[row.leaf].may_lack_notes = true;
  if (row.has_payload && (!sequence::object_of_page(row.leaf).empty() || row.names_record()))
    leaves_[row.leaf].left_out.push_back(row.live());
}

Result<std::vector<RowView>> NetEffect::rows(const ActorId& fresh, const LeafValues& known) {
  known_ = &known;
  for (auto& [leaf, touched] : leaves_) sort_and_join(touched.removed);
  if (const auto seen = see_sequences(); !seen) return tl::unexpected(seen.error());
  move_totals(fresh);
  for (auto& [leaf, touched] : leaves_) add_leaf(leaf, touched);
  return rows_.rows(fresh);
}

// Leaves out the dots of `before` that the base lacks.
std::string NetEffect::value_after(const Touched& touched, std::string_view before) const {
  std::string after;
  LeafValueWriter writer(after);
  const auto add_live = [&](const IndexedLive& run) {
    cut_at(touched.removed, run, [&](const IndexedLive& piece, bool is_gone) {
      if (!is_gone) writer.add(piece);
    });
  };
  for_each_live_in(before, [&](const IndexedLive& live) {
    if (base_.contains(live.dot)) add_live(live);
  });
  for (const IndexedLive& run : touched.added) add_live(run);
  return after;
}

// A position carries its element's first value. That may be forbidden, although a later row has corrected it.
std::string_view NetEffect::newest_payload(std::string_view page, const PayloadView& payload) {
  auto position = element_in(page, payload);
  if (!position || position->kind != sequence::ElementDot::Kind::value) return payload.bytes;
  const auto element = leaves_.find(element_leaf(page, position->id));
  if (element == leaves_.end() || element->second.added.empty()) return payload.bytes;
  const IndexedLive& newest = element->second.added.back();
  const document::Held held = document::Held::from(newest.payload.bytes);
  if (held.form != document::Form::value || has_any_of(element->second.removed, newest.dot))
    return payload.bytes;
  position->content = document::position_for(position->id, held.form, held.bytes).content;
  return keep(position->to_payload());
}

// Returns a register with the notes that the writers of the changes had, also those of left-out rows.
Result<std::string> NetEffect::register_after(std::string_view leaf) const {
  const auto found = keyspace_.leaves().find_for_write(leaf);
  if (!found) return tl::unexpected(found.error());
  const auto changed = leaves_.find(leaf);
  Touched touched = changed != leaves_.end() ? changed->second : Touched();
  touched.added.insert(touched.added.end(), touched.left_out.begin(), touched.left_out.end());
  const auto known = known_->find(leaf);
  const std::string_view before = known != known_->end() ? known->second : found->value;
  for_each_live_in(before, [&](const IndexedLive& live) {
    if (touched.may_lack_notes && document::is_record_note(live.payload.bytes) && base_.contains(live.dot))
      touched.removed.push_back({live.dot.actor, live.dot.counter});
  });
  sort_and_join(touched.removed);
  return value_after(touched, before);
}

Result<void> NetEffect::see_sequences() {
  LeafValues pages;
  std::string_view scanned_object;
  for (const auto& [leaf, touched] : leaves_) {
    const std::string_view object = sequence::object_of_any_page(leaf);
    if (object.empty() || touched.added.empty()) continue;
    pages[std::string(leaf)];
    if (std::exchange(scanned_object, object) == object) continue;
    const auto read = [&](std::string_view page, std::string_view value) {
      if (sequence::object_of_any_page(page) == object) pages[std::string(page)] = value;
      return page.starts_with(object);
    };
    if (auto scanned = keyspace_.leaves().scan(object, read, object); !scanned) return scanned;
    for (auto at = known_->lower_bound(object); at != known_->end() && read(at->first, at->second);) ++at;
  }
  for (const auto& page : pages) {
    const std::string_view leaf = keep(page.first);
    Touched& touched = leaves_[leaf];
    for_each_live_in(value_after(touched, page.second), [&](const IndexedLive& live) {
      const bool moves = !base_.contains(live.dot);
      LiveDotView view = view_of(live, actors_);
      if (moves) view.bytes = newest_payload(leaf, live.payload);
      rows_.see_page(leaf, view, moves);
    });
    touched.added = std::move(touched.left_out);
    for_each_live_in(value_after(touched, {}),
                     [&](const IndexedLive& live) { sequences().leave_out(leaf, view_of(live, actors_)); });
    touched.added.clear();
  }
  return {};
}

// Additions can be taken one by one. All other rows of one object come without a gap, so its first and last
// values tell their effect.
void NetEffect::move_totals(const ActorId& fresh) {
  MovedTotals totals(writers_);
  RemovedDots removed;
  for (auto& [leaf, touched] : leaves_) {
    if (touched.totals.empty()) continue;
    const std::string after = value_after(touched, touched.before);
    if (counters_[touched.totals].has_only_additions ||
        totals.see(leaf, sorted_views(touched.before, actors_), sorted_views(after, actors_)))
      removed[leaf] = std::exchange(touched, {}).removed;
  }
  const auto put = [this](std::string_view leaf, std::string_view payload) {
    leaves_[keep(leaf)].added.push_back({{}, {0, keep(payload)}, 1});
  };
  for (const auto& [leaf, payload] : totals.writes(fresh))
    payload.empty() ? remove(keep(leaf), removed[keep(leaf)]) : put(leaf, payload);
  const std::string share = counter::share_mark + std::string(fresh.view());
  std::string buffer;
  for (const auto& [object, counted] : counters_)
    if (counted.has_only_additions)
      put(leaf_key(sequence::place_of(object), sequence::type_of(object), share),
          counter::build_payload(buffer, counted.sum));
}

void NetEffect::add_leaf(std::string_view leaf, Touched& touched) {
  MovedRows::Puts puts;
  for (const IndexedLive& live : touched.added)
    if (!has_any_of(touched.removed, live.dot)) puts[view_of(live, actors_).dot] = live.payload;
  for (IndexedRange range : touched.removed) {
    if (!base_.contains(range.first())) continue;
    range.count = std::min(range.count, base_[range.actor] + 1 - range.counter);
    touched.removed_of_base.push_back(range);
  }
  rows_.add(leaf, touched.removed_of_base, puts);
}

}  // namespace syncline
