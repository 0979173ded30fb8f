// Finds the records in JSON: in an array, one after the other, or inside a wrapper such as GeoJSON.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "service/import/import_text.h"
#include "service/import/options.h"
#include "service/import/record_reader.h"
#include "service/import/record_source.h"

namespace syncline::service {

class JsonRecords final : public RecordSource {
 public:
  // Looks at the first value. Throws a Refusal. `text` and `notes` must outlive the records.
  JsonRecords(ImportText& text, const ImportOptions& options, ImportNotes& notes);

  // Returns whether the text has no records, and can only be an export.
  bool is_export() const { return is_export_ && !is_couch_dump_; }
  // Returns whether CouchDump must read the text instead.
  bool is_couch_dump() const { return is_couch_dump_; }

  void rewind(bool is_last) override;
  std::optional<SourceRecord> next() override;
  bool name_by_position(bool needs_gaps) override;

 private:
  void recognise(const ImportOptions& options,
                 const std::optional<std::vector<RecordReader::Member>>& outline, RecordReader& reader);
  bool open_couch_row(SourceRecord& record);

  ImportText& text_;
  ImportNotes& notes_;
  bool is_export_ = false;
  bool is_couch_dump_ = false;
  std::optional<std::vector<std::string>> wrapper_;  // The steps that lead to the records.
  std::optional<RecordReader> reader_;
  std::size_t count_ = 0;  // How many values the reader has returned.
  bool is_one_array_ = true;
  bool has_holes_ = false;
  bool names_by_position_ = false;
};

}  // namespace syncline::service
