// Tracks how far a keyspace is on disk: whether anything is new since the last record, which records the
// store hasn't confirmed yet, and the version and digests of the last confirmed one. Peers may see only those
// (I4).
//
// Internal to sync/.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sync/record.h"
#include "sync/state/leaf_digests.h"
#include "sync/state/leaf_store.h"
#include "sync/state/local_version.h"
#include "sync/state/recent_log.h"
#include "sync/state/recent_pairs.h"

namespace syncline {

class KeyspaceRecords {
 public:
  // Everything but the leaves and the log's entries, at the moment of a record.
  struct Snapshot {
    LocalVersion version;
    DigestPair digests;
    std::uint64_t log_end = 0;
    std::uint64_t passes = 0;
    std::uint32_t actor_count = 0;
    std::vector<std::uint32_t> frontier;
    std::size_t leaf_count = 0;
    std::uint64_t repairs = 0;
  };
  // A record that the store hasn't confirmed yet.
  struct InFlight {
    std::uint64_t sequence = 0;
    Snapshot snapshot;
    LeafStore::Written leaves;
    std::size_t events = 0;  // How many events for watchers belong to it.
    LeafDigests::RangeDeltas range_deltas;
    bool took_back = false;  // Own changes moved to a fresh actor by it.
    std::vector<std::pair<std::uint32_t, std::uint64_t>> log_cut = {};
  };

  // ---- what the next record contains ----
  // Notes that something is new. Returns false if that was so already.
  bool note_unrecorded() { return !std::exchange(unrecorded_, true); }
  bool has_unrecorded() const { return unrecorded_; }
  bool has_in_flight() const { return !in_flight_.empty(); }
  // Deletes a log entry, named by its actor and first counter.
  void cut_log(const std::pair<std::uint32_t, std::uint64_t>& entry) { log_cut_.push_back(entry); }
  // Appends to the stored chunks of an unfinished pass.
  void stage(std::string bytes) { staged_.push_back(std::move(bytes)); }
  // Deletes all stored chunks first.
  void clear_staged() {
    staged_.clear();
    staged_cleared_ = true;
  }

  // ---- records ----
  // Returns the state in the newest record, and in the newest one that is on disk.
  const Snapshot& recorded() const { return recorded_; }
  const Snapshot& persisted() const { return persisted_; }
  // Adds the log cuts and the staged chunks to a record, which is then on its way.
  void begin(KeyspaceRecord& record, InFlight flight);
  // Notes that a record is on disk. Returns it, without its snapshot. Returns nothing if it has nothing of
  // this keyspace.
  std::optional<InFlight> handle_persisted(std::uint64_t sequence);
  // Notes that the newest entries of the log, from number `from` on, were taken out of it (see
  // KeyspaceState::drop_from_log()). They come back if the record without them fails.
  void take_back_log(std::uint64_t from, std::deque<OwnedLogEntry> entries);
  // Goes back to what is on disk, and so does the log. The next record repeats the log cuts of the records
  // that failed, and deletes staged chunks.
  void undo(RecentLog& log);
  // Continues with what was read from the store.
  void restore(Snapshot snapshot) {
    recorded_ = persisted_ = std::move(snapshot);
    unrecorded_ = false;
  }

  // ---- recent digest pairs that were on disk ----
  void remember_pair(const DigestPair& pair) { pairs_.add(pair); }
  std::optional<DigestPair> find_pair(const Digest& context) const { return pairs_.find(context); }
  // Forgets the pairs, because they belong to other states with equal versions.
  void forget_pairs() { pairs_ = {}; }

 private:
  struct TakenBack {
    std::uint64_t from = 0;  // The number of the first entry.
    std::deque<OwnedLogEntry> entries;
    std::uint64_t stored = 0;  // How many of them earlier records contained.
    bool recorded = false;     // A record without them was made.
  };

  bool unrecorded_ = false;
  std::vector<std::pair<std::uint32_t, std::uint64_t>> log_cut_;
  std::vector<std::string> staged_;
  bool staged_cleared_ = false;
  Snapshot recorded_;
  Snapshot persisted_;
  std::vector<InFlight> in_flight_;
  std::unique_ptr<TakenBack> taken_back_;  // Set until the record without these entries is on disk.
  RecentPairs pairs_;
};

}  // namespace syncline
