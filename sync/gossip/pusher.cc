#include "sync/gossip/pusher.h"

#include <algorithm>
#include <variant>

namespace syncline {

// Only deltas on disk may leave. Otherwise, a crash could make this replica use their dots again.
bool Pusher::send(Time now) {
  if (is_suspended_) return false;
  const std::uint64_t end = border_.shown_end(keyspace_.state.persisted_log_end(), now);
  return_to_skipped();
  cursor_ = std::max(cursor_, keyspace_.state.log().begin());  // The log may have dropped its oldest deltas.
  if (cursor_ < end && push(end, now)) return true;
  log_pin_.reset();
  return false;
}

void Pusher::suspend() {
  is_suspended_ = true;
  log_pin_ = keyspace_.state.pin_log();
}

bool Pusher::push(std::uint64_t end, Time now) {
  const Deltas deltas = take_deltas(end, now);
  if (deltas.empty()) return false;
  gate_.send_prints(deltas);
  Message message(std::in_place_type<Push>);
  Push& push = std::get<Push>(message);
  push.keyspace = keyspace_.index;
  push.changes =
      keyspace_.state.reader().read(deltas, [&](std::uint32_t actor) { return keyspace_.names.name(actor); });
  push.definitions = keyspace_.names.take_definitions();
  link_.metrics.changes_out += push.changes.size();
  link_.progress.changes_pushed += push.changes.size();
  link_.outbox.send(message);
  keyspace_.listener.note_push_sent();
  return true;
}

// Moves the cursor past the deltas for one push, and returns them.
Pusher::Deltas Pusher::take_deltas(std::uint64_t end, Time now) {
  const RecentLog& log = keyspace_.state.log();
  const std::size_t bytes_max = link_.slow_start.next_bytes(link_.options.push_bytes);
  Deltas deltas;
  std::size_t bytes = 0;
  // Each delta may need a fingerprint, and a message has room for only so many.
  for (; cursor_ < end && bytes < bytes_max && deltas.size() < Prints::prints_max; ++cursor_) {
    const LogEntry delta = log[cursor_];
    const GossipBorder::Turn turn = turn_of(delta, deltas.empty(), now);
    if (turn == GossipBorder::Turn::stop) break;
    if (turn == GossipBorder::Turn::skip) continue;
    peer_.note_sent(IndexedDot{delta.actor, delta.last()});
    bytes += delta.size();
    deltas.push_back(delta);
  }
  link_.slow_start.note_sent(bytes);
  return deltas;
}

// Decides about the delta at the cursor.
GossipBorder::Turn Pusher::turn_of(const LogEntry& delta, bool is_first, Time now) {
  using enum GossipBorder::Turn;
  if (!delta.whole) return skip;  // It came by a state transfer, so the log only names its leaves.
  if (!is_on_feed(delta)) return skip;
  if (!border_.may_send(delta)) return skip;
  if (!is_next_for_peer(delta)) return skip;
  const bool fits = fits_push(delta);
  const GossipBorder::Turn turn = border_.turn_of({delta, cursor_, is_first, fits}, now);
  if (turn != send || fits) return turn;
  status_.request(StatusSender::Reason::tell);  // The peer then sees the gap, and asks for state.
  return skip;
}

// Returns whether this link is on the delta's way.
//
// If every replica pushed all that its peers lack, each would get most deltas many times. So pushes follow a
// tree: an attached replica pushes to one hub, this hub to all others, and each hub to those attached to it.
// The *feeds* of a link say which part of that tree it is. A wrong feed only leaves more to anti-entropy.
bool Pusher::is_on_feed(const LogEntry& delta) const {
  if (cursor_ < rewound_end_) return true;
  if (link_.peer.wants() == Feed::Kind::none || link_.peer.gives() == Feed::Kind::none) return false;
  return link_.peer.wants() == Feed::Kind::all || link_.options.relay || delta.origin != Origin::elsewhere;
}

// Returns whether the peer has or will get all earlier deltas of the actor, but not this one. So its version
// vector never has a gap.
bool Pusher::is_next_for_peer(const LogEntry& delta) {
  const std::uint64_t next = peer_.sent()[delta.actor] + 1;
  if (next < delta.first && !skipped_ && !link_.options.attached)
    skipped_ = Skipped{cursor_, {delta.actor, delta.first - 1}};
  return next == delta.first;
}

// The peer may have filled its gap from a third replica. Under steady writes, its statuses are always too old
// for the newest delta, so pushes would never begin again.
void Pusher::return_to_skipped() {
  constexpr std::uint64_t deltas_max = 8'192;  // A state transfer brings older ones with less traffic.
  if (!skipped_ || !peer_.sent().contains(skipped_->previous)) return;
  cursor_ = std::min(cursor_, std::max(skipped_->place, cursor_ - std::min(cursor_, deltas_max)));
  skipped_.reset();
}

// Returns false if only a state transfer can bring the delta to this peer, leaf by leaf.
bool Pusher::fits_push(const LogEntry& delta) const {
  // Such a peer takes no state. Our deltas are smaller then (check_limits() in engine_commit.cc).
  if (!border_.trust().peer_believes_us) return true;
  // With its removed dots, a larger one might not fit into a message.
  return delta.size() <= link_.options.limits.message_bytes_max / 4;
}

// Returns whether the peer lacks a delta that no push can bring.
bool Pusher::needs_pass() const {
  const std::vector<IndexedDot> lacking = keyspace_.state.persisted_version().since(peer_.sent());
  return std::ranges::any_of(lacking, [this](const IndexedDot& last) {
    const std::optional<LogEntry> next = keyspace_.state.log().find(last.actor, peer_.sent()[last.actor] + 1);
    return !next || !next->whole;
  });
}

void Pusher::handle_feed() {
  // Goes back as far as this many pushes reach. A state transfer brings older deltas with less traffic.
  constexpr std::size_t pushes_again = 4;
  if (!peer_.was_equal() && peer_.sent().size() == 0) return;  // A new replica gets no erased data.
  // On a slow link that breaks often, these pushes could keep the state transfer from ever arriving.
  if (!peer_.was_equal() && needs_pass()) return;
  const RecentLog& log = keyspace_.state.log();
  cursor_ = std::clamp(cursor_, log.begin(), log.end());
  for (std::size_t bytes = 0; cursor_ > log.begin(); --cursor_) {
    bytes += log[cursor_ - 1].size();
    if (bytes > pushes_again * link_.options.push_bytes) break;
  }
}

void Pusher::rewind(std::uint64_t place) {
  peer_.forget_unacknowledged();
  cursor_ = std::min(cursor_, place);
  rewound_end_ = keyspace_.state.persisted_log_end();
}

}  // namespace syncline
