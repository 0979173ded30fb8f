// Pushes the changes of one keyspace to the peer. It keeps no queue, only a place in the recent log.
//
// If every replica pushed everything that its peers lack, each would get most changes many times. So a change
// takes one way: a device pushes it to one hub, this hub pushes it to all others, and each hub pushes it to
// its devices. The feeds of a link say which part of that way it is.
//
// A hub never asks a device for data. So on a device, the pusher also goes back in the log for changes that
// the hub still lacks. Redelivery has the states for that.
//
// Internal to sync/.
#pragma once

#include <chrono>
#include <cstdint>
#include <string_view>

#include "absl/container/inlined_vector.h"
#include "sync/delivery/delivery_tracker.h"
#include "sync/roles/linked_keyspace.h"
#include "sync/roles/own_work_gate.h"
#include "sync/roles/own_work_judge.h"
#include "sync/roles/peer_knowledge.h"
#include "sync/roles/redelivery.h"
#include "sync/roles/status_sender.h"

namespace syncline {

class Pusher {
 public:
  using Millis = std::chrono::milliseconds;

  // Log entries before `cursor` need no push.
  Pusher(LinkedKeyspace& keyspace, PeerKnowledge& peer, StatusSender& status, const OwnWorkGate& gate,
         const OwnWorkJudge& judge, std::uint64_t cursor, DeliveryTracker& delivery)
      : link_(keyspace.link),
        delivery_(delivery),
        keyspace_(keyspace),
        peer_(peer),
        status_(status),
        gate_(gate),
        judge_(judge),
        cursor_(cursor) {}

  // Returns whether enough is known of the peer to push.
  bool is_ready() const { return peer_.has_version() && gate_.is_open(); }
  // Pushes the next changes that the peer lacks and can apply, and returns whether there were any. A pass
  // brings the others, so nothing queues up for a peer that is far behind. The pusher must be ready.
  bool send(Time now);
  // Notes that the peer pushed the change at this place in the log.
  void skip(std::uint64_t place) {
    if (cursor_ == place && keyspace_.state.persisted_log_end() > place) ++cursor_;
  }
  // Returns whether it has looked at all changes on disk.
  bool is_at_end() const { return cursor_ == keyspace_.state.persisted_log_end(); }
  // Reads the newest part of the log again, after the peer chose another feed.
  void handle_feed();

  // ---- on a device ----
  // Does what is due, and looks whether another hub takes the changes. Also call it at each tick: no other
  // link wakes this one.
  void handle_due(Time now);
  // Notes which of our changes the hub has, and sends those again that it doesn't get in another way.
  void tend_deliveries(Time now);
  // Notes that the hub answered a status that asked. This counts only if it knows no numbered questions.
  void handle_answer() {
    if (!link_.peer.reads(Hello::reads_counts)) redelivery_.handle_answer();
  }
  // Returns why the hub doesn't take the own changes that it lacks, although this replica may write.
  std::optional<Obstacle> obstacle() const;
  // Returns whether the peer is the reserve hub of this device, and no hub has the device's newest change.
  // Then the active hub may stand still, so the reserve hub gets the change after `pass_grace`.
  bool must_help() const;
  // Returns when to call handle_due() if nothing happens before.
  Millis due() const;
  // Returns whether the hub still lacks a change that it got and didn't accept.
  bool is_stuck() const { return redelivery_.is_stuck(); }

 private:
  using Entries = absl::InlinedVector<LogEntry, 1>;

  bool push(std::uint64_t end, Time now);
  Entries take_entries(std::uint64_t end, Time now);
  void return_to_skipped();
  bool may_push(const LogEntry& entry, std::uint64_t number) const;
  bool is_unwelcome_seed(const LogEntry& entry) const;
  bool needs_pass(const LogEntry& entry) const;
  bool prefers_pass() const;
  bool leaves_to_active_hub() const;
  bool awaits_pass(Time now);
  void look_at_other_hubs(Time now);
  std::optional<Obstacle> find_gap() const;
  void watch_gap(Time now);
  void report_refusal(std::uint64_t place, Obstacle obstacle);

  LinkContext& link_;
  DeliveryTracker& delivery_;
  LinkedKeyspace& keyspace_;
  PeerKnowledge& peer_;
  StatusSender& status_;
  const OwnWorkGate& gate_;
  const OwnWorkJudge& judge_;

  std::uint64_t cursor_;  // The next entry of the log to look at.
  // The first change that the cursor has passed because the peer lacked an earlier one of its actor.
  struct Skipped {
    std::uint64_t place = 0;
    IndexedDot previous;
  };
  std::optional<Skipped> skipped_;
  Redelivery redelivery_;
  bool has_pushed_large_ = false;
  std::optional<Millis> unserved_since_;  // Since then, no look has found an active hub that takes changes.
  bool is_last_resort_ = false;           // That had lasted for a tick at the last look.
  std::uint64_t question_ = 0;            // The last one that `redelivery_` has asked for.

  // Something that the hub lacks and that no push can bring.
  struct Gap {
    Obstacle obstacle;
    Millis ask_at{};  // Until then, another hub may fill the gap. Agenda::never if no question is planned.
    std::uint64_t question = 0;
  };
  std::optional<Gap> gap_;
  Millis push_large_at_ =
      Agenda::never;                // When a large change stops waiting for the hub's promise of a pass.
  Millis checked_ = Millis::min();  // The time of the last handle_due().
};

}  // namespace syncline
