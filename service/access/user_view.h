// Takes out of reports what a user must not see: other users, addresses, and facts about the disk.
//
// See Caller::is_user(). Free texts may name all of these, so a user gets fixed ones in their place.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "service/data/refusal.h"
#include "service/status/census.h"

namespace syncline::service {

inline constexpr const char* hidden_detail = "only an operator may see the details";

// Leaves the user's own devices, and the hubs under numbers.
inline void narrow_to_user(Survey& survey, const std::string& user) {
  std::erase_if(survey.peers, [&](const Survey::Peer& peer) {
    return peer.link.role == PeerState::Role::device && peer.link.name != user;
  });
  std::size_t hubs = 0;
  for (Survey::Peer& peer : survey.peers) {
    if (peer.link.role == PeerState::Role::device) continue;
    peer.label = "hub " + std::to_string(++hubs);
    peer.link.name.clear();
    peer.link.address.clear();
    if (!peer.link.last_error.empty()) peer.link.last_error = hidden_detail;
  }
}

// Keeps the detail only if the refusal is about the user's own request.
inline Refusal for_user(const Refusal& refusal) {
  // The list of the members that are missing has their labels, which are often addresses.
  if (refusal.status == status_of(Errc::timeout) &&
      std::string_view(refusal.what()).find(" members ") != std::string_view::npos)
    return {refusal.status, refusal.error,
            "too few members answered in time; a write is kept and still spreads"};
  bool is_about_hub = refusal.status == 500;
  for (const Errc code : {Errc::storage, Errc::damaged, Errc::disk_full, Errc::network, Errc::closed})
    is_about_hub = is_about_hub || std::string_view(refusal.error) == name(code);
  if (!is_about_hub) return refusal;
  return {refusal.status, refusal.error, std::string("the hub has a problem: ") + hidden_detail};
}

}  // namespace syncline::service
