// The inside of a session. Internal to sync/.
//
//   sending.cc           creates messages, and decides which comes next
//   receiving.cc         handles messages
//   keyspaces.cc         finds the keyspaces where there is something to do
//   passes.cc            decides what to ask for, and merges it
//   digest_passes.cc     finds differences by hashes
//   border.cc            applies what each side may do
//   devices.cc           shows devices only safe changes
//   rival_orders.cc      keeps apart what was founded twice
//   acknowledgements.cc  exchanges what members have on disk
//   requests.cc          requests changes that only the peer can make
//   lag.cc               computes how far the peer is behind
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/container/btree_set.h"
#include "sync/access_rules.h"
#include "sync/engine_impl.h"
#include "sync/own/offered_changes.h"
#include "sync/pass/outbound_pass.h"
#include "sync/session.h"
#include "sync/session/actor_names.h"
#include "sync/session/agenda.h"
#include "sync/session/change_translator.h"
#include "sync/session/cut_talk.h"
#include "sync/session/keyspace_lists.h"
#include "sync/session/linked_keyspace.h"
#include "sync/session/outbox.h"
#include "sync/session/own_work_gate.h"
#include "sync/session/pass_needs.h"
#include "sync/session/pass_receiver.h"
#include "sync/session/pass_sender.h"
#include "sync/session/peer_knowledge.h"
#include "sync/session/pending_acks.h"
#include "sync/session/pusher.h"
#include "sync/session/redelivery.h"
#include "sync/session/request_queue.h"
#include "sync/session/status_sender.h"
#include "sync/session/version_questions.h"

namespace syncline {

// Returns a keyspace's share of a tick: a hash of its name and of its digest pair on disk.
Digest tick_part(const KeyspaceState& keyspace);

struct Session::Impl : LinkContext {
  using Millis = std::chrono::milliseconds;
  using Reason = StatusSender::Reason;

  // A keyspace that both sides serve, while there is something to do.
  struct Shared : LinkedKeyspace {
    Shared(LinkContext& on, KeyspaceState& keyspace, const KeyspaceTerms& settled, std::uint64_t push_cursor,
           std::uint64_t passes_seen, CutTalk::Kept kept)
        : LinkedKeyspace(on, keyspace, settled),
          status(*this, peer, passes_seen),
          pusher(*this, peer, status, gate, push_cursor),
          cuts(*this, peer, std::move(kept)) {}

    bool is_equal = false;  // Equal at the last comparison, and unchanged since.
    bool is_rival_reported = false;
    PeerKnowledge peer{*this};
    StatusSender status;
    OwnWorkGate gate{*this, peer};
    Pusher pusher;
    PassSender sender{*this, peer, gate};
    PassReceiver receiver{*this, peer, status, gate};

    CutTalk cuts;
  };

  // A keyspace that both sides serve.
  //
  // unmet (not compared yet) -> open -> at rest -> open ...
  struct Slot {
    KeyspaceState* state = nullptr;
    KeyspaceTerms terms;
    Digest counted;                // Its part of tick_sum.
    std::unique_ptr<Shared> open;  // Null unless open.
    CutTalk::Kept cuts;
    // Unless open: what open() needs to continue.
    std::string kept;
    bool is_unmet = true;
  };

  // All keyspaces that both sides serve. Nearly all may be idle, so the session keeps lists of the others.
  struct SharedKeyspaces {
    static constexpr std::size_t meets_max = 1'024;  // How many keyspaces are compared at once.
    // About how many keyspaces that only the peer has the application is asked. It doesn't learn of others.
    static constexpr std::size_t offers_asked_max = 4'096;

    std::deque<Slot> slots;
    CountTalk counts;
    absl::btree_set<std::uint32_t> restless;  // Those that aren't at rest. Looked at with each tick.
    std::size_t unequal = 0;                  // How many aren't `is_equal`.
    Digest tick_sum;                          // Hash over all, for ticks.
    std::size_t unmet = 0;                    // How many weren't compared yet.
    bool tells_unmet = false;                 // The first ticks differed: send a status of each unmet one.
    std::uint32_t next_unmet = 0;             // All before this one were met.
    // How many to meet before the next tick, however slowly the peer answers.
    std::size_t meets_left = 0;
    std::size_t keyspaces_seen = 0;  // How many of the engine's keyspaces were announced or skipped.
    std::vector<std::string> access_questions;  // For Session::take_questions().
    std::uint64_t changes_seen = 0;             // Place in the engine's KeyspaceWork::changes.
    std::uint64_t members_seen = 0;             // ListedMembers::revision when the list was last looked at.
  };

  // The ticks of both sides.
  struct Ticks {
    static constexpr std::size_t silent_max = 5;

    Millis due;
    std::optional<Millis> sent;      // When we last sent one.
    bool begun = false;              // We sent the first one.
    bool answers_come = false;       // The peer sent digests since its last tick that differed.
    std::size_t silent = 0;          // Ticks in a row that differed for no known reason: see doubt().
    std::uint32_t next_doubted = 0;  // The keyspace whose status doubt() sends next.
  };

  // greeting -> open -> closed, or greeting -> closed
  enum class State : std::uint8_t { greeting, open, closed };

  Impl(Engine& engine, SessionOptions options, Time now);
  ~Impl();

  bool is_closed() const { return state == State::closed; }
  bool is_open() const { return state == State::open; }
  bool is_void() const { return is_closed() || is_outdated(); }

  // ---- messages to the peer (sending.cc) ----
  Result<void> close(Errc code, std::string reason);
  void announce_keyspaces();
  void announce(std::vector<KeyspaceState*> fresh);
  bool is_served(const std::string& name) const;
  void send_tick(Time now);
  bool send_status(Shared& each, Time now);
  bool send_push(Shared& each, Time now);
  bool send_next(Time now);
  bool ask(std::string_view keyspace, std::string_view leaf, std::string_view request);
  bool send_ask(Time now);

  // ---- the keyspaces with something to do (keyspaces.cc) ----
  // Returns null if the keyspace isn't shared. Otherwise opens it.
  Shared* find_shared(const KeyspaceState* keyspace);
  Shared& open(std::uint32_t number, bool may_ask = true);
  // Closes the keyspace if there is nothing left to do, and keeps only what open() needs. Returns whether it
  // did; then `each` is gone.
  bool rest(Shared& each);
  bool keep(const Shared& each, std::string& kept) const;
  void share(KeyspaceState& keyspace, const KeyspaceLists::Match& match);
  // Notes what users, other sessions and the disk did to shared keyspaces since the last call.
  void look_for_changes();
  void look_at(Shared& each);
  void count(Slot& slot);
  // Updates `is_equal` and the next due time. Call it after each change of `each`.
  void schedule(Shared& each);
  Millis due_of(const Shared& each) const;
  bool is_at_rest(const Shared& each) const;
  void doubt(bool silent);
  void handle_due(Shared& each, Time now);

  // ---- messages from the peer (receiving.cc) ----
  Result<void> receive(const Message& message, Time now);
  Result<void> on(const Hello& hello, Time now);
  Result<void> on(const Keyspaces& keyspaces, Time now);
  Result<void> on(const Tick& tick, Time now);
  Result<void> on(const Addresses& addresses, Time now);
  Result<void> on(const Presence& presence, Time now);
  Result<void> on(const Bye& bye, Time now);
  void note_equal(Shared& each, Time now);
  void meet_equal(Time now);
  bool meet_next();
  Result<void> on(Shared& each, const Status& status, Time now);
  Result<void> on(Shared& each, const Push& push, Time now);
  Result<void> take_changes(Shared& each, const Push& push, const OfferedChanges& offered, Time now);
  Result<void> on(Shared& each, const Want& want, Time now);
  Result<void> on(Shared& each, const Chunk& chunk, Time now);
  Result<void> on(Shared& each, const Refuse& refuse, Time now);
  Result<void> on(Shared& each, const Cut& cut, Time now);
  Result<void> on(Shared& each, const Ask& ask, Time now);
  Result<void> on(Shared& each, const Proposal& proposal, Time now);
  Result<void> on(Shared& each, const AskCount& ask, Time now);
  Result<void> on(const Counted& count, Time now);
  Result<void> on(const Feed& feed, Time now);
  // ---- what each side may do (border.cc) ----
  void adopt(std::string_view keyspace, Time now);
  bool take_offer(const std::string& name, Time now);
  void set_access(std::string_view keyspace, Access access, Time now);
  bool is_refused() const;
  // ---- what devices may see (devices.cc) ----
  // ---- agreed keyspaces that were founded twice (rival_orders.cc) ----
  bool has_rival(const KeyspaceState* agreed) const;
  // Returns whether the link carries no changes of this keyspace, because the peer follows a rival order.
  bool is_apart(const Shared& each) const;
  void report_rival(Shared& each);
  Result<void> on(Shared& each, const AskPrints& ask, Time now);
  Result<void> on(Shared& each, const Prints& prints, Time now);
  // ---- digest passes (digest_passes.cc) ----
  Result<void> on(Shared& each, const Ranges& ranges, Time now);
  Result<void> on(Shared& each, const Sketch& sketch, Time now);
  Result<void> on(Shared& each, const MoreSymbols& more, Time now);
  Result<Shared*> shared_of_peer(std::uint32_t theirs);
  Result<void> define(Shared& each, const std::vector<ActorId>& definitions);

  // ---- passes that we ask for (passes.cc) ----
  void meet_strangers(Shared& each);
  void compare(Shared& each, Time now);
  void evaluate(Shared& each, Time now);
  void collect_expired();
  Result<void> merge_pass(Shared& each, Time now);

  Decoder decoder;

  State state = State::greeting;
  KeyspaceLists lists;
  // There was no room for a keyspace from the peer's list that should be held.
  bool lacks_offer = false;
  SharedKeyspaces shared;
  Shared* touched = nullptr;  // The keyspace of the current message.
  Ticks ticks;
  RequestQueue requests;
};

}  // namespace syncline
