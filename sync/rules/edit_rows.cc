// Checks the rows under the reserved keys of a judged keyspace, so that a forged edit record gains nothing.
#include <algorithm>

#include "crdt/document/json_scalars.h"
#include "crdt/document/layout.h"
#include "crdt/document/pieces.h"
#include "sync/edits/edit_record.h"
#include "sync/rules/leaf_place.h"
#include "sync/rules/write_check.h"

namespace syncline::rules {
namespace {

Breach breach_of_reserved(std::string_view key, std::string_view why, bool is_incomplete = false) {
  return {shown_text(key).append(" ").append(why), is_incomplete};
}

// Returns the JSON that the rows of one key write, or nothing unless they are one whole value. PassCheck puts
// empty rows between dots that aren't adjacent.
std::optional<std::string> whole_value_in(std::span<const RowView> rows, std::size_t path_size) {
  const RowView& root = rows.front();
  if (!root.has_payload || root.count != 1 || root.leaf.substr(path_size) != root_step) return std::nullopt;
  const document::Held held = document::Held::from(root.payload);
  if (held.form == document::Form::value && rows.size() == 1) return std::string(held.bytes);
  if (held.form != document::Form::pieces) return std::nullopt;
  std::string content(root.leaf);
  document::append_content(content, held.bytes);
  std::string json;
  for (const RowView& piece : rows.subspan(rows.size() > 1 && !rows[1].has_payload ? 2 : 1)) {
    const std::size_t number = json.size() / document::piece_bytes_max;
    // Escapes make a string at most twice as long as the JSON in it.
    const bool fits =
        json.size() % document::piece_bytes_max == 0 && json.size() <= 2 * EditRecord::bytes_max;
    if (!fits || !piece.has_payload || piece.count != 1 || piece.payload.empty() ||
        piece.payload.size() > document::piece_bytes_max || !piece.leaf.starts_with(content) ||
        !document::is_piece(piece.leaf, content.size(), number))
      return std::nullopt;
    json.append(piece.payload);
  }
  return document::is_canonical(json) ? std::optional(std::move(json)) : std::nullopt;
}

bool is_erased_member(const document::JsonNode& member) { return member.kind() == document::JsonKind::null; }

std::optional<Misfit> misfit_of_members(const Schema& schema, const document::JsonNode& members) {
  if (const Flaw flaw = schema.check_growing(document::JsonKind::object); flaw != Flaw::none)
    return Misfit{{}, schema.demand(flaw)};
  for (const document::JsonNode& member : members.children()) {
    if (is_erased_member(member)) continue;
    std::optional<Misfit> misfit = schema.member(member.name()).check(member, false);
    if (!misfit) continue;
    std::string pointer;
    document::append_step(pointer, member.name());
    return Misfit{pointer + misfit->pointer, std::move(misfit->demand)};
  }
  return std::nullopt;
}

}  // namespace

std::optional<Breach> WriteCheck::check_reserved(std::string_view key, std::span<const RowView> of_key,
                                                 std::size_t path_size) const {
  if (key.starts_with(rejection_prefix)) {
    if (std::ranges::none_of(of_key, &RowView::has_payload)) return std::nullopt;
    return breach_of_reserved(key, "is a rejection, which only the judge may write");
  }
  if (std::ranges::any_of(of_key, [](const RowView& row) { return !row.removed.empty(); }))
    return breach_of_edit_record(key);
  const std::optional<std::string> json = whole_value_in(of_key, path_size);
  if (!json || !json->starts_with('"')) return breach_of_reserved(key, "must be one whole string", !json);
  const Result<EditRecord> record = parse_edit_record(document::unquoted(*json));
  if (!record) return breach_of_reserved(key, "can't be read: " + shown_text(record.error().detail));
  for (const EditRow& row : record->rows)
    if (auto breach = check_edited(row)) return breach;
  return std::nullopt;
}

std::optional<Breach> WriteCheck::check_edited(const EditRow& row) const {
  if (row.key.starts_with(edit_prefix)) return breach_of_edit_record(row.key);
  const Matches matches = match(row.key);
  // The judge would write the row as any other, and is exempt from the seal.
  if (matches.seal != nullptr) return breach_of_reserved(row.key, "is sealed, so no judge may take it");
  if (!row.after)
    return matches.right == Right::none ? std::optional(Breach{refusal_of(row.key, true)}) : std::nullopt;
  if (row.key.starts_with(rejection_prefix))
    return breach_of_reserved(row.key, "is a rejection, which only the judge may write");
  if (matches.right == Right::write && matches.schemas == 0) return std::nullopt;

  const auto after = document::JsonTree::parse(*row.after, {EditRecord::levels_max, EditRecord::values_max});
  SYNCLINE_ASSERT(after.has_value());  // It is a part of a record that was parsed with these limits.
  const bool removes = row.before && std::ranges::all_of(after->root().children(), is_erased_member);
  if (matches.right < (removes ? Right::remove : Right::write)) return Breach{refusal_of(row.key, removes)};
  for (const Entry& entry : entries_) {
    const KeyRule& rule = *entry.rule;
    if (!rule.schema || !rule.keys.match(row.key)) continue;
    if (const auto misfit = misfit_of_members(*rule.schema, after->root()))
      return Breach{sentence_about(row.key, *misfit, &rule)};
  }
  return std::nullopt;
}

Breach breach_of_edit_record(std::string_view key) {
  return breach_of_reserved(key, "is an edit record, which only the judge may change or remove");
}

}  // namespace syncline::rules
