// Takes the documents out of the lines that couchbackup and pouchdb-dump write.
//
// couchbackup writes a header, and then arrays of documents, with a marker where it has resumed. pouchdb-dump
// writes a header, and then batches like {"docs":[...]}, each followed by a checkpoint like {"seq":7}.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "service/import/import_text.h"
#include "service/import/record_reader.h"
#include "service/import/record_source.h"

namespace syncline::service {

// Returns whether an object is the header of either program, or couchbackup's marker.
bool is_couch_header(const document::JsonNode& line);

// Returns every revision, also deleted and replaced ones. CouchRevisions chooses among them.
class CouchDump final : public RecordSource {
 public:
  // Returns whether the text is such a dump, by its first object and that object's outline.
  static bool begins(ImportText& text, const std::vector<RecordReader::Member>& outline);

  // `text` must outlive the dump.
  explicit CouchDump(ImportText& text) : text_(text) {}

  void rewind(bool is_last) override;
  std::optional<SourceRecord> next() override;
  // Throws a Refusal if a header that was read counts more live documents.
  void check_count(std::size_t live) const override;

 private:
  ImportText& text_;
  std::optional<RecordReader> reader_;
  std::optional<RecordReader::Record> batch_;
  std::size_t taken_ = 0;  // How many documents of `batch_` were returned.
  std::int64_t counted_ = 0;
};

}  // namespace syncline::service
