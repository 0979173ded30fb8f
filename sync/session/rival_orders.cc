// Keeps two orders apart, after an agreed keyspace was founded twice.
//
// All changes of an order have one actor. So a peer follows a rival order if its version has another such
// actor than ours. Then the link carries no changes of that keyspace and none of its votes. It goes on
// carrying all other keyspaces.
#include <algorithm>

#include "sync/agreed/names.h"
#include "sync/session/session_impl.h"

namespace syncline {

// The keyspace never learns the actor of a rival order, so that actor stays a stranger.
bool LinkedKeyspace::is_rival(std::uint32_t actor) const {
  if (!is_stranger(actor) || !is_agreed(state.name)) return false;
  const ActorId& order = names.strangers().id_of(actor);
  return is_common_actor(order) &&
         (state.version() != LocalVersion() || link.core.admission.abandoned_orders.contains(order));
}

bool Session::Impl::has_rival(const KeyspaceState* agreed) const {
  const std::uint32_t number = agreed == nullptr ? KeyspaceLists::none : lists.at_place(agreed->place);
  const Shared* const each = number == KeyspaceLists::none ? nullptr : shared.slots[number].open.get();
  if (each == nullptr || each->peer.version().strangers.size() == 0) return false;
  const std::vector<IndexedDot> strangers = each->peer.version().strangers.since({});
  return std::any_of(strangers.begin(), strangers.end(),
                     [&](const IndexedDot& last) { return each->is_rival(strangers_begin + last.actor); });
}

bool Session::Impl::is_apart(const Shared& each) const {
  const std::string& name = each.state.name;
  if (is_agreed(name)) return has_rival(&each.state);
  return has_votes(name) && has_rival(engine.find_keyspace(agreed_by(name)));
}

void Session::Impl::report_rival(Shared& each) {
  each.receiver.want_nothing();
  if (!is_agreed(each.state.name) || std::exchange(each.is_rival_reported, true)) return;
  core.notice(Notice::Kind::founded_twice, each.state,
              "a peer follows another order, and gets no changes of this keyspace: call Replica::rejoin() or "
              "run `syncline rejoin` where the wrong order is");
}

bool Session::has_rival_order(std::string_view keyspace) const {
  return established() && impl_->has_rival(impl_->engine.find_keyspace(keyspace));
}

}  // namespace syncline
