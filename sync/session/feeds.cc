// Decides which changes are pushed on this link.
//
// If every replica pushed everything that its peers lack, each would get most changes many times. So a change
// takes one way: a device pushes it to one hub, this hub pushes it to all others, and each hub pushes it to
// its devices.
#include "sync/session/session_impl.h"

namespace syncline {
namespace {

// After a change of feed, the session reads the log again, as far back as this many pushes reach. A pass
// brings older changes with less traffic.
constexpr std::size_t pushes_again = 4;

}  // namespace

void Session::Impl::choose_feed(Feed::Kind kind) {
  if (peer.choose_feed(kind)) outbox.send(Feed{kind});
}

bool Session::Impl::may_push(const Shared& each, std::uint64_t number) const {
  const LogEntry entry = each.state.log[number];
  const Access access = each.terms.here;
  // A peer that lets us only write refuses the changes of others.
  if (access < Access::write || (access < Access::carry && !each.state.is_mine(entry.actor))) return false;
  if (each.redelivery.forces(number)) return true;
  if (peer.wants() == Feed::Kind::none || peer.gives() == Feed::Kind::none) return false;
  return peer.wants() == Feed::Kind::all || options.relay || entry.origin != Origin::elsewhere;
}

// Keyspaces at rest have nothing to push.
Result<void> Session::Impl::on(const Feed& feed, Time) {
  peer.handle_feed(feed);
  outbox.emit(feed);
  for (const std::uint32_t number : shared.restless) {
    Shared& each = open(number);
    const RecentLog& log = each.state.log;
    each.push_cursor = std::clamp(each.push_cursor, log.begin(), log.end());
    for (std::size_t bytes = 0; each.push_cursor > log.begin(); --each.push_cursor) {
      bytes += log[each.push_cursor - 1].size();
      if (bytes > pushes_again * options.push_bytes) break;
    }
    agenda.call(number);
  }
  return {};
}

}  // namespace syncline
