#include "sync/refused/waiting_changes.h"

#include "crdt/document/moved_notes.h"
#include "crdt/moved_totals.h"

namespace syncline {

std::optional<Changes> own_changes_beyond(const OpenKeyspace& keyspace, const LocalVersion& base) {
  const RecentLog& log = keyspace.log();
  for (const IndexedDot& last : keyspace.version().since(base))
    if (!log.covers(last.actor, base[last.actor] + 1, last.counter)) return std::nullopt;
  Changes changes;
  for (std::uint64_t number = log.begin(); number < log.end(); ++number) {
    const LogEntry entry = log[number];
    if (entry.last() <= base[entry.actor]) continue;
    if (!entry.is_own() || entry.first <= base[entry.actor]) return std::nullopt;
    changes.push_back(entry);
  }
  return changes;
}

std::string_view LoggedRow::totals() const {
  if (!MovedTotals::concern(leaf)) return {};
  const ObjectLeaf object = *object_leaf(leaf);
  const bool is_branch = object.type == Type::pn_counter &&
                         leaf.substr(object.prefix_size()).starts_with(counter::branch_element);
  return is_branch ? std::string_view() : leaf.substr(0, object.prefix_size());
}

// A share that replaces another one and has a new base follows a reset.
bool LoggedRow::is_addition() const {
  const std::string_view object = totals();
  if (object.empty() || leaf[object.size()] != counter::share_mark) return false;
  const Type type = sequence::type_of(object);
  const auto share = counter::from_bytes(payload);
  return traits_of(type).logic == TypeTraits::Logic::counter && share && (share->at != 0 || removed.empty());
}

bool LoggedRow::names_record() const { return has_payload && document::is_record_note_at(leaf, payload); }

std::optional<sequence::ElementDot> element_in(std::string_view leaf, const PayloadView& payload) {
  const std::string_view object = sequence::object_of_page(leaf);
  if (object.empty() || sequence::type_of(object) != Type::list) return std::nullopt;
  return sequence::ElementDot::from({{}, payload});
}

std::string element_leaf(std::string_view page, sequence::ElementId id) {
  return child_path(sequence::place_of(sequence::object_of_page(page)), Type::list,
                    sequence::element_name(id));
}

void for_each_row(const LogEntry& change, absl::FunctionRef<void(const LoggedRow&)> visit) {
  ChangeReader reader;
  const std::span<const RowView> rows = reader.read(change).rows;
  std::vector<std::optional<std::string_view>> befores(rows.size());
  change.for_each_before([&](std::uint32_t row, std::string_view value) {
    if (row < befores.size()) befores[row] = value;
  });
  std::uint64_t counter = change.first;
  for (std::size_t at = 0; at < rows.size(); counter += rows[at++].count)
    visit({rows[at], {change.actor, counter}, befores[at]});
}

void for_each_row(const Changes& changes, absl::FunctionRef<void(const LoggedRow&)> visit) {
  for (const LogEntry& change : changes) for_each_row(change, visit);
}

}  // namespace syncline
