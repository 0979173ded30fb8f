// Keeps the engine's ToldFacts and the replica's notes in a keyspace that no link shares, so that each kind
// of store has them.
//
// Internal to store/. Call these under the replica's lock.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "sync/engine.h"

namespace syncline {

// Takes no fact if one can't be read. Hubs then tell them again.
Result<void> load_told(Engine& engine);
// Writes the facts that have changed. The caller commits.
Result<void> save_told(Engine& engine);

// Like save_told(), if the engine follows its changes (sync/refused/change_trail.h). After an error, only
// this run can follow them.
void save_trail(Engine& engine);

// A note has what a part of the replica has found out about one keyspace. The part must be able to do without
// it. `kind` names the part.
using StoredNotes = std::map<std::string, std::string, std::less<>>;
Result<StoredNotes> load_notes(Engine& engine, std::string_view kind);
// Returns empty bytes if there is no such note, or if it can't be read.
std::string load_note(Engine& engine, std::string_view kind, const std::string& keyspace);
// Empty bytes remove the note, and so does an error. The caller commits.
void save_note(Engine& engine, std::string_view kind, const std::string& keyspace, std::string_view bytes);

}  // namespace syncline
