// Knows what a keyspace must contain, from all rows that were ever made.
//
// The oracle never merges. A replica must have exactly the live dots of the rows in its version, except for
// those that rows in its version remove. So equal versions mean equal live dots, removed data never returns,
// and no version covers a dot whose effect is missing.
//
// A finding is a sentence that says what is wrong. An empty string means that all is well.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "crdt/version.h"
#include "sync/engine.h"
#include "tests/sim/mirror.h"

namespace syncline::sim {

using Finding = std::string;

// How a replica stopped before it started again.
enum class Comeback {
  in_order,  // Everything was written. It continues under its actors.
  undone,    // A commit failed. Like `crashed`, but after a clean restart its actors may write again.
  crashed,   // Rows that weren't on disk never left it, so they count as never made. Its actors never write
             // again.
  older,     // It got an older disk. Other replicas may have newer rows of it. Its actors never write again.
};

class Oracle {
 public:
  // What the oracle expects of one replica.
  struct View {
    Version version;
    DigestPair digests;
    std::vector<std::uint64_t> counters;   // For each actor, by the oracle's index.
    std::vector<std::vector<bool>> alive;  // For each actor and counter - 1.
    std::uint64_t expected = 0;            // The value that Mirror::hash() must have.
    Mirror mirror;
    Version mirrored;             // The engine's version when the mirror was last read.
    DigestPair mirrored_digests;  // The engine's digests at that time.
  };

  // Records the change that `replica` made under `self`, and checks it. The change led from `before.version`
  // to `after` and changed `leaves`. It must use the actor's next counters without gaps: one for each entry
  // of `pages` (see NotingTransaction), and then one for each other leaf.
  Finding add_change(std::uint32_t replica, const ActorId& self, const View& before, const Version& after,
                     const std::vector<std::string>& pages, const std::vector<LeafChange>& leaves);
  // Records a seed that a replica has applied. Returns false if it was recorded before. It belongs to no
  // replica, and must stay only while one has it. If `loose`, only notes its payloads.
  bool add_seed(const Seed& seed, bool loose);
  // Records a change when dots may be used twice. Only notes which payloads were written.
  void note_made(const ActorId& self, std::uint64_t before, std::uint64_t last,
                 const std::vector<LeafChange>& leaves);
  // Returns whether two different rows were made under the dot.
  bool was_reused(const Dot& dot) const;
  // Checks that every live payload was written by some replica.
  Finding check_made(const Engine& engine, const KeyspaceState& keyspace) const;
  // The replica went back to what its disk has. `others` are the views of all other replicas.
  Finding restart(std::uint32_t replica, const Version& disk, Comeback how,
                  const std::vector<const View*>& others);
  // Rows of closed actors that no version in `holders` includes are lost. They needn't come back.
  void reckon(const std::vector<Version>& holders);

  // Updates the view to the engine's version and compares both. Reads only leaves that may have changed. If
  // `thorough`, it reads all leaves and computes the digests again. If `loose`, dots may be used twice, so
  // live dots aren't compared.
  Finding check(View& view, const Engine& engine, const KeyspaceState& keyspace, bool thorough, bool loose);

  // Checks that a row in a message is unchanged.
  Finding check_row(const Dot& dot, std::string_view leaf, const std::vector<Dot>& removed, bool has_payload,
                    std::uint64_t stamp, std::string_view payload) const;
  Finding check_row_name(const Dot& dot, std::string_view leaf) const;

  // Returns the version that covers all rows which still exist somewhere.
  Version everything() const;
  std::size_t row_count() const { return rows_; }
  // Counts all recorded changes, and the bytes of their leaf keys and payloads.
  std::uint64_t changes_made() const { return changes_made_; }
  std::uint64_t bytes_made() const { return bytes_made_; }

 private:
  // Has one dot. Of the dots of a run, the last one removes what the run removes.
  struct Row {
    std::string leaf;
    std::vector<std::pair<std::uint32_t, std::uint64_t>> removed;  // (actor, counter)
    bool has_payload = false;
    std::uint64_t stamp = 0;
    std::string payload;
    std::uint64_t hash = 0;
    std::uint32_t change = 0;
  };
  struct Change {
    std::uint64_t first = 0;
    std::uint64_t last = 0;
    // What its actor's replica received since the previous change: (actor, counter).
    std::vector<std::pair<std::uint32_t, std::uint64_t>> past;
  };
  struct Actor {
    ActorId id;
    std::optional<std::uint32_t> replica;  // Empty for a seed.
    bool closed = false;                   // It is a seed, or its replica went back to its disk since.
    bool may_return = false;  // After a clean restart.
    std::uint64_t kept = 0;   // For a closed actor: how many of its rows still exist.
    std::vector<Row> rows;
    std::vector<Change> changes;
    std::vector<std::uint64_t> past;  // The actors' counters at its newest change.
  };

  const Row* find_row(const Dot& dot) const;
  Finding fill_page_rows(const Dot& first, const LeafChange& change, std::vector<Row>& rows) const;
  Finding rows_of(const ActorId& self, std::uint64_t first, const std::vector<std::string>& pages,
                  const std::vector<LeafChange>& leaves, std::vector<Row>& rows) const;
  Finding advance(View& view, const Version& to);
  Finding cover(View& view, std::size_t actor, std::uint64_t row) const;
  std::string describe_difference(const View& view, const Engine& engine,
                                  const KeyspaceState& keyspace) const;
  Finding check_digests(const std::vector<std::uint64_t>& counters, std::uint64_t content,
                        const DigestPair& digests);

  std::vector<Actor> actors_;
  std::unordered_map<ActorId, std::uint32_t> index_;
  std::size_t rows_ = 0;
  std::uint64_t changes_made_ = 0;
  std::uint64_t bytes_made_ = 0;
  // Hashes of payloads, see hash_live(). Used if dots may be used twice.
  absl::flat_hash_set<std::uint64_t> made_;
  absl::flat_hash_map<std::uint64_t, std::uint64_t> made_as_;  // For each dot, the first change that used it.
  absl::flat_hash_set<std::uint64_t> reused_;
  // Digests must depend only on version and content, and differ for different ones.
  absl::flat_hash_map<std::uint64_t, Digest> digest_of_content_;
  absl::flat_hash_map<std::uint64_t, Digest> digest_of_version_;
  absl::flat_hash_map<std::uint64_t, std::uint64_t> content_of_digest_;
  absl::flat_hash_map<std::uint64_t, std::uint64_t> version_of_digest_;
};

}  // namespace syncline::sim
