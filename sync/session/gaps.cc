// Finds what keeps a peer from being equal.
#include <algorithm>
#include <utility>
#include <vector>

#include "sync/names/seed_id.h"
#include "sync/session/session_impl.h"

namespace syncline {
namespace {

void add_if_open(PeerGap gap, std::vector<PeerGap>& gaps) {
  if (gap.next.empty()) return;
  std::sort(gap.next.begin(), gap.next.end());
  gaps.push_back(std::move(gap));
}

// A keyspace takes one pass at a time, so that of another link counts, too. A pass that keeps failing
// doesn't.
std::uint64_t incoming_step(const KeyspaceSession& each) {
  const GuardedKeyspace& keyspace = each.keyspace();
  const std::optional<PassProgress> pass = keyspace.state.passes.progress(keyspace.link.began);
  if (pass && pass->problem) return 0;
  const std::uint64_t of_link = each.is_receiving_pass() ? keyspace.link.progress.leaves_received : 0;
  return of_link + (pass ? pass->bytes + static_cast<std::uint64_t>(pass->share.value_or(0) * 1e9) : 0);
}

void add_what_peer_lacks(const KeyspaceSession& each, std::vector<PeerGap>& gaps) {
  const OpenKeyspace& state = each.keyspace().state;
  const LocalVersion& theirs = each.peer().version().known;
  PeerGap gap{state.name(), PeerGap::Kind::behind};
  for (const IndexedDot& last : state.persisted_version().since(theirs)) {
    gap.next.push_back({state.actors()[last.actor], theirs[last.actor] + 1});
    gap.dots += last.counter - theirs[last.actor];
    if (const auto entry = state.log().find(last.actor, theirs[last.actor] + 1)) gap.bytes += entry->size();
  }
  if (each.is_sending_pass()) gap.step = each.keyspace().link.progress.leaves_sent;
  add_if_open(std::move(gap), gaps);
}

void add_what_peer_has(const KeyspaceSession& each, std::vector<PeerGap>& gaps) {
  const GuardedKeyspace& keyspace = each.keyspace();
  const OpenKeyspace& state = keyspace.state;
  if (each.peer().version().is_within(state.persisted_version())) return;
  PeerGap coming{state.name(), PeerGap::Kind::unreceived, {}, incoming_step(each)};
  PeerGap ahead{state.name(), PeerGap::Kind::ahead, {}, coming.step};
  ahead.only_reads = keyspace.terms.peer < Access::write;
  const Version theirs = each.peer().version_with_ids();
  for (const auto& [actor, counter] : theirs.entries()) {
    const std::uint32_t index = state.actors().find(actor);
    const std::uint64_t here = index == ActorTable::none ? 0 : state.persisted_version()[index];
    if (counter <= here) continue;
    const bool may_come = keyspace.takes_passes() || keyspace.link.peer.rules().covers(actor) ||
                          (has_seed_mark(actor) && !ahead.only_reads);
    (may_come ? coming : ahead).next.push_back({actor, here + 1});
    if (may_come) coming.dots += counter - here;
    (may_come ? coming : ahead).surplus.raise(actor, counter);
  }
  add_if_open(std::move(coming), gaps);
  add_if_open(std::move(ahead), gaps);
}

PeerGap gap_without_changes(const KeyspaceSession& each) {
  const DigestPair& ours = each.keyspace().state.persisted_digests();
  const std::optional<DigestPair>& theirs = each.peer().digests();
  const bool differs = theirs && theirs->context == ours.context && theirs->state != ours.state;
  PeerGap gap{each.keyspace().state.name(), differs ? PeerGap::Kind::diverged : PeerGap::Kind::unproven};
  gap.step = incoming_step(each) + (each.is_sending_pass() ? each.keyspace().link.progress.leaves_sent : 0);
  // Under steady writes, both sides reach one version after the other without a comparison.
  if (each.peer().has_version()) gap.step += ours.context.low;
  return gap;
}

}  // namespace

bool SharedKeyspaces::add_gaps(std::vector<PeerGap>& gaps) {
  look_for_changes();
  bool has_unequal = false;
  for (const std::uint32_t number : restless_) {
    KeyspaceSession* const each = slots_[number].session.get();
    if (each == nullptr || each->is_equal()) continue;
    has_unequal = true;
    if (each->is_apart()) continue;
    const std::size_t before = gaps.size();
    if (each->peer().has_version()) {
      each->meet_strangers();
      add_what_peer_lacks(*each, gaps);
      add_what_peer_has(*each, gaps);
    }
    if (gaps.size() == before) gaps.push_back(gap_without_changes(*each));
  }
  return has_unequal;
}

std::vector<PeerGap> Session::gaps() const {
  std::vector<PeerGap> all;
  if (!established() || impl_->link.is_inner()) return all;
  if (!in_sync() && !impl_->shared.add_gaps(all)) all.push_back({.keyspace = {}, .step = lists_revision()});
  std::erase_if(all, [this](const PeerGap& gap) {
    return gap.kind == PeerGap::Kind::unreceived && refuses(gap.keyspace);
  });
  for (const auto& [name, entry] : impl_->link.obstacles.all())
    if (entry.is_lost_for_reader())
      all.push_back({.keyspace = name, .kind = PeerGap::Kind::ahead, .only_reads = true});
  return all;
}

const std::string& Session::peer_name() const { return impl_->link.peer.name(); }

const std::string& Session::peer_address() const { return impl_->link.peer.address(); }

}  // namespace syncline
