// What this replica knows of the peer's data in one keyspace: its version vector, its digests, and what we
// sent it.
//
// A replica has a pair of digests. `context` is a hash of its version vector, and `state` a hash of its
// leaves. The first finds missing deltas. The second finds damage, because equal vectors must mean equal
// states.
//
// Internal to sync/.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "crdt/bytes.h"
#include "sync/gossip/linked_keyspace.h"

namespace syncline {

// Stands for a digest pair that the keyspace had earlier. No keyspace has this one.
inline constexpr DigestPair former_pair{{~std::uint64_t{0}, 0}, {~std::uint64_t{0}, 0}};

class PeerKnowledge {
 public:
  // How much of the peer's version is known. partial -> complete, by a status, a Want, a pass or equal
  // digests.
  enum class State : std::uint8_t { partial, complete };
  enum class Comparison : std::uint8_t {
    unknown,       // We never had the peer's version, or lost leaves explain a difference.
    equal_before,  // The peer has what we had earlier.
    equal,         // The peer has what is on disk here.
    diverged,      // The versions are equal, but the states differ.
  };

  explicit PeerKnowledge(const LinkedKeyspace& keyspace) : keyspace_(keyspace) {}

  // ---- what the peer has on disk ----
  bool has_version() const { return state_ == State::complete; }
  const LinkVersion& version() const { return version_; }
  // Returns version() with the ids of the actors.
  Version version_with_ids() const;
  // Returns whether version() includes this one. O(entries of `other`).
  bool has(const Version& other) const;
  void complete() { state_ = State::complete; }
  // Notes that the peer has this version.
  void learn(const LinkVersion& peer_has);
  // Notes that the peer pushed a change. So it has this one on disk, and all of the actor's earlier ones.
  void learn_pushed(const IndexedDot& last);
  // Notes that the peer has some change under this dot, though perhaps not ours.
  void learn_doubtful(const IndexedDot& dot) { version_.raise(dot.actor, dot.counter); }
  void renumber(const MetStranger& met);

  // ---- what it has on disk, plus what we sent since ----
  const LocalVersion& sent() const { return sent_; }
  void note_sent(const IndexedDot& last) { sent_.raise(last.actor, last.counter); }
  void note_sent(const LocalVersion& version) { sent_.merge(version); }
  // Forgets what we sent and the peer hasn't acknowledged, so that it is sent again.
  void forget_unacknowledged();

  // ---- digests ----
  // Returns the pair that belongs to exactly version(), if it is known.
  const std::optional<DigestPair>& digests() const { return digests_; }
  void learn_digests(const DigestPair& digests) { digests_ = last_digests_ = digests; }
  void forget_digests() { digests_.reset(); }
  // Compares digests(), which must be known, with our pair for the same version. Reports the result as an
  // event.
  Comparison compare();
  // Returns whether the peer's copy is damaged, or was unlike ours when both last had the same version.
  bool differs() const;
  // Returns whether a merge at the peer has skipped lost leaves. Its version then promises more than it has.
  bool has_skipped() const { return last_digests_.state == LeafDigests::unknown; }
  // Notes that the peer has exactly what is on disk here.
  void assume_equal();
  // Returns whether both sides were ever equal on this link.
  bool was_equal() const { return equal_.has_value(); }
  // Returns whether both sides were equal, and neither is known to have changed since.
  bool is_equal() const {
    return equal_ == keyspace_.state.persisted_digests() &&
           version_.is_within(keyspace_.state.persisted_version());
  }

  // ---- at rest ----
  // Appends the version that both sides have. Returns false if we sent more, or if it has many actors.
  bool pack(std::string& out) const;
  // Continues from pack(). `has_changed` says whether the disk here has changed since.
  void unpack(ByteReader& in, bool has_changed);

 private:
  const LinkedKeyspace& keyspace_;
  State state_ = State::partial;
  LinkVersion version_;
  LocalVersion sent_;
  std::optional<DigestPair> digests_;
  DigestPair last_digests_ = former_pair;  // Stays when the peer's version grows.
  bool has_diverged_ = false;              // At the last comparison with a result.
  std::optional<DigestPair> equal_;        // The last pair that was equal on both sides.
};

}  // namespace syncline
