// Makes a story that fails as short and plain as it can be.
#pragma once

#include <functional>

#include "tests/net/lives/story.h"

namespace syncline::lives {

// Returns a story for which `fails` is still true, and from which no single step can be left out.
Story shrink(Story story, const std::function<bool(const Story&)>& fails);

}  // namespace syncline::lives
