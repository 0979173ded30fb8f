#include "service/import/json_records.h"

#include <utility>

#include "crdt/document/pointer.h"
#include "service/import/couch_dump.h"
#include "service/import/letters.h"
#include "service/import/record_keys.h"

namespace syncline::service {
namespace {

using JsonOutline = std::vector<RecordReader::Member>;
using MemberNames = std::vector<std::string>;

bool outline_has(const JsonOutline& outline, const MemberNames& steps) {
  return std::any_of(outline.begin(), outline.end(),
                     [&](const auto& member) { return member.steps == steps; });
}

// Returns whether the object has a key of its own, which makes it a record.
bool has_own_key(const JsonOutline& outline, const std::optional<std::string>& key_member) {
  if (!key_member)
    return std::any_of(outline.begin(), outline.end(), [](const auto& member) {
      return member.steps.size() == 1 && is_usual_key_name(member.steps.front());
    });
  for (const std::string& name : {*key_member, key_member->substr(0, key_member->find(','))}) {
    const auto steps = document::parse_pointer(name);
    if (outline_has(outline, {name}) || (steps && !steps->empty() && outline_has(outline, {steps->front()})))
      return true;
  }
  return false;
}

// In an export, each member is an object with a value.
bool has_only_forms(const JsonOutline& outline) {
  std::set<std::string> lacking;
  for (const auto& member : outline) {
    if (member.steps.size() == 1) lacking.insert(member.steps.front());
    if (member.steps.size() == 2 && member.steps.back() == "value") lacking.erase(member.steps.front());
  }
  return lacking.empty();
}

std::optional<MemberNames> records_in_outline(const JsonOutline& outline) {
  std::vector<MemberNames> filled;
  std::optional<MemberNames> empty;
  MemberNames pointers;
  for (const auto& member : outline) {
    // An export that has a mistake must not pass for a wrapper.
    if (member.steps.size() == 2 && outline_has(outline, {member.steps.front(), "value"})) continue;
    if (member.opening == "[]" &&
        is_any_of(member.steps.back(), {"data", "docs", "features", "items", "records", "results", "rows"}))
      empty = member.steps;
    if (member.opening != "[{") continue;
    filled.push_back(member.steps);
    pointers.push_back(document::pointer_of(member.steps));
  }
  if (filled.empty()) return empty;
  if (empty) pointers.push_back(document::pointer_of(*empty));
  if (pointers.size() == 1) return filled.front();
  throw invalid(
      fmt::format("the records may be in {}: choose with --records, or store the file as one document with "
                  "syncline doc put",
                  cited_list(pointers)));
}

std::string note_on_wrapper(const JsonOutline& outline, const MemberNames& steps) {
  MemberNames others;
  for (const auto& member : outline) {
    const bool is_on_path = member.steps.front() == steps.front();
    if (member.steps.size() == 1 ? !is_on_path : is_on_path && member.steps != steps)
      others.push_back(document::pointer_of(member.steps));
  }
  return fmt::format("the records are those in {}{}{}", cited(document::pointer_of(steps)),
                     others.empty() ? "" : "; this leaves out ", cited_list(others));
}

// Replaces a result of CouchDB's _changes by its revision, which may be a deleted one.
void open_couch_change(SourceRecord& record) {
  const document::JsonNode& change = *record.json;
  if (change.member("seq") == nullptr ||
      document::follow(change, MemberNames{"changes", "0", "rev"}) == nullptr)
    return;
  const document::JsonNode* const doc = change.member("doc");
  if (doc == nullptr || !doc->is_object())
    throw wrong_line(record.line, "this change has no document: ask CouchDB with include_docs=true");
  record.beside = std::exchange(record.json, doc);
}

bool is_end_of_feed(const document::JsonNode& line) {
  return line.member("last_seq") != nullptr &&
         line.children().size() == (line.member("pending") != nullptr ? 2U : 1U);
}

}  // namespace

JsonRecords::JsonRecords(ImportText& text, const ImportOptions& options, ImportNotes& notes)
    : text_(text), notes_(notes) {
  if (options.records) {
    wrapper_ = document::parse_pointer(*options.records).value_or(MemberNames{*options.records});
    return;
  }
  text_.rewind();
  RecordReader reader([this] { return text_.read(); }, RecordReader::Input::records, {});
  if (reader.peek_token() != '{') return;
  const std::optional<JsonOutline> outline = reader.outline();
  if (options.format != ImportFormat::json_lines) recognise(options, outline, reader);
  is_couch_dump_ = outline && !wrapper_ && !has_only_forms(*outline) && CouchDump::begins(text_, *outline);
}

// `reader` stands behind the first object.
void JsonRecords::recognise(const ImportOptions& options, const std::optional<JsonOutline>& outline,
                            RecordReader& reader) {
  const bool wants_records = options.key_member || options.generates_keys;
  is_export_ = !wants_records && (!outline || has_only_forms(*outline));
  const bool has_lines = options.format == ImportFormat::unknown &&
                         is_any_of(ending_of_file(options.file_name), {".jsonl", ".ndjson"});
  if (is_export_ && outline && has_lines)
    notes_.add("the file is read as an export; if it has records, pass --format jsonl");
  if (is_export_ || !outline) return;
  const bool is_geojson =
      outline_has(*outline, {"type"}) &&
      std::any_of(outline->begin(), outline->end(), [](const auto& member) {
        return member.steps == MemberNames{"features"} && is_any_of(member.opening, {"[{", "[]"});
      });
  if (has_own_key(*outline, options.key_member)) {
    // An export that ends with an error may have a key named "id".
    is_export_ = !wants_records && outline_has(*outline, {"id", "value"});
    if (is_geojson)
      notes_.add(
          "the whole object has a key, so it is one record; for its features, pass --records /features");
    return;
  }
  if (reader.peek_token()) return;
  if (has_lines && !outline_has(*outline, {"$error"})) {
    if (std::ranges::any_of(*outline, [](const auto& member) { return member.opening == "[{"; }))
      notes_.add("the file's only object is one record; for the records inside it, pass --records");
    return;
  }
  wrapper_ = is_geojson ? MemberNames{"features"} : records_in_outline(*outline);
  if (wrapper_) notes_.add(note_on_wrapper(*outline, *wrapper_));
  is_export_ = !wrapper_ && !wants_records;
}

void JsonRecords::rewind(bool is_last) {
  text_.rewind(is_last);
  reader_.emplace([this] { return text_.read(); }, RecordReader::Input::records, RecordReader::Limits());
  if (wrapper_) reader_->unwrap(*wrapper_);
  count_ = 0;
}

// Firebase writes children with small numbers as their names in this way.
bool JsonRecords::name_by_position(bool needs_gaps) {
  names_by_position_ = is_one_array_ && (has_holes_ || !needs_gaps);
  return names_by_position_;
}

// Replaces a row of CouchDB's _all_docs by its document. Returns false if the row says that there is none.
bool JsonRecords::open_couch_row(SourceRecord& record) {
  const document::JsonNode& row = *record.json;
  const auto is_of_couch = [](const document::JsonNode& member) {
    return is_any_of(member.name(), {"doc", "error", "id", "key", "value"});
  };
  if (row.member("key") == nullptr || !std::all_of(row.children().begin(), row.children().end(), is_of_couch))
    return true;
  const document::JsonNode* const doc = row.member("doc");
  const document::JsonNode* const error = row.member("error");
  if ((doc != nullptr && doc->text() == "null") || (error != nullptr && error->text() == R"("not_found")")) {
    notes_.add_once(record.line, "rows of deleted or missing documents are left out");
    return false;
  }
  if (doc != nullptr && doc->is_object()) {
    record.beside = std::exchange(record.json, doc);
  } else if (document::follow(row, MemberNames{"value", "rev"}) != nullptr) {
    throw wrong_line(record.line, "this row has no document: ask CouchDB with include_docs=true");
  }
  return true;
}

std::optional<SourceRecord> JsonRecords::next() {
  while (std::optional<RecordReader::Record> read = reader_->next()) {
    if (read->repeats_name)
      notes_.add_once(read->line, "an object has two members of one name, and only the last counts");
    is_one_array_ = is_one_array_ && read->position == count_;
    ++count_;
    if (read->position && read->json.root().kind() == document::JsonKind::null) {
      notes_.add_once(read->line, "null is no record, so it is left out");
      has_holes_ = true;
      continue;
    }
    SourceRecord record{std::move(read->json), nullptr, read->line};
    record.json = &record.tree.root();
    if (names_by_position_) record.name = std::to_string(count_ - 1);
    if (read->is_member) {
      record.json = &record.json->children().front();
      record.name = record.json->name();
    }
    check_is_record(*record.json, record.line);
    if (const auto* const type = record.json->member("type");
        type != nullptr && type->text() == R"("Feature")")
      record.beside = record.json->member("properties");
    if (!wrapper_ && count_ > 1 && is_end_of_feed(*record.json)) continue;
    if (!wrapper_ || *wrapper_ == MemberNames{"results"}) open_couch_change(record);
    if (!wrapper_ || *wrapper_ != MemberNames{"rows"} || open_couch_row(record)) return record;
  }
  return std::nullopt;
}

}  // namespace syncline::service
