#include "store/health/sync_point.h"

#include <algorithm>
#include <cstring>
#include <iterator>
#include <utility>

#include "absl/strings/str_join.h"
#include "fmt/core.h"
#include "store/health/joining.h"
#include "store/health/peer_names.h"
#include "sync/delivery/delivery_tracker.h"

namespace syncline {
namespace {

std::uint64_t store_number_of(const Session& session) {
  std::uint64_t number = 0;
  std::memcpy(&number, session.peer_node().data(), sizeof number);
  return number;
}

std::string shortfall_text(const Shortfall& shortfall) {
  const std::string place = fmt::format("keyspace \"{}\"", shortfall.keyspace);
  switch (shortfall.cause) {
    case Shortfall::Cause::unanswered:
      if (shortfall.keyspace.empty()) break;
      return fmt::format(
          "may lack earlier changes in {}, and hasn't answered yet: wait longer, or check the peer", place);
    case Shortfall::Cause::unlisted:
      return fmt::format("hasn't created {} yet: wait longer", place);
    case Shortfall::Cause::uncompared:
      return fmt::format("wasn't found equal in {} yet: wait longer", place);
    case Shortfall::Cause::behind:
      return fmt::format("still lacks earlier changes in {}: wait longer, or see the findings", place);
    case Shortfall::Cause::unreceived:
      return fmt::format("has changes in {} that haven't arrived: wait longer, or see the findings", place);
    case Shortfall::Cause::refused:
      return fmt::format("can't become equal in {}, because {}: {}", place, reason_of(*shortfall.obstacle),
                         remedy_of(*shortfall.obstacle));
    case Shortfall::Cause::differs:
      return fmt::format("has the same changes in {}, but other data: wait for the repair, or scrub both",
                         place);
    case Shortfall::Cause::rival:
      return fmt::format("follows another order in {}: let one side rejoin", place);
  }
  return "hasn't answered yet: wait longer, or check the peer";
}

Error not_yet(std::string why) { return {Errc::timeout, std::move(why)}; }

}  // namespace

std::optional<Error> SyncPoint::why_not(const Facts& facts) {
  if (scope_.node && !facts.transports.contains(*scope_.node))
    return Error{Errc::closed, "the node was stopped"};
  add_new_links(facts.links);
  std::optional<Error> lagging = look_at_peers(facts);
  has_peers_ = !stores_.empty();
  return lagging ? lagging : why_not_whole(facts);
}

// A device may be back before its old link has ended. Then only its newest link counts.
void SyncPoint::add_new_links(Links& links) {
  std::set<NodeName> devices;
  const std::uint64_t last = last_tag_;
  for (auto each = links.all().rbegin(); each != links.all().rend() && (*each)->tag > last; ++each) {
    const LinkState& link = **each;
    last_tag_ = std::max(last_tag_, link.tag);
    if (!link.session || (scope_.node && link.own_node != *scope_.node)) continue;
    const bool is_device = link.session->established() && !link.session->is_to_hub();
    if (!is_device || devices.insert(link.session->peer_node()).second)
      open_.push_back({AskedPeer(links, *each)});
  }
}

bool SyncPoint::counts(const Session& session) const {
  return session.is_to_hub() ||
         (!scope_.only_hubs && (!has_peers_ || stores_.contains(store_number_of(session))));
}

void SyncPoint::begin(Peer& peer) {
  const Session& session = peer.session();
  const bool asks = scope_.asks == SyncScope::Asks::all_peers ||
                    (scope_.asks == SyncScope::Asks::hubs && session.is_to_hub());
  if (peer.has_point()) probes_.erase(peer.tag());
  const auto [probe, is_new] = probes_.try_emplace(peer.tag(), 0);
  if (is_new && asks) probe->second = peer.probe();
  peer.begin_point(probe->second);
  peer.vouched = session.peer_joining() == 0;
  stores_.insert(store_number_of(session));
}

std::optional<Error> SyncPoint::look_at_peers(const Facts& facts) {
  std::optional<Error> first;
  std::size_t lagging = 0;
  for (auto next = open_.begin(); next != open_.end() && (lagging < lagging_max || !has_peers_);) {
    const auto peer = next++;
    const bool has_failed = peer->has_failed();
    if (!has_failed && !peer->session().established()) continue;
    if (has_failed || (!peer->has_point() && !counts(peer->session()))) {
      open_.erase(peer);
      continue;
    }
    const Session& session = peer->session();
    // What a hub said before its own first sync tells a device nothing about the cluster.
    const bool needs_voucher = !facts.engine.is_hub() && !has_reached_voucher_;
    if (!peer->has_point() || (needs_voucher && !peer->vouched && session.peer_vouches())) begin(*peer);
    if (session.peer_joining() != 0) peer->vouched = false;
    const std::optional<Shortfall> shortfall = peer->shortfall(scope_.terms);
    if (shortfall) {
      if (lagging++ == 0)
        first = not_yet(fmt::format("{} {}", peer_label(session), shortfall_text(*shortfall)));
      continue;
    }
    has_reached_any_ = true;
    has_reached_voucher_ = has_reached_voucher_ || peer->vouched;
    if (peer->vouched || !needs_voucher) open_.erase(peer);
  }
  return first;
}

std::optional<Error> SyncPoint::why_not_whole(const Facts& facts) const {
  const Surroundings none;
  const Surroundings& around = scope_.node ? facts.transports.at(*scope_.node) : none;
  const bool needs_no_hub = around.has_parted && !around.has_unlinked && open_.empty();
  if (!has_reached_any_ && !needs_no_hub && scope_.needs_peer)
    return not_yet(around.why_unlinked.empty() ? "no peer is connected"
                                               : "no peer is connected; " + around.why_unlinked);
  if (!facts.engine.is_hub() && has_reached_any_ && !has_reached_voucher_)
    return not_yet("the connected hubs still await their own first sync: wait longer, or start their seeds");
  if (!facts.engine.is_hub() && around.is_attaching)
    return not_yet("this device is still connecting to further hubs: wait longer");
  if (!facts.joining.is_awaited()) return std::nullopt;
  const std::vector<std::string> unanswered = facts.joining.unanswered();
  return not_yet(fmt::format(
      "this new replica hasn't received its cluster's data yet{}",
      unanswered.empty() ? ": wait longer" : "; no answer came from " + absl::StrJoin(unanswered, ", ")));
}

}  // namespace syncline
