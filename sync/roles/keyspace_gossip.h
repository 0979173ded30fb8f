// Delta-state anti-entropy between two replicas of one keyspace. Start reading here.
//
// Each write is a *delta*, which is numbered by *dots*: its actor, and that actor's next counters. A
// *version vector* has the last counter of each actor. So it says exactly which deltas a replica has.
//
//   A                                     B
//   Push(deltas)                      ->      1. A pushes each delta once, and keeps no timer for it.
//                                     <-  Status(version vector)       B applies and acknowledges it.
//
//   Tick(digest)                     <->      2. Every second, both compare one hash. If it is equal, done.
//   Status(version vector, digests)  <->      3. If not, both say what they have.
//                                     <-  Want(version vector)
//                                             4. B still lacks something after `pass_grace`, and asks.
//   Chunk(leaves) ... Chunk(closing)  ->      5. A transfers the state of the leaves that B's version lacks.
//                                     <-  Status(version vector)       B merges all at once, and says so.
//
// Step 1 is only for speed. Steps 2 to 5 repair every loss, whatever its cause: the receiver notices the
// gap, and pulls state. A lost delta isn't pushed again. Merging is idempotent, so duplicates do no harm.
//
//   step  file               in the papers
//   1     pusher.h           delta-intervals, in Almeida, Shoker, Baquero, "Delta State Replicated Data
//   Types" 2, 3  status_sender.h    push-pull anti-entropy, in Demers et al., "Epidemic Algorithms for
//   Replicated
//         peer_knowledge.h     Database Maintenance"
//   4     pass_receiver.h    the fallback to state, where the deltas don't reach. The code calls it a *pass*.
//   5     pass_sender.h
//         digest_passes.cc   Yang, Gilad, Alizadeh, "Practical Rateless Set Reconciliation"
//
// Two replicas, of which one loses a delta (tests/sync/gossip_test.cc has this, and `Side`):
//
//   Side ada(1), bob(2);  // Each has an engine, a plain Border, and a KeyspaceGossip.
//   const auto talk = [&](Time now) {
//     for (bool is_busy = true; is_busy;) {
//       is_busy = false;
//       for (auto [from, to] : {std::pair(&ada, &bob), std::pair(&bob, &ada)}) {
//         from->gossip.handle_due(now);
//         from->gossip.evaluate(now);
//         while (from->gossip.send_next(now)) is_busy = true;
//         while (const auto frame = from->link.outbox.poll_frame()) to->receive(*frame, now);
//       }
//     }
//   };
//   ada.gossip.ask_for_status();
//   talk(at(0s));  // They meet.
//
//   ada.add("milk");
//   ada.gossip.send_next(at(0s));
//   ada.link.outbox.poll_frame();  // The push is lost.
//
//   ada.gossip.handle_unequal_tick(false);  // The digests differ.
//   talk(at(1s));                           // Bob learns Ada's version vector, and waits for a late push.
//   EXPECT_FALSE(bob.has("milk"));
//   talk(at(2s));  // Bob asks for the state.
//   EXPECT_TRUE(bob.has("milk"));
//
// The caller moves the frames, keeps the time, and compares the ticks, because one tick covers all keyspaces
// of a link (sync/session/ticks.cc). border.h answers everything that isn't gossip. At first, skip
// own_work_gate.h, which guards against cloned stores, and cut_talk.h, which finds causally stable deltas.
//
// More words: a *leaf* is the unit of state, such as one element of a set. A delta is a *change* in names,
// and has a *row* for each leaf. A *stranger* is an actor that the peer has named and we don't know yet. A
// replica may be *attached* to a few *hubs*, instead of being linked with all. Internal to sync/.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "sync/roles/cut_talk.h"
#include "sync/roles/linked_keyspace.h"
#include "sync/roles/own_work_gate.h"
#include "sync/roles/pass_receiver.h"
#include "sync/roles/pass_sender.h"
#include "sync/roles/peer_knowledge.h"
#include "sync/roles/pusher.h"
#include "sync/roles/status_sender.h"

namespace syncline {

struct EngineParts;

// Routes each message to the part that owns its subject, and decides which part sends next.
class KeyspaceGossip {
 public:
  using Millis = std::chrono::milliseconds;
  // What a link keeps instead of this class while both sides are equal: how far it read the log, how many
  // passes it noted, which digests it sent, the version vector, and the names of actors.
  struct Kept {
    std::string bytes;
    CutTalk::Kept cuts;
  };

  // Returns what to keep of a keyspace that has just become shared.
  static Kept first_kept(const OpenKeyspace& state);
  // Takes the two numbers of first_kept() or pack() off `kept`.
  KeyspaceGossip(LinkedKeyspace& keyspace, EngineParts& parts, ByteReader& kept, CutTalk::Kept cuts = {});
  KeyspaceGossip(const KeyspaceGossip&) = delete;
  KeyspaceGossip& operator=(const KeyspaceGossip&) = delete;

  // ---- messages of the peer; the link may be outdated after each ----
  // Call these two before handle(). They keep both ends' numbers for actors in step.
  void meet_strangers() {
    if (keyspace_.names.strangers().may_meet()) renumber_strangers();
  }
  Result<void> define(const std::vector<ActorId>& definitions);

  Result<void> handle(const Push& push, Time now);
  Result<void> handle(const Status& status, Time now);
  Result<void> handle(const Want& want, Time now);
  Result<void> handle(const Chunk& chunk, Time now);
  Result<void> handle(const Refuse& refuse, Time now);
  Result<void> handle(const Ranges& ranges, Time now) { return receiver_.handle(ranges, now); }
  Result<void> handle(const Sketch& sketch, Time now) { return sender_.handle(sketch, now); }
  Result<void> handle(const MoreSymbols& more, Time now) { return receiver_.handle(more, now); }
  Result<void> handle(const AskPrints& ask, Time now);
  Result<void> handle(const Prints& prints, Time now);
  Result<void> handle(const Cut& cut, Time now) { return cuts_.handle(cut, now); }
  // Notes that the peer has exactly the same data on disk.
  void handle_equal_tick(Time now);
  // Plans to exchange version vectors. `answers_come` means that statuses of the peer are still arriving.
  void handle_unequal_tick(bool answers_come) { status_.handle_unequal_tick(answers_come); }

  // ---- messages to the peer; each returns false if there was nothing to send ----
  // Sends what is most urgent.
  bool send_next(Time now);
  // Sends a push, or a status in place of deltas that only a state transfer can bring.
  bool send_push(Time now);
  // Plans a status that asks for the peer's.
  void ask_for_status() { status_.request(StatusSender::Reason::ask); }

  // ---- time; the link may be outdated after each call that gets it ----
  // Returns when to call handle_due() if nothing happens before.
  Millis due() const;
  // Does what waited for this time. Call evaluate() next.
  void handle_due(Time now);
  // Finds out what this replica lacks, and asks for a state transfer if one is due.
  void evaluate(Time now);

  // ---- beginning, resting and ending ----
  // Begins without a status, because the link's handshake showed that both sides are equal.
  void begin_equal();
  // Updates is_equal(). Call it after each change.
  void refresh();
  // Returns whether both sides were equal at the last comparison, and nothing changed until refresh().
  bool is_equal() const { return is_equal_; }
  // Returns whether deltas simply flow, so that refresh() would change nothing.
  bool is_streaming() const { return !is_equal_ && border_.is_quiet() && !peer_.is_equal(); }
  // Returns whether there is nothing to do until something happens.
  bool is_at_rest() const;
  // Returns false if there is something left to do. Otherwise fills `kept`, and this object must go.
  bool pack(Kept& kept);
  // Continues from the rest of pack(). `has_changed` says whether the disk here has changed since.
  void unpack(ByteReader& kept, bool has_changed);
  // Leaves the keyspace to other links. Keeps the chunks of an incoming state transfer.
  void end();

  // ---- the parts; each uses only those above it ----
  const PeerKnowledge& peer() const { return peer_; }
  StatusSender& status() { return status_; }
  const OwnWorkGate& gate() const { return gate_; }
  Pusher& pusher() { return pusher_; }
  const PassSender& sender() const { return sender_; }
  PassReceiver& receiver() { return receiver_; }

 private:
  Result<void> receive_delta(const ChangeView& sent, const OfferedChanges& offered, Time now);
  bool may_apply(const ChangeView& delta, const IndexedDot& first, const OfferedChanges& offered, Time now);
  Result<void> apply(const ChangeView& delta, Time now);
  Result<void> apply_from_front(const ChangeView& delta, Time now);
  void hear_digests(const Status& status);
  void compare_digests(Time now);
  bool send_status(Time now);
  bool send_requested_status(Time now) { return status_.is_requested() && send_status(now); }
  Result<void> receive_chunk(const Chunk& chunk, Time now);
  void merge_slice(Time now);
  Result<void> merge_state(Time now);
  void renumber_strangers();

  LinkContext& link_;
  LinkedKeyspace& keyspace_;
  Border& border_;
  Intake& intake_;
  OwnActors& own_;

  PeerKnowledge peer_;
  StatusSender status_;
  OwnWorkGate gate_;
  Pusher pusher_;
  PassSender sender_;
  PassReceiver receiver_;
  CutTalk cuts_;
  bool is_equal_ = false;
};

}  // namespace syncline
