// Reads and writes the leaves of a store, and hides those of a commit until it is on disk.
//
// Each row has a checksum. Data that fails it is reported as `damaged`, never as absent (leaf_damage.h).
//
// Internal to store/. Call it under the replica's lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "store/disk/file/leaves/block_writer.h"
#include "store/disk/file/leaves/former_leaves.h"
#include "store/disk/file/leaves/leaf_cache.h"
#include "store/disk/file/leaves/leaf_damage.h"
#include "store/disk/file/leaves/scanned_ranges.h"
#include "store/disk/file/sqlite_database.h"
#include "store/system/fair_lock.h"
#include "sync/record.h"

namespace syncline {

class StoredLeaves {
 public:
  using Visit = absl::FunctionRef<bool(std::string_view leaf, std::string_view value)>;

  explicit StoredLeaves(SqliteDatabase& database)
      : database_(database),
        cache_(database.options().leaf_cache_bytes),
        scanned_(database.options().leaf_cache_bytes) {}

  // A keyspace by its id in the store. Messages show its name.
  struct Keyspace {
    std::int64_t id = 0;
    std::string_view name;
  };
  // Like LeafSource::find(), scan() and step_back().
  Result<std::optional<std::string_view>> find(const Keyspace& keyspace, std::string_view leaf);
  Result<void> scan(const Keyspace& keyspace, std::string_view from, Visit visit);
  std::string step_back(std::int64_t keyspace, std::string_view end, std::size_t count);
  // Like LeafCache::find(), but returns nothing unless find() would give the same answer.
  std::optional<std::string_view> find_cached(std::int64_t keyspace, std::string_view leaf) const {
    const auto kept = cache_.find(keyspace, leaf);
    return kept && kept->empty() && !damage_.is_none() ? std::nullopt : kept;
  }
  // Returns true if the cache has answered the last 32 reads. A true answer starts the count again.
  bool take_run_of_hits() {
    constexpr std::size_t hits_min = 32;
    return hits_ >= hits_min && std::exchange(hits_, 0) > 0;
  }
  // Frees the cache. Ends the validity of what find() returned.
  void trim_memory();
  // Makes the next scan ask the database for each row.
  void forget_searches();
  // Like forget_searches(), and empties the cache. Call it when rows have changed other than by write().
  void forget_rows();

  // ---- writing ----
  // Writes the leaves of a record in the running transaction. Call note() once it is committed.
  Result<void> write(std::int64_t keyspace, const KeyspaceRecord& part);
  void note(std::int64_t keyspace, const KeyspaceRecord& part);
  // Returns the number of the newest block at the last write(), or 0.
  std::int64_t last_block() const { return block_writer_.last_number(); }
  // While `on`, write() hides its leaves: find() and scan() answer as before, until show_written().
  void hide_writes(bool on) { hides_writes_ = on; }
  // While writes are hidden, makes the leaf read as this value, whatever its row has. Empty means absent.
  void keep_former(std::int64_t keyspace, std::string_view leaf, std::string_view value);
  void show_written();
  bool has_hidden() const { return !former_.empty(); }
  // Makes pause() call FairLock::step(), as each hidden write does. `lock` may be null.
  void pause_on(FairLock* lock) { lock_ = lock; }
  void pause() {
    if (lock_ != nullptr) lock_->step();
  }

  // ---- damage ----
  LeafDamage& damage() { return damage_; }
  Quarantine& quarantine() { return damage_.quarantine(); }
  const Quarantine& quarantine() const { return damage_.quarantine(); }
  Result<void> check_pages() { return damage_.check_pages(); }

 private:
  Result<RowState> look_up(std::int64_t keyspace, std::string_view leaf, std::string& value);
  Result<RowState> look_up_bundled(std::int64_t keyspace, std::string_view leaf);
  Result<std::optional<std::string_view>> find_former(const Keyspace& keyspace, std::string_view leaf,
                                                      const FormerLeaves::Leaf& former) const;
  Result<void> scan_shown(const Keyspace& keyspace, std::string_view from, Visit visit);
  Result<void> scan_rows(const Keyspace& keyspace, std::string_view from, Visit visit);
  Result<bool> visit_row(const Keyspace& keyspace, const LeafRow& row, std::string_view from, Visit visit);
  enum class Visited { all, enough, malformed };
  Visited visit_block(std::int64_t keyspace, std::string_view from, Visit visit);
  Result<void> check_reported(const Keyspace& keyspace, std::string_view leaf) const;
  Result<std::size_t> write_where_read(std::int64_t keyspace, BundleWriter::Edits edits);
  Result<std::size_t> write_some(std::int64_t keyspace, BundleWriter::Edits edits);
  Result<void> write_unbundled(std::int64_t keyspace, std::string_view leaf, std::string_view value);

  // ---- what earlier searches have found ----
  void cache_if_popular();
  bool is_in_last_bundle(std::int64_t keyspace, std::string_view key) const;
  bool is_in_last_block(std::int64_t keyspace, std::string_view key) const;
  void note_block(const LeafRow& stub, std::shared_ptr<const Block> block);
  Bundle& reuse_bundle();

  SqliteDatabase& database_;
  LeafDamage damage_{database_};
  BundleWriter writer_{database_, damage_};
  BlockWriter block_writer_{database_, damage_, writer_};
  LeafCache cache_;
  std::size_t hits_ = 0;  // Since the last read that the cache couldn't answer.
  FormerLeaves former_;
  ScannedRanges scanned_;
  // How often find() has lately read each bundle.
  absl::flat_hash_map<std::int64_t, std::uint64_t> bundle_reads_;
  // The bundle that was read last, and its keyspace, or 0. A scan shares it while it calls its visitor.
  std::shared_ptr<Bundle> bundle_;
  std::int64_t bundle_keyspace_ = 0;
  std::int64_t bundle_number_ = 0;  // Negative for a record of a block.
  // The block that was read last, or null.
  std::shared_ptr<const Block> block_;
  std::int64_t block_keyspace_ = 0;
  std::int64_t block_number_ = 0;
  bool hides_writes_ = false;
  FairLock* lock_ = nullptr;
  std::string found_;  // The storage of the value that find() returned.
};

}  // namespace syncline
