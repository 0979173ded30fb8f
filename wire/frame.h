// The header of a frame. Private to the codec.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace syncline {

// Numbers are part of the protocol and never change.
enum class MessageType : std::uint8_t {
  hello = 1,
  keyspaces = 2,
  tick = 3,
  status = 4,
  push = 5,
  want = 6,
  chunk = 7,
  refuse = 8,
  addresses = 9,
  bye = 10,
  cut = 11,
  ranges = 12,
  sketch = 13,
  more_symbols = 14,
  ask = 15,
  ask_prints = 16,
  prints = 17,
  feed = 18,
  node_list = 19,
  ask_count = 20,
  count = 21,
  proposal = 22,
  beacon = 23,
};

constexpr std::size_t word_bytes = 8;  // The unit in which Cap'n Proto counts.

// The header's first four bytes hold the frame's length with header (24 bits), its type (7 bits), and whether
// the message continues in the next frame (1 bit). The other four bytes are the checksum.
struct FrameHeader {
  static constexpr std::size_t size_bytes = 8;
  static constexpr std::size_t frame_bytes_max = (std::size_t{1} << 24) - 1;  // What 24 bits can hold.

  std::size_t frame_bytes = 0;
  std::uint8_t type = 0;
  bool continued = false;
  std::uint32_t checksum = 0;
};

// Reads the header at the start of `bytes`, which must have at least eight bytes.
FrameHeader read_frame_header(std::string_view bytes);

// Writes the header, with its checksum, into the first eight bytes of a frame. The body must be in place.
void write_frame_header(FrameHeader header, char* frame);

// Returns the low half of XXH3-64 over the body. The seed is the header's first four bytes, so the checksum
// covers length and type, too.
std::uint32_t frame_checksum(std::string_view frame);

}  // namespace syncline
