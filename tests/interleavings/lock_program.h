// A random program of a few threads on the replica's lock. Each atomic operation in it is a step.
#pragma once

#include <cstdint>
#include <string>

namespace syncline::interleavings {

void play_lock_program(std::uint64_t seed, const std::string& folder);

}  // namespace syncline::interleavings
