// Revokes a device that goes on writing, and checks which of its changes the other peers have.
//
// The device counts orders in a keyspace of their own, so the expected contents of the plan stay the same.
#pragma once

#include "demos/gossip/credentials.h"
#include "demos/gossip/main_loop.h"
#include "demos/gossip/report.h"

namespace gossip {

// Lets the device make orders before and after all hubs have revoked it. Adds the outcome to the checks or
// the differences of the report. Fails like MainLoop::turn().
syncline::Result<void> revoke_device(Peer& device, const Credentials& credentials, MainLoop& loop,
                                     Report& report);

}  // namespace gossip
