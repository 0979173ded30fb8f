// Recognises the format of a file, and returns its records with their keys. docs/apps/import.md has the
// rules.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "service/import/import_text.h"
#include "service/import/options.h"
#include "service/import/record_keys.h"
#include "service/import/record_reader.h"

namespace syncline::service {

class ImportReader {
 public:
  struct Keyed {
    std::string key;
    SourceRecord record;
  };

  // Checks all records first, unless they are JSON with a `key_member`, which may be an endless stream.
  // Revisions of CouchDB are always read to their end. Throws a Refusal. `bytes` and `notes` must outlive the
  // reader.
  ImportReader(ImportBytes& bytes, ImportOptions options, ImportNotes& notes);
  ImportReader(const ImportReader&) = delete;
  ImportReader& operator=(const ImportReader&) = delete;

  bool is_export() const { return source_ == nullptr; }
  // Returns what follows the prefix in all keys, if they are generated although no option asks for that.
  std::optional<std::string> unasked_fingerprint() const;
  // Returns a reader of the members of an export. Call it once.
  RecordReader read_export();
  // Returns the next record of any other file, or nothing at the end. Throws a Refusal.
  std::optional<Keyed> next();
  // Makes next() begin again. Needs `is_read_twice`, and works once.
  void read_again();

 private:
  bool has_table_name() const;
  bool is_table();
  void open_table();
  void open_json();
  void choose_keys();
  void replace_missing_ids();
  // Returns the number of records.
  std::size_t check_all();

  const ImportOptions options_;
  ImportNotes& notes_;
  ImportText text_;
  std::unique_ptr<RecordSource> source_;
  bool has_records_ = false;        // False for a stream, which isn't read ahead.
  std::optional<RecordKeys> keys_;  // Nothing if keys are generated, from the three fields below.
  std::string fingerprint_;
  std::size_t number_digits_ = 0;
  std::size_t number_ = 0;
};

}  // namespace syncline::service
