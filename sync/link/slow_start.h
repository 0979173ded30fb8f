// Chooses the size of a link's chunks and pushes.
//
// If a link breaks, the message that was under way is lost. A slow link that breaks often might never finish
// a large one. So messages begin small, and none is larger than all earlier ones together. A break then costs
// at most half of what the link has carried.
//
// Internal to sync/.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace syncline {

class SlowStart {
 public:
  static constexpr std::uint64_t first_bytes = 8 * 1024;  // Four seconds at 16 kbit/s.

  // Returns the target size of the next message.
  std::size_t next_bytes(std::size_t bytes_max) const {
    return static_cast<std::size_t>(std::min<std::uint64_t>(std::max(first_bytes, sent_), bytes_max));
  }
  void note_sent(std::size_t bytes) { sent_ += bytes; }

 private:
  std::uint64_t sent_ = 0;
};

}  // namespace syncline
