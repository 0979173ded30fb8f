#include "net/mesh/guests.h"

#include <variant>

namespace syncline {

void Guests::handle_admitted(const Guest& guest) {
  admitted_.emplace(guest.peer.link, guest);
  nodes_.insert(*guest.peer.node);
  guest.wake();  // It may have missed a call of wake().
  reporter_.handle_admitted(guest.view());
  roster_.handle_event(guest.peer, Feed{Feed::Kind::all});  // A browser has one hub, and chooses no feed.
}

void Guests::handle_event(std::uint64_t link, const SessionEvent& event) {
  const LinkPeer& peer = admitted_.at(link).peer;
  if (const auto* const feed = std::get_if<Feed>(&event)) {
    roster_.handle_event(peer, *feed);
  } else if (const auto* const list = std::get_if<NodeList>(&event)) {
    roster_.handle_tags(peer, list->tags);
  } else if (const auto* const left = std::get_if<PeerLeft>(&event)) {
    roster_.handle_event(peer, *left);
  } else if (const auto* const adopted = std::get_if<PeerAdopted>(&event)) {
    reporter_.handle_adopted(peer, *adopted);
  }
}

void Guests::handle_ended(const Guest& guest, const Error& reason) {
  reporter_.handle_failed(guest.view(), reason);
  if (admitted_.erase(guest.peer.link) == 0) return;
  roster_.forget_link(guest.peer.link);
  nodes_.erase(nodes_.find(*guest.peer.node));
  if (!nodes_.contains(*guest.peer.node)) roster_.handle_ended(guest.peer);
}

void Guests::close() {
  for (const auto& [_, guest] : admitted_)
    reporter_.handle_closed(guest.view(), Error{Errc::closed, "stopped"});
}

}  // namespace syncline
