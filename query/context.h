// What all databases of one Tables share.
//
// Internal to query/.
#pragma once

#include <atomic>
#include <cstdint>

#include "query/tables.h"
#include "query/warnings.h"
#include "query/worker.h"
#include "store/core/async/shared_replica.h"
#include "store/core/watch/companion.h"

namespace syncline::querying {

struct Context {
  // See TablesMetrics.
  struct Counts {
    std::atomic<std::uint64_t> queries = 0, live_runs = 0, keys_read = 0, keyspaces_read = 0,
                               databases_built = 0;
  };

  Context(const SharedReplica& shared, const TablesOptions& limits)
      : replica(shared), host(*shared), options(limits), worker(host) {}

  const SharedReplica replica;
  const CompanionHost host;
  const TablesOptions options;
  Worker worker;
  std::atomic<bool> stops = false;     // Ends the running statements, because the tables are being closed.
  std::atomic<bool> is_muted = false;  // The tables have ended, so live queries make no further call.
  Counts counts;
  DeclarationWarnings warnings;
};

}  // namespace syncline::querying
