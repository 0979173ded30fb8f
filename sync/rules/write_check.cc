#include "sync/rules/write_check.h"

#include <algorithm>

#include "crdt/counter_logic.h"
#include "crdt/reading.h"
#include "crdt/sequence/utf8.h"
#include "fmt/core.h"
#include "sync/edits/edit_record.h"
#include "sync/rules/document_rows.h"
#include "sync/rules/sealed_record.h"

namespace syncline::rules {
namespace {

bool lists_role(const std::vector<std::string>& roles, std::string_view role) {
  return std::ranges::any_of(roles, [&](const std::string& each) { return each == "*" || each == role; });
}

// Erasing a counter writes floors. A floor has only numbers, and shows nothing by itself.
bool only_takes_away(const RowView& row) {
  if (!row.has_payload) return true;
  const auto object = object_leaf(row.leaf);
  std::string buffer;
  std::string_view element;
  return object && is_resettable_counter(object->type) && row.count == 1 &&
         flat_element(row.leaf, object->prefix_size(), buffer, element) &&
         element.size() == counter::element_bytes && element.front() == counter::floor_mark &&
         counter::from_bytes(row.payload).has_value();
}

// Each payload must be the record, and nothing may go. An own pass can bring a record twice, after a move,
// and has an empty row between the two.
bool only_adds_record(std::string_view key, std::span<const RowView> of_key, std::size_t path_size) {
  const auto is_sound = [&](const RowView& row) {
    return row.removed.empty() && row.leaf.substr(path_size) == root_step &&
           (!row.has_payload || (row.count == 1 && SealedRecord::fits(key, row.payload)));
  };
  return of_key.front().has_payload && std::ranges::all_of(of_key, is_sound);
}

std::string sentence_about_seal(std::string_view key, const NamePattern& seal, bool is_of_other) {
  return fmt::format(
      "{} {} (sealed \"{}\")", shown_text(key),
      is_of_other ? "names another user" : "can't be changed or erased, and only sealing creates it",
      shown_text(seal.text()));
}

}  // namespace

std::shared_ptr<const WriteCheck> WriteCheck::of(const WriteTerms& terms, std::string_view keyspace,
                                                 bool takes_edits) {
  if (!terms.file() || !terms.file()->has_keys(keyspace)) return nullptr;
  auto write_check = std::make_shared<WriteCheck>();
  write_check->file_ = terms.file();
  write_check->takes_edits_ = takes_edits;
  write_check->takes_notes_ = terms.takes_notes();
  write_check->user_ = terms.spelled_user();
  write_check->role_ = terms.role_in(keyspace);
  for (const RulesSection& section : terms.file()->sections()) {
    if (!section.covers(keyspace)) continue;
    write_check->lists_keys_ = write_check->lists_keys_ || !section.keys_json.empty();
    for (const NamePattern& keys : section.sealed) write_check->sealed_.push_back(&keys);
    for (const KeyRule& rule : section.keys) {
      Entry entry{&rule, Right::none, rule.keys.has_user()};
      if (lists_role(rule.removers, write_check->role_)) entry.right = Right::remove;
      if (lists_role(rule.writers, write_check->role_)) entry.right = Right::write;
      if (entry.is_personal && write_check->user_.empty()) entry.right = Right::none;
      write_check->entries_.push_back(entry);
    }
  }
  return write_check;
}

std::shared_ptr<const WriteCheck> WriteCheck::of_edits_alone() {
  auto write_check = std::make_shared<WriteCheck>();
  write_check->takes_edits_ = true;
  return write_check;
}

bool WriteCheck::is_edit_record_at(std::string_view leaf) const {
  return takes_edits_ && leaf.starts_with(edit_prefix);
}

WriteCheck::Matches WriteCheck::match(std::string_view key) const {
  if (takes_edits_ && is_reserved_for_edits(key))
    return {.right = key.starts_with(rejection_prefix) ? Right::remove : Right::none};
  Matches found{.right = lists_keys_ ? Right::none : Right::write};
  const char first = key.empty() ? '\0' : key.front();
  for (const Entry& entry : entries_) {
    const NamePattern& keys = entry.rule->keys;
    const std::string_view prefix = keys.prefix();
    if (!prefix.empty() && (prefix.front() != first || !key.starts_with(prefix))) continue;
    Right right = entry.right;
    if (keys.has_placeholders()) {
      const auto parts = keys.match(key);
      if (!parts) continue;
      if (entry.is_personal && parts->user != user_) right = Right::none;  // Its schema applies all the same.
    } else if (!keys.has_star() && key.size() != prefix.size()) {
      continue;
    }
    found.right = std::max(found.right, right);
    if (entry.rule->schema && found.schemas++ == 0) found.first_schema = &entry;
  }
  for (const NamePattern* const keys : sealed_) {
    const auto parts = keys->match(key);
    if (!parts) continue;
    found.seal = keys;
    found.is_sealed_for_other = keys->has_user() && (user_.empty() || parts->user != user_);
    if (!found.is_sealed_for_other) continue;
    found.right = Right::none;
    break;
  }
  return found;
}

WriteCheck::Matches WriteCheck::match_at(std::string_view leaf) const {
  std::string buffer;
  return match(LeafName::at(leaf, 0).plain(buffer));
}

std::optional<Breach> WriteCheck::check(std::span<const RowView> rows, Outcome* outcome) const {
  DocumentRows documents(rows, outcome);
  std::string buffer;
  while (!rows.empty()) {
    const LeafName name = LeafName::at(rows.front().leaf, 0);
    const std::string_view path = rows.front().leaf.substr(0, name.end);
    std::size_t count = 1;
    while (count < rows.size() && rows[count].leaf.starts_with(path)) ++count;
    const std::span<const RowView> of_key = rows.first(count);
    rows = rows.subspan(count);

    const std::string_view key = name.plain(buffer);
    if (takes_edits_ && is_reserved_for_edits(key)) {
      if (auto breach = check_reserved(key, of_key, path.size())) return breach;
      continue;
    }
    const Matches matches = match(key);
    if (matches.seal != nullptr &&
        (matches.is_sealed_for_other || !only_adds_record(key, of_key, path.size())))
      return Breach{sentence_about_seal(key, *matches.seal, matches.is_sealed_for_other)};
    if (matches.right != Right::write) {
      const bool removes = std::ranges::all_of(of_key, only_takes_away);
      if (!removes || matches.right == Right::none) return Breach{refusal_of(key, removes)};
    }
    if (matches.schemas == 0) continue;
    if (auto breach = check_schemas(key, matches, of_key, path.size(), documents)) return breach;
  }
  return std::nullopt;
}

std::optional<Breach> WriteCheck::check_schemas(std::string_view key, Matches matches,
                                                std::span<const RowView> of_key, std::size_t path_size,
                                                DocumentRows& documents) const {
  // Data from before the schema must stay erasable.
  for (const RowView& row : of_key)
    if (!is_in_document(row.leaf, path_size) && !only_takes_away(row))
      return Breach{sentence_about(key, {{}, "must be a document"}, matches.first_schema->rule)};
  for (const Entry* entry = matches.first_schema; matches.schemas > 0; ++entry) {
    const KeyRule& rule = *entry->rule;
    if (entry != matches.first_schema && (!rule.schema || !rule.keys.match(key))) continue;
    --matches.schemas;
    if (!documents.fit(of_key, path_size, *rule.schema))
      return Breach{sentence_about(key, documents.misfit(), &rule), documents.is_incomplete()};
  }
  return std::nullopt;
}

std::string WriteCheck::refusal_of(std::string_view key, bool removes) const {
  if (const Matches matches = match(key);
      matches.seal != nullptr && (removes || matches.right == Right::write))
    return sentence_about_seal(key, *matches.seal, false);
  const KeyRule* nearest = nullptr;
  for (const Entry& entry : entries_)
    if (entry.rule->keys.match(key) &&
        (nearest == nullptr || entry.rule->keys.precision() > nearest->keys.precision()))
      nearest = entry.rule;
  std::string demand = fmt::format("may not be {} by {}", removes ? "removed" : "written",
                                   user_.empty() ? "this writer" : shown_text(user_));
  if (role_ != "none") demand.append(" as ").append(shown_text(role_));
  return sentence_about(key, {{}, std::move(demand)}, nearest);
}

std::size_t key_path_size(std::string_view leaf) { return LeafName::at(leaf, 0).end; }

std::string sentence_about(std::string_view key, const Misfit& misfit, const KeyRule* rule) {
  return fmt::format(
      "{}{}{} {} ({})", shown_text(key), misfit.pointer.empty() ? "" : " at ", shown_text(misfit.pointer),
      shown_text(misfit.demand, Breach::sentence_bytes_max / 2),
      rule != nullptr ? fmt::format("rule \"{}\"", shown_text(rule->keys.text())) : "no rule names this key");
}

std::string shown_text(std::string_view text, std::size_t bytes_max) {
  std::string shown(text.substr(0, bytes_max));
  for (std::size_t at = 0; (at += sequence::measure(std::string_view(shown).substr(at)).utf8) < shown.size();)
    shown[at] = '?';
  for (char& c : shown)
    if (static_cast<unsigned char>(c) < ' ' || c == '\x7f') c = '?';
  return text.size() > bytes_max ? shown + "..." : shown;
}

}  // namespace syncline::rules
