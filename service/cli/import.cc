// The command `import`, which writes an export, or records as documents.
#include <absl/container/flat_hash_map.h>

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "crdt/document/pointer.h"
#include "service/cli/import_file.h"
#include "service/cli/importer.h"
#include "service/cli/output.h"
#include "service/data/record_reader.h"

namespace syncline::service {
namespace {

using document::JsonKind;
using document::JsonNode;

constexpr const char* export_advice =
    R"(an import must look like an export: {"cart/42":{"type":"or_set","value":["apples"]}}. For an array of )"
    "records or JSON Lines, name the member that has the key, like --key-member id";

std::string shown_text(const std::string& text) { return fmt::format("{:.100}", printable(json_text(text))); }

// Gives each record its key.
class RecordKeys {
 public:
  explicit RecordKeys(const CommandLine& line)
      : member_(line.option("key-member")), prefix_(line.option("key-prefix")) {
    if (auto steps = document::parse_pointer(member_); steps && !member_.empty()) steps_ = *std::move(steps);
  }

  // Throws a Refusal if the record has no key, or that of an earlier record.
  std::string take(const JsonNode& record, std::size_t line) {
    const auto refusal = [line](const std::string& why) {
      return invalid(fmt::format("line {}: {}", line, why));
    };
    if (!record.is_object()) throw refusal(R"(a record must be an object, like {"id":7,"item":"tea"})");
    const JsonNode* id = record.member(member_);
    if (id == nullptr && steps_) id = document::follow(record, *steps_);
    if (id == nullptr)
      throw refusal(fmt::format("the record has no member {} for its key, but {}", shown_text(member_),
                                names_in(record)));
    const bool is_name = id->kind() == JsonKind::string && !id->string().empty();
    if (!is_name && id->kind() != JsonKind::number)
      throw refusal(fmt::format("the member {} must be a number or a string that isn't empty, not {:.100}",
                                shown_text(member_), printable(std::string(id->text()))));
    const std::string name = is_name ? id->string() : std::string(id->text());
    const auto [earlier, is_new] = lines_.try_emplace(name, line);
    if (!is_new)
      throw refusal(fmt::format("the key {} is also that of a record in line {}", shown_text(prefix_ + name),
                                earlier->second));
    return prefix_ + name;
  }

 private:
  static std::string names_in(const JsonNode& record) {
    constexpr std::size_t shown_max = 10;
    std::string names;
    for (const JsonNode& member : record.children().first(std::min(record.children().size(), shown_max)))
      names += (names.empty() ? "" : ", ") + shown_text(std::string(member.name()));
    return names.empty() ? "is empty"
                         : "has " + names + (record.children().size() > shown_max ? " and more" : "");
  }

  std::string member_;
  std::string prefix_;
  std::optional<std::vector<std::string>> steps_;        // If the member's name is a JSON Pointer.
  absl::flat_hash_map<std::string, std::size_t> lines_;  // Of the records so far, by their keys.
};

// Writes while it reads. So all records before a bad one are written, and none after it.
void import_records(const CommandLine& line, ImportFile& file, Importer& importer) {
  RecordReader reader([&file] { return file.read(); }, RecordReader::Input::records, {});
  RecordKeys keys(line);
  for (;;) {
    Importer::Entry entry;
    try {
      const auto record = reader.next();
      if (!record) return;
      const JsonNode& json = record->json.root();
      entry = {member_name(keys.take(json, record->line)),
               fmt::format(R"({{"type":"document","value":{}}})", json.text()), record->line};
    } catch (const Refusal&) {
      importer.flush();
      throw;
    }
    importer.add(std::move(entry), file.percent_read());
  }
}

// Reads all before it writes, so that an export that is cut off or malformed changes nothing.
void import_export(const CommandLine& line, ImportFile& file, Importer& importer) {
  RecordReader reader([&file] { return file.read(); }, RecordReader::Input::members,
                      {.record_bytes_max = document::JsonTree::bytes_max, .values_max = SIZE_MAX});
  if (reader.peek_token() == '[') throw invalid(export_advice);
  std::map<std::string, Importer::Entry> entries;
  std::map<std::string, std::size_t> misfits;  // Of duplicate names, only the last counts.
  while (const auto record = reader.next()) {
    const JsonNode& form = record->json.root().children().front();
    std::string key(form.name());
    if (const auto bytes = name_of(key); bytes && line.has("key-prefix"))
      key = member_name(line.option("key-prefix") + *bytes);
    misfits.erase(key);
    if (!form.is_object() || form.member("value") == nullptr) misfits.emplace(key, record->line);
    entries[key] = {key, std::string(form.text()), record->line};
  }
  if (!misfits.empty()) throw invalid(fmt::format("line {}: {}", misfits.begin()->second, export_advice));
  std::size_t taken = 0;
  for (auto& [key, entry] : entries) importer.add(std::move(entry), 100 * taken++ / entries.size());
}

}  // namespace

int run_import(const CommandLine& line) {
  const bool has_records = line.has("key-member");
  ImportFile file(line.arguments().size() > 1 ? line.argument(1) : "-");
  Importer importer(line, has_records ? Importer::Source::records : Importer::Source::keys);
  try {
    has_records ? import_records(line, file, importer) : import_export(line, file, importer);
    importer.flush();
  } catch (const Refusal& refusal) {
    throw importer.stopped_by({failed, refusal.error, refusal.what()});
  } catch (const Failure& failure) {
    throw importer.stopped_by(failure);
  }
  importer.end_progress();
  return show(line, {{"keys", importer.written()}},
              fmt::format("Imported {} {}.\n", importer.written(), has_records ? "records" : "keys"));
}

}  // namespace syncline::service
