// Tracks in which state a store is, and proves that this run is the only continuation of the last one.
//
// HeadSum identifies the state, and Continuation keeps the proof. Without side files, nothing is ever proven.
//
// Internal to store/.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "store/disk/file/continuation.h"
#include "store/disk/file/head_sum.h"
#include "store/disk/file/vote_witness.h"

namespace syncline {

class ProvenState {
 public:
  // `start` identifies the machine and its last start; see Continuation. Without it, only a store with
  // durable commits keeps a note. Otherwise a power failure could roll back the data and the note together.
  void use(std::unique_ptr<SideFiles> files, std::optional<std::uint64_t> start, bool is_durable) {
    constexpr std::uint64_t unknown_start = 0x6e6f'2062'6f6f'7421;
    knows_start_ = start.has_value();
    proof_.emplace(std::move(files), start || !is_durable ? start : unknown_start);
  }

  void use(std::unique_ptr<VoteWitness> witness) { witness_ = std::move(witness); }

  // Sets the hash of a keyspace's head, or removes it, in the running transaction; see HeadSum::set().
  void set_head(std::int64_t keyspace, std::optional<std::uint64_t> hash) { heads_.set(keyspace, hash); }

  // ---- when a store is opened, and all heads are known ----
  // Takes the heads as the store's state. Returns whether the store is the only continuation of its last run.
  bool load() {
    heads_.commit();
    is_proven_by_files_ = proof_ && proof_->is_proven(heads_.value());
    return is_proven_by_files_ && knows_start_;
  }
  // Returns whether the last run has left these very files; see Continuation::has_same_files(). A store that
  // keeps no note can't tell, and passes. Call it before load().
  bool has_same_files() { return proof_ && proof_->has_same_files(heads_.next()); }
  // Returns whether the last run has confirmed a commit that the store lacks. Call it after load().
  bool is_set_back() { return knows_start_ && proof_->proves_other_than(heads_.value()); }
  // Like is_set_back(), also after a restart of the machine, but only for commits after `time`.
  bool lacks_commit_after(std::chrono::milliseconds time) const {
    return proof_ && proof_->names_later_state(heads_.value(), time);
  }
  // Like the result of load(), but an image of the whole disk may pass, too.
  bool is_proven_by_files() const { return is_proven_by_files_; }
  // Returns whether the witness shows that the store has all its votes. Call it after load().
  bool is_witnessed() const {
    const auto noted = proof_ && witness_ ? proof_->noted_state(heads_.value()) : std::nullopt;
    // A process can be killed between its commit and the rename. That commit hadn't left it.
    return noted && (witness_->shows(heads_.value()) || witness_->shows(*noted));
  }
  // Returns whether the note names the store's state. Call it after load().
  bool is_noted() const { return proof_ && proof_->noted_state(heads_.value()); }
  // See VoteWitness::has_other_time(). Call it after load().
  bool has_other_time(std::chrono::nanoseconds modified) const {
    return witness_ && witness_->has_other_time(heads_.value(), modified);
  }
  // Begins to keep a witness. Call it before the first vote of a run.
  Result<void> begin_witness() { return witness_ ? witness_->begin(heads_.value()) : Result<void>(); }
  // Call it when the database's own file has all commits on disk.
  Result<void> close() { return witness_ ? witness_->close(heads_.value()) : Result<void>(); }
  // Begins to keep the proof for this run.
  Result<void> begin() { return proof_ ? proof_->begin(heads_.value()) : Result<void>(); }
  // Withdraws the proof for the rest of this run.
  Result<void> give_up() {
    const Result<void> removed = witness_ ? witness_->give_up() : Result<void>();
    const Result<void> withdrawn = proof_ ? proof_->give_up() : Result<void>();
    return removed ? withdrawn : removed;
  }

  // ---- for each transaction ----
  // Call it before the commit. On error, undo() it.
  Result<void> announce() { return proof_ ? proof_->announce(heads_.next()) : Result<void>(); }
  // Call it after the commit. On error, nothing of the transaction may leave the process.
  Result<void> confirm() {
    heads_.commit();
    if (witness_)
      if (auto renamed = witness_->confirm(heads_.value()); !renamed) return renamed;
    return proof_ ? proof_->confirm(heads_.value()) : Result<void>();
  }
  void undo() { heads_.undo(); }

 private:
  HeadSum heads_;
  std::optional<Continuation> proof_;
  std::unique_ptr<VoteWitness> witness_;
  bool knows_start_ = false;
  bool is_proven_by_files_ = false;
};

}  // namespace syncline
