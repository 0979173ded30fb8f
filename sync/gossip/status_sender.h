// Tells the peer what is on disk here (step 3 in keyspace_gossip.h). A status has one of two forms:
// - Our version vector and digests, if ticks differed or another part requests that.
// - An acknowledgement, with only the entries of the actors whose deltas the peer has pushed.
//
// A status may also carry a numbered question or its answer. Messages arrive in order, so the answer shows
// what became of all that was sent before. Convergence needs no questions; calls that wait for a peer do.
//
// Internal to sync/.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "crdt/bytes.h"
#include "sync/gossip/linked_keyspace.h"
#include "sync/gossip/peer_knowledge.h"
#include "sync/gossip/pending_acks.h"

namespace syncline {

class StatusSender {
 public:
  using Millis = std::chrono::milliseconds;
  // Why a status is due. request() moves to the right, and send() back to `none`:
  //
  // none -> tell -> ask, or none -> ask
  enum class Reason : std::uint8_t {
    none,
    tell,  // The peer must learn our version.
    ask,   // We must also learn the peer's, so the status asks for an answer.
  };

  // `passes_seen` is how many passes on disk the peer needn't hear of.
  StatusSender(LinkedKeyspace& keyspace, const PeerKnowledge& peer, std::uint64_t passes_seen)
      : link_(keyspace.link), keyspace_(keyspace), peer_(peer), passes_seen_(passes_seen) {}

  void request(Reason reason) { reason_ = std::max(reason_, reason); }
  bool is_requested() const { return reason_ != Reason::none; }

  // Sends a status if one is due, or only acknowledgements. Returns false if there was nothing to send.
  bool send(Time now) {
    const bool may_be_due = is_requested() || acks_.has_early() || acks_.is_due(now.monotonic);
    return (may_be_due || link_.questions.must_answer()) && send_due(now);
  }
  // Asks what the peer has on disk, if a question waits. Call it after pushing, so that the answer covers all
  // that was pushed.
  bool send_question();

  // Takes the questions and answers in a status of the peer. Fails as `malformed` if it answers no question.
  Result<void> handle(const Status& status);
  void handle_digests() { awaits_answer_ = false; }
  // Makes sure that both sides know each other's version after ticks differed. `answers_come` means that
  // answers from the peer are still arriving.
  void handle_unequal_tick(bool answers_come);

  // ---- acknowledgements ----
  // Plans to acknowledge a change that the peer pushed.
  void acknowledge(std::uint32_t actor, Time now);
  void hurry_acknowledgement() { acks_.hurry(); }
  void renumber(const MetStranger& met) { acks_.renumber(met.stranger, met.actor); }
  // Returns when to call handle_due(). After that, send() acknowledges as soon as there is room.
  Millis due() const { return acks_.due().value_or(Agenda::never); }
  void handle_due(Time now) { acks_.handle_due(now.monotonic); }

  // ---- passes ----
  // Plans to acknowledge the pass that was just merged, once it is on disk.
  void acknowledge_pass() { pass_to_acknowledge_ = keyspace_.state.merged_passes(); }
  // Requests a status if passes have reached the disk. Returns whether one of them came from this peer.
  bool note_persisted_passes();

  // ---- at rest ----
  // Returns whether nothing is to be sent until something happens.
  bool is_idle() const;
  // Returns whether pack() would lose nothing.
  bool can_rest() const { return acks_.empty() && pass_to_acknowledge_ == 0; }
  std::uint64_t passes_seen() const { return passes_seen_; }
  // Appends which digest pair the peer was told.
  void pack(std::string& out) const;
  // Continues from pack(). `has_changed` says whether the disk here has changed since.
  void unpack(ByteReader& in, bool has_changed);
  // Requests a status, unless the last one still holds.
  void tell_if_changed() {
    if (told() != Told::this_pair) request(Reason::tell);
  }

 private:
  enum class Told : std::uint8_t { nothing, another_pair, this_pair };

  bool send_due(Time now);
  Told told() const;
  bool has_all_of(std::uint32_t actor) const;
  void put_digests(Status& status);
  void put_acknowledgements(Status& status, Time now);

  LinkContext& link_;
  LinkedKeyspace& keyspace_;
  const PeerKnowledge& peer_;

  Reason reason_ = Reason::none;
  bool awaits_answer_ = false;           // The last status asked, and the peer hasn't answered.
  std::optional<DigestPair> told_pair_;  // The last digest pair that we sent.
  PendingAcks acks_;
  std::uint64_t passes_seen_;              // How many passes on disk were noted.
  std::uint64_t pass_to_acknowledge_ = 0;  // The number of the last pass from this peer, until it is on disk.
};

}  // namespace syncline
