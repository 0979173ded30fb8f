// Makes up stories.
#pragma once

#include <cstdint>

#include "tests/net/lives/story.h"

namespace syncline::lives {

// Returns the same story for the same seed, with each compiler.
Story make_story(std::uint64_t seed);

}  // namespace syncline::lives
