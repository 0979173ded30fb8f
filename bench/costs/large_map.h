// Counts what the user of one large map feels: its reads, and the first write after opening its file.
#pragma once

namespace syncline::bench {

// Prints each figure beside its limit. Returns whether all keep their limits.
bool count_large_map();

}  // namespace syncline::bench
