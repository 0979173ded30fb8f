// Finds out who asks for the rights of a bounded counter, and passes such requests on among relays.
//
// In a full mesh, the request of a hub reaches all others. With relays, it takes the way of a change.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <memory>
#include <string>

#include "store/core/links/links.h"
#include "sync/events.h"

namespace syncline {

bool loses_id_with_process(const Session& peer);
// Returns the link that has brought the request, or null if it has ended.
std::shared_ptr<LinkState> link_of_asker(const Links& links, const Asked& asked);

// Passes a request on if this hub is a relay on its way, and leaves in `asked` what the asker has sent.
// Returns the asker's store if its id ends with its process, and otherwise an empty text.
std::string spread_request(Links& links, Asked& asked);

}  // namespace syncline
