// The command `import`, which writes an export, or records as documents.
#include <algorithm>
#include <map>
#include <memory>
#include <new>
#include <optional>
#include <string>
#include <utility>

#include "crdt/reading.h"
#include "service/cli/import_check.h"
#include "service/cli/import_file.h"
#include "service/cli/import_options.h"
#include "service/cli/import_preview.h"
#include "service/cli/importer.h"
#include "service/cli/output.h"
#include "service/cli/signal_notice.h"
#include "service/import/import_reader.h"
#include "service/import/letters.h"

namespace syncline::service {
namespace {

using document::JsonNode;

constexpr std::size_t previewed_by_default = 5;
constexpr const char* export_advice =
    R"(an import must look like an export: {"cart/42":{"type":"or_set","value":["apples"]}}. For records, )"
    "pass --key-member or --records; --records '' takes each member as a record. To store the file as one "
    "document, use syncline doc put";

std::optional<Importer::Entry> next_entry(ImportReader& reader) {
  const auto keyed = reader.next();
  if (!keyed) return std::nullopt;
  return Importer::Entry{member_name(keyed->key),
                         fmt::format(R"({{"type":"document","value":{}}})", keyed->record.json->text()),
                         keyed->record.line};
}

void check_records(ImportReader& reader, ImportCheck& check) {
  while (auto entry = next_entry(reader)) check.add(*std::move(entry));
  check.flush();
  reader.read_again();
}

// Writes while it reads. So all records before a bad one are written.
void import_records(ImportReader& reader, const ImportFile& file, Importer& importer) {
  for (;;) {
    std::optional<Importer::Entry> entry;
    try {
      entry = next_entry(reader);
    } catch (...) {
      importer.flush();
      throw;
    }
    if (!entry) return;
    importer.add(*std::move(entry), file.percent_read());
  }
}

// Returns whether the value is like an exported key. An export calls the types of an app like "type_130".
bool is_exported_form(const JsonNode& form) {
  if (!form.is_object() || form.member("value") == nullptr) return false;
  return std::all_of(form.children().begin(), form.children().end(), [](const JsonNode& member) {
    if (member.name() != "type") return is_any_of(member.name(), {"formats", "places", "value"});
    return member.kind() == document::JsonKind::string &&
           (type_of_name(member.string()) || member.string().starts_with("type_") ||
            member.string() == "several");
  });
}

std::map<std::string, Importer::Entry> entries_of_export(const CommandLine& line, RecordReader reader) {
  std::map<std::string, Importer::Entry> entries;
  std::map<std::string, std::size_t> misfits;  // Of duplicate names, only the last counts.
  while (const auto record = reader.next()) {
    const JsonNode& form = record->json.root().children().front();
    std::string key(form.name());
    if (const auto bytes = name_of(key); bytes && line.has("key-prefix"))
      key = member_name(line.option("key-prefix") + *bytes);
    misfits.erase(key);
    if (!is_exported_form(form)) misfits.emplace(key, record->line);
    entries[key] = {key, std::string(form.text()), record->line};
  }
  if (!misfits.empty()) throw wrong_line(misfits.begin()->second, export_advice);
  return entries;
}

// Reads all before it writes, so that an export that is cut off or malformed changes nothing.
void import_export(const CommandLine& line, ImportReader& reader, ImportCheck* check, Importer& importer) {
  auto entries = entries_of_export(line, reader.read_export());
  if (check != nullptr) {
    for (const auto& [key, entry] : entries) check->add(entry);
    check->flush();
  }
  std::size_t taken = 0;
  for (auto& [key, entry] : entries) importer.add(std::move(entry), 100 * taken++ / entries.size());
}

struct ImportReport {
  Json json;
  std::string text;
};

ImportReport preview_import(const CommandLine& line, ImportReader& reader) {
  ImportPreview preview(counting_option(line, "show").value_or(previewed_by_default));
  if (reader.is_export()) {
    for (const auto& [key, entry] : entries_of_export(line, reader.read_export()))
      preview.add(key, entry.form);
    return {preview.json(), preview.text("keys")};
  }
  while (const auto keyed = reader.next()) {
    preview.add(member_name(keyed->key), keyed->record.json->text());
    preview.add_types(*keyed->record.json);
  }
  return {preview.json(), preview.text("records")};
}

// `check` is null if the import may replace keys, or finds none.
ImportReport write_import(const CommandLine& line, ImportReader& reader, ImportFile& file, ImportCheck* check,
                          ImportNotes& notes, SignalNotice& notice) {
  Importer importer(line, reader.is_export() ? Importer::Source::keys : Importer::Source::records, notice);
  try {
    if (const auto fingerprint = reader.unasked_fingerprint())
      ImportCheck(line).check_generated(*fingerprint);
    if (check != nullptr && !reader.is_export()) check_records(reader, *check);
    reader.is_export() ? import_export(line, reader, check, importer)
                       : import_records(reader, file, importer);
    importer.flush();
  } catch (const Refusal& refusal) {
    throw importer.stopped_by({failed, refusal.error, refusal.what()});
  } catch (const Failure& failure) {
    throw importer.stopped_by(failure);
  } catch (const std::bad_alloc&) {
    throw importer.stopped_by({failed, name(Errc::too_large), file.give_up_for_memory()});
  }
  importer.end_progress();
  if (importer.is_judged())
    notes.add("the database may still reject them: see syncline edits and syncline rejections");
  return {{{"keys", importer.written()}},
          fmt::format("Imported {} {}{}.\n", importer.written(), reader.is_export() ? "key" : "record",
                      importer.written() == 1 ? "" : "s")};
}

// Returns null if the import needs no check. It can then write the records of a stream while more come.
std::unique_ptr<ImportCheck> needed_check(const CommandLine& line) {
  if (line.has("dry-run") || line.has("replace")) return nullptr;
  auto check = std::make_unique<ImportCheck>(line);
  try {
    return check->has_keys() ? std::move(check) : nullptr;
  } catch (const Failure& failure) {
    throw Failure(failure.exit, failure.error, fmt::format("{}; nothing was imported", failure.what()));
  }
}

ImportReport import_file(const CommandLine& line, ImportNotes& notes) {
  ImportOptions options = import_options_of(line);
  SignalNotice notice(line, "nothing was imported");
  ImportFile file(line.arguments().size() > 1 ? line.argument(1) : "-");
  const std::unique_ptr<ImportCheck> check = needed_check(line);
  options.is_read_twice = check != nullptr;
  try {
    ImportReader reader(file, std::move(options), notes);
    return line.has("dry-run") ? preview_import(line, reader)
                               : write_import(line, reader, file, check.get(), notes, notice);
  } catch (const Refusal& refusal) {
    throw Failure(failed, refusal.error, fmt::format("{}; nothing was imported", refusal.what()));
  } catch (const std::bad_alloc&) {
    throw Failure(failed, name(Errc::too_large), file.give_up_for_memory() + "; nothing was imported");
  }
}

}  // namespace

int run_import(const CommandLine& line) {
  ImportNotes notes;
  const auto tell_notes = [&] {
    for (const std::string& note : notes.all()) tell(fmt::format("note: {}", note));
  };
  try {
    ImportReport report = import_file(line, notes);
    tell_notes();
    if (!notes.all().empty()) report.json["notes"] = notes.all();
    return show(line, report.json, report.text);
  } catch (const Failure&) {
    tell_notes();  // A wrong assumption may be the cause.
    throw;
  }
}

}  // namespace syncline::service
