// Compares versions and digests with the peer's, and asks for the passes that are needed.
#include <algorithm>
#include <utility>

#include "sync/session/session_impl.h"

namespace syncline {

// Replaces strangers by the keyspace's indices if the keyspace has learnt them since the last call.
void Session::Impl::meet_strangers(Shared& each) {
  for (const MetStranger& met : each.names.meet()) {
    each.peer.renumber(met);
    each.receiver.renumber(met);
    each.status.renumber(met);
    each.sender.renumber(met);
    each.cuts.renumber(met);
  }
}

// Compares the peer's newest digest pair with our own for the same version. If the states differ, plans a
// repair (I6).
void Session::Impl::compare(Shared& each, Time now) {
  const PeerKnowledge::Comparison result = each.peer.compare();
  if (result == PeerKnowledge::Comparison::equal) {
    each.gate.learn({each.state.persisted_version(), {}});
    each.receiver.handle_equal();
  }
  if (result == PeerKnowledge::Comparison::diverged) each.receiver.handle_divergence(now);
}

// Asks for a pass if one is due.
void Session::Impl::evaluate(Shared& each, Time now) {
  each.gate.try_open(now);
  if (is_void()) return;
  if (is_apart(each)) return report_rival(each);
  each.receiver.plan(now);
}

// Notes the passes that other links took from this one.
void Session::Impl::collect_expired() {
  if (!borrower.has_expired()) return;
  for (const PassBorrower::Expired& pass : borrower.take_expired()) {
    Shared& each = open(pass.keyspace);
    each.receiver.handle_expired(pass);
    schedule(each);
  }
}

}  // namespace syncline
