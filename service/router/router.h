// Leads each request to its handler, if the caller has the right to it.
#pragma once

#include "service/daemon/daemon.h"

namespace syncline::service {

// The HeaderHandler of the daemon's server.
HeaderVerdict route(Daemon& daemon, const Request& request);

}  // namespace syncline::service
