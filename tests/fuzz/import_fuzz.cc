// Fuzzes the reader of the files that `syncline import` takes, and the parser of lists of ETags.
#include <gtest/gtest.h>

#include <array>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/document/json_scalars.h"
#include "service/data/refusal.h"
#include "service/http/tag_list.h"
#include "service/import/import_reader.h"
#include "service/import/record_reader.h"
#include "tests/fuzz/target.h"
#include "tests/net/saved_forms.h"

namespace syncline::fuzz {
namespace {

using service::RecordReader;

struct ReadRecords {
  std::vector<std::string> texts;
  std::vector<std::size_t> lines;
  std::string error;

  friend bool operator==(const ReadRecords&, const ReadRecords&) = default;
};

ReadRecords read_in_parts(std::string_view bytes, std::size_t part_bytes, RecordReader::Input input) {
  const auto source = [&] {
    const std::string_view part = bytes.substr(0, part_bytes);
    bytes.remove_prefix(part.size());
    return part;
  };
  ReadRecords read;
  try {
    RecordReader reader(source, input, {});
    while (const auto record = reader.next()) {
      read.texts.emplace_back(record->json.root().text());
      read.lines.push_back(record->line);
    }
  } catch (const service::Refusal& refusal) {
    read.error = refusal.what();
  }
  return read;
}

bool read_import(std::string_view bytes) {
  const auto whole = document::JsonTree::parse(bytes);
  bool is_valid = false;
  for (const auto input : {RecordReader::Input::records, RecordReader::Input::members}) {
    const ReadRecords read = read_in_parts(bytes, bytes.size(), input);
    EXPECT_TRUE(read == read_in_parts(bytes, 1 + bytes.size() % 5, input)) << "the size of the parts matters";
    EXPECT_TRUE(read.error.empty() || read.error.starts_with("line ")) << read.error;
    is_valid = is_valid || read.error.empty();
    if (!whole) continue;
    // What is JSON as a whole has the same records when it is streamed.
    if (input == RecordReader::Input::records || whole->root().is_object()) {
      EXPECT_EQ(read.error, "");
    }
    if (input != RecordReader::Input::records || !whole->root().is_array()) continue;
    std::vector<std::string> elements;
    for (const document::JsonNode& element : whole->root().children()) elements.emplace_back(element.text());
    EXPECT_EQ(read.texts, elements);
  }
  return is_valid;
}

std::string some_import(sim::Rng& rng) {
  static constexpr std::array texts = {
      "{\"id\":1,\"at\":[151.20,-33.9]}\n\n{\"id\":\"a\\\"}\\\\\",\"n\":123456789012345678901}\n",
      "[\r\n  {\"id\": 1, \"tags\": [[], {}]},\r\n  {\"id\": 2, \"x\": null},\r\n  7, \"]\"\r\n]\r\n",
      "{\n\"cart/42\":{\"type\":\"or_set\",\"value\":[\"apples\"]},\n\"n\":{\"value\":1}\n}\n"};
  const std::string text = rng.pick(texts);
  return rng.one_in(2) ? text : "\xef\xbb\xbf" + text;
}

class BytesInParts final : public service::ImportBytes {
 public:
  BytesInParts(std::string_view bytes, std::size_t part_bytes) : bytes_(bytes), part_bytes_(part_bytes) {}

  std::string_view read() override {
    const std::string_view part = bytes_.substr(at_, part_bytes_);
    at_ += part.size();
    return part;
  }
  void rewind(bool is_last) override {
    EXPECT_FALSE(std::exchange(is_last_, is_last));
    at_ = 0;
  }

 private:
  std::string_view bytes_;
  std::size_t part_bytes_;
  std::size_t at_ = 0;
  bool is_last_ = false;
};

ReadRecords import_in_parts(std::string_view bytes, std::size_t part_bytes,
                            const service::ImportOptions& options) {
  BytesInParts parts(bytes, part_bytes);
  service::ImportNotes notes;
  ReadRecords read;
  std::set<std::string> keys;
  try {
    service::ImportReader reader(parts, options, notes);
    if (reader.is_export()) return read;
    while (const auto keyed = reader.next()) {
      EXPECT_TRUE(!keyed->key.empty() && keys.insert(keyed->key).second && keyed->record.json->is_object());
      read.texts.emplace_back(keyed->record.json->text());
      read.lines.push_back(keyed->record.line);
    }
  } catch (const service::Refusal& refusal) {
    read.error = refusal.what();
    EXPECT_TRUE(read.texts.empty() || options.key_member) << "the check has missed: " << read.error;
  }
  return read;
}

service::ImportOptions import_options_from(char bits) {
  service::ImportOptions options;
  if ((bits & 1) != 0) options.key_member = (bits & 2) != 0 ? "id,/a" : "id";
  options.generates_keys = (bits & 3) == 2;
  if ((bits & 4) != 0) options.records = (bits & 128) != 0 ? "/rows/1" : "/rows";
  if ((bits & 8) != 0) options.file_name = "a.csv";
  if ((bits & 16) != 0)
    options.csv = {.decimal_mark = ',', .nulls = {"NA"}, .has_quotes = false, .pads_rows = true};
  if ((bits & 32) != 0) options.csv.header_line = 2;
  if ((bits & 64) != 0) options.encoding = "windows-1252";
  return options;
}

void expect_text_survives_in_cell(std::string_view text) {
  const std::optional<std::string> json = document::json_of(Value(std::string(text)));
  if (!json || text.find('\0') != std::string_view::npos) return;
  std::string table = "a;id\r\n\"";
  for (const char c : text) table.append(c == '"' ? 2 : 1, c);
  table += "\";7\r\n";
  const service::ImportOptions options{
      .csv = {.separator = ';', .last_line = 2, .text_columns = {"a"}, .keeps_apostrophes = true}};
  EXPECT_EQ(import_in_parts(table, table.size(), options).texts,
            std::vector{fmt::format(R"({{"a":{},"id":7}})", *json)});
}

// The first byte chooses the options.
bool read_import_file(std::string_view bytes) {
  if (bytes.empty()) return false;
  const service::ImportOptions options = import_options_from(bytes.front());
  bytes.remove_prefix(1);
  const ReadRecords read = import_in_parts(bytes, bytes.size(), options);
  EXPECT_TRUE(read == import_in_parts(bytes, 1 + bytes.size() % 5, options))
      << "the size of the parts matters";
  expect_text_survives_in_cell(bytes);
  return read.error.empty();
}

std::string some_import_file(sim::Rng& rng) {
  static constexpr std::array texts = {
      "id,a,ok\r\n01067,\"x, \"\"y\"\"\n\",true\r\n2,,FALSE\r\n",
      "Report;;\n;;\nid;a;b\n1;1.234,5;12.000\n2;-0,5;3\n",
      "sep=\t\nid\ta\t\n1\t.097\t\n2\t1.5E+03\t\n",
      R"({"total_rows":2,"rows":[{"id":"a","key":"a","doc":{"_id":"a"}},{"key":"b","error":"not_found"}]})",
      R"({"db_type":"","db_info":{"doc_count":1}} {"docs":[{"_id":"a","_rev":"1-a"},)"
      R"({"_id":"a","_rev":"1-b","id":1}]} {"seq":1})",
      R"({"name":"@cloudant/couchbackup","mode":"full"} [{"_id":"a","_rev":"1-a"}] )"
      R"([{"_id":"a","_rev":"2-b","_deleted":true,"_revisions":{"ids":["b","a"]}},)"
      R"({"_id":"b","_rev":"1-b","id":1}])",
      R"({"results":[{"seq":1,"changes":[{"rev":"1-a"}],"doc":{"_id":"a","_rev":"1-a","id":1,)"
      R"("_revisions":{"ids":[]},"_attachments":{"f":{"data":""}}}}]})",
      R"({"rows":[null,{"id":1.50e1},null,{"id":2,"a":[null,{"a":1}]}]})",
      R"({"type":"FeatureCollection","features":[{"type":"Feature","properties":{"id":1}}],"bbox":[1]})",
      R"({"id":{"$oid":"5f"}} {"id":{"$binary":{"base64":"AA=="}}} {"id":{"a":1,"b":2}})"};
  const std::string text = rng.pick(texts);
  std::string input(1, static_cast<char>(rng.below(3)));
  return input.append(rng.one_in(4) ? "\xff\xfe" + test::as_utf16(text, false) : text);
}

bool read_tags(std::string_view text) {
  const auto tags = service::TagList::parse(text);
  if (!tags) return false;
  const bool is_any = tags->matches("a\"tag that no list can have");
  EXPECT_TRUE(!is_any || text.find('*') != std::string_view::npos);
  // A further line of the header adds its tag, and keeps the others.
  const auto longer = service::TagList::parse(std::string(text) + ", W/\"added\"");
  EXPECT_EQ(longer.has_value(), !is_any);
  if (!longer) return true;
  EXPECT_TRUE(longer->matches("added"));
  for (const std::string_view tag : {"a", "b,c", "7f"}) {
    EXPECT_EQ(tags->matches(tag), longer->matches(tag));
    EXPECT_TRUE(!tags->matches(tag) || text.find(tag) != std::string_view::npos);
  }
  return true;
}

std::string some_tags(sim::Rng& rng) {
  static constexpr std::array tags = {"\"a\"", "W/\"b,c\"", "7f", "\"\"", "\"*\"", " "};
  static constexpr std::array commas = {",", ", ", " ,\t"};
  if (rng.one_in(8)) return "*";
  std::string text = rng.pick(tags);
  for (auto left = rng.below(4); left > 0; --left) text.append(rng.pick(commas)).append(rng.pick(tags));
  return text;
}

const AddTargets added(
    {{.name = "import", .run = read_import, .seed = some_import, .bytes_max = 512},
     {.name = "import_files", .run = read_import_file, .seed = some_import_file, .bytes_max = 256},
     {.name = "tags", .run = read_tags, .seed = some_tags, .bytes_max = 64}});

}  // namespace
}  // namespace syncline::fuzz
