// The calls by which a transport that chooses relays shapes its links.
#include "sync/session/session_impl.h"
#include "sync/session/session_internals.h"

namespace syncline {

void SessionInternals::announce_relays(Session& session) { session.impl_->link.relaying.announce(); }

RelayLink* SessionInternals::relay_link(const Session& session) {
  LinkContext& link = session.impl_->link;
  const bool is_mutual =
      link.relaying.is_announced() && link.peer.serves(Feature::relays) && link.peer.is_hub();
  return session.established() && is_mutual ? &link.relaying : nullptr;
}

void SessionInternals::send_relay_message(Session& session, std::string_view body) {
  if (relay_link(session) != nullptr) session.impl_->link.outbox.send_feature(RelayLink::message_type, body);
}

void SessionInternals::set_pace(Session& session, const LinkPace& pace) {
  if (session.established()) session.impl_->pace.set_pace(pace);
}

LinkPace::Peer SessionInternals::role_of_peer(const Session& session) {
  return session.impl_->link.relaying.pace().peer;
}

bool SessionInternals::counts_for_us(const Session& session) {
  return session.is_to_active_hub() || role_of_peer(session) == LinkPace::Peer::active_relay;
}

bool SessionInternals::pass_request(Session& session, const Asked& asked) {
  Session::Impl& impl = *session.impl_;
  const KeyspaceSession* const each = session.established() ? impl.shared.find(asked.keyspace) : nullptr;
  if (each == nullptr || asked.request.size() > Ask::bytes_max) return false;
  each->keyspace().wake();
  impl.link.listener.call();
  return impl.link.requests.add(each->number(),
                                {each->keyspace().terms.mine, asked.asker, asked.leaf, asked.request});
}

}  // namespace syncline
