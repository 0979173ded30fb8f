#include "bridges/postgres/edits/premises.h"

#include <fmt/core.h>
#include <xxhash.h>

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <iterator>

#include "crdt/hlc.h"

namespace syncline::postgres {
namespace {

constexpr std::size_t noted_values_max = 50'000;  // More could take longer than a statement may.

}  // namespace

std::int64_t json_hash(const document::JsonNode* value) {
  const std::string_view text = value != nullptr ? value->text() : "null";
  return static_cast<std::int64_t>(XXH3_64bits(text.data(), text.size()));
}

Premises::Premises(const Catalog& catalog, const std::string& keyspace, const StoredEdit& edit,
                   const EditRecord& record)
    : keyspace_(keyspace),
      edit_(edit),
      writer_(record.by.empty() ? to_string(edit.actor)
                                : std::to_string(XXH3_64bits(record.by.data(), record.by.size()))) {
  for (const EditRow& row : record.rows)
    if (const auto key = catalog.parse_key(row.key); key && key->table->kind == Table::Kind::team)
      rows_.push_back({&row, key->table});
}

// Says that the writer's last insert of the row was rejected.
std::string Premises::insert_note(const std::string& key) const {
  return fmt::format("insert {} {}", writer_, key);
}

// Its number is the last counter of the actor that the hub had when it rejected that insert.
std::string Premises::unaware_note(const std::string& key) const {
  return fmt::format("unaware {} {}", to_string(edit_.actor), key);
}

std::string Premises::value_note(const std::string& key, const Column& column,
                                 const document::JsonNode* value) const {
  return fmt::format("value {} {} {} {}", column.merge == Column::Merge::counter ? "all" : writer_, key,
                     column.number, json_hash(value));
}

std::string Premises::rewrite_note(const std::string& key, const Column& column) const {
  return fmt::format("rewrite {} {} {}", writer_, key, column.number);
}

std::vector<Premises::ValueChange> Premises::changes_of(const EditedRow& edited, bool wants_all) const {
  const EditRow& row = *edited.row;
  const Table& table = *edited.table;
  if (!wants_all && (table.options->counters.empty() || !row.after)) return {};
  const auto before = document::JsonTree::parse(row.before.value_or("{}"));
  const auto after = document::JsonTree::parse(row.after.value_or("{}"));
  if (!before || !after) return {};
  std::map<const Column*, std::string_view> members;
  for (const Column& column : table.columns)
    if (wants_all && column.is_shown && !(row.before && row.after)) members[&column] = column.name;
  for (const document::JsonNode& member : (row.after ? after : before)->root().children())
    if (const Column* const column = table.edited_column(member.name())) members[column] = member.name();
  std::vector<ValueChange> changes;
  for (const auto& [column, name] : members) {
    const bool is_counter = column->merge == Column::Merge::counter;
    if (!wants_all && !is_counter) continue;
    changes.push_back({row.before ? value_note(row.key, *column, before->root().member(name)) : "",
                       row.after ? value_note(row.key, *column, after->root().member(name)) : "",
                       is_counter});
  }
  return changes;
}

Notes Premises::row_questions() const {
  Notes notes;
  for (const auto& [row, table] : rows_) {
    notes.insert(insert_note(row->key));
    for (const std::string& name : table->options->guarded)
      notes.insert(rewrite_note(row->key, *table->column(name)));
  }
  return notes;
}

Notes Premises::value_questions() {
  Notes notes;
  for (const EditedRow& edited : rows_) {
    const bool is_doubtful = found_.contains(insert_note(edited.row->key));
    if (is_doubtful) notes.insert(unaware_note(edited.row->key));
    std::ranges::move(changes_of(edited, is_doubtful && changes_.size() < noted_values_max),
                      std::back_inserter(changes_));
  }
  for (const ValueChange& change : changes_)
    if (!change.before.empty()) notes.insert(change.before);
  return notes;
}

void Premises::learn(const Rows& found) {
  for (int i = 0; i < found.size(); ++i) found_.emplace(found.text(i, 0), found.number(i, 1));
}

std::optional<std::int64_t> Premises::number_of(const std::string& note) const {
  const auto found = found_.find(note);
  return found != found_.end() ? std::optional(found->second) : std::nullopt;
}

bool Premises::follows_rejected_insert(const std::string& key) const {
  const std::optional<std::int64_t> last = number_of(unaware_note(key));
  return last && edit_.counter <= static_cast<std::uint64_t>(*last);
}

bool Premises::is_rejected(const std::string& key, const Column& column,
                           const document::JsonNode* value) const {
  return !found_.empty() && found_.contains(value_note(key, column, value));
}

std::chrono::milliseconds Premises::time() const {
  const std::string_view digits = std::string_view(edit_.key).substr(edit_prefix.size(), 16);
  std::uint64_t stamp = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), stamp, 16);
  return Hlc::to_wall(stamp);
}

Notes Premises::disproved() const {
  Notes notes;
  for (const auto& [row, table] : rows_) {
    if (!row->before && found_.contains(insert_note(row->key)))
      notes.insert({insert_note(row->key), unaware_note(row->key)});
    for (const std::string& name : table->options->guarded)
      if (!row->after) notes.insert(rewrite_note(row->key, *table->column(name)));
  }
  for (const ValueChange& change : changes_) {
    if (found_.contains(change.before)) notes.insert(change.before);
    if (!change.after.empty()) notes.insert(change.after);
  }
  return notes;
}

std::vector<Statement> Premises::note_rejection(const Version& arrived) const {
  Notes inserts;
  Notes values;
  for (const ValueChange& change : changes_)
    if (!change.after.empty() && (change.is_counter || found_.contains(change.before)))
      values.insert(change.after);
  for (const EditedRow& edited : rows_) {
    if (edited.row->before) continue;
    inserts.insert({insert_note(edited.row->key), unaware_note(edited.row->key)});
    if (values.size() >= noted_values_max) continue;
    for (const ValueChange& change : changes_of(edited, true)) values.insert(change.after);
  }
  return {add_notes(keyspace_, values),
          add_notes(keyspace_, inserts, static_cast<std::int64_t>(arrived.counter(edit_.actor)))};
}

}  // namespace syncline::postgres
