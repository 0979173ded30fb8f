// Pushes deltas to the peer (step 1 in keyspace_gossip.h).
//
// It keeps no queue, only a cursor in the keyspace's log of deltas. It sends a delta only if the peer has all
// earlier ones of that actor, and sends it once. What it leaves out or the link loses, the peer pulls later
// by a state transfer. So a slow or absent peer costs no memory.
//
// Internal to sync/.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "absl/container/inlined_vector.h"
#include "sync/gossip/linked_keyspace.h"
#include "sync/gossip/own_work_gate.h"
#include "sync/gossip/peer_knowledge.h"
#include "sync/gossip/status_sender.h"

namespace syncline {

class Pusher {
 public:
  // Deltas before `cursor` need no push.
  Pusher(LinkedKeyspace& keyspace, PeerKnowledge& peer, StatusSender& status, const OwnWorkGate& gate,
         std::uint64_t cursor)
      : link_(keyspace.link),
        keyspace_(keyspace),
        border_(keyspace.border),
        peer_(peer),
        status_(status),
        gate_(gate),
        cursor_(cursor) {}

  // Returns whether enough is known of the peer to push.
  bool is_ready() const { return peer_.has_version() && gate_.is_open(); }
  // Pushes the next deltas that the peer lacks and can apply, and returns whether there were any. The pusher
  // must be ready.
  bool send(Time now);
  // Notes that the delta at this place in the log came from the peer.
  void skip(std::uint64_t place) {
    if (cursor_ == place && keyspace_.state.persisted_log_end() > place) ++cursor_;
  }
  // Returns whether it has looked at all deltas on disk.
  bool is_at_end() const { return cursor_ == keyspace_.state.persisted_log_end(); }
  // Reads the newest part of the log again, after the peer chose another feed.
  void handle_feed();
  // Pushes all unacknowledged deltas from this place on again, whatever the feed. The gossip never does that
  // by itself. A border does if the peer takes no state from us, and so can't pull what was lost.
  void rewind(std::uint64_t place);
  // Sends nothing until resume(). The log keeps the deltas meanwhile, unless it reaches its limit.
  void suspend();
  void resume() { is_suspended_ = false; }
  bool is_suspended() const { return is_suspended_; }

 private:
  using Deltas = absl::InlinedVector<LogEntry, 1>;
  // The first delta that the cursor has passed because the peer lacked an earlier one of its actor.
  struct Skipped {
    std::uint64_t place = 0;
    IndexedDot previous;
  };

  bool push(std::uint64_t end, Time now);
  Deltas take_deltas(std::uint64_t end, Time now);
  GossipBorder::Turn turn_of(const LogEntry& delta, bool is_first, Time now);
  bool is_on_feed(const LogEntry& delta) const;
  bool is_next_for_peer(const LogEntry& delta);
  bool fits_push(const LogEntry& delta) const;
  bool needs_pass() const;
  void return_to_skipped();

  LinkContext& link_;
  LinkedKeyspace& keyspace_;
  GossipBorder& border_;
  PeerKnowledge& peer_;
  StatusSender& status_;
  const OwnWorkGate& gate_;

  std::uint64_t cursor_;           // The next place in the log to look at.
  std::uint64_t rewound_end_ = 0;  // The end of the log at the last rewind().
  std::optional<Skipped> skipped_;
  bool is_suspended_ = false;
  std::shared_ptr<const void> log_pin_;  // From suspend() until the cursor is at the end again.
};

}  // namespace syncline
