#include "service/import/import_reader.h"

#include <xxhash.h>

#include <cstdint>
#include <utility>

#include "service/import/couch_dump.h"
#include "service/import/couch_revisions.h"
#include "service/import/csv_records.h"
#include "service/import/json_records.h"
#include "service/import/letters.h"

namespace syncline::service {
namespace {

// Tells a cell like {name} from the beginning of a JSON object.
bool begins_with_word_in_braces(ImportText& text) {
  const std::optional<CsvRow> row = CsvRows(text, '}', false).next();
  return row && row->cells.size() > 1 && row->cells.front().text.find('"') == std::string::npos &&
         without_padding(row->cells.front().text) != "{";
}

}  // namespace

ImportReader::ImportReader(ImportBytes& bytes, ImportOptions options, ImportNotes& notes)
    : options_(std::move(options)), notes_(notes), text_(bytes, options_.encoding) {
  if (options_.format == ImportFormat::exported) return;
  const bool has_rows = is_table();
  if (has_rows) {
    open_table();
  } else {
    open_json();
    if (is_export()) return;
  }
  // A Relative JSON Pointer names the position of an element like this.
  const bool wants_positions = !has_rows && options_.key_member == "0#";
  if (wants_positions) {
    if (check_all() > 0 && !source_->name_by_position(false))
      throw invalid("--key-member 0# needs the records in one array: name a member, or pass --generate-keys");
    keys_.emplace(std::nullopt, options_.key_prefix, false);
  } else if (options_.key_member) {
    keys_.emplace(options_.key_member, options_.key_prefix, has_rows);
  } else if (!options_.generates_keys) {
    choose_keys();
  }
  has_records_ = (has_rows || !options_.key_member) && check_all() > 0;
  if (unasked_fingerprint()) replace_missing_ids();
  source_->rewind(!options_.is_read_twice);
}

void ImportReader::read_again() {
  if (keys_) keys_->forget_taken();
  number_ = 0;
  source_->rewind(true);
}

std::optional<std::string> ImportReader::unasked_fingerprint() const {
  const bool is_unasked = has_records_ && !keys_ && !options_.generates_keys;
  return is_unasked ? std::optional(fingerprint_) : std::nullopt;
}

bool ImportReader::has_table_name() const {
  return is_any_of(ending_of_file(options_.file_name), {".csv", ".tab", ".tsv"});
}

bool ImportReader::is_table() {
  if (options_.format != ImportFormat::unknown) return options_.format == ImportFormat::csv;
  RecordReader reader([this] { return text_.read(); }, RecordReader::Input::records, {});
  const std::optional<char> first = reader.peek_token();
  if (!first && (!options_.key_member || has_table_name()))
    throw invalid("the file is empty: check the program that wrote it");
  if (first == '<')
    throw invalid("this isn't JSON or CSV, but looks like HTML or XML: if it is a table, pass --format csv");
  if (first == '`')
    throw invalid(
        "this isn't JSON or CSV, but begins like a code fence of Markdown: remove that, or pass --format "
        "csv");
  if (first == '[') return has_table_name() && !is_any_of(reader.peek_opening(), {"[{", "[]"});
  if (first == '{') return has_table_name() && begins_with_word_in_braces(text_);
  return first && !options_.records &&
         !is_any_of(ending_of_file(options_.file_name), {".geojson", ".json", ".jsonl", ".ndjson"});
}

void ImportReader::open_table() {
  const bool is_called_csv =
      options_.format == ImportFormat::csv || ending_of_file(options_.file_name) == ".csv";
  CsvLayout layout = find_csv_layout(text_, options_.csv, is_called_csv, notes_);
  const bool is_declared = options_.format == ImportFormat::csv || has_table_name() ||
                           std::count(layout.names.begin(), layout.names.end(), options_.key_member) > 0;
  // Any text would pass for a table with one column or without rows, such as the error of another program.
  const bool has_columns = layout.names.size() > 1 && layout.names.front().find('{') == std::string::npos;
  if (is_declared || has_columns) {
    source_ = std::make_unique<CsvRecords>(text_, std::move(layout), options_.csv, notes_);
    source_->rewind(false);
    if (is_declared || source_->next()) return;
  }
  throw wrong_line(1, "this isn't JSON, and doesn't look like a table: if it is one, pass --format csv",
                   Errc::malformed);
}

void ImportReader::open_json() {
  auto records = std::make_unique<JsonRecords>(text_, options_, notes_);
  if (records->is_export()) return;
  std::optional<SourceRecord> first;
  if (!records->is_couch_dump()) {
    records->rewind(false);
    first = records->next();
  }
  // A header is the first record if it has unknown members, or if the lines were put into an array.
  if (records->is_couch_dump() || (first && !options_.records && is_couch_header(*first->json))) {
    source_ = std::make_unique<CouchRevisions>(std::make_unique<CouchDump>(text_), notes_);
  } else if (first && is_couch_revision(*first->json)) {
    source_ = std::make_unique<CouchRevisions>(std::move(records), notes_);
  } else {
    source_ = std::move(records);
  }
}

void ImportReader::choose_keys() {
  source_->rewind(false);
  const std::optional<SourceRecord> first = source_->next();
  if (!first) return;
  const std::optional<std::string> member = first->name ? std::nullopt : usual_key_member(*first->json);
  if (member || first->name) keys_.emplace(member, options_.key_prefix, false);
}

void ImportReader::replace_missing_ids() {
  if (source_->name_by_position(true)) {
    keys_.emplace(std::nullopt, options_.key_prefix, false);
    notes_.add("the first record has no id and the array has gaps, so the keys are the positions, from 0 on");
  } else if (options_.records && source_->name_by_position(false)) {
    throw invalid(
        "the first record has no id: pass --key-member 0# if the positions are the keys, as in an export of "
        "Firebase. Otherwise name a member, or pass --generate-keys");
  } else {
    notes_.add(
        "the first record has no id, so the keys are generated; to update these records from a later file, "
        "name a key with --key-member");
  }
}

// Generated keys depend on all records. So an import can be repeated, and another file replaces nothing.
std::size_t ImportReader::check_all() {
  std::uint64_t hash = 0;
  std::size_t count = 0;
  for (source_->rewind(false); const std::optional<SourceRecord> record = source_->next(); ++count) {
    if (keys_) keys_->take(*record);
    const std::string_view json = record->json->text();
    hash = XXH64(json.data(), json.size(), hash);
  }
  if (keys_) keys_->forget_taken();
  fingerprint_ = fmt::format("{:012x}", hash >> 16);
  number_digits_ = std::to_string(count).size();
  return count;
}

RecordReader ImportReader::read_export() {
  text_.rewind(true);
  return {[this] { return text_.read(); },
          RecordReader::Input::members,
          {.record_bytes_max = document::JsonTree::bytes_max,
           .values_max = SIZE_MAX,
           .string_bytes_max = INT64_MAX}};
}

std::optional<ImportReader::Keyed> ImportReader::next() {
  std::optional<SourceRecord> record = source_->next();
  if (!record) return std::nullopt;
  std::string key =
      keys_ ? keys_->take(*record)
            : fmt::format("{}{}-{:0{}}", options_.key_prefix, fingerprint_, ++number_, number_digits_);
  return Keyed{std::move(key), *std::move(record)};
}

}  // namespace syncline::service
