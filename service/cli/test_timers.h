// Lets tests shorten the timers of a daemon; see tests/service/README.md.
#pragma once

#include "net/node.h"

namespace syncline::service {

// Sets the timers that SYNCLINE_TEST_TIMERS names, as in "tick=250ms,backoff-max=1s". Throws a Refusal for an
// unknown or repeated name, and for a time that is too short or longer than the real one.
void shorten_timers(NodeOptions& node);

}  // namespace syncline::service
