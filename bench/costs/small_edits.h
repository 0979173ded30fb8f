// Counts the smallest edits: a counter's add until it is at a peer, and the gathered adds of a rate limiter.
#pragma once

namespace syncline::bench {

// Prints each figure. Returns whether all keep their limits.
bool count_small_edits();

}  // namespace syncline::bench
