// Lets the disk work while a large file is still being hashed and written. Internal to store/.
#pragma once

#include <cstdint>
#include <string>

namespace syncline::os {

// Returns whether a file that has grown like this has enough new bytes for begin_write_back().
constexpr bool is_write_back_due(std::uint64_t before, std::uint64_t after) {
  constexpr std::uint64_t step_bytes = std::uint64_t{8} << 20;
  return before / step_bytes != after / step_bytes;
}

// Starts writing the file to the disk, so that a later sync is short. Promises nothing, and does nothing on
// systems that can't do it.
void begin_write_back(const std::string& path);

}  // namespace syncline::os
