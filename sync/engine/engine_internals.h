// The calls of an Engine that only sync/ and store/ need.
//
// This header isn't installed, so they may change. Each function in sync/engine.h is promised for ever.
#pragma once

#include "crdt/export.h"
#include "sync/engine.h"

namespace syncline {

class SYNCLINE_EXPORT EngineInternals {
 public:
  // Returns the writers' ids that this replica may take over, or hand on.
  static SpareIds& spare_ids(Engine& engine);
};

}  // namespace syncline
