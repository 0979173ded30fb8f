// Binds data to the source that a bridge has copied it from or to, so that a slip erases nothing.
//
// Internal to bridges/. docs/operate/deletion.md says what each bridge binds.
#pragma once

#include <xxhash.h>

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "store/keyspace.h"

namespace syncline::bridges {

// What a bridge has recorded about its source. Its text has these words with spaces between them.
struct BindingRecord {
  std::uint64_t number = 0;  // Grows with each new binding. For Kafka, it is the offset of a message.
  std::string source{};      // Usually a Binding::tag().
  std::set<std::string> parts{};

  // Takes any text. A missing or wrong word reads as the default.
  static BindingRecord parse(const std::string& text) {
    BindingRecord record;
    std::istringstream words(text);
    words >> record.number >> record.source;
    for (std::string part; words >> part;) record.parts.insert(part);
    return record;
  }
  std::string text() const {
    std::string words = std::to_string(number) + " " + source;
    for (const std::string& part : parts) words.append(" ").append(part);
    return words;
  }

  friend bool operator==(const BindingRecord&, const BindingRecord&) = default;
};

// The records of one bridge. They are the text fields of a map, and each field's name is its *scope*.
class Binding {
 public:
  using Records = std::map<std::string, BindingRecord>;

  // A step that would lose data, and that only an operator can allow.
  struct Change {
    // Names both the present state and what replaces it. So a word that stays in a file confirms no later
    // slip. It must not change while the bridge waits.
    std::string identity;
    std::string reason;
    std::string effect;  // Continues a sentence after "which", and says how much would be lost.
  };

  Binding(Keyspace keyspace, std::string key) : keyspace_(std::move(keyspace)), key_(std::move(key)) {}

  // Returns 16 digits that stand for a name. Devices may read the records, so these have no names.
  static std::string tag(std::string_view name) {
    return absl::StrCat(absl::Hex(XXH3_64bits(name.data(), name.size()), absl::kZeroPad16));
  }

  // Fails with `wrong_cluster` unless `confirm`, the bridge's option, has the word for this change.
  static Result<void> allow(const Change& change, std::string_view confirm) {
    const std::string word = tag(change.identity);
    if (confirm == word) return {};
    return failure(Errc::wrong_cluster, change.reason +
                                            ": correct the bridge's options, or add confirm = \"" + word +
                                            "\" to them, which " + change.effect);
  }

  Result<Records> records() const {
    Records all;
    const auto read = keyspace_.map(key_).for_each({}, [&all](std::string_view scope, const Value& value) {
      if (value.text() != nullptr) all.emplace(scope, BindingRecord::parse(*value.text()));
      return true;
    });
    if (!read) return tl::unexpected(read.error());
    return all;
  }
  Result<std::optional<BindingRecord>> find(std::string_view scope) const {
    const auto value = keyspace_.map(key_).find(scope);
    if (!value) return tl::unexpected(value.error());
    const Value found = value->value_or(Value());
    if (found.text() == nullptr) return std::nullopt;
    return BindingRecord::parse(*found.text());
  }

  // Both take an update of the binding's keyspace, so a record changes together with the data.
  void write(Update& tx, std::string_view scope, const BindingRecord& record) const {
    tx.map(key_).set(scope, record.text());
  }
  void erase(Update& tx, std::string_view scope) const { tx.map(key_).erase(scope); }

 private:
  Keyspace keyspace_;
  std::string key_;
};

// Returns a phrase such as "1 key" or "3 keys".
inline std::string counted(std::uint64_t count, std::string_view noun) {
  return std::to_string(count).append(" ").append(noun).append(count == 1 ? "" : "s");
}

// Returns the beginning of a key from outside, in quotes and as printable ASCII.
inline std::string quoted_key(std::string_view key) {
  std::string shown(key.substr(0, 100));
  for (char& c : shown)
    if (c < ' ' || c > '~') c = '?';
  return "\"" + shown + "\"";
}

}  // namespace syncline::bridges
