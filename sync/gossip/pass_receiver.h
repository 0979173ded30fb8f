// Pulls what pushes didn't bring, by a state transfer (steps 4 and 5 in keyspace_gossip.h).
//
// The code calls a state transfer a *pass*. This class decides when to ask for one; pass_needs.h has the
// three reasons. It then stages the chunks outside the keyspace, and merges all of them at the end. So the
// version vector never covers a delta whose effect is missing.
//
// A keyspace takes one pass at a time over all its links. They compete for its PassSlot.
//
// Internal to sync/.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <vector>

#include "sync/gossip/chunk_reader.h"
#include "sync/gossip/linked_keyspace.h"
#include "sync/gossip/own_work_gate.h"
#include "sync/gossip/pass_clearing.h"
#include "sync/gossip/pass_needs.h"
#include "sync/gossip/peer_knowledge.h"
#include "sync/gossip/status_sender.h"
#include "sync/intake/intake.h"
#include "sync/pass/overlaid_leaves.h"
#include "sync/pass/pass_slot.h"

namespace syncline {

class PassReceiver {
 public:
  using Millis = std::chrono::milliseconds;
  // idle -> asking -> awaiting -> staging -> merging -> idle
  //
  // A pass that is staged on disk takes the way staging -> slicing -> merging.
  // If a digest pass isn't worth it, awaiting -> asking for all leaves. A pass that is refused, stalls or is
  // given up leads to idle from any state. In all other states than idle, the receiver holds the slot.
  enum class State : std::uint8_t {
    idle,
    asking,    // A Want must be sent.
    awaiting,  // It was sent, and no chunk has come. A digest pass exchanges ranges and sketches now.
    staging,   // Chunks are coming.
    slicing,   // The closing chunk came. The caller must call merge_slice() when due().
    merging,   // The pass is ready. The caller must call merge().
  };
  // What became of a complete pass.
  struct Merge {
    enum class Outcome : std::uint8_t {
      merged,
      barred,      // The border denied it, or the gate must compare our deltas first. Call plan() next.
      incomplete,  // A digest pass missed a difference. Another pass is planned.
    };
    Outcome outcome = Outcome::merged;
    LocalVersion version;         // If merged, what the peer had...
    DigestPair digests;           // ...and its digests.
    std::uint32_t statement = 0;  // ActorNames::statement_of_peer() at the closing chunk.
  };

  PassReceiver(LinkedKeyspace& keyspace, const PeerKnowledge& peer, StatusSender& status, OwnWorkGate& gate,
               Intake& intake, IdSource& ids)
      : link_(keyspace.link),
        intake_(intake),
        ids_(ids),
        keyspace_(keyspace),
        border_(keyspace.border),
        peer_(peer),
        status_(status),
        gate_(gate),
        clearing_(keyspace, intake),
        reader_(keyspace) {}

  State state() const { return slot().is_lent_to(ticket_) ? state_ : State::idle; }

  // ---- when to ask ----
  // Finds out what this replica lacks, and begins a pass if one is due.
  void plan(Time now);
  // Asks this peer for no lost leaves before that time.
  void postpone_mending(Millis until) { needs_.postpone_mending(until); }
  // Lets the peer's pushes bring what is missing, and asks for no pass before `pass_grace` after that time.
  void await_pushes(Millis until);
  // Note the result of a comparison. If the states differ, plans a repair.
  void handle_equal() { needs_.set_repaired(); }
  void handle_divergence(Time now);
  void renumber(const MetStranger& met) { needs_.renumber(met); }
  // Sends the Want if it is due, and returns whether it did. May request a status that must come first.
  bool send_want(Time now);

  // ---- the peer's answers; those for a pass that was given up are ignored ----
  void handle(const Refuse& refuse, Time now);
  Result<void> handle(const Ranges& ranges, Time now);
  Result<void> handle(const MoreSymbols& more, Time now);
  // Notes that a chunk came. Returns whether it belongs to the current pass.
  bool note_arrival(const Chunk& chunk, Time now);
  // Stages a chunk of the current pass, or gives the pass up if it can't be used. Fails as `malformed` if no
  // correct peer sends this chunk, and with `limit` if the pass is too large.
  Result<void> stage(const Chunk& chunk, Time now);
  // Merges the next slice, if the state is `slicing`. Fails if the disk does.
  Result<void> merge_slice(Time now);
  // Drops the pass after merge_slice(), or the merge() after it, has failed. The next one comes after a
  // pause.
  void handle_failed_slice(const Error& error, Time now);
  // Merges the complete pass. The link may be outdated afterwards.
  Result<Merge> merge(Time now);

  // ---- passes that end early ----
  // Ends the current pass, if there is one.
  void give_up(PassSlot::Chunks chunks);
  // Gives up the current pass if it has stalled; see StallProbe.
  void handle_due(Time now);
  // Notes that another link took the slot.
  void handle_expired(const PassBorrower::Expired& expired);

  // ---- schedule ----
  // Returns when to call handle_due() and plan().
  Millis due() const;
  // Returns whether nothing is missing, and no pass is wanted or under way.
  bool is_content() const;
  // Returns whether the peer had something that is missing here, at the last plan().
  bool is_behind() const { return needs_.is_behind(); }
  // Returns whether a new receiver would act like this one, if this one is content.
  bool can_rest() const { return !needs_.has_missed() && !needs_.has_tried_mending(); }

 private:
  PassSlot& slot() const { return keyspace_.state.passes.slot(); }
  StagedPass& pass() const { return slot().pass(ticket_); }
  bool is_idle() const { return state() == State::idle; }
  bool has_asked_for(std::uint32_t id) const { return !is_idle() && state_ != State::asking && id == id_; }

  // Forgets that the peer is ahead: we have caught up, or won't ask it.
  void cancel_catch_up() {
    needs_.set_level();
    clearing_.cancel();
  }
  bool can_mend() const;
  bool can_name_lost() const;
  std::vector<std::string> bounds_to_ask_for(const StagedPass& wanted) const;
  bool can_slice() const;
  bool is_paused(Time now) const;
  void note_damage();
  void note_lag(Time now);
  void begin_if_due(Time now);
  void begin(Time now);
  void begin_untrusted_copy(Time now);
  void borrow_slot(std::unique_ptr<StagedPass> wanted, Time now);
  void add_resume(Want& want, const LocalVersion& persisted);
  bool would_repeat_all(const Chunk& chunk) const;
  Result<void> begin_chunks(const Chunk& chunk, Time now);
  Result<void> append(const Chunk& chunk, StagedChunk staged, Time now);
  void ask_again(PassSlot::Chunks chunks, Millis wait_from);
  void let_others_ask(Millis now);

  // ---- digest passes (digest_passes.cc) ----
  void add_digests(Want& want);
  Result<OverlaidLeaves::Summary> summarise_leaves();
  Result<void> ask_for_all();
  void send_cells(RangeList list, std::uint64_t count);
  Result<void> stage_named(const Chunk& chunk, StagedChunk& staged) const;
  void missed_something(const StagedPass& missed, Time now);

  LinkContext& link_;
  Intake& intake_;
  IdSource& ids_;
  LinkedKeyspace& keyspace_;
  GossipBorder& border_;
  const PeerKnowledge& peer_;
  StatusSender& status_;
  OwnWorkGate& gate_;

  PassNeeds needs_;
  PassClearing clearing_;
  ChunkReader reader_;
  State state_ = State::idle;  // Counts only while the slot honours the ticket.
  PassSlot::Ticket ticket_ = PassSlot::Ticket::none;
  std::uint32_t id_ = 0;               // The number in our last Want.
  std::uint32_t chunks_ = 0;           // How many chunks came for it.
  std::uint64_t salt_ = 0;             // Key of the hashes in a digest pass.
  std::vector<Prints::Known> prints_;  // What the peer offered with the closing chunk.
  std::uint32_t statement_ = 0;        // The peer's statement then. It may make others during the slices.
  bool has_been_level_ = false;        // This replica once had all that the peer had a moment before.
  Millis next_slice_{0};
  Millis checked_ = Millis::min();  // When handle_due() last looked for a stall.
};

}  // namespace syncline
