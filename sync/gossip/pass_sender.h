// Sends the state transfer, or *pass*, that the peer has asked for (step 5 in keyspace_gossip.h).
//
// It sends the present state of leaves, not the deltas that led there. It takes the cheapest way to find
// them:
// - The log names the leaves that changed since the peer's version vector.
// - If the log is too short, or the vectors are equal, set reconciliation finds them (digest_passes.cc).
// - If most leaves differ, it sends all.
//
// OutboundPass reads the leaves while writes go on, in further *rounds* for those that changed meanwhile.
//
// Internal to sync/.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sync/gossip/linked_keyspace.h"
#include "sync/gossip/own_work_gate.h"
#include "sync/gossip/peer_knowledge.h"
#include "sync/own/sent_rounds.h"
#include "sync/pass/outbound_pass.h"

namespace syncline {

// The versions in a Want, with the link's numbers for actors.
struct WantedVersions {
  LinkVersion asked;        // What the peer has.
  LinkVersion base, start;  // The round that it wants to continue; see Resume.

  // Fails as `malformed` if the peer didn't define an actor. Its whole version must be known.
  static Result<WantedVersions> of(const Want& want, const ActorNames& names, const LinkVersion& peer);
};

class PassSender {
 public:
  // idle -> sending -> idle, or sending -> holding_end -> idle if the border hides the newest deltas.
  // A digest pass begins with idle -> awaiting_sketch -> sending, and goes back if it needs more cells.
  // A refusal leads to idle. A new Want replaces the pass, but waits behind a held end.
  enum class State : std::uint8_t {
    idle,
    awaiting_sketch,  // Pushes go on meanwhile.
    sending,          // Nothing is pushed.
    holding_end,      // The peer may not see yet all that the pass brings. Nothing else is sent.
  };

  PassSender(LinkedKeyspace& keyspace, PeerKnowledge& peer, const OwnWorkGate& gate, SentRounds& sent_rounds)
      : link_(keyspace.link), sent_rounds_(sent_rounds), keyspace_(keyspace), peer_(peer), gate_(gate) {}

  State state() const;
  // Returns our version in the last chunk that we sent. It is empty before the first chunk of a pass.
  const LocalVersion& last_version() const { return version_; }
  bool is_idle() const { return state() == State::idle; }
  bool is_holding_end() const { return held_ != nullptr; }
  bool holds_up_pushes() const { return state() == State::sending || state() == State::holding_end; }

  // Begins the pass that the peer wants, or refuses it if this replica's leaves can't be trusted.
  void begin(const Want& want, const WantedVersions& versions, Time now);
  // Tells the peer why it doesn't get the pass that it wants.
  void refuse(const Want& want, const Error& why);
  // Takes cells of the peer's sketch. Fails as `malformed` unless they are the next ones.
  Result<void> handle(const Sketch& sketch, Time now);

  // Sends the next part of the pass. Returns false if there was nothing to send.
  bool send_chunk(Time now);
  // Sends the end that is held, once the peer may see what the pass brings. Returns whether it did.
  bool send_held_end(Time now);
  // Returns once whether a pass has ended at a snapshot. Its digests may be older than those of our last
  // status, so the peer needs a new one.
  bool take_owes_status() { return std::exchange(owes_status_, false); }

  // Drops a digest pass whose sketch doesn't come, because the peer gave it up.
  void handle_due(Time now);
  // Call it after PeerKnowledge::renumber().
  void renumber(const MetStranger& met);

 private:
  struct HeldEnd {
    std::vector<std::string> frames;
    std::uint64_t log_end = 0;  // The pass brings everything up to this place in the log.
  };

  void begin_within(const std::vector<std::string>& bounds);
  bool resume(const Want& want, const WantedVersions& versions);
  bool begin_digest_pass(const Want& want);  // In digest_passes.cc.
  void abandon(const Error& why);
  Chunk chunk_of(OutboundPass::Chunk& read, std::vector<IndexedLiveDot>& live);
  // In chunk_runs.cc.
  void fill_chunk(const OutboundPass::Chunk& read, Chunk& chunk, std::vector<IndexedLiveDot>& live) const;
  void add_erasures(const LocalVersion& version, Chunk& chunk);
  bool send_end(const Chunk& chunk, Time now);

  LinkContext& link_;
  SentRounds& sent_rounds_;
  LinkedKeyspace& keyspace_;
  PeerKnowledge& peer_;
  const OwnWorkGate& gate_;

  std::unique_ptr<OutboundPass> pass_;  // Null if there is none.
  std::unique_ptr<HeldEnd> held_;       // Null unless the end of a pass must wait.
  std::uint32_t id_ = 0;                // The number in the peer's Want.
  std::uint32_t chunks_ = 0;            // How many chunks we sent.
  std::chrono::milliseconds heard_{};   // When the peer last sent something for the pass.
  LocalVersion asked_;                  // The peer's version when it asked.
  LocalVersion version_;                // Our version in the last chunk that we sent.
  std::uint32_t statement_ = 0;         // Our newest statement at the last chunk.
  bool owes_status_ = false;
  bool needs_payloads_ = false;  // The peer lost data, or continues a pass that may have been a full one.
};

}  // namespace syncline
