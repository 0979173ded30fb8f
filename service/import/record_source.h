// The records of a file, whatever its format is.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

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

// Both calls may throw a Refusal.
class RecordSource {
 public:
  virtual ~RecordSource() = default;

  // Goes to the first record. Call it before next(). `is_last` promises that no other rewind() follows.
  virtual void rewind(bool is_last) = 0;
  // Returns nothing at the end.
  virtual std::optional<SourceRecord> next() = 0;
};

}  // namespace syncline::service
