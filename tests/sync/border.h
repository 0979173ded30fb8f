// A link between a hub and a device with less than full access.
#pragma once

#include <utility>

#include "tests/sync/peers.h"

namespace syncline {

inline constexpr ActorPrefix phone{{1, 2, 3}}, thief{{7, 7, 7}};

inline AccessRules may(Access access, const ActorPrefix& writer = phone) {
  return {{{"shop", access}}, writer};
}

struct Border : Link {
  Border(TestClock& clock, Peer& hub, Peer& device, AccessRules rules,
         SessionSetup options = {.relay = false})
      : Link(clock, hub, device, options, true) {
    session(0).limit_peer(std::move(rules));
  }
};

}  // namespace syncline
