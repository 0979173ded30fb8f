// How findings and errors call a peer.
//
// Internal to store/.
#pragma once

#include <string>
#include <string_view>

#include "store/core/reading/members.h"
#include "sync/session.h"

namespace syncline {

// Returns the name that the peer has proved, or else its address, or else the id of its store.
inline std::string peer_label(const Session& session) {
  if (!session.peer_name().empty()) return session.peer_name();
  const std::string& address = session.peer_address();
  const bool names_no_host =
      address.empty() || address.starts_with("0.0.0.0:") || address.starts_with("[::]:");
  return names_no_host ? member_id_of(session.peer_node()) : address;
}

// Returns whether this is the name of a user's device. No operator can repair such a device.
inline bool is_of_user(std::string_view name) { return name.starts_with("user:"); }

}  // namespace syncline
