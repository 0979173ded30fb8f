// Decides when a session may send this store's changes and merge those of the peer (sync/own/own_work.h).
//
// A clone of this store may have given the peer other deltas under the dots of our unsent ones. So the gossip
// shows this gate all that it learns of the peer's version vector. The gate exchanges fingerprints and
// receipts to exclude a clone. Without clones, it opens once that vector is known.
//
// A delta is *unsent* if it was written without an open link, and no peer has acknowledged it yet.
//
// An inner link leads to a front, which writes into this store. There, the gate learns nothing of own work.
//
// Internal to sync/.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include "sync/gossip/linked_keyspace.h"
#include "sync/gossip/peer_knowledge.h"
#include "sync/own/offered_changes.h"
#include "sync/replica/own_actors.h"

namespace syncline {

class OwnWorkGate {
 public:
  // unknown -> open, or unknown -> asked -> open. A surprise leads from open back to unknown, and a failed
  // comparison from asked. If the peer does have different changes, the session ends.
  enum class State : std::uint8_t {
    unknown,  // It isn't known what the peer has of our actors.
    asked,    // The peer has more than we sent, so we asked for its fingerprints.
    open,     // Everything may be sent and merged.
  };

  OwnWorkGate(const LinkedKeyspace& keyspace, PeerKnowledge& peer, OwnActors& own)
      : link_(keyspace.link), own_(own), keyspace_(keyspace), peer_(peer) {}

  bool is_open() const { return state_ == State::open; }
  bool may_merge() const { return is_open() || keyspace_.state.own_work.all_sent(); }

  // ---- opening ----
  // Opens if the peer has no different changes under the dots of our unsent ones. If that isn't known, asks
  // the peer. `is_equal` means that both sides have the same data.
  void try_open(bool is_equal = false);
  // Opens at the start of a link. No change may be unsent.
  void open_at_once();
  // Continues a gate that was open when its keyspace came to rest.
  void resume_open() { state_ = State::open; }
  void handle(const AskPrints& ask) const;
  // Returns whether the message answered our question, so that the gate is open now. Fails if our changes had
  // to move to a fresh actor, or if they can't be compared.
  Result<bool> handle(const Prints& prints, Time now);

  // ---- what the peer has ----
  // Notes that the peer has this dot. Returns true, and shuts, if the change counts as unsent and the peer
  // gave no receipt for it. Another store may have written it.
  bool shut_if_surprised_by(const IndexedDot& has);
  // Like the above, for a version vector, and for that of a complete pass.
  bool shut_if_surprised_by(const LocalVersion& has);
  bool shut_if_surprised_by(StagedPass& pass);
  // Notes which of this store's changes have arrived, by what PeerKnowledge has learned.
  void note_received();

  // ---- the peer's unsent changes ----
  // Returns what the peer offered with the push that has just come.
  OfferedChanges take_offered() {
    return {keyspace_.state, keyspace_.state.prints, std::exchange(prints_, {})};
  }
  // Like take_offered(), for a pass that may be merged later.
  std::vector<Prints::Known> take_prints() { return std::exchange(prints_, {}); }
  bool has_offered() const { return !prints_.empty(); }
  void drop_offered() { prints_.clear(); }
  // Tells the peer which offered changes were taken. It hears this before any message that names their dots.
  void send_receipt(OfferedChanges offered) const;

  // ---- our unsent changes ----
  // Sends fingerprints of the changes that were made offline. Call it before their push.
  void send_prints(std::span<const LogEntry> pushed) const;
  // Like the above, before the last chunk of a pass that leads from `asked` to `version`.
  void send_prints(const LocalVersion& asked, const LocalVersion& version) const;

 private:
  using PrintsByActor = std::map<std::uint32_t, std::vector<ChangePrint>>;

  Result<void> compare(const Prints& prints, Time now);
  void open();
  void handle_receipt(const Prints& receipt);
  std::vector<IndexedDot> offers() const;
  void send_found(PrintsByActor& found, const std::vector<IndexedDot>& offered) const;

  LinkContext& link_;
  OwnActors& own_;
  const LinkedKeyspace& keyspace_;
  PeerKnowledge& peer_;

  State state_ = State::unknown;
  std::vector<IndexedDot> receipts_;   // Up to these dots, the peer took the changes that we offered.
  std::vector<Prints::Known> prints_;  // Came from the peer, for its next changes.
};

}  // namespace syncline
