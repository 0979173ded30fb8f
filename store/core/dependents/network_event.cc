#include "store/core/dependents/network_event.h"

namespace syncline {
namespace {

thread_local int network_events_here = 0;

}  // namespace

bool NetworkEvent::is_running_here() { return network_events_here > 0; }
NetworkEvent::NetworkEvent() { ++network_events_here; }
NetworkEvent::~NetworkEvent() { --network_events_here; }

}  // namespace syncline
