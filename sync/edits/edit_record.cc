#include "sync/edits/edit_record.h"

#include <algorithm>
#include <utility>

#include "crdt/document/json_scalars.h"
#include "crdt/document/json_tree.h"
#include "fmt/core.h"

namespace syncline {
namespace {

tl::unexpected<Error> no_edit_record(std::string_view why) {
  return failure(Errc::malformed, fmt::format("this isn't an edit record: {}", why));
}

// Returns false unless the member is an object or null.
bool read_edit_side(const document::JsonNode* json, std::optional<std::string>& side) {
  if (json == nullptr) return false;
  if (json->is_object()) side = json->text();
  return side || json->kind() == document::JsonKind::null;
}

Result<EditRow> read_edit_row(const document::JsonNode& json) {
  const document::JsonNode* const key = json.is_object() ? json.member("key") : nullptr;
  if (key == nullptr || key->kind() != document::JsonKind::string) return no_edit_record("a row has no key");
  EditRow row{key->string(), {}, {}};
  if (!read_edit_side(json.member("old"), row.before) || !read_edit_side(json.member("new"), row.after))
    return no_edit_record(R"("old" and "new" must be objects or null)");
  if (!row.before && !row.after) return no_edit_record(R"("old" and "new" of a row are both null)");
  return row;
}

bool repeats_a_key(const std::vector<EditRow>& rows) {
  std::vector<std::string_view> keys;
  keys.reserve(rows.size());
  for (const EditRow& row : rows) keys.push_back(row.key);
  std::sort(keys.begin(), keys.end());
  return std::adjacent_find(keys.begin(), keys.end()) != keys.end();
}

}  // namespace

Result<EditRecord> parse_edit_record(std::string_view text) {
  if (text.size() > EditRecord::bytes_max)
    return failure(Errc::too_large,
                   fmt::format("an edit record of {} bytes; at most {}", text.size(), EditRecord::bytes_max));
  const auto tree = document::JsonTree::parse(text, {EditRecord::levels_max, EditRecord::values_max});
  if (!tree && tree.error().code == Errc::too_large) return tl::unexpected(tree.error());
  if (!tree) return no_edit_record(tree.error().detail);
  const document::JsonNode& root = tree->root();
  const document::JsonNode* const rows = root.is_object() ? root.member("rows") : nullptr;
  if (rows == nullptr || !rows->is_array() || rows->children().empty())
    return no_edit_record("it has no rows");

  EditRecord record;
  if (const document::JsonNode* const by = root.member("by")) {
    if (by->kind() != document::JsonKind::string) return no_edit_record(R"("by" must be a string)");
    record.by = by->string();
  }
  for (const document::JsonNode& each : rows->children()) {
    auto row = read_edit_row(each);
    if (!row) return tl::unexpected(std::move(row).error());
    record.rows.push_back(*std::move(row));
  }
  if (repeats_a_key(record.rows)) return no_edit_record("two rows have one key");
  return record;
}

void append_edit_rows(std::string& out, const std::vector<EditRow>& rows) {
  out.push_back('[');
  for (const EditRow& row : rows) {
    document::append_string(out.append(&row == rows.data() ? "" : ",").append(R"({"key":)"), row.key);
    out.append(R"(,"old":)").append(row.before ? std::string_view(*row.before) : "null");
    out.append(R"(,"new":)").append(row.after ? std::string_view(*row.after) : "null").push_back('}');
  }
  out.push_back(']');
}

std::string edit_record_text(const EditRecord& record) {
  std::string text = "{";
  if (!record.by.empty()) {
    document::append_string(text.append(R"("by":)"), record.by);
    text.push_back(',');
  }
  append_edit_rows(text.append(R"("rows":)"), record.rows);
  text.push_back('}');
  return text;
}

}  // namespace syncline
