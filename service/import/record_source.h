// The records of a file, whatever its format is.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "crdt/document/json_tree.h"

namespace syncline::service {

struct SourceRecord {
  document::JsonTree tree;
  const document::JsonNode* json = nullptr;  // The record, which is in `tree`.
  std::size_t line = 0;
  // Another object in `tree` that may have the key: the row around a document, or a feature's properties.
  const document::JsonNode* beside = nullptr;
  std::optional<std::string> name{};  // If the record is a member of an object.
};

// Throws a Refusal unless the value is an object. So do the two functions below.
void check_is_record(const document::JsonNode& value, std::size_t line);
SourceRecord record_of(document::JsonTree tree, std::size_t line);
// `json` is the text of a value that a reader has parsed.
SourceRecord record_of_text(std::string_view json, std::size_t line);

// All calls may throw a Refusal.
class RecordSource {
 public:
  virtual ~RecordSource() = default;

  // Goes to the first record. Call it before next(). `is_last` promises that no other rewind() follows.
  virtual void rewind(bool is_last) = 0;
  // Returns nothing at the end.
  virtual std::optional<SourceRecord> next() = 0;
  // If the records are one array, names each by its position from now on, and returns true. With
  // `needs_gaps`, the array must have null for a missing record. Call it at the end.
  virtual bool name_by_position(bool /*needs_gaps*/) { return false; }
  // Compares the number of documents with what the file says about itself, if it does. Call it at the end.
  virtual void check_count(std::size_t /*live*/) const {}
};

}  // namespace syncline::service
