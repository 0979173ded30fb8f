#include "store/disk/file/sqlite_store.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "crdt/hlc.h"
#include "store/disk/file/damage/first_page.h"
#include "store/disk/file/foreign_merge.h"
#include "store/disk/file/record_sums.h"
#include "store/disk/file/restore_mark.h"
#include "store/disk/file/side_files.h"
#include "store/disk/file/sqlite_load.h"
#include "store/system/machine.h"
#include "sync/engine.h"
#include "sync/names/names.h"
#include "sync/rules/rules_file.h"

namespace syncline {
namespace {

// Returns whether this is the list of members, and the store has written to it, as each member does. A member
// keeps a seal like a voter, so that it still counts for fresh reads after a restart of its machine.
template <class Part>
bool is_own_list(const Part& keyspace) {
  return keyspace.self && keyspace.name == members_keyspace;
}

// Stores Head::restored_writers, and removes those that have written on or were dropped. The rows are named
// like the repairs of no keyspace, because release 0.6 takes an unknown name for damage.
Result<void> note_restored_writers(SqliteDatabase& database) {
  return database.connection().execute(R"sql(
      DELETE FROM meta WHERE name GLOB 'repairs 0 *'
        AND name NOT IN (SELECT 'repairs 0 ' || counter || ' ' || hex(id) FROM actors);
      INSERT OR REPLACE INTO meta SELECT 'repairs 0 ' || counter || ' ' || hex(actors.id), actors.id
        FROM keyspaces, actors WHERE keyspace = keyspaces.id AND number = writer)sql");
}

bool may_have_damaged_first_page(const Result<std::unique_ptr<SqliteDatabase>>& opened) {
  if (!opened) return opened.error().code == Errc::damaged;
  std::string page;
  return (*opened)->files().has_met_damage() && (*opened)->read_page(1, page) == false;
}

}  // namespace

// ---- opening and closing ----

SqliteStore::SqliteStore(std::unique_ptr<SqliteDatabase> database)
    : database_(std::move(database)), leaves_(*database_), scrub_(*database_, leaves_.damage()) {}

Result<std::unique_ptr<SqliteStore>> SqliteStore::open(SqliteStoreOptions options) {
  if (options.path == ":memory:") options.side_files = false;
  const auto found = SealedFiles::of(options.path);  // SQLite changes the files when it opens them.
  const auto start = options.start || !options.knows_start ? options.start : machine_start();
  auto witness = options.side_files && start ? std::make_unique<VoteWitness>(options.path, *start) : nullptr;
  const OriginFacts origin_facts = options.side_files ? OriginFacts::of(options.path, start) : OriginFacts();
  auto database = SqliteDatabase::open(options);
  // A migration changes a few pages. load() takes the reserve again.
  if (!database && database.error().code == Errc::disk_full && os::exists(options.path + "-reserve")) {
    os::remove_file(options.path + "-reserve");
    database = SqliteDatabase::open(options);
  }
  bool is_rebuilt = false;
  if (may_have_damaged_first_page(database)) {
    if (database) database->reset();
    is_rebuilt = replace_first_page(options.path, options.vfs);
    database = SqliteDatabase::open(options);
  }
  if (!database) return tl::unexpected(database.error());
  std::unique_ptr<SqliteStore> store(new SqliteStore(std::move(*database)));
  if (is_rebuilt) store->count_rebuild();
  if (!options.side_files) return store;
  store->origin_facts_ = origin_facts;
  store->origin_facts_.is_declared = RestoreMark(options.path).exists();
  if (options.vfs.empty()) {
    const std::string path = store->database_->path();
    store->folder_ = std::make_shared<os::Folder>(os::Folder::around(path));
    store->database_name_ = {store->folder_, os::name_in_folder(path)};
    store->log_name_ = {store->folder_, os::name_in_folder(path) + "-wal"};
    store->database_->files().overwrites().begin();
  }
  for (const char* const end :
       {"-compact", "-compact-journal"})  // Purges of earlier versions may leave these.
    os::remove_file(store->database_->path() + end);
  auto side_files = SideFilesOnDisk::open(options.path);
  if (!side_files) return tl::unexpected(side_files.error());
  if (*side_files) store->proven_.use(std::move(*side_files), start, !options.relaxed);
  store->proven_.use(std::move(witness));
  store->seal_.use(found, start);
  return store;
}

Result<void> SqliteStore::close() {
  if (state_ == State::stopped || !check_files()) return tl::unexpected(failure_);
  if (auto idle = await_disk(); !idle) return idle;
  if (auto saved = save_loss(); !saved) return saved;
  if (auto ended = database_->end_reading(); !ended) return ended;
  if (auto done = database_->sync_commits(true); !done) return done;
  if (scrub_.pages_checked() > 0)
    if (auto done = (*database_)[Sql::put_meta].bind(SqlText{"scrubbed"}, scrub_.last()).run(); !done)
      return done;
  if (auto done = seal_.close(*database_); !done) return done;
  if (auto done = mark_closed(database_->connection()); !done && done.error().code != Errc::disk_full)
    return done;
  const auto merged = database_->merge_log(SQLITE_CHECKPOINT_TRUNCATE);
  // A relaxed store never keeps its vote when the machine restarts.
  return merged && !database_->options().relaxed ? proven_.close() : merged;
}

// ---- loading ----

Result<Head> SqliteStore::load() {
  Head head;
  auto loaded = database_->read_once([&] { return load_head(head); });
  if (!loaded) return tl::unexpected(loaded.error());
  return head;
}

Result<void> SqliteStore::load_head(Head& head) {
  const auto was_opened = has_id();
  if (!was_opened) return tl::unexpected(was_opened.error());
  const auto scrubbed = load_facts(*database_, head);
  if (!scrubbed) return tl::unexpected(scrubbed.error());
  if (!*was_opened) unsaved_id_ = head.store_id;
  if (auto saved = save_id(); !saved && saved.error().code != Errc::disk_full) return saved;
  scrub_.continue_after(*scrubbed);
  if (auto done = load_damage(); !done) return done;
  const auto written = load_keyspaces(*database_, numbers_, proven_, head);
  if (!written) return tl::unexpected(written.error());
  is_from_backup_ = !*was_opened && (head.cluster || !head.keyspaces.empty());
  if (auto done = *was_opened ? check_if_copied() : Result<void>(); !done) return done;
  if (auto done = take_up_writers(head, *written, *was_opened); !done) return done;
  if (loss_ != Loss::found) database_->release_log();
  if (database_->options().side_files && database_->options().vfs.empty()) reserve_.open();
  if (auto swept = retry_with_reserve([this] { return sweep_dropped(); });
      !swept && swept.error().code != Errc::disk_full)
    return swept;
  if (auto done = load_contents(*database_, numbers_, leaves_.quarantine(), head); !done) return done;
  if (auto done = upkeep_.plan(); !done) return done;
  if (auto done = leaves_.check_pages(); !done) return done;
  // A lost page of leaves stops all writes, but the store must open, so that the other leaves can be read.
  static_cast<void>(leaves_.damage().bound_ranges());
  // Another SQLite would stop at the damage. If this fails, the next opening mends the log again.
  if (database_->files().log().found() == LogGuard::Found::mended) static_cast<void>(empty_log());
  // A store on a full disk must open, too. Its first record tries again.
  if (database_->format() != store_format) static_cast<void>(finish_opening());
  return {};
}

// If the store is the only continuation of its last run, it writes under the ids in the heads again.
// Otherwise, it forgets them for good: the next run could only prove that it continues this one, which didn't
// use these ids. For the ids of voters, a seal or a witness that holds is enough.
// For those of a device on a system without a boot id, its files are enough.
Result<void> SqliteStore::take_up_writers(Head& head, std::vector<WrittenHead> written, bool was_opened) {
  const auto sealed = seal_.load(*database_);
  if (!sealed) return tl::unexpected(sealed.error());
  if (auto loaded = holders_.load(); !loaded) return loaded;
  const auto is_voter = [](const WrittenHead& each) { return each.has_votes; };
  const bool needs_seal =
      seal_.is_used() || holders_.has_rights() || std::any_of(written.begin(), written.end(), is_voter) ||
      std::any_of(head.keyspaces.begin(), head.keyspaces.end(), is_own_list<KeyspaceHead>);
  head.notices_copies = true;
  origin_facts_.seal_holds = *sealed;
  if (auto found = find_origin(was_opened, needs_seal); !found) return found;
  // A copy of files in use may be consistent, and still lack commits from before it began: those of a log
  // that was merged after the database was read. Only its note shows that. A mixture has its own report.
  if (origin_.verdict == StoreOrigin::Verdict::copy && mixed_.empty() &&
      proven_.lacks_commit_after(Hlc::to_wall(head.hlc))) {
    origin_facts_.has_lost_commits = true;
    origin_ = judge_origin(origin_facts_);
  }
  const bool is_proven = origin_.evidence == StoreOrigin::Evidence::note;
  const bool has_lost = origin_facts_.has_lost_commits;
  if (has_lost) loss_ = Loss::found;
  if (auto saved = save_loss(); !saved && saved.error().code != Errc::disk_full) return saved;
  if (!is_proven) {
    const bool keeps_votes = origin_.verdict == StoreOrigin::Verdict::same;
    const auto saved = save_origin(std::any_of(written.begin(), written.end(), is_voter));
    if (!saved && saved.error().code != Errc::disk_full) return saved;
    if (!keeps_votes)
      if (auto done = doubt_everything(head); !done) return done;
    std::set<std::int64_t> kept;
    for (KeyspaceHead& keyspace : head.keyspaces) {
      const bool is_of_device = may_have_rules(keyspace.name) && is_written_as_device(keyspace);
      if (has_votes(keyspace.name) ? keeps_votes
                                   : is_of_device && !origin_.may_be_old() && proven_.is_proven_by_files()) {
        kept.insert(numbers_.find(keyspace.name)->id);
      } else {
        if (keeps_votes && keyspace.self) holders_.note_continued(numbers_.find(keyspace.name)->id);
        keyspace.self.reset();
      }
    }
    std::erase_if(written, [&kept](const WrittenHead& each) { return kept.contains(each.id); });
    const auto forgotten = forget_writers(written);
    // A full disk must not keep a store from being opened.
    if (!forgotten && forgotten.error().code != Errc::disk_full) return forgotten;
    if (!forgotten && keeps_votes) {  // The next run needs a proof, or the votes would be lost then.
      unforgotten_ = std::move(written);
      return {};
    }
    if (!forgotten) {  // The ids stay in the file, so this run proves nothing.
      seal_.give_up();
      if (auto done = proven_.give_up(); !done) return done;
    } else if (origin_facts_.is_declared) {
      if (auto removed = RestoreMark(database_->options().path).remove(); !removed) return removed;
    }
  }
  if (auto begun = proven_.begin(); !begun || !needs_seal) return begun;
  const auto done = begin_seal();
  return !done && done.error().code == Errc::disk_full ? Result<void>()
                                                       : done;  // The first vote tries again.
}

Result<void> SqliteStore::find_origin(bool was_opened, bool has_votes) {
  OriginFacts& facts = origin_facts_;
  facts.note_holds = proven_.load();
  facts.has_lost_commits = finds_lost_commits(was_opened);
  facts.is_new = !was_opened;
  facts.is_backup = is_from_backup_;
  facts.has_votes = has_votes;
  facts.is_noted = proven_.is_noted();
  facts.witness_holds = has_votes && proven_.is_witnessed();
  facts.seal = seal_.old();
  if (rebuilds_ > 0) facts.database.reset();  // This opening has written it.
  facts.witness_has_other_time = facts.database && proven_.has_other_time(facts.database->modified);
  origin_ = judge_origin(facts);
  auto row = database_->connection().prepare("SELECT 1 FROM meta WHERE name = 'moved'");
  const auto is_moved = row ? row->step() : tl::unexpected(row.error());
  if (!is_moved) return tl::unexpected(is_moved.error());
  origin_.lost_votes_unchanged = *is_moved;
  return {};
}

// Later runs continue this one, and must still know whether a lost vote is a sign of old files.
Result<void> SqliteStore::save_origin(bool loses_votes) {
  const bool is_moved =
      !origin_.may_be_old() &&
      (origin_.lost_votes_unchanged || (loses_votes && origin_.verdict == StoreOrigin::Verdict::unproven));
  if (std::exchange(origin_.lost_votes_unchanged, is_moved) == is_moved) return {};
  return transact([&] {
    return database_->connection().execute(is_moved ? "INSERT OR REPLACE INTO meta VALUES ('moved', 1)"
                                                    : "DELETE FROM meta WHERE name = 'moved'");
  });
}

Result<void> SqliteStore::save_id() {
  if (!unsaved_id_) return {};
  auto done = leaves_.check_pages();  // A damaged page may hide the id that the store has.
  if (done) done = database_->begin_writing();
  if (done) done = (*database_)[Sql::put_meta].bind(SqlText{"store"}, signed_of(*unsaved_id_)).run();
  if (done) done = database_->commit();
  done ? unsaved_id_.reset() : database_->roll_back();
  return done;
}

// Does what a full disk kept load() from doing. Call it before the first record.
Result<void> SqliteStore::finish_opening() {
  if (auto saved = save_id(); !saved) return saved;
  if (auto saved = save_loss(); !saved) return saved;
  if (auto raised = raise_format(); !raised) return raised;
  if (unforgotten_.empty()) return {};
  if (auto forgotten = forget_writers(unforgotten_); !forgotten) return forgotten;
  unforgotten_.clear();
  const auto begun = proven_.begin();
  return begun ? begin_seal() : begun;
}

// The doubts must be on disk before this run can be proven, or the next one would take an old copy for
// current. So must the number of a restore. It is random, because one backup may be restored twice. Its
// row has the name of the repairs of no keyspace, because release 0.6 takes an unknown name for damage.
Result<void> SqliteStore::doubt_everything(Head& head) {
  const bool has_past = !origin_facts_.is_new || origin_facts_.has_lost_commits || !head.keyspaces.empty();
  const std::string doubts = has_past ? Doubts::about_everything().to_bytes() : head.doubts;
  const bool is_restore = origin_.may_be_old();
  if (std::exchange(head.doubts, doubts) == doubts && !is_restore) return {};
  if (is_restore) {
    std::uint32_t step = 0;
    if (auto drawn = os::draw_random(&step, sizeof step); !drawn) return drawn;
    head.restore_number += std::uint64_t{step} + 1;
  }
  const auto save = [&] {
    Statement& put = (*database_)[Sql::put_meta];
    auto done = has_past ? put.bind(SqlText{"doubts"}, std::string_view(doubts)).run() : Result<void>();
    return done && is_restore ? put.bind(SqlText{"repairs 0"}, signed_of(head.restore_number)).run() : done;
  };
  if (transact(save)) return {};
  seal_.give_up();
  return proven_.give_up();
}

Result<bool> SqliteStore::has_id() {
  auto row = database_->connection().prepare("SELECT 1 FROM meta WHERE name = 'store'");
  if (!row) return tl::unexpected(row.error());
  return row->step();
}

Result<void> SqliteStore::begin_seal() {
  if (seal_.has_begun()) return {};
  auto checked = leaves_.check_pages();
  if (checked) checked = proven_.begin_witness();
  return checked ? seal_.begin(*database_) : checked;
}

Result<bool> SqliteStore::was_voter(const ActorId& id) {
  auto row = database_->connection().prepare("SELECT 1 FROM meta WHERE name = 'voter ' || hex(?)");
  if (!row) return tl::unexpected(row.error());
  return row->bind(id.view()).step();
}

void SqliteStore::forget_former_holders() {
  if (state_ == State::stopped || !unforgotten_.empty() || !await_disk()) return;
  static_cast<void>(transact([this] { return holders_.forget(); }));
}

Result<void> SqliteStore::forget_writers(const std::vector<WrittenHead>& written) {
  if (written.empty()) return {};
  auto forget =
      database_->connection().prepare("UPDATE keyspaces SET writer = NULL, checksum = ? WHERE id = ?");
  if (!forget) return tl::unexpected(forget.error());
  auto keep_voter = database_->connection().prepare(
      "INSERT OR IGNORE INTO meta SELECT 'voter ' || hex(actors.id), 1 FROM keyspaces, actors "
      "WHERE keyspaces.id = ? AND keyspace = keyspaces.id AND number = writer");
  if (!keep_voter) return tl::unexpected(keep_voter.error());
  return transact([&]() -> Result<void> {
    if (origin_.may_be_old() || origin_facts_.is_new)  // A store that is new and has writers is a backup.
      if (auto noted = note_restored_writers(*database_); !noted) return noted;
    for (const auto& [id, hash, votes] : written) {
      if (auto kept = votes ? keep_voter->bind(id).run() : holders_.keep_writer_of(id); !kept) return kept;
      if (auto forgotten = forget->bind(shortened(hash), id).run(); !forgotten) return forgotten;
      proven_.set_head(id, hash);
    }
    return {};
  });
}

Result<void> SqliteStore::forget_identity() {
  Head heads;  // Without a proof, the store forgets the ids under which it wrote.
  const auto written = load_keyspaces(*database_, numbers_, proven_, heads);
  if (!written) return tl::unexpected(written.error());
  if (auto done = take_up_writers(heads, *written, false); !done) return done;
  // Stores of earlier versions have a seal.
  auto done = transact([&] {
    return database_->connection().execute(
        "DELETE FROM meta WHERE name IN ('store', 'seal', 'lost', 'moved') OR name GLOB 'voter *'");
  });
  return done ? database_->merge_log(SQLITE_CHECKPOINT_TRUNCATE) : done;
}

Result<std::vector<KeyspaceLog>> SqliteStore::load_logs() {
  log_scan_.reset();
  return load_log_slice(SIZE_MAX);
}

Result<std::vector<KeyspaceLog>> SqliteStore::load_log_slice(std::size_t bytes) {
  LogScan scan = log_scan_ ? *std::exchange(log_scan_, std::nullopt) : LogScan(numbers_);
  LogScan::Slice slice;
  Result<void> done;
  do {
    done = database_->read_once([&] {
      return scan.read(*database_, bytes).map([&](LogScan::Slice&& read) { slice = std::move(read); });
    });
    if (done) done = leaves_.check_pages();
  } while (!done && rebuild());
  if (done) done = forget_log(slice.bad);
  if (!done) return tl::unexpected(done.error());
  const bool has_more = slice.next.has_value();
  std::vector<KeyspaceLog> logs = scan.take(std::move(slice), numbers_);
  if (has_more) log_scan_ = std::move(scan);
  return logs;
}

Result<void> SqliteStore::forget_log(const std::vector<std::int64_t>& numbers) {
  if (numbers.empty() || state_ == State::stopped) return {};
  auto done = transact([&]() -> Result<void> {
    for (const auto number : numbers)
      if (auto cut = (*database_)[Sql::cut_log].bind(number).run(); !cut) return cut;
    return {};
  });
  if (!done && done.error().code == Errc::disk_full) return {};  // The next opening tries again.
  return done;
}

// ---- writing ----

// Waits for a sync or a merge that another thread runs. If the disk was too full for a merge, the next write
// tries again.
Result<void> SqliteStore::await_disk() {
  const Result<void> synced = sync();
  return synced || synced.error().code == Errc::disk_full ? Result<void>() : synced;
}

Result<void> SqliteStore::transact(absl::FunctionRef<Result<void>()> write) {
  Result<void> done = check_files();
  if (done) done = await_disk();
  if (done) done = write_transaction(write);
  return done ? proven_.confirm() : done;
}

// Like transact(), but leaves the sync and the proof to sync().
Result<void> SqliteStore::transact_later(absl::FunctionRef<Result<void>()> write) {
  DeferredIo& deferred = database_->files().deferred();
  deferred.begin(DeferredIo::Mode::commit);
  leaves_.hide_writes(true);
  Result<void> done = write_transaction(write);
  leaves_.hide_writes(false);
  deferred.end(done.has_value());
  if (!done) leaves_.show_written();
  const std::lock_guard lock(syncing_);
  if (done) owed_ = Owed::commit;
  return done;
}

Result<void> SqliteStore::write_transaction(absl::FunctionRef<Result<void>()> write) {
  Result<void> done = database_->begin_writing();
  if (done) done = write();
  if (done) done = leaves_.check_pages();
  if (done) done = leaves_.damage().save();
  if (done) done = seal_.renew(*database_);
  if (done) done = proven_.announce();
  if (done) done = database_->commit();
  if (!done) {
    proven_.undo();
    seal_.undo();
    database_->roll_back();
    static_cast<void>(leaves_.damage().bound_ranges());  // After an error, check_pages() fails.
    return done;
  }
  leaves_.quarantine().note_saved();
  return {};
}

Result<void> SqliteStore::commit(const Record& record) {
  Result<void> done = put_record(record, Sync::now);
  if (!done) return done;
  note(record);
  return_reserve();
  merge_log_if_due();
  return done;
}

Result<void> SqliteStore::write(const Record& record) {
  Result<void> done = put_record(record, Sync::later);
  // Only a failed sync can undo the record now, and that stops the store.
  for (const KeyspaceRecord& part : record.keyspaces)
    if (done && part.dropped) note_drop(part);
  return done;
}

Result<void> SqliteStore::sync() {
  const std::lock_guard lock(syncing_);
  const Owed owed = std::exchange(owed_, Owed::nothing);
  if (owed != Owed::nothing) synced_ = database_->finish_deferred();
  if (owed == Owed::commit && synced_) synced_ = proven_.confirm();
  return synced_;
}

Result<void> SqliteStore::finish(const Record& record, Result<void> synced) {
  if (!synced) {
    synced.error().code = Errc::storage;  // SQLite can't take the commit back, even if the disk is only full.
    stop(synced.error());
    return synced;
  }
  note(record);
  if (!record.keyspaces.empty()) leaves_.show_written();
  return_reserve();
  return synced;
}

Result<void> SqliteStore::put_record(const Record& record, Sync sync) {
  if (state_ == State::stopped || !check_files_for_commit()) return tl::unexpected(failure_);
  const bool brings_rights = holders_.brings_first_rights(record);
  const auto write = [&] {
    const Result<void> noted = brings_rights ? holders_.write_rights() : Result<void>();
    return noted ? write_within_room(record) : noted;
  };
  const bool votes =
      std::any_of(record.keyspaces.begin(), record.keyspaces.end(),
                  [](const KeyspaceRecord& part) { return part.self && has_votes(part.name); });
  const bool lists =
      std::any_of(record.keyspaces.begin(), record.keyspaces.end(), is_own_list<KeyspaceRecord>);
  const auto attempt = [&] {
    if (auto idle = await_disk(); !idle) return idle;
    if (auto opened = finish_opening(); !opened) return opened;
    const Result<void> sealed = votes || lists || brings_rights ? begin_seal() : Result<void>();
    if (!sealed) return sealed;
    if (auto set = database_->sync_commits(std::ranges::any_of(record.keyspaces, &KeyspaceRecord::must_sync));
        !set)
      return set;
    return sync == Sync::now ? transact(write) : transact_later(write);
  };
  Result<void> done = attempt();
  if (!done && done.error().code == Errc::damaged && rebuild()) done = attempt();
  if (!done && done.error().code == Errc::disk_full && make_room()) done = attempt();
  if (!done && done.error().code == Errc::disk_full && reserve_.exists())
    done = put_with_reserve(record, attempt);
  if (state_ == State::stopped) return tl::unexpected(failure_);
  if (done) {
    has_voted_ = votes;
    if (brings_rights) holders_.handle_rights_written();
    if (!expects_removal_ && record.sequence != 0) state_ = State::writing;
  } else if (done.error().code == Errc::disk_full) {
    state_ = State::full;
  } else {
    stop(done.error());
  }
  return done;
}

// Updates what is kept in memory after a record was committed.
void SqliteStore::note(const Record& record) {
  for (const KeyspaceRecord& part : record.keyspaces) {
    if (part.dropped) {
      note_drop(part);
    } else {
      numbers_.note(part);
      leaves_.note(numbers_.find(part.name)->id, part);
    }
  }
  numbers_.note(record.tokens);
}

void SqliteStore::note_drop(const KeyspaceRecord& part) {
  if (const auto* const known = numbers_.find(part.name)) leaves_.quarantine().drop(known->id);
  numbers_.note(part);
}

// While the log's file grows, each commit also waits for the file system's journal. After a merge, commits
// overwrite the file instead. Votes change the same few pages again and again, so an early merge costs
// little. So does that of a small database, whose log would otherwise be most of its files.
bool SqliteStore::is_merge_due() const {
  const std::int64_t pages = database_->log_pages();
  const std::int64_t most = database_->options().checkpoint_pages;
  const std::int64_t size = database_->files().database_bytes() / std::int64_t{file_page_bytes};
  return pages > 0 && pages >= (has_voted_ ? most / 8 : std::clamp(4 * size, most / 4, most));
}

void SqliteStore::merge_log_if_due() {
  if (is_merge_due() && check_files()) finish_merge(database_->merge_log(SQLITE_CHECKPOINT_PASSIVE));
}

bool SqliteStore::begin_merge() {
  if (state_ != State::writing || !is_merge_due() || !check_files() || !database_->finish_deferred())
    return false;
  if (const auto begun = database_->begin_merge(); !begun) {
    finish_merge(begun);
    return false;
  }
  const std::lock_guard lock(syncing_);
  owed_ = Owed::merge;
  return true;
}

void SqliteStore::finish_merge(const Result<void>& synced) {
  // If the disk is full, everything stays in the log, and a later call tries again.
  if (!synced && synced.error().code != Errc::disk_full) stop(synced.error());
}

bool SqliteStore::ready() {
  if (state_ != State::full) return state_ == State::writing;
  const auto done = look_for_room();
  if (done) {
    state_ = State::writing;
  } else if (done.error().code != Errc::disk_full) {
    stop(done.error());
  }
  return done.has_value();
}

// After a failure, it is unknown how much of the write-ahead log is on disk. It has everything that was
// acknowledged. The next opening finds out about the rest.
void SqliteStore::stop(const Error& error) {
  if (files_ != Files::owned) return;
  state_ = State::stopped;
  failure_ = {error.code, "the store has stopped, open it again: " + error.detail};
  database_->keep_log();
  // If this fails, the notes are still correct, because nothing leaves this store any more.
  static_cast<void>(proven_.give_up());
}

Result<void> SqliteStore::check_names() {
  if (files_ != Files::owned) return tl::unexpected(failure_);
  const bool has_database = !database_name_.is_lost();
  const os::OwnedName::State log = log_name_.state();
  if (has_database && log == os::OwnedName::State::kept) return {};
  // The log is still open, so a merge saves its commits. Another log in its place would damage the result.
  const bool is_saved =
      has_database && log == os::OwnedName::State::removed && state_ != State::stopped && make_room();
  lose_files(Files::gone, database_->path() + (has_database ? "-wal" : "") +
                              " was removed or replaced while it was open: " +
                              (is_saved ? "no data is lost, open the store again"
                                        : "make a backup before you close the store, and restore that"));
  return tl::unexpected(failure_);
}

Result<void> SqliteStore::check_files() {
  if (auto named = check_names(); !named) return named;
  const OverwriteCheck::Found found = database_->files().overwrites().run();
  if (found == OverwriteCheck::Found::nothing) return {};
  const bool is_database = found == OverwriteCheck::Found::database;
  lose_files(Files::overwritten, database_->path() + (is_database ? "" : "-wal") +
                                     " was overwritten while it was open, so reads and exports may mix two "
                                     "states: try a backup before you close the "
                                     "store, and restore that or the copy into an empty folder");
  return tl::unexpected(failure_);
}

// check_files() takes a twentieth of a small commit on a fast disk.
Result<void> SqliteStore::check_files_for_commit() {
  if (!folder_) return {};
  const auto now = std::chrono::steady_clock::now();
  if (database_->files().overwrites().is_due(now)) return check_files();
  const bool may_be_lost = database_name_.is_watched() && folder_changes_.are_possible(folder_->facts(), now);
  return may_be_lost ? check_names() : Result<void>();
}

// Unlike stop(), this leaves the side files alone. They show the next opening which commits it lacks.
void SqliteStore::lose_files(Files how, std::string detail) {
  files_ = how;
  state_ = State::stopped;
  failure_ = {Errc::storage, std::move(detail)};
  database_->keep_log();
}

// ---- reading ----

Result<std::optional<std::string_view>> SqliteStore::find(std::string_view keyspace, std::string_view leaf) {
  leaves_.pause();  // No earlier result is valid any more, so readers may use the store now.
  const auto* const known = numbers_.find(keyspace);
  if (known == nullptr) return std::nullopt;
  if (auto allowed = check_not_barred(keyspace); !allowed) return tl::unexpected(allowed.error());
  return leaves_.find({known->id, keyspace}, leaf);
}

std::optional<std::string_view> SqliteStore::find_cached(std::string_view keyspace,
                                                         std::string_view leaf) const {
  const auto* const known = numbers_.find(keyspace);
  return known != nullptr && check_not_barred(keyspace) ? leaves_.find_cached(known->id, leaf) : std::nullopt;
}

Result<void> SqliteStore::scan(std::string_view keyspace, std::string_view from,
                               absl::FunctionRef<bool(std::string_view leaf, std::string_view value)> visit) {
  const auto* const known = numbers_.find(keyspace);
  if (auto allowed = check_not_barred(keyspace); !allowed) return allowed;
  return known == nullptr ? Result<void>() : leaves_.scan({known->id, keyspace}, from, visit);
}

std::string SqliteStore::step_back(std::string_view keyspace, std::string_view end, std::size_t count) {
  const auto* const known = numbers_.find(keyspace);
  return known == nullptr ? std::string() : leaves_.step_back(known->id, end, count);
}

}  // namespace syncline
