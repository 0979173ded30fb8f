// Plays many lives, and reports each failure as a short story.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "tests/net/lives/life.h"

namespace syncline::lives {

// Like play(), but in a child process and a temporary folder. A crash or an endless loop is a violation, too.
Verdict play_apart(const Story& story, const PlayOptions& options = {});

struct SearchOptions {
  std::uint64_t first_seed = 1;
  std::size_t lives = 200;
  std::size_t shrinks_max = 1;  // For each check. It shrinks the shortest stories.
  std::string only{};           // Only the checks count whose names begin with this.
};

// Goes on after failures. Returns them grouped by check and shrunk story, or nothing if all lives pass.
std::string search(const SearchOptions& options);

}  // namespace syncline::lives
