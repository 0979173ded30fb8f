// What the bridge's thread tells other threads.
//
// Internal to bridges/postgres/.
#pragma once

#include <optional>

#include "bridges/awaited_progress.h"
#include "bridges/postgres/database/alarm.h"
#include "bridges/postgres/postgres.h"

namespace syncline::postgres {

struct Progress {
  PostgresStatus status;  // Without the error and the age.
  // The documents show all that PostgreSQL had committed before this moment.
  std::optional<Clock::time_point> current_at;
  // Like `current_at`, and no edit from before this moment waits.
  std::optional<Clock::time_point> settled_at;
};

using SharedProgress = bridges::AwaitedProgress<Progress>;

}  // namespace syncline::postgres
