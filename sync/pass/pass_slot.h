// The place of the one pass that a keyspace takes in at a time.
//
// A link borrows the slot and gets a ticket. The ticket expires if the pass makes no progress, and the link
// is silent or has drained. Then another link may take the slot, even if the transport of the first one hangs
// and never calls its session.
//
// Internal to sync/.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "sync/pass/staged_pass.h"

namespace syncline {

// A link, as the slots of all keyspaces see it. It must outlive its tickets.
class PassBorrower {
 public:
  using Millis = std::chrono::milliseconds;
  // A pass that was taken from this link.
  struct Expired {
    std::uint32_t keyspace = 0;  // The link's number for it.
    PassKind kind = PassKind::catch_up;
    Millis at{};
  };

  // `timeout` is how long a pass may make no progress.
  explicit PassBorrower(Millis timeout) : timeout_(timeout) {}

  // Extends all tickets of the link. While late chunks come, a pass may only be waiting behind those of other
  // keyspaces, and asking again would make that queue longer.
  void note_late_chunk(Millis now) { late_chunk_ = now; }
  // Notes that all has arrived that the peer sent in answer to our messages up to this time; see StallProbe.
  void note_drained(Millis until) { drained_ = until; }
  bool has_drained(Millis until) const { return drained_ >= until; }

  Millis timeout() const { return timeout_; }
  // Returns when the last bytes have arrived.
  Millis heard() const { return heard_; }
  // Returns from when the timeout counts for a pass that last made progress at this time.
  Millis waits_since(Millis progress) const { return std::max(progress, late_chunk_); }
  // Returns when the ticket of such a pass expires. Until the link has drained, each byte extends it.
  Millis expiry_after(Millis progress) const {
    const Millis since = waits_since(progress);
    return (has_drained(since) ? since : std::max(since, heard_)) + timeout_;
  }

  // Note what has arrived: some bytes, the end of a message, and a chunk of the keyspace with this number.
  void note_bytes(std::size_t bytes, Millis now) {
    unfinished_bytes_ += bytes;
    heard_ = now;
  }
  void note_message() { unfinished_bytes_ = 0; }
  void note_chunk(std::uint32_t keyspace) { last_chunks_ = {last_chunks_[1], keyspace}; }
  // Returns how much of the keyspace's next chunk has arrived. Only a whole message names its keyspace, so
  // this is 0 while several passes take turns.
  std::uint64_t arriving_bytes(std::uint32_t keyspace) const {
    return last_chunks_ == std::array{keyspace, keyspace} ? unfinished_bytes_ : 0;
  }

  void note_expired(const Expired& pass) { expired_.push_back(pass); }
  bool has_expired() const { return !expired_.empty(); }
  // Returns the passes that were taken from this link since the last call.
  std::vector<Expired> take_expired() { return std::exchange(expired_, {}); }

 private:
  Millis timeout_;
  Millis late_chunk_ = Millis::min();
  Millis drained_ = Millis::min();
  Millis heard_ = Millis::min();
  std::uint64_t unfinished_bytes_ = 0;
  std::array<std::uint32_t, 2> last_chunks_{};  // The keyspaces of the last two chunks.
  std::vector<Expired> expired_;
};

// free -> lent -> free. Besides, the slot keeps one parked pass, which was interrupted and may continue.
class PassSlot {
 public:
  using Millis = std::chrono::milliseconds;
  enum class Ticket : std::uint32_t { none };
  // What becomes of the chunks of a pass that ends early.
  enum class Chunks : std::uint8_t { drop, keep };

  bool is_free() const { return loan_ == nullptr; }
  bool is_lent_to(Ticket ticket) const { return !is_free() && ticket == last_ticket_; }
  // Lends the slot, which must be free, for this pass. `keyspace` is the borrower's number for the keyspace.
  [[nodiscard]] Ticket lend(std::unique_ptr<StagedPass> pass, PassBorrower& borrower, std::uint32_t keyspace,
                            Millis now);

  // ---- for the holder of the ticket, while is_lent_to() ----
  StagedPass& pass(Ticket ticket) const { return *loan_of(ticket).pass; }
  // Notes that the pass made progress.
  void renew(Ticket ticket, Millis now) { progress_ = loan_of(ticket).progress = now; }
  Millis renewed_at(Ticket ticket) const { return loan_of(ticket).progress; }
  Millis expires_at(Ticket ticket) const;
  // Frees the slot, and returns the pass to be merged.
  std::unique_ptr<StagedPass> take(Ticket ticket);

  // ---- for the keyspace ----
  // Frees the slot. With `keep`, parks the pass if it can continue later. Returns whether it dropped chunks,
  // which the store must then drop, too.
  bool vacate(Chunks chunks);
  // Like vacate() with `keep`, but only if the ticket has expired. Tells the borrower.
  bool expire(Millis now);
  // Returns what a digest pass must remember of leaves that change, or null if there is no such pass.
  PassBasis* basis() const { return is_free() ? nullptr : loan_->pass->basis.get(); }
  // Returns the merge that must hear of leaves that change, or null if no pass is merged in slices. That of
  // the parked pass counts, too.
  SlicedMerge* merge() const {
    if (!is_free() && loan_->pass->merge != nullptr) return loan_->pass->merge.get();
    return parked_ == nullptr ? nullptr : parked_->merge.get();
  }
  // Returns null while the slot is free.
  const StagedPass* current() const { return is_free() ? nullptr : loan_->pass.get(); }
  // Returns how much of the next chunk has arrived, as far as that is known.
  std::uint64_t arriving_bytes() const {
    return is_free() ? 0 : loan_->borrower->arriving_bytes(loan_->keyspace);
  }
  // Returns when any pass last made progress here.
  Millis last_progress() const { return progress_; }

  // ---- the parked pass ----
  // Returns null if there is none.
  const StagedPass* parked() const { return parked_.get(); }
  void park(std::unique_ptr<StagedPass> pass) { parked_ = std::move(pass); }
  // Returns the parked pass if this node may continue it, and null otherwise.
  std::unique_ptr<StagedPass> take_parked(const std::array<std::uint8_t, 16>& peer);
  void drop_parked() { parked_.reset(); }

 private:
  struct Loan {
    std::unique_ptr<StagedPass> pass;
    PassBorrower* borrower = nullptr;
    std::uint32_t keyspace = 0;
    Millis progress{};  // Monotonic time of the last chunk, or of the Want.
  };

  Loan& loan_of(Ticket ticket) const;

  std::unique_ptr<Loan> loan_;  // Null while the slot is free, as in nearly all keyspaces.
  std::unique_ptr<StagedPass> parked_;
  Millis progress_{};
  Ticket last_ticket_ = Ticket::none;
};

}  // namespace syncline
