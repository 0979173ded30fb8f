// Keeps the engine's ToldFacts in a keyspace that no link shares, so that each kind of store has them.
//
// Internal to store/. Call these under the replica's lock.
#pragma once

#include "sync/engine.h"

namespace syncline {

// Takes no fact if one can't be read. Hubs then tell them again.
Result<void> load_told(Engine& engine);
// Writes the facts that have changed. The caller commits.
Result<void> save_told(Engine& engine);

// Like save_told(), if the engine follows its changes (sync/refused/change_trail.h). After an error, only
// this run can follow them.
void save_trail(Engine& engine);

}  // namespace syncline
