// Writes the parts of a change as the recent log stores them. log_entry.cc has the format, and reads it.
//
// Internal to sync/.
#pragma once

#include <cstdint>
#include <string_view>

#include "crdt/bytes.h"
#include "wire/message.h"

namespace syncline {

// The flags of a row.
inline constexpr std::uint8_t has_payload_bit = 1;
inline constexpr std::uint8_t has_stamp_bit = 2;
// The row has the timestamp of its change. That is usual, so it takes no bytes.
inline constexpr std::uint8_t stamped_by_change_bit = 4;
inline constexpr std::uint8_t has_count_bit = 8;

inline std::uint8_t row_flags(const RowView& row, std::uint64_t hlc) {
  const std::uint8_t stamp = row.stamp == 0 ? 0 : row.stamp == hlc ? stamped_by_change_bit : has_stamp_bit;
  return static_cast<std::uint8_t>(stamp | (row.has_payload ? has_payload_bit : 0) |
                                   (row.count > 1 ? has_count_bit : 0));
}

class ChangeWriter : public ByteWriter {
 public:
  static constexpr std::size_t range_bytes_max = 3 * varint_bytes_max;
  static constexpr std::size_t row_bytes_max = 4 * varint_bytes_max;  // Without leaf, ranges and payload.

  using ByteWriter::ByteWriter;

  void text(std::string_view bytes) {
    varint(bytes.size());
    raw(bytes);
  }
  void range(const IndexedRange& dots) {
    varint(dots.actor);
    if (dots.count > 1) varint(0);
    varint(dots.counter);
    if (dots.count > 1) varint(dots.count);
  }
  [[gnu::always_inline]] void row_after_leaf(const RowView& row, std::uint64_t hlc) {
    varint(row.removed.size());
    for (const IndexedRange& each : row.removed) range(each);
    const std::uint8_t flags = row_flags(row, hlc);
    varint(flags);
    if (row.count > 1) varint(row.count);
    if ((flags & has_stamp_bit) != 0) varint(row.stamp);
    if (row.has_payload) text(row.payload);
  }
};

}  // namespace syncline
