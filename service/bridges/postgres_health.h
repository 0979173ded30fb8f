// Says in the daemon's words how a bridge to PostgreSQL is.
#pragma once

#include <string>

#include "service/bridges/connector.h"

namespace syncline::service {

FlowHealth health_of_postgres(const std::string& name, const PostgresStatus& status);

}  // namespace syncline::service
