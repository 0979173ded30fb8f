// Plays a story on real nodes.
#pragma once

#include <string>

#include "tests/net/lives/story.h"
#include "tests/net/lives/verdict.h"

namespace syncline::lives {

struct PlayOptions {
  std::string stop_at{};    // The life ends as soon as this check has failed.
  bool prints_log = false;  // Prints each step, the logs of all nodes, and what the operator sees.
};

// Plays the story in this process, with its files in `folder`. Throws std::logic_error for a malformed step.
Verdict play(const Story& story, const std::string& folder, const PlayOptions& options);

}  // namespace syncline::lives
