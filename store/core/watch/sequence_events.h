// Turns changed pages of a text or list into edits. Internal to store/.
#pragma once

#include <optional>
#include <span>

#include "crdt/sequence/index_cache.h"
#include "store/event.h"
#include "sync/events.h"

namespace syncline {

class Past;

// Indexes of texts and lists as their watchers know them. The engine's indexes can't serve here: they are
// ahead, because watchers hear of a change only when it is on disk.
using WatchedIndexes = sequence::IndexCache<std::optional<sequence::Index>>;

// Puts the edits of one change into the event. `leaves` are those of the object's leaves that changed,
// sorted. `index` is empty or has the state before the change, and gets the state after it.
void add_edits(Event& event, std::string_view object, std::span<const ChangedLeaf> leaves,
               std::optional<sequence::Index>& index, Past& before, Past& after);

// Puts one edit into the event that replaces all of the object.
void add_whole(Event& event, std::string_view object, Past& now);

}  // namespace syncline
