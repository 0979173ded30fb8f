#include "sync/border/delivery_check.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "sync/attachments/file_exchange.h"
#include "sync/names/names.h"
#include "sync/replica/known_grants.h"

namespace syncline {
namespace {

// A damaged hub still shows the digests that it should have, and takes no copy from a reader. So a reader
// that has caught up would find both equal, although it may have the last good copy.
bool may_reader_have_lost_leaves(const GuardedKeyspace& keyspace, const PeerKnowledge& peer) {
  const OpenKeyspace& state = keyspace.state;
  if (keyspace.terms.peer >= Access::write || is_agreed(state.name())) return false;
  if (state.leaves().lost().empty() && !state.leaf_digests().is_distrusted()) return false;
  return keyspace.link.obstacles.of(state.name()).said == Obstacle::hub_lost_data ||
         (peer.has_version() && peer.version().known.includes(state.persisted_version()));
}

}  // namespace

void DeliveryCheck::refresh() {
  if (link_.is_inner() || link_.is_outdated() || !has_delivery(keyspace_.state.name())) return;
  if (link_.peer.is_hub()) return check_hub();
  check_device();
}

// ---- on a device ----

void DeliveryCheck::check_hub() {
  OpenKeyspace& state = keyspace_.state;
  delivery_.note_news(state);
  if (loss_ && peer_.version().known.contains(loss_->first)) loss_.reset();
  if (!gate_.is_open() || !peer_.has_version() || !(keyspace_.names.knows_peer() || peer_.was_equal()))
    return;
  const bool is_first = !std::exchange(has_compared_, true);
  if (link_.options.attached || keyspace_.terms.here < Access::carry || state.delivery.has_met_hub()) {
    delivery_.note_at_hub(state, peer_.version().known);
    const std::optional<Obstacle> obstacle = obstacle_at_hub();
    const bool is_news = link_.obstacles.set_found(state.name(), obstacle);
    is_old_loss_ = is_old_loss_ && state.delivery.knows_loss();
    if (is_first) {
      compare_first();
    } else if (is_news || obstacle || has_hub_lost_data()) {
      delivery_.review(state);
    }
    if (is_news) state.note_change();  // The hubs must hear of it.
  }
  if (state.delivery.awaits_first_sync() && link_.peer.vouches() &&
      peer_.version().is_within(state.version()))
    delivery_.note_first_sync(state);
}

// If the hubs have less than before, they were restored or are behind. In both cases, this device may have
// the last copy of changes and files. Steady writes never cause this, so it needs no patience.
void DeliveryCheck::compare_first() {
  OpenKeyspace& state = keyspace_.state;
  DeliveryFacts& facts = state.delivery;
  const LocalVersion before = facts.at_hubs();
  is_old_loss_ = facts.knows_loss() && facts.access() != Access::carry;
  delivery_.review(state);
  if (!link_.options.attached) return;
  if (is_agreed(state.name())) return;  // One voter may lack what a majority has.
  const std::vector<IndexedRange> own = facts.own_beyond(facts.at_hubs());
  bool has_less = false;
  for (const IndexedDot& last : state.persisted_version().since(facts.at_hubs())) {
    if (before[last.actor] <= facts.at_hubs()[last.actor]) continue;
    has_less = true;
    const auto is_same_writer = [&](const IndexedRange& each) { return each.actor == last.actor; };
    if (std::none_of(own.begin(), own.end(), is_same_writer) && facts.note_loss()) facts.note_changed();
  }
  FileExchange* const files = grants_.files();
  if (has_less && files != nullptr)
    files->withdraw_receipts(state.name(), files->confirmed_marks(state.name()));
}

// Under steady writes, the hub may always be a little ahead. But a pass has all that it had at one moment.
void DeliveryCheck::handle_merged_pass() {
  if (link_.peer.vouches() && has_delivery(keyspace_.state.name()))
    delivery_.note_first_sync(keyspace_.state);
}

void DeliveryCheck::look_for_loss(Time now) {
  constexpr std::chrono::seconds patience{5};
  if (loss_) {
    if (now.monotonic >= loss_->certain_at) loss_->certain_at = Agenda::never;
    return;
  }
  if (link_.is_outdated() || !link_.options.attached || !link_.peer.is_hub() || !gate_.is_open()) return;
  const OpenKeyspace& state = keyspace_.state;
  if (keyspace_.terms.here == Access::carry || !peer_.has_version()) return;
  if (!has_delivery(state.name())) return;
  const LocalVersion& hub = peer_.version().known;
  const std::vector<IndexedRange> own = state.delivery.own_beyond(hub);
  for (const IndexedDot& last : state.persisted_version().since(hub)) {
    if (std::any_of(own.begin(), own.end(),
                    [&](const IndexedRange& each) { return each.actor == last.actor; }))
      continue;
    loss_ = Loss{{last.actor, hub[last.actor] + 1}, now.monotonic + patience};
    return;
  }
}

std::optional<Obstacle> DeliveryCheck::obstacle_at_hub() const {
  const OpenKeyspace& state = keyspace_.state;
  if (state.delivery.own_beyond(peer_.version().known).empty()) return std::nullopt;
  if (keyspace_.terms.here < Access::write)
    return link_.lacks_judged(state.name()) ? Obstacle::needs_judged : Obstacle::read_only;
  if (const auto obstacle = uplink_.obstacle()) return obstacle;
  // A failed commit ends the hub's links, so this one holds until a change has arrived.
  if (state.delivery.obstacle() == Obstacle::hub_cannot_write) return Obstacle::hub_cannot_write;
  return std::nullopt;
}

// ---- on a hub ----

bool DeliveryCheck::lacks(const Dot& dot) const {
  const std::uint32_t actor = keyspace_.state.actors().find(dot.actor);
  return actor == ActorTable::none || keyspace_.state.version()[actor] < dot.counter;
}

void DeliveryCheck::handle_pushed(const IndexedDot& last, bool is_over_quota) {
  if (link_.admission.holding().is_paused(keyspace_.state.name())) return;  // The change only waits.
  const bool is_strange = is_stranger(last.actor);
  if (keyspace_.believes() || (!is_strange && keyspace_.state.version().contains(last))) return;
  const Dot dot{
      is_strange ? keyspace_.names.strangers().id_of(last.actor) : keyspace_.state.actors()[last.actor],
      last.counter};
  const bool is_repeated = blocked_ && blocked_->last == dot;
  if (is_repeated || !blocked_ || !lacks(blocked_->last)) blocked_ = Blocked{dot, is_over_quota, is_repeated};
}

void DeliveryCheck::check_device() {
  const std::string& name = keyspace_.state.name();
  const std::optional<Obstacle> obstacle = obstacle_here();
  if (!obstacle && peer_.has_version() && keyspace_.state.delivery.keeps_failing() &&
      keyspace_.state.is_persisted())
    turned_away_.remove(link_.peer.name(), link_.peer.node(), name);
  link_.obstacles.set_found(name, obstacle);
  std::optional<Obstacle> word = obstacle;
  if (obstacle == Obstacle::read_only || obstacle == Obstacle::hub_lost_data) word.reset();  // It sees these.
  if (!obstacle && may_reader_have_lost_leaves(keyspace_, peer_)) word = Obstacle::hub_lost_data;
  // The device's first push may fail and end the link, so it must hear this before.
  if (!peer_.has_version() && keyspace_.state.delivery.keeps_failing()) word = Obstacle::hub_cannot_write;
  if (link_.peer.is_attached()) link_.obstacles.say(name, word);
}

std::optional<Obstacle> DeliveryCheck::obstacle_here() const {
  if (keyspace_.write_rules.is_shut()) return Obstacle::forbidden;
  const OpenKeyspace& state = keyspace_.state;
  const bool is_reader = keyspace_.terms.peer < Access::write;
  const LinkObstacles::Entry talk = link_.obstacles.of(state.name());
  if (talk.pass_said == LinkObstacles::OwnPass::over_quota) return Obstacle::quota;
  const bool takes_pass = keyspace_.takes_passes() || talk.is_pass_agreed();
  const bool is_failing = link_.admission.is_read_only() || state.delivery.keeps_failing() ||
                          (takes_pass && state.passes.pause() != nullptr);
  if (!is_reader && !is_failing && !blocked_) return std::nullopt;
  if (peer_.version().is_within(state.persisted_version())) return std::nullopt;
  if (is_reader) {
    const Version theirs = peer_.version_with_ids();
    for (const auto& [actor, counter] : theirs.entries())
      if (link_.peer.rules().covers(actor) && lacks({actor, counter}))
        return link_.peer_lacks_judged(state.name()) ? Obstacle::needs_judged : Obstacle::read_only;
    return std::nullopt;
  }
  if (is_failing) return Obstacle::hub_cannot_write;
  if (talk.is_pass_agreed() || !lacks(blocked_->last)) return std::nullopt;
  if (link_.admission.holding().is_paused(state.name())) return std::nullopt;
  if (link_.admission.takes_nothing(state)) return Obstacle::not_held;
  if (blocked_->is_over_quota) return Obstacle::quota;
  // At first, the earlier changes may only be on their way from another hub.
  if (blocked_->is_repeated) return Obstacle::hub_lost_data;
  return std::nullopt;
}

}  // namespace syncline
