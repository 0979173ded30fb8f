// Reads the leaves of a store, and quarantines those that are damaged.
//
// Each leaf has a checksum. Data that fails it is reported as `damaged`, never as absent. If the content of a
// damaged page is unknown, nothing may be called absent, and the store writes nothing more.
//
// Internal to store/. Call it under the replica's lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "store/access/fair_lock.h"
#include "store/file/leaves/former_leaves.h"
#include "store/file/leaves/known_gaps.h"
#include "store/file/leaves/leaf_cache.h"
#include "store/file/leaves/quarantine.h"
#include "store/file/sqlite_database.h"
#include "sync/record.h"

namespace syncline {

class StoredLeaves {
 public:
  explicit StoredLeaves(SqliteDatabase& database)
      : database_(database), cache_(database.options().leaf_cache_bytes) {}

  // A keyspace by its id in the store. Messages show its name.
  struct Keyspace {
    std::int64_t id = 0;
    std::string_view name;
  };
  // Like LeafSource::find() and scan().
  Result<std::optional<std::string_view>> find(const Keyspace& keyspace, std::string_view leaf);
  Result<void> scan(const Keyspace& keyspace, std::string_view from,
                    absl::FunctionRef<bool(std::string_view leaf, std::string_view value)> visit);

  // ---- writing ----
  // Writes the leaves of a record in the running transaction. Call note() once it is committed.
  Result<void> write(std::int64_t keyspace, const KeyspaceRecord& part);
  void note(std::int64_t keyspace, const KeyspaceRecord& part);
  // While `on`, write() hides its leaves: find() and scan() answer as before, until show_written().
  void hide_writes(bool on) { hides_writes_ = on; }
  // While writes are hidden, makes the leaf read as this value, whatever its row has. Empty means absent.
  void keep_former(std::int64_t keyspace, std::string_view leaf, std::string_view value);
  void show_written() {
    former_.clear();
    gaps_.clear();
  }
  bool has_hidden() const { return !former_.empty(); }
  // Makes pause() call FairLock::pause(), as each hidden write does. `lock` may be null.
  void pause_on(FairLock* lock) { lock_ = lock; }
  void pause() {
    if (lock_ != nullptr) lock_->pause();
  }
  // Adds new damage to the store's list of damaged leaves, in the running transaction.
  Result<void> save_quarantine();

  // ---- damage ----
  Quarantine& quarantine() { return quarantine_; }
  const Quarantine& quarantine() const { return quarantine_; }
  // Quarantines the leaves of damaged pages. Fails if a page has unknown content: then a missing leaf may not
  // be treated as absent, and nothing may be written.
  Result<void> check_pages();
  // Quarantines the leaf if it is damaged. Returns its value if it is whole, and otherwise nothing.
  Result<std::optional<std::string>> examine(const StoredPlace& place);

 private:
  enum class Found { absent, whole, damaged };

  Result<Found> look_up(std::int64_t keyspace, std::string_view leaf, std::string& value);
  std::shared_ptr<const KnownGaps::Gap> gap_at(std::int64_t keyspace, std::string_view key) const;
  Result<void> scan_rows(const Keyspace& keyspace, std::string_view from,
                         absl::FunctionRef<bool(std::string_view leaf, std::string_view value)> visit);
  Result<void> write_leaf(std::int64_t keyspace, std::string_view leaf, std::string_view value);
  Result<void> write_hidden(std::int64_t keyspace, std::string_view leaf, std::string_view value);
  Result<std::optional<std::string_view>> find_former(const Keyspace& keyspace, std::string_view leaf,
                                                      const FormerLeaves::Leaf& former) const;
  Result<void> judge(const CheckedFiles::Suspect& suspect);
  Result<Quarantine::Gap> gap_around(const StoredPlace& place);
  Result<void> add_damaged(StoredPlace place, std::optional<Quarantine::Gap> gap);

  SqliteDatabase& database_;
  LeafCache cache_;
  Quarantine quarantine_;
  FormerLeaves former_;
  KnownGaps gaps_;
  bool hides_writes_ = false;
  FairLock* lock_ = nullptr;
  std::string found_;  // The storage of the value that find() returned.
};

}  // namespace syncline
