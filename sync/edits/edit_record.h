// The record that each update of a judged keyspace adds to its change. See sync/edits/format.md.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "../../crdt/error.h"
#include "../../crdt/export.h"

namespace syncline {

// What the keys of edit records and of rejections begin with. Both are ordinary keys in other keyspaces.
inline constexpr std::string_view edit_prefix = "$edit/";
inline constexpr std::string_view rejection_prefix = "$rejected/";

// Returns whether a judged keyspace keeps this key from its listings. Also takes a leaf, or a prefix of keys.
constexpr bool is_reserved_for_edits(std::string_view key) {
  return key.starts_with(edit_prefix) || key.starts_with(rejection_prefix);
}

// What one update did to one document. Each side is the JSON of an object with the members that changed.
struct EditRow {
  std::string key;
  std::optional<std::string> before;  // Empty if the update inserted the document.
  std::optional<std::string> after;   // Empty if the update deleted it. An erased member is null.

  friend bool operator==(const EditRow&, const EditRow&) = default;
};

struct EditRecord {
  static constexpr std::size_t bytes_max = std::size_t{16} << 20;
  static constexpr std::size_t values_max = 1'000'000;
  static constexpr std::size_t levels_max = 515;  // Those of a document, and three around it.

  std::string by;  // The name that the writer claims. Empty if it has none.
  std::vector<EditRow> rows;

  friend bool operator==(const EditRecord&, const EditRecord&) = default;
};

// Reads a record from any bytes. Its rows have canonical JSON, in which numbers keep all their digits.
//
// Fails with `too_large` beyond the limits of EditRecord. Fails with `malformed` if the text isn't a record,
// has no rows, has two rows with one key, or has a row without both sides.
[[nodiscard]] SYNCLINE_EXPORT Result<EditRecord> parse_edit_record(std::string_view text);
// Returns the text that parse_edit_record() reads. The name and the keys must be UTF-8.
SYNCLINE_EXPORT std::string edit_record_text(const EditRecord& record);
// Appends the JSON array that a record has as "rows".
SYNCLINE_EXPORT void append_edit_rows(std::string& out, const std::vector<EditRow>& rows);

}  // namespace syncline
