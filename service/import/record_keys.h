// Takes the key of each record from its members, and refuses a key that comes twice.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "service/import/record_source.h"

namespace syncline::service {

bool is_usual_key_name(std::string_view name);
// Returns the member that has the key if no option names one.
std::optional<std::string> usual_key_member(const document::JsonNode& record);

class RecordKeys {
 public:
  // `member` is like ImportOptions::key_member. Without it, the key is the record's name.
  RecordKeys(std::optional<std::string> member, std::string prefix, bool ignores_case)
      : member_(std::move(member)), prefix_(std::move(prefix)), ignores_case_(ignores_case) {}

  // Throws a Refusal if the record has no key, or that of an earlier record.
  std::string take(const SourceRecord& record);
  void forget_taken() { lines_.clear(); }

 private:
  const document::JsonNode* find(const SourceRecord& record, std::string_view member) const;
  std::string part_of(const SourceRecord& record, std::string_view member) const;
  std::string key_of(const SourceRecord& record) const;

  std::optional<std::string> member_;
  std::string prefix_;
  bool ignores_case_;
  std::unordered_map<std::string, std::size_t> lines_;  // Of the records so far, by their keys.
};

}  // namespace syncline::service
