// The keys whose documents may differ from their rows.
//
// Internal to bridges/postgres/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "bridges/postgres/rows/scratch.h"
#include "bridges/postgres/rows/snapshot.h"

namespace syncline::postgres {

// Why a key must be read. Of two causes, the later one here counts.
enum class Cause {
  document,  // Its document has changed, and neither a record nor the stream is known to explain that.
  other,
  stream,  // The stream has named its row.
};

using MarkedKeys = absl::flat_hash_map<std::string, Cause>;

// PostgreSQL streams a commit before reads see it, for example while it waits for a standby. So a mark from
// the stream is *held* until a snapshot sees its transaction. Then it is *ready*. One round reads all ready
// marks, so a transaction shows whole. What memory can't hold waits in the scratch file's queue.
class Marks {
 public:
  static constexpr std::size_t keys_max = 65'536;  // For the ready marks, and for the held ones.
  static constexpr std::size_t bytes_max = std::size_t{8} << 20;

  // Beyond `queued_max` keys, a sweep replaces the queue.
  explicit Marks(Scratch& scratch, std::uint64_t queued_max = 4'000'000)
      : scratch_(scratch), queued_max_(queued_max) {}

  // Makes the marks ready that this snapshot sees. All reads from now on must use it, or a later one.
  void see_from(Snapshot snapshot);

  void add(const std::string& key, Cause cause = Cause::other);
  // Adds a key that the next round must read, however many it has.
  void insist(const std::string& key) { ready_[key] = Cause::other; }
  // Adds a key that the present round must not read.
  void defer(std::string_view key);
  void add_streamed(TransactionId transaction, std::string key);
  // Notes that the transaction has changed rows of the table whose keys are unknown.
  void add_streamed_table(TransactionId transaction, TableId table);
  // Notes that held marks of this table may have been made with its former primary key.
  void distrust_held(TableId table);

  // Returns the ready marks, and up to `queued` keys of the queue.
  MarkedKeys take(std::size_t queued);
  // Returns the tables that need a sweep.
  std::set<TableId> take_tables() { return std::exchange(ready_tables_, {}); }
  // Returns true once if marks were dropped, so that all tables need a sweep.
  bool take_overflow();

  // Returns whether take() would return a key.
  bool has_ready() const { return !ready_.empty() || (scratch_.queued() > 0 && queue_awaits_.empty()); }
  bool is_full() const { return ready_.size() >= keys_max || ready_bytes_ >= bytes_max; }
  bool has_held() const { return !held_.empty() || !held_tables_.empty() || !queue_awaits_.empty(); }
  // Returns whether a change that the snapshot sees may still be unread.
  bool is_behind() const { return !ready_.empty() || scratch_.queued() > 0 || has_overflowed_; }

 private:
  Scratch& scratch_;
  const std::uint64_t queued_max_;
  Snapshot snapshot_;
  MarkedKeys ready_;
  std::size_t ready_bytes_ = 0;
  std::set<TableId> ready_tables_;
  std::vector<std::pair<TransactionId, std::string>> held_;
  std::size_t held_bytes_ = 0;
  std::set<std::pair<TransactionId, TableId>> held_tables_;
  std::set<TransactionId> queue_awaits_;  // The queue has marks of these, which no snapshot has seen yet.
  bool has_overflowed_ = false;
};

}  // namespace syncline::postgres
