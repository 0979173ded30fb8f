// Delta-state anti-entropy between two replicas of one keyspace. Start reading here.
//
// Each write is a *delta*, numbered by *dots*: its actor, and that actor's next counters. A *version vector*
// has the last counter of each actor, so it says exactly which deltas a replica has.
//
//   1  A --> B  Push(deltas)            A pushes each delta once, and keeps no timer for it.
//      A <-- B  Status                  B applies it, and acknowledges it.
//   2  A <-> B  Tick(digest)            Every second, both compare a hash of their vectors and states.
//   3  A <-> B  Status(version vector)  If not, both say what they have.
//   4  A <-- B  Want(version vector)    B still lacks something after `pass_grace`, and asks for it.
//   5  A --> B  Chunk, Chunk, ...       A sends the state that changed since B's version vector.
//      A <-- B  Status                  B merges all of it at once, and acknowledges it.
//
// Step 1 is only for speed. A link keeps its messages in order, but it may break, and B may drop a delta.
// Steps 2 to 5 make up for each such loss: the *receiver* notices the gap, and pulls state. A new link begins
// at the end of the log, so it pushes nothing old. It runs steps 2 and 3 at once, and pulls without waiting.
// A lost delta is pushed again only by Pusher::rewind(), for a peer that takes no state, or after a change of
// feeds. Merging is idempotent, so duplicates do no harm. A removal needs no tombstone: a dot that the
// sender's vector covers and its state lacks was removed.
//
//   1     pusher.h            delta-intervals (Almeida, Shoker, Baquero: Delta State Replicated Data Types)
//   2, 3  status_sender.h,    anti-entropy (Demers et al.: Epidemic Algorithms for Replicated Database
//         peer_knowledge.h    Maintenance)
//   4, 5  pass_receiver.h,    state transfer, which the code calls a *pass*
//         pass_sender.h
//   4, 5  push_control.h,     suspending the pushes of all links while a transfer brings the same data
//         pass_clearing.h
//   5     digest_passes.cc    finding what differs (Yang, Gilad, Alizadeh: Practical Rateless Set
//                             Reconciliation)
//
// Two replicas lose a delta, and repair that. tests/sync/gossip_test.cc runs these lines:
//
// > void talk(Side& ada, Side& bob, Time now) {
// >   for (bool is_busy = true; is_busy;) {
// >     is_busy = false;
// >     for (auto [from, to] : {std::pair(&ada, &bob), std::pair(&bob, &ada)}) {
// >       from->gossip.handle_due(now);
// >       from->gossip.evaluate(now);
// >       while (from->gossip.send_next(now)) is_busy = true;
// >       while (const auto frame = from->link.outbox.poll_frame()) to->receive(*frame, now);
// >     }
// >   }
// > }
//
// > Side ada(1), bob(2);  // Each has an engine, a KeyspaceGossip, and a plain border.
// > ada.gossip.ask_for_status();
// > talk(ada, bob, at(0s));  // They meet.
// > ada.add("tea");
// > talk(ada, bob, at(0s));  // A push brings it.
// > EXPECT_TRUE(bob.has("tea"));
//
// > ada.add("milk");
// > ada.gossip.send_next(at(0s));
// > ada.link.outbox.poll_frame();  // The push is lost.
//
// > ada.gossip.handle_unequal_tick(false);  // The digests differ.
// > talk(ada, bob, at(1s));                 // Bob learns Ada's version vector, and waits for a late push.
// > EXPECT_FALSE(bob.has("milk"));
// > talk(ada, bob, at(2s));  // Bob asks for the state.
// > EXPECT_TRUE(bob.has("milk"));
//
// The caller moves the frames, keeps the time, and compares the ticks, because one tick covers all keyspaces
// of a link (sync/session/ticks.cc). border.h answers what the peer may see and bring. Only facts about this
// replica itself, such as a read-only disk, and about the shape of the network come from the link. README.md
// in this folder explains the remaining words.
//
// Internal to sync/.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "sync/gossip/cut_talk.h"
#include "sync/gossip/linked_keyspace.h"
#include "sync/gossip/own_work_gate.h"
#include "sync/gossip/pass_receiver.h"
#include "sync/gossip/pass_sender.h"
#include "sync/gossip/peer_knowledge.h"
#include "sync/gossip/push_control.h"
#include "sync/gossip/pusher.h"
#include "sync/gossip/status_sender.h"

namespace syncline {

struct EngineParts;

// Routes each message to the part that owns its subject, and decides which part sends next.
//
// A call may *outdate* the link: the engine has taken back deltas that the peer may have heard of. The caller
// must then check LinkContext::is_outdated(), and do nothing more.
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
  Result<void> handle(const SuspensionMessage& message, Time now) {
    control_.handle(message, now);
    return {};
  }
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
  enum class Arrival : std::uint8_t {
    routine,  // A hub's delta was applied at once, and freed no buffered one.
    other,
  };

  Result<Arrival> receive_delta(const ChangeView& sent, const OfferedChanges& offered, Time now);
  bool may_apply(const ChangeView& delta, const IndexedDot& first, const OfferedChanges& offered, Time now);
  Result<Arrival> apply(const ChangeView& delta, Time now);
  Result<void> apply_from_front(const ChangeView& delta, Time now);
  void learn(const LinkVersion& peer_has);
  void hear_digests(const Status& status);
  void compare_digests(Time now);
  bool send_status(Time now);
  bool resume_pushes(Time now);
  bool send_requested_status(Time now) { return status_.is_requested() && send_status(now); }
  Result<void> receive_chunk(const Chunk& chunk, Time now);
  void merge_slice(Time now);
  Result<void> merge_state(Time now);
  void renumber_strangers();

  LinkContext& link_;
  LinkedKeyspace& keyspace_;
  GossipBorder& border_;
  Intake& intake_;
  OwnActors& own_;

  PeerKnowledge peer_;
  StatusSender status_;
  OwnWorkGate gate_;
  Pusher pusher_;
  PushControl control_;
  PassSender sender_;
  PassReceiver receiver_;
  CutTalk cuts_;
  bool is_equal_ = false;
};

}  // namespace syncline
