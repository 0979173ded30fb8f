// All that the gossip asks about what a peer may see and bring.
//
// This class allows everything, as between two replicas that trust each other fully. To understand the
// protocol, take each default below for the answer. sync/border/ overrides them for all real links.
//
// Internal to sync/.
#pragma once

#include <cstdint>
#include <string_view>

#include "sync/pass/staged_pass.h"
#include "sync/state/log_entry.h"
#include "sync/time.h"
#include "wire/message.h"

namespace syncline {

class GossipBorder {
 public:
  // Stays the same while the keyspace is shared.
  struct Trust {
    // We believe what the peer says about other replicas, and let its state repair ours.
    bool believes_peer = true;
    // The peer believes us, so it pulls our state if it lacks something.
    bool peer_believes_us = true;
    // Both ends are hubs that believe each other, and nothing depends on this link being fast. So it takes
    // two shortcuts: acknowledgements wait for the next tick, and a delta that arrives wakes no link to a
    // hub.
    bool between_hubs = true;
  };
  // A delta of the log that the peer lacks and can apply.
  struct Outgoing {
    const LogEntry& entry;
    std::uint64_t place = 0;  // In the log.
    bool is_first = false;    // The next push has no other delta yet.
    bool fits_push = false;   // Otherwise, only a state transfer can bring it.
  };
  enum class Turn : std::uint8_t {
    send,
    skip,  // Leave it out, and go on with the next delta.
    stop,  // Look at it again later. All deltas behind it wait.
  };
  enum class ChunkFate : std::uint8_t {
    stage,
    ask_again,  // Drop the transfer, and ask for another one.
    consumed,   // The border has dealt with the chunk, and may have ended the transfer.
  };

  GossipBorder() = default;
  GossipBorder(const GossipBorder&) = delete;
  GossipBorder& operator=(const GossipBorder&) = delete;
  virtual ~GossipBorder() = default;

  // ---- the link ----
  const Trust& trust() const { return trust_; }
  // Returns why no data may cross in either direction, or nothing if it may.
  virtual std::string_view why_closed() const { return {}; }
  bool is_closed() const { return !why_closed().empty(); }
  // Returns whether we take the peer's state unchecked. That holds if we believe it, and otherwise only for
  // single transfers that an operator allows. Even without that, we may take the state of this actor.
  virtual bool takes_state() const { return true; }
  virtual bool takes_state_of(const ActorId&) const { return true; }
  // Returns whether our version vector may promise more than this replica can keep.
  virtual bool is_in_doubt() const { return false; }
  // Returns whether the border needs no review() while deltas simply flow.
  virtual bool is_quiet() const { return true; }

  // ---- what may leave ----
  // Returns the place in the log before which the peer may see deltas. `end` follows the last one on disk.
  // For example, a hub hides a delta until a second hub has it, so that no peer builds on what may get lost.
  virtual std::uint64_t shown_end(std::uint64_t end, Time) { return end; }
  // Returns whether the peer would ever take this delta from us.
  virtual bool may_send(const LogEntry&) const { return true; }
  virtual Turn turn_of(const Outgoing&, Time) { return Turn::send; }
  // Returns whether our state may leave now. It has all deltas, also those that turn_of() holds back.
  virtual bool may_send_state() const { return true; }

  // ---- which deltas may enter; asked in this order ----
  // Fails if no honest peer sends this delta, which ends the link. The delta has the peer's actor numbers.
  virtual Result<void> check(const ChangeView&, const IndexedDot& /*first*/) { return {}; }
  // Returns whether the delta may be applied now. If not, it is dropped and counts as lost.
  virtual bool admits(const ChangeView&, const IndexedDot& /*first*/, Time) { return true; }
  // Counts the delta against the peer's limits, or returns false. Nothing may refuse it afterwards.
  virtual bool charge_for(const IndexedDot& /*first*/, Time) { return true; }

  // ---- which state may enter ----
  // Lets the border act on what is known now. Returns whether we may ask the peer for what we lack.
  virtual bool review(Time) { return true; }
  // Returns whether the border wants some leaves of the peer, although no delta may be missing.
  virtual bool wants_leaves() const { return false; }
  // Returns whether the next transfer should bring all leaves, instead of those that differ.
  virtual bool wants_full_state() const { return false; }
  // Adds the border's wishes to a request.
  virtual void amend(Want&, StagedPass&) {}
  // Checks a chunk before it joins the transfer. An error ends the link.
  virtual Result<ChunkFate> screen(const Chunk&, StagedChunk&, StagedPass&, Time) { return ChunkFate::stage; }

  // ---- around each merge, also one that fails; `delta` is null for a state transfer ----
  virtual void before_merge(const ChangeView* /*delta*/) {}
  // May undo a part of what the merge has brought. An error counts as one of the merge.
  virtual Result<void> after_merge(Time) { return {}; }

 protected:
  void set_trust(const Trust& trust) { trust_ = trust; }

 private:
  Trust trust_;
};

}  // namespace syncline
