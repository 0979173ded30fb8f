// The calls by which a transport that chooses relays shapes its links.
#include "sync/session/session_impl.h"

namespace syncline {

void Session::announce_relays() { impl_->link.relaying.announce(); }

RelayLink* Session::relay_link() const {
  LinkContext& link = impl_->link;
  const bool is_mutual =
      link.relaying.is_announced() && link.peer.serves(Feature::relays) && link.peer.is_hub();
  return established() && is_mutual ? &link.relaying : nullptr;
}

void Session::send_relay_message(std::string_view body) {
  if (relay_link() != nullptr) impl_->link.outbox.send_feature(RelayLink::message_type, body);
}

void Session::set_pace(const LinkPace& pace) {
  if (established()) impl_->pace.set_pace(pace);
}

LinkPace::Peer Session::role_of_peer() const { return impl_->link.relaying.pace().peer; }

bool Session::counts_for_us() const {
  return is_to_active_hub() || role_of_peer() == LinkPace::Peer::active_relay;
}

bool Session::pass_request(const Asked& asked) {
  Session::Impl& impl = *impl_;
  const KeyspaceSession* const each = established() ? impl.shared.find(asked.keyspace) : nullptr;
  if (each == nullptr || asked.request.size() > Ask::bytes_max) return false;
  each->keyspace().wake();
  impl.link.listener.call();
  return impl.link.requests.add(each->number(),
                                {each->keyspace().terms.mine, asked.asker, asked.leaf, asked.request});
}

}  // namespace syncline
