// Marks a thread while a node handles an event on it. A callback can then neither wait for a peer nor destroy
// the node's links.
//
// Internal to the library.
#pragma once

#include "crdt/export.h"

namespace syncline {

class SYNCLINE_EXPORT NetworkEvent {
 public:
  static bool is_running_here();

  NetworkEvent();
  NetworkEvent(const NetworkEvent&) = delete;
  NetworkEvent& operator=(const NetworkEvent&) = delete;
  ~NetworkEvent();
};

}  // namespace syncline
