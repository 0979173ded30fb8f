// What a replica reports about itself and its peers: notices, metrics and lags. Its behaviour never depends
// on a metric.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "../crdt/version.h"
#include "../wire/values.h"

namespace syncline {

// A problem or an event that the operator should know about. `detail` is for people.
struct Notice {
  enum class Kind {
    divergence_detected,  // Equal versions have unequal states, so data was damaged. A repair begins.
    repair_kept,          // A repair kept dots that one side lacked.
    dot_reused,           // Two different changes or leaves have the same dot.
    amnesia,              // Another store used our actor. We use a fresh one, and move unsent changes to it.
    clock_drift,          // A timestamp is over `drift_max` ahead. The change applies; our clock ignores it.
    store_copied,         // A peer runs a copy of this store. Both continue under different actors.
    commit_failed,        // The store failed. Everything since the last commit was undone.
    early_dropped,        // A change that can't be applied yet was dropped. A later pass brings it.
    leaf_lost,            // A stored leaf can't be read. It waits for a peer's copy.
    leaf_mended,          // Lost leaves are whole again. The next record writes them.
    access_changed,       // Hubs let this replica do more or less than before; see Keyspace::access().
    delivery_lost,   // Too many changes waited for a hub that refused them. The oldest can't be sent now.
    name_limited,    // Peers of one name began too many actors or keyspaces (EngineOptions::begun_by_name).
    change_refused,  // A hub doesn't accept a change that no hub has. It waits here, with all later ones.
    founded_twice,   // A peer follows another order of an agreed keyspace; see Replica::rejoin().
    evicted,         // The keyspace was deleted or the user was removed, so this replica dropped its copy.
    started_over,    // The user may only read now, or a copy moved the waiting work. It was set aside.
    work_moved,      // Allowed changes have passed a forbidden one. The others were set aside.
    work_arrived,    // Changes that were set aside have come back from a hub.
    work_returned,   // The rules were corrected, so the device has restored an item that they had set aside.
    change_forbidden,  // On a hub: the rules forbid a change of a device. `detail` names the device and the
                       // rule.
  };
  Kind kind;
  std::string keyspace;
  std::string detail;
};

// Changes on this replica's disk that the peer isn't known to have.
struct PeerLag {
  // If the recent log no longer has a change, each of its leaves counts as one.
  std::uint64_t changes = 0;
  // When the oldest of these changes was made, by its writer's clock. Empty if the log no longer has it.
  std::optional<std::chrono::milliseconds> since;
};

// What this replica knows about a peer's copy of one keyspace.
struct PeerCopy {
  bool equal = false;                 // Equal at the last comparison, and unchanged here since.
  std::optional<Version> version;     // What the peer has on disk. Empty before the first comparison.
  std::optional<DigestPair> digests;  // Those of `version`. Empty if the peer hasn't sent them.
};

// Counts since the start, except for `changes_waiting`.
struct EngineMetrics {
  std::uint64_t changes_local = 0;
  std::uint64_t changes_remote = 0;     // Changes from peers that were applied.
  std::uint64_t changes_duplicate = 0;  // Changes that arrived although they were known.
  std::uint64_t changes_waiting = 0;    // Changes that wait for earlier ones now.
  std::uint64_t early_dropped = 0;
  std::uint64_t passes_merged = 0;
  std::uint64_t digest_passes = 0;  // Merged passes that found differences by digests.
  std::uint64_t digest_misses = 0;  // Digest passes that missed a difference and were repeated.
  std::uint64_t leaves_scrubbed = 0;
  std::uint64_t divergence_detected = 0;
  std::uint64_t repair_kept = 0;
  std::uint64_t dots_reused = 0;
  std::uint64_t changes_moved = 0;  // Unsent changes that moved to a fresh actor.
  std::uint64_t clock_drift = 0;
  std::uint64_t commits_failed = 0;
  std::uint64_t leaves_lost = 0;
  std::uint64_t leaves_mended = 0;
  std::uint64_t offers_declined = 0;    // Keyspaces that hold() covers but that had no room.
  std::uint64_t keyspaces_delayed = 0;  // Keyspaces that weren't created, because of `begun_by_name`.
  std::uint64_t actors_delayed = 0;     // Changes that weren't accepted yet for this reason. Each try counts.
  std::uint64_t log_cut = 0;            // Log entries dropped to keep the size limit.
  std::uint64_t log_cut_stable = 0;     // Log entries dropped because all members have them.
  std::uint64_t acknowledgements = 0;   // How often we learned something new about what members have.
  std::uint64_t changes_forbidden = 0;  // How often write rules stopped a peer's work. Each link counts.
  std::uint64_t updates_forbidden = 0;  // Commits here that write rules refused.
};

// Counts of one link.
struct SessionMetrics {
  std::uint64_t frames_in = 0, frames_out = 0;
  std::uint64_t bytes_in = 0, bytes_out = 0;      // Sizes of frames with their headers.
  std::uint64_t changes_in = 0, changes_out = 0;  // Changes in pushes.
  std::uint64_t passes_in = 0, passes_out = 0;    // Completed passes.
  std::uint64_t full_passes_in = 0;               // Completed passes that brought all leaves.
  std::uint64_t digest_passes_in = 0;             // Completed passes that sent only leaves found by hashes.
  std::uint64_t leaves_in = 0, leaves_out = 0;    // Leaves in passes.
  std::uint64_t ticks_equal = 0, ticks_unequal = 0;  // Ticks from the peer, by result.
  std::uint64_t asks_in = 0, asks_out = 0;           // Requests for a change that only the receiver can make.
  std::uint64_t asks_dropped = 0;  // The peer's requests that were dropped, mostly because too many came.
  std::uint64_t strangers_in = 0;  // Actors that the peer named and this replica didn't know.
  // How often the session looked for something to send in a keyspace. Idle keyspaces aren't looked at.
  std::uint64_t keyspaces_looked_at = 0;

  // Adds each counter of another session.
  constexpr SessionMetrics& operator+=(const SessionMetrics& more) {
    frames_in += more.frames_in;
    frames_out += more.frames_out;
    bytes_in += more.bytes_in;
    bytes_out += more.bytes_out;
    changes_in += more.changes_in;
    changes_out += more.changes_out;
    passes_in += more.passes_in;
    passes_out += more.passes_out;
    full_passes_in += more.full_passes_in;
    digest_passes_in += more.digest_passes_in;
    leaves_in += more.leaves_in;
    leaves_out += more.leaves_out;
    ticks_equal += more.ticks_equal;
    ticks_unequal += more.ticks_unequal;
    asks_in += more.asks_in;
    asks_out += more.asks_out;
    asks_dropped += more.asks_dropped;
    strangers_in += more.strangers_in;
    keyspaces_looked_at += more.keyspaces_looked_at;
    return *this;
  }
};

}  // namespace syncline
