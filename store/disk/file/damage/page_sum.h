// The checksum at the end of each page of a store's file. Internal to store/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <string_view>

#include "sync/state/digest.h"

namespace syncline {

inline constexpr std::size_t file_page_bytes = 4'096;
inline constexpr std::size_t usable_page_bytes = file_page_bytes - sizeof(std::uint64_t);

// Pages are numbered from 1.
constexpr std::int64_t offset_of_page(std::int64_t number) {
  return (number - 1) * std::int64_t{file_page_bytes};
}

// Returns the checksum that a page must have at this place in the file.
inline std::uint64_t page_sum(std::string_view page, std::int64_t offset) {
  page.remove_suffix(sizeof(std::uint64_t));
  return hash_bytes(page, static_cast<std::uint64_t>(offset));
}
inline std::uint64_t stored_page_sum(std::string_view page) {
  std::uint64_t sum = 0;
  std::memcpy(&sum, page.data() + page.size() - sizeof sum, sizeof sum);
  return sum;
}
inline void store_page_sum(std::span<char> page, std::uint64_t sum) {
  std::memcpy(page.data() + page.size() - sizeof sum, &sum, sizeof sum);
}

// Returns whether exactly one byte of the number isn't zero.
constexpr bool has_single_byte(std::uint64_t bits) {
  while (bits != 0 && (bits & 0xff) == 0) bits >>= 8;
  return bits != 0 && bits <= 0xff;
}

// Corrects a page that fails its checksum because of one wrong byte, or of one sector that had only zeros.
// Otherwise returns false, and changes nothing. Takes about 10 ms.
bool mend_page(std::span<char> page, std::int64_t offset);

}  // namespace syncline
