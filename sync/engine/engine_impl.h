// The inside of the engine. Internal to sync/engine/.
#pragma once

#include <deque>
#include <set>

#include "sync/replica/engine_parts.h"
#include "sync/transaction/transaction_scratch.h"

namespace syncline {

// Records that the store hasn't confirmed yet.
struct PendingRecords {
  struct InFlight {
    std::uint64_t sequence = 0;
    std::vector<KeyspaceState*> keyspaces;  // Sorted by name.
    std::vector<std::string> dropped;       // The names of keyspaces that it drops.
  };
  std::deque<InFlight> in_flight;
  std::vector<std::string> dropped;  // Dropped keyspaces that the next record must name.
  std::uint64_t sequence = 0;        // Of the newest record.
};

struct Engine::Impl : EngineParts {
  Impl(const EngineOptions& chosen, LeafSource* source);
  Result<void> restore(Head head);
  std::unique_ptr<OpenKeyspace> make_keyspace(std::string name);
  // Returns whether reads must show this object as it is on disk, although the indexes may know more.
  bool hides_newest(const KeyspaceState& keyspace, std::string_view object) const {
    return shows_persisted &&
           (scratch.open || keyspace.leaves().has_pending(object) || keyspace.is_showing_pass());
  }
  // Returns the sums of what reads show.
  KeptSums& shown_sums() { return shows_persisted ? work.indexes.persisted().sums() : work.indexes.sums(); }
  void report_lost(const KeyspaceState& keyspace) { reports.report_lost(*keyspaces.all()[keyspace.place]); }
  void fail_commit(const Error& error);

  // Returns whether write rules bind the open transaction: those of this replica, or of a caller.
  bool has_rules(const OpenKeyspace& keyspace) {
    return write_rules.check_for(keyspace) != nullptr || scratch.write_check != nullptr;
  }
  // Returns false if these rules forbid a row. The transaction then has the error.
  bool obeys_rules(const OpenKeyspace& keyspace, const Transaction& open, std::span<const RowView> rows);
  // Adds the edit record to the open transaction if its keyspace is judged.
  bool record_if_judged(const OpenKeyspace& keyspace, Transaction& open);

  LeafSource* source;
  struct Trial {
    OpenKeyspace* keyspace = nullptr;
    bool is_stored = false;  // A record of it is on disk.
  } trial;                   // See Engine::begin_trial().
  PendingRecords records;
  bool shows_persisted = false;  // See Engine::show_persisted().
  std::uint64_t restore_number = 0;
  TransactionScratch scratch;
  std::set<Dot> restored_writers;  // See Head::restored_writers.
};

inline auto& KeyspaceReading::impl() const {
  auto* const impl =
      static_cast<const Engine&>(*this).impl_.get();  // `*impl_` would add a check to each read.
  return *impl;
}

}  // namespace syncline
