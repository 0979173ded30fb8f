// A model of the sync rules in sync/session/README.md that is small enough to search all its states.
//
// It has three replicas and two leaves. Replicas write, push, and take passes. Passes are interrupted and
// resumed.
//
// The model shares no code with the library. Its states are sets of rows. Each rule can be switched off, to
// show that the search finds the error which the rule prevents.
#pragma once

#include <cstdint>

#include "tests/sync/state_search.h"

namespace syncline::model {

inline constexpr unsigned replicas = 3;
inline constexpr unsigned rows_per_actor = 4;
inline constexpr unsigned rows_max = replicas * rows_per_actor;

using Rows = std::uint16_t;  // A set of rows: bit actor * rows_per_actor + counter - 1.

// The rule that is switched off. Each comment says what happens without it.
enum class Broken {
  nothing,
  removed_counts_as_seen,  // A push's context covers the dots that it removes.
  no_causal_order,         // A change is applied before the changes that it depends on.
  dead_rows_stay_home,     // Passes leave out rows of dead dots, and no sender checks `logged`.
  no_closing_chunk,        // Leaves that changed after their chunk was read aren't read again.
  chunks_commit_alone,     // Each chunk is merged when it arrives, and the version covers its live dots.
  version_before_closing,  // An interrupted pass raises the version.
  losers_are_dropped,      // A merge keeps only one dot of a leaf.
  resumes_blindly,         // A resumed pass forgets when its leaves were read.
  sketch_is_believed,      // The version grows although the digests don't match after the named leaves were
                           // merged.
  touched_is_forgotten,    // Leaves that the receiver changed after making its sketch aren't merged.
  digests_are_of_later,    // Leaves that the sender changed after sending its digests aren't read again.
  kept_at_old_version,     // A leaf of an earlier attempt is merged against the version at which it was read.
  repair_removes,          // A repair merges as usual, although versions can't be trusted.
  lost_is_absent,          // A replica that lost a leaf sends passes as if the leaf had been removed.
  mends_from_anybody,      // A lost leaf is taken from a peer that lacks some of what the replica had.
  old_copy_mends,          // An old copy replaces a lost leaf although the leaf changed since.
};
inline constexpr Broken all_broken[] = {Broken::removed_counts_as_seen, Broken::no_causal_order,
                                        Broken::dead_rows_stay_home,    Broken::no_closing_chunk,
                                        Broken::chunks_commit_alone,    Broken::version_before_closing,
                                        Broken::losers_are_dropped,     Broken::resumes_blindly};
inline constexpr Broken all_broken_digests[] = {Broken::sketch_is_believed, Broken::touched_is_forgotten,
                                                Broken::digests_are_of_later};
inline constexpr Broken all_broken_losses[] = {Broken::repair_removes, Broken::lost_is_absent,
                                               Broken::mends_from_anybody, Broken::old_copy_mends};
const char* name(Broken broken);

struct Options {
  unsigned leaves = 2;  // 1 or 2.
  unsigned depth = 7;
  unsigned rows = 5;            // For all replicas together.
  bool stepwise_passes = true;  // Also tries passes chunk by chunk, which can be interrupted and resumed.
  bool log_cuts = true;         // Logs may be cut, so that full passes are needed.
  bool digest_passes = false;   // Sketches may name the leaves, too. A sketch may miss one.
  bool losses = false;  // One replica may lose a leaf. It knows which one, or only that one is missing.
  bool resumed_digests = false;  // A digest pass may continue what any pass has staged.
  unsigned active = replicas;    // How many replicas take steps. Fewer allow a deeper search.
  Broken broken = Broken::nothing;
};

// Visits every state within `depth` steps of the empty one, breadth first. So it finds a shortest violation.
// A state is bad if two replicas have equal versions but unequal live rows, or if a version covers a row
// whose effect is missing.
SearchOutcome search(const Options& options);

}  // namespace syncline::model
