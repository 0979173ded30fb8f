// Stores a replica in one SQLite file. Each record is one transaction.
//
// Leaves, log entries and heads have their own checksums, and so have pages. Data that fails its checksum is
// reported as `damaged`, never as absent. A damaged leaf is quarantined until it is written again; everything
// else stays usable. If the content of a damaged page is unknown, the store rebuilds its file. If it can't,
// it still reads undamaged records but writes nothing more. store/disk/file/format.md describes every table.
//
// Internal to store/. Call it under the replica's lock, except for sync().
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "store/disk/file/damage/copy_check.h"
#include "store/disk/file/disk_reserve.h"
#include "store/disk/file/former_holders.h"
#include "store/disk/file/leaves/stored_leaves.h"
#include "store/disk/file/origin_check.h"
#include "store/disk/file/page_scrub.h"
#include "store/disk/file/proven_state.h"
#include "store/disk/file/row_numbers.h"
#include "store/disk/file/sqlite_database.h"
#include "store/disk/file/sqlite_load.h"
#include "store/disk/file/sqlite_staging.h"
#include "store/disk/file/upkeep.h"
#include "store/disk/file/vote_seal.h"
#include "store/file_health.h"
#include "store/record_store.h"
#include "store/system/folder_changes.h"
#include "store/system/owned_name.h"

namespace syncline {

class Draft;

class SqliteStore final : public RecordStore {
 public:
  // Opens the file, and creates it if it doesn't exist. Fails with `storage` (if another process uses the
  // file, the message names it), `unsupported` if a newer version wrote the file, `damaged`, or `disk_full`.
  static Result<std::unique_ptr<SqliteStore>> open(SqliteStoreOptions options);

  Result<Head> load() override;
  Result<std::vector<KeyspaceLog>> load_logs() override;
  // Like load_logs(), but returns only the next entries, which have about `bytes`. After the last ones, and
  // after an error, is_loading_logs() is false, and the next call begins again.
  Result<std::vector<KeyspaceLog>> load_log_slice(std::size_t bytes);
  bool is_loading_logs() const { return log_scan_.has_value(); }
  Result<void> commit(const Record& record) override;
  bool ready() override;
  Result<void> close() override;
  // Turns a copy into a separate store that was never opened: removes its id, its seal, and the actors under
  // which it wrote.
  Result<void> forget_identity();
  // Returns whether this store voted under `id` before it lost its proof.
  Result<bool> was_voter(const ActorId& id);
  const FormerHolders& former_holders() const { return holders_; }
  // Call it if none of those has rights. Ignores a failure, because the next opening can try again.
  void forget_former_holders();
  Result<std::optional<std::string_view>> find(std::string_view keyspace, std::string_view leaf) override;
  Result<void> scan(std::string_view keyspace, std::string_view from,
                    absl::FunctionRef<bool(std::string_view leaf, std::string_view value)> visit) override;
  std::string step_back(std::string_view keyspace, std::string_view end, std::size_t count) override;
  PassStaging* staging() override { return &staging_; }
  // Like these two of StoredLeaves. While nothing but sync() runs, several threads may call find_cached().
  std::optional<std::string_view> find_cached(std::string_view keyspace, std::string_view leaf) const;
  bool take_run_of_hits() { return leaves_.take_run_of_hits(); }

  // Fails with `storage` and stops the store if its database or its log was removed, replaced or overwritten.
  // Each transaction begins with this check, but a burst of commits shares the part for overwritten files.
  Result<void> check_files();
  // Returns whether reads may mix this store's pages with those of a copy.
  bool is_overwritten() { return !check_files() && files_ == Files::overwritten; }
  // Frees the caches of leaves and of pages.
  void trim_memory() {
    leaves_.trim_memory();
    database_->trim_memory();
  }

  // ---- commit() in three steps, so that the caller can release its lock for the slow one ----
  // Writes a record, and fails like commit(). Until finish(), find() and scan() don't show it, and no other
  // record may be written. Only a keyspace that it drops is empty at once, so that it can be opened again.
  Result<void> write(const Record& record);
  // Returns whether sync() will wait for the disk.
  bool must_sync() const { return database_->files().deferred().has_work(); }
  // Waits until the last record or merge is on disk. Any thread may call it, while another one uses the
  // store.
  Result<void> sync();
  // Ends the commit with the result of sync(). On error, the store stops, and the record stays hidden.
  Result<void> finish(const Record& record, Result<void> synced);
  // Fails if the store has stopped. Upkeep, a purge or a conversion may stop it outside of any commit.
  Result<void> check_running() const {
    return state_ == State::stopped ? tl::unexpected(failure_) : Result<void>();
  }
  // Returns whether the database has leaves of a commit that failed.
  bool hides_commit() const { return state_ == State::stopped && leaves_.has_hidden(); }
  // Begins to merge the write-ahead log into the file, if that is due. Returns whether it did. Then call
  // sync(), and pass its result to finish_merge().
  bool begin_merge();
  void finish_merge(const Result<void>& synced);
  // Lets the readers of `lock` in while a long write reads and writes leaves. `lock` may be null.
  void pause_on(FairLock* lock) { leaves_.pause_on(lock); }

  // ---- damage (damage/store_damage.cc) ----
  // Returns the leaves that can't be read, sorted.
  std::vector<QuarantinedLeaf> quarantined() const;
  // Returns the leaves that were quarantined since the last call. Stores them, too, if the disk allows it.
  std::vector<QuarantinedLeaf> take_quarantined();
  bool has_unreported() const { return leaves_.quarantine().has_unreported(); }
  // Returns the range that is lost with one of these leaves, or null if it is lost alone.
  const LeafRange* range_of(const QuarantinedLeaf& leaf) const;
  // Checks the next pages of the file and the leaves on them. Continues where the last call stopped, even
  // after a restart. Returns false at the end of the file. Fails with `storage`. Damage isn't an error;
  // health() reports it.
  Result<bool> scrub(std::size_t pages);
  void scrub_from_start() { scrub_.continue_after(0); }
  // Reads the tables again without which the store can't be opened, and makes the next scans read the file,
  // too. Damage shows in counts(). O(keyspaces + actors).
  Result<void> reread_structure();
  FileHealth health() const;
  FileHealth counts() const;  // Like health(), but without the number of pages and the lists. O(1).

  enum class Passes { in_use, unused };
  bool needs_rebuild() const {
    return database_->files().damaged_pages() > 0 && !has_tried_rebuild_ && state_ != State::stopped;
  }
  // If pages with unknown content were found, writes the file anew from all other pages. Returns whether it
  // did. While passes are in use, it doesn't if the lost leaves are many or can't be named. After a failed
  // load(), open the store again.
  bool rebuild(Passes passes = Passes::in_use);
  void count_rebuild() { ++rebuilds_; }  // For one that came before this opening.
  // Copies all that can be read into an empty draft. Returns what is quarantined there. Fails like salvage().
  Result<std::vector<QuarantinedLeaf>> salvage_into(const Draft& draft);
  // The keyspaces whose leaves don't match their digests. The store only keeps this list.
  const std::set<std::string>& unsound() const { return unsound_; }
  void set_unsound(const std::string& keyspace, bool is_unsound);
  // Makes load() check files that may have been copied while they were written (damage/mixed_store.cc).
  void check_copies(CopyCheckOptions options) { copy_check_ = std::move(options); }
  // The unsound keyspaces that failed that check. set_unsound() takes them off this list.
  const std::set<std::string>& mixed() const { return mixed_; }
  // Ends FileHealth::has_lost_commits.
  Result<void> give_up_lost_commits();

  // Rewrites the file, and empties the write-ahead log, so that no deleted row remains (compacting.h).
  Result<void> compact();
  // Returns whether keep_up() has work (upkeep.h).
  bool needs_upkeep() const {
    return upkeep_.task() != Upkeep::Task::none && state_ == State::writing &&
           database_->files().damaged_pages() == 0;
  }
  // Does a slice of that work. After `disk_full`, a later call may work. After other errors, the store stops.
  Result<void> keep_up();
  const Upkeep& upkeep() const { return upkeep_; }
  bool take_need_to_delay_upkeep() { return upkeep_.take_need_to_wait(); }

  // ---- packing documents into blocks (converting.cc) ----
  // Fails with `aborted` during another conversion.
  Result<void> begin_conversion();
  // Converts a slice, and returns whether more remain. The file is whole after each, and commits may come
  // between them. An error ends the conversion.
  Result<bool> convert_slice();

  // ---- on a full disk (making_room.cc) ----
  // Says whether the next records remove data, whatever they look like. They may then use the reserve.
  void expect_removal(bool is_expected) { expects_removal_ = is_expected; }
  // Returns true once if data was erased on a full disk. The recent logs still have that data.
  bool take_need_for_log_room();
  // Deletes the rows that drops on a full disk have left.
  Result<void> sweep_dropped();

  // ---- for copies of the file ----
  SqliteDatabase& database() { return *database_; }
  // Fails if a damaged page was read that has unknown content.
  Result<void> check_pages() { return leaves_.check_pages(); }

 private:
  // writing <-> full: the disk has no room. ready() finds out whether it has room again.
  // stopped: the disk failed, or a file is gone. Nothing is written until the store is opened again.
  enum class State { writing, full, stopped };

  explicit SqliteStore(std::unique_ptr<SqliteDatabase> database);

  // owned -> gone, or overwritten. The names beside the database may then belong to another store.
  enum class Files { owned, gone, overwritten };

  enum class Sync { now, later };
  enum class Owed { nothing, commit, merge };  // What sync() has to finish.

  // none -> met: a record found no room. met -> erasing: a record erased data. take_need_for_log_room() ends
  // it.
  enum class Shortage { none, met, erasing };

  // Of commits in the write-ahead log: none -> found -> saved -> none.
  enum class Loss { none, found, saved };

  Result<void> load_damage();
  Result<void> check_if_copied();
  Result<void> rebuild_mixed(const CopyCheckLog& log);
  Result<void> check_not_barred(std::string_view keyspace) const;
  bool finds_lost_commits(bool was_opened);
  Result<void> save_loss();
  Result<void> empty_log();
  Result<void> scrub_log();
  void forget_cached_pages();

  Result<void> write_within_room(const Record& record);
  Result<void> put_with_reserve(const Record& record, absl::FunctionRef<Result<void>()> attempt);
  Result<void> cut_logs_ahead(const Record& record);
  bool make_room();
  void return_reserve();
  Result<void> retry_with_reserve(absl::FunctionRef<Result<void>()> work);
  Result<void> look_for_room();
  Result<void> delete_in_slices(std::string_view table, std::string_view key, std::string_view condition);
  Result<void> sweep_passes();

  Result<void> save_id();
  Result<void> await_disk();
  Result<void> write_transaction(absl::FunctionRef<Result<void>()> write);
  Result<void> transact_later(absl::FunctionRef<Result<void>()> write);
  Result<void> put_record(const Record& record, Sync sync);
  bool is_merge_due() const;
  Result<void> transact(absl::FunctionRef<Result<void>()> write);
  void note(const Record& record);
  void note_drop(const KeyspaceRecord& part);
  void merge_log_if_due();
  Result<void> begin_seal();
  void stop(const Error& error);
  Result<void> check_names();
  Result<void> check_files_for_commit();
  void lose_files(Files how, std::string detail);
  Result<void> load_head(Head& head);
  Result<void> take_up_writers(Head& head, std::vector<WrittenHead> written, bool was_opened);
  Result<void> find_origin(bool was_opened, bool has_votes);
  Result<void> save_origin(bool loses_votes);
  Result<void> finish_opening();
  Result<void> doubt_everything(Head& head);
  Result<bool> has_id();
  Result<void> forget_writers(const std::vector<WrittenHead>& written);
  Result<void> forget_log(const std::vector<std::int64_t>& numbers);
  Result<void> scrub_page();
  Result<void> write_upkeep_slice();
  Result<bool> write_conversion_slice();
  Result<void> raise_format();
  std::vector<QuarantinedLeaf> describe(const std::vector<StoredPlace>& places) const;

  ProvenState
      proven_;  // Outlives the connection, so that the side files name this process while it has the lock.
  std::unique_ptr<SqliteDatabase> database_;
  RowNumbers numbers_;
  std::optional<LogScan> log_scan_;
  StoredLeaves leaves_;
  SqliteStaging staging_{*database_, numbers_, leaves_};
  PageScrub scrub_;
  Upkeep upkeep_{*database_, leaves_.damage()};
  std::optional<Repacking> conversion_;
  VoteSealer seal_;
  DiskReserve reserve_{*database_};
  std::shared_ptr<const os::Folder> folder_;  // Null unless the files are real ones.
  os::FolderChanges folder_changes_;
  os::OwnedName database_name_;
  os::OwnedName log_name_;
  Files files_ = Files::owned;
  Loss loss_ = Loss::none;
  std::set<std::string> unsound_, mixed_;
  std::optional<CopyCheckOptions> copy_check_;
  std::uint64_t rebuilds_ = 0;
  bool has_tried_rebuild_ = false;
  Shortage shortage_ = Shortage::none;
  bool expects_removal_ = false;
  std::optional<std::uint64_t> unsaved_id_;  // The id of a new store, until the disk has room for it.
  bool is_from_backup_ = false;
  OriginFacts origin_facts_;
  StoreOrigin origin_;
  std::vector<WrittenHead> unforgotten_;  // Heads whose writers must leave the file before the next record.
  FormerHolders holders_{*database_};
  State state_ = State::writing;
  Error failure_{Errc::storage, {}};  // Why the store stopped.
  std::int64_t tries_ = 0;            // How often ready() has tried to write to a full disk.
  bool has_voted_ = false;            // The last record had a vote.

  std::mutex syncing_;  // Guards the next two fields, and `proven_` while sync() is owed.
  Owed owed_ = Owed::nothing;
  Result<void> synced_;  // The result of the last sync.
};

}  // namespace syncline
