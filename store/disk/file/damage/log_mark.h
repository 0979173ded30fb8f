// Reads the mark in `meta` (foreign_merge.h) before SQLite opens the store, and puts two marks in order.
//
// Each mark is the hash of the one before. Internal to store/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "store/disk/file/cell_reader.h"
#include "store/disk/file/foreign_merge.h"

namespace syncline {

class LogMark {
 public:
  // Makes the mark of a new store.
  LogMark() = default;

  // Takes the root of `meta`. Returns nothing if the rows need several pages, or have no mark.
  static std::optional<LogMark> on(std::string_view page) {
    constexpr char page_of_rows = 0x0a;
    constexpr std::size_t count_in_page = 3, first_pointer = 8;
    // The sizes of the row and its header, the types of the name and of a number of 8 bytes, and the name.
    constexpr std::string_view row_of_mark = "\016\003\023\006log", row_of_closing = "\021\003\031\006closed";
    const std::size_t end = first_pointer + 2 * number16(page, count_in_page);
    if (page[0] != page_of_rows || end > page.size()) return std::nullopt;
    LogMark mark;
    for (std::size_t pointer = first_pointer; pointer < end; pointer += 2) {
      if (number16(page, pointer) + row_of_mark.size() + sizeof value_ > page.size()) return std::nullopt;
      const std::string_view row = page.substr(number16(page, pointer));
      if (row.starts_with(row_of_closing)) mark.is_closed_ = true;
      if (const std::size_t at = row_of_mark.size(); row.starts_with(row_of_mark))
        mark.value_ =
            static_cast<std::int64_t>(std::uint64_t{number32(row, at)} << 32 | number32(row, at + 4));
    }
    return mark.value_ != 0 || end == first_pointer ? std::optional(mark) : std::nullopt;
  }

  bool follows(const LogMark& other) const { return value_ == next_log_mark(other.value_); }
  // These return false for marks that are very far apart, and may take some milliseconds.
  bool skips_from(const LogMark& other) const {
    return value_ != other.value_ && leads_to(next_log_mark(other.value_), value_);
  }
  bool is_before(const LogMark& other) const {
    return value_ == other.value_ ? other.is_closed_ && !is_closed_ : leads_to(value_, other.value_);
  }

 private:
  // Returns whether one or more steps lead from one mark to the other.
  static bool leads_to(std::int64_t from, std::int64_t to) {
    constexpr int steps_max = 1 << 18;
    for (int steps = 0; steps < steps_max; ++steps) {
      from = next_log_mark(from);
      if (from == to) return true;
    }
    return false;
  }

  std::int64_t value_ = 0;
  bool is_closed_ = false;  // See mark_closed().
};

}  // namespace syncline
