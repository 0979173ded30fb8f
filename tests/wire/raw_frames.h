// Makes frames that follow wire/README.md and don't come from our encoder.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace syncline::test {

inline constexpr std::size_t frame_header_bytes = 8;

// Returns a frame around `body`, with the right length and checksum.
std::string make_frame(std::uint8_t type, std::string_view body, bool continued = false);

// Returns a frame whose Cap'n Proto struct has no data and one pointer, which is to `columns`. Status and
// Push have this form.
std::string make_column_frame(std::uint8_t type, std::string_view columns);

// Corrects the length and the checksum of a frame after its bytes were changed.
void reseal(std::string& frame);

// Returns eight bytes, the low ones first.
std::string little_endian_word(std::uint64_t word);

}  // namespace syncline::test
