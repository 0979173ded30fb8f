// What the judge of a keyspace needs: it reads edit records, and writes without making one.
//
// Internal to Syncline. sync/edits/format.md has the formats.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "crdt/export.h"
#include "store/edits/edit_record.h"
#include "store/keyspace.h"

namespace syncline {

// The key of a map with the code of each rejection. It outlasts the rejections, which apps dismiss.
inline constexpr std::string_view rejection_codes_key = "$rejected/$codes";
// Returns the field of that map for the edit that ends with this dot.
inline std::string rejection_code_field(const Dot& last) {
  return to_string(last.actor) + '-' + std::to_string(last.counter);
}

// An edit record as the keyspace has it. Its text isn't checked.
struct StoredEdit {
  std::string key;
  ActorId actor;              // The actor of its greatest dot.
  std::uint64_t counter = 0;  // The counter of that dot.
  std::string text;           // Empty unless the key has a document that is a string.
  bool sound = false;         // The key has only that string, and one actor wrote it once.
};

class SYNCLINE_EXPORT JudgeAccess {
 public:
  // Return the first `max` records, in the order of their keys.
  static std::vector<StoredEdit> edits(Reader& reader, std::size_t max);
  static std::vector<StoredEdit> edits(Update& update, std::size_t max);
  // Like Keyspace::for_each_key(), but hides no key. Starts behind the key `after`, unless that is empty.
  static void for_each_key(Reader& reader, std::string_view prefix, std::string_view after,
                           absl::FunctionRef<bool(std::string_view key, Type type)> visit);
  // Like Keyspace::update(), but makes no record, and takes any key and any type.
  static Result<Version> update(Keyspace& keyspace, absl::FunctionRef<void(Update&)> write);
  // Like Keyspace::changes_since(), but hides no key.
  static Result<std::vector<std::string>> changes_since(const Keyspace& keyspace, const Version& version);
  // Fails as an update would if a hub lets this replica only read, because it lacks ReplicaOptions::judged.
  static Result<void> check_option(const Keyspace& keyspace);
};

}  // namespace syncline
