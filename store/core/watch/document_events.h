// Describes the changes and the writes of a document. Internal to store/.
#pragma once

#include <functional>
#include <map>
#include <span>
#include <string>

#include "crdt/leaf_key.h"
#include "crdt/sequence/index.h"
#include "store/keyspace.h"
#include "sync/events.h"

namespace syncline {

class Past;

// Indexes of the arrays and texts in documents, while the changes of one commit get their events. The
// engine's own are ahead of all changes but the last.
using BurstIndexes = std::map<std::string, sequence::Index, std::less<>>;

// Sets what an event says about these changed leaves of a document. Its patch stays empty if the document
// reads as before, and has the same conflicts. `indexes` go from the state before the change to the one after
// it.
void add_document_patch(Event& event, Place document, std::span<const ChangedLeaf> leaves, Past& before,
                        Past& after, bool is_one_change, BurstIndexes& indexes);
// Returns the JSON Patch that gives a replayed document what it has now.
std::string whole_document_patch(Place document, Past& now);

// Appends what Keyspace::describe() says about a document.
void add_document_writes(Reader& reader, Place document, std::vector<LiveWrite>& writes);

}  // namespace syncline
