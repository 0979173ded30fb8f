// The part of the mesh that follows each link, from its greeting to its end.
#include <utility>

#include "net/mesh/mesh.h"
#include "net/peers/check_options.h"
#include "store/open/peer_link.h"

namespace syncline {

void Mesh::handle_connection(Connected connected) {
  if (state_ != State::running) return;
  if (!topology_.has_room_for(connected.remote, links_.peers(), links_.closing())) return;
  if (topology_.must_wait(connected.remote, now())) return;
  reporter_.handle_changed(links_.add(std::move(connected), {}));
  finish_event();
}

void Mesh::handle_greeted(TcpLink& link) {
  links_.handle_greeted(link);
  note_change(link.peer());
  // Only this greeting tells the end that dialled that it has reached its own node.
  if (link.peer().node == topology_.node() && !link.peer().outbound()) link.send_frames();
  // Whether a new hub counts depends on whether this one is cut off now. Lists are a tick late anyway.
  if (!topology_.is_device() && !link.peer().is_device() && !topology_.fleet().plan().has_relays())
    topology_.forget_absent(links_.peers(), now());
  if (const auto unwanted = topology_.handle_greeted(link.peer(), now())) return dismiss(link, *unwanted);
  if (!probes_.empty() && !switches_.is_on_trial(link.peer())) choose_survivor(link);
  if (link.ended()) return;
  for (const std::uint64_t duplicate : topology_.duplicates(link.peer(), links_.peers()))
    dismiss(links_.at(duplicate), "a second link to the same peer");
  if (link.ended()) return;
  if (topology_.is_overfull(link.peer(), links_.peers())) {
    link.close();
    return handle_ended(link, Error{Errc::limit, "too many peers"});
  }
  if (const auto denial = link.visit().admit()) {
    link.close();
    return handle_ended(link, {denial->error(), denial->fault()});
  }
  // Hundreds may connect at once. Each would get the addresses of all others, if the review came later.
  const bool may_need_relays = !link.peer().is_device() && links_.peers().hubs().size() > FleetPlan::mesh_max;
  if (may_need_relays && !topology_.fleet().plan().has_relays()) review_relays();
  if (link.ended()) return;
  groups_.handle_admitted(link);
  stored_.shared.handle_admitted(link.peer());
  if (!link.peer().address.empty()) tell_devices(link.peer().address);
  if (link.ended()) return;
  reporter_.handle_admitted(link.view());
  reporter_.login().handle_admitted();
  roster_talk_.handle_admitted(link);
}

// New hubs dial all other hubs, but nobody can dial a device.
void Mesh::tell_devices(const std::string& hub) {
  for (TcpLink* link : links_.open()) {
    if (!link->peer().is_device() || !link->peer().admitted) continue;
    with_session(link->replication(), &Session::send_addresses, {hub});
    link->send_frames();
  }
}

void Mesh::handle_event(TcpLink& link, const SessionEvent& event) {
  if (!link.peer().admitted) return;
  if (const auto* const learned = std::get_if<PeersLearned>(&event)) {
    if (!dials_urls(options_)) groups_.learn(*learned, now());
    changed_ = true;
  } else if (const auto* const feed = std::get_if<Feed>(&event)) {
    roster_talk_.handle_event(link.peer(), *feed);
    if (relays_) relays_->handle_feed(link.peer(), *feed);
  } else if (const auto* const list = std::get_if<NodeList>(&event)) {
    roster_talk_.handle_event(link, *list);
    if (!list->left.empty()) changed_ = true;
  } else if (const auto* const adopted = std::get_if<PeerAdopted>(&event)) {
    link.visit().handle_adopted(*adopted);
    reporter_.handle_adopted(link.peer(), *adopted);
  } else if (const auto* const left = std::get_if<PeerLeft>(&event)) {
    roster_talk_.handle_event(link.peer(), *left);
    if (link.peer().is_device()) return;
    stored_.shared.remove(link.peer().address);
    visit_hubs();
  }
}

void Mesh::handle_note(TcpLink& link, RelayNote note) { relays_->handle_note(link.peer(), std::move(note)); }

void Mesh::dismiss(TcpLink& link, const std::string& reason, Milliseconds linger) {
  if (link.ended()) return;
  link.close(linger);
  links_.handle_ended(link);
  groups_.handle_ended(link.peer());
  visits_.handle_ended(link.peer(), now());
  switches_.handle_ended(link.peer(), now());
  if (relays_) relays_->handle_ended(link.peer(), now());
  roster_talk_.handle_ended(link.peer());
  note_change(link.peer());
  reporter_.handle_closed(link.view(), Error{Errc::closed, reason});
}

void Mesh::handle_ended(TcpLink& link, const LinkError& reason) {
  links_.handle_ended(link);
  groups_.handle_ended(link.peer());
  roster_talk_.handle_ended(link.peer(),
                            reason.code == Errc::timeout ? options_.dead_after : Milliseconds(0));
  note_change(link.peer());
  const bool was_visit = visits_.handle_ended(link.peer(), now());
  const bool was_trial = switches_.handle_ended(link.peer(), now());
  if (relays_ && relays_->handle_ended(link.peer(), now()))
    return reporter_.handle_closed(link.view(), reason);
  if (was_visit || was_trial || state_ == State::draining)
    return reporter_.handle_closed(link.view(), reason);
  reporter_.handle_failed(link.view(), reason);
  if (is_url(link.peer().dialled) && reason.fault() == LinkFault::bad_token)
    reporter_.login().handle_refused();
  topology_.handle_failure(link.peer(), reason, links_.peers(), now());
  if (topology_.is_joining()) changed_ = true;  // Even a stranger may keep this hub from beginning a cluster.
  // Hubs end a link for each change of its user's roles. A series of those must not lengthen the pauses.
  if (topology_.is_device() && link.peer().admitted) {
    const std::uint64_t revision = grants_.revision();
    if (std::exchange(grants_seen_, revision) != revision) topology_.book().retry_all(now());
  }
  if (const Milliseconds pause = link.retry_after(); pause.count() > 0)
    topology_.postpone(link.peer().dialled, pause, now());
}

}  // namespace syncline
