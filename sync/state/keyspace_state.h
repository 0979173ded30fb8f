// The data of one keyspace. Keeps its leaves, version, digests and recent log consistent with each other, and
// with the disk. It decides nothing: the parts in sync/keyspace/open_keyspace.h work through its operations.
//
// Internal to sync/.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sync/state/change_feed.h"
#include "sync/state/changed_documents.h"
#include "sync/state/erasures.h"
#include "sync/state/keyspace_records.h"
#include "sync/state/keyspace_version.h"
#include "sync/state/keyspace_work.h"
#include "sync/state/replayed_leaves.h"

namespace syncline {

struct NumberedRow;

class WriteObserver {
 public:
  virtual void before_write(std::string_view leaf, std::string_view before) = 0;

 protected:
  ~WriteObserver() = default;
};

class KeyspaceState : public ChangeOrder::Item {
 public:
  // Where a change comes from.
  struct Source {
    Origin origin;
    bool may_move;     // It may move to a fresh actor, so the log keeps the totals that it replaced.
    bool follows_all;  // It depends on all changes here.
  };

  // ---- reading ----
  const std::string& name() const { return name_; }
  bool in_memory() const { return leaves_.in_memory(); }
  const LeafStore& leaves() const { return leaves_; }
  const LeafDigests& leaf_digests() const { return leaf_digests_; }
  const RecentLog& log() const { return log_; }
  const Erasures& erasures() const { return erasures_; }
  const ActorTable& actors() const { return actors_; }
  const LocalVersion& version() const { return version_.get(); }
  DigestPair digests() const { return {version_.digest(), leaf_digests_.shown()}; }
  // Pushes can't pass on what a pass brought, because the log has no changes of it.
  std::uint64_t merged_passes() const { return merged_passes_; }
  // See Engine::repairs(). If it grows, outgoing passes start again.
  std::uint64_t repairs() const { return repairs_; }
  // Returns what a change of this actor depends on if it is made now.
  std::vector<IndexedDot> dependencies_of(std::uint32_t actor) const {
    return version_.ends_with(actor) ? std::vector<IndexedDot>() : version_.dependencies(actor);
  }

  // ---- what no digest covers ----
  ActorTable& actors() { return actors_; }
  ChangeFeed& feed() { return feed_; }
  OpenIndexes& indexes() const { return work_.indexes; }
  PassRoom& pass_room() const { return work_.passes; }
  OpenSnapshots& snapshots() const { return work_.snapshots; }
  ChangeReader& reader() const { return work_.reader; }
  void observe(WriteObserver* observer) { observer_ = observer; }
  // Begins an empty list of the documents that are written. changed_documents() is null before that.
  void follow_documents() { changed_documents_ = std::make_unique<ChangedDocuments>(); }
  ChangedDocuments* changed_documents() const { return changed_documents_.get(); }
  void set_repairs(std::uint64_t repairs) { repairs_ = repairs; }
  // Makes sessions look at this keyspace, because peers may have to hear something new or a leaf was lost.
  void note_change() { work_.changes.note(*this); }
  // Makes the next record include this keyspace.
  void note_unrecorded();

  // ---- changes ----
  // Applies a change whose turn it is. Reads all leaves before it writes any, so if the disk fails, the state
  // stays as it was. `known` has the leaf of each row, or is empty if the caller hasn't found them all.
  Result<void> write_change(const ChangeView& change, Source source,
                            std::span<const FoundLeaf* const> known = {});
  // Like write_change(), for the usual change: it has one row, and the caller has found its leaf.
  void write_row(const ChangeView& change, Source source, const FoundLeaf& leaf);

  // ---- single leaves; end_merge() or end_rewind() then makes the version fit them ----
  void write_leaf(std::string_view leaf, const FoundLeaf& found, std::string_view merged);
  // Fill an empty keyspace with leaves that add up to `sum`.
  void begin_load(const Digest& sum);
  void load_leaf(std::string_view leaf, std::string_view value);
  // See LeafStore::begin_packing().
  void begin_packing() { leaves_.begin_packing(); }
  void end_packing() { leaves_.end_packing(); }
  // Stores a value that the digests and the watchers count already.
  void put_counted(std::string_view leaf, const FoundLeaf& found, std::string_view value) {
    leaves_.put(leaf, found, value);
  }
  // Without `their_erasures`, each new dot may be an erasure.
  void end_merge(const LocalVersion& theirs, const std::vector<std::uint32_t>& their_frontier,
                 bool has_repaired, const std::optional<std::vector<IndexedRange>>& their_erasures = {});
  // Sets actors back to these counters. `followed` are the actors on which their later changes depended.
  void begin_rewind(const std::map<std::uint32_t, std::uint64_t>& counters,
                    const std::vector<std::uint32_t>& followed);
  void end_rewind();

  // ---- the recent log ----
  // Like these two of RecentLog. Fails as `damaged`.
  Result<void> join_older();
  void drop_gathered();
  void append_log(const LogEntry& entry) { log_.append(entry); }
  void cut_oldest(const LogEntry& oldest);
  // A pass ends with the leaves that the log names since its start. So it holds a pin while it runs.
  std::shared_ptr<const void> pin_log() const { return log_pin_; }
  bool is_log_pinned() const { return log_pin_.use_count() > 1; }
  // Returns by how many bytes the log has grown since the last call.
  std::size_t take_log_growth() {
    const std::size_t bytes = log_.bytes();
    return bytes - std::min(bytes, std::exchange(log_counted_, bytes));
  }
  // Like RecentLog::pop_block() and truncate(), for entries that no record has.
  std::optional<IndexedDot> cut_block(std::size_t bytes_min) { return log_.pop_block(bytes_min); }
  void truncate_log(std::uint64_t end) { log_.truncate(end); }
  // Drops some entries from number `from` on, and numbers the others anew.
  void drop_from_log(std::uint64_t from, absl::FunctionRef<bool(const LogEntry&)> is_dropped);

  // ---- damage; see LeafStore and LeafDigests ----
  bool lose(std::string_view leaf) { return leaves_.lose(leaf); }
  bool lose(std::string_view leaf, const LeafRange& range) { return leaves_.lose(leaf, range); }
  // Keeps the leaves from all readers and writers, until a peer's whole state has replaced them.
  void withhold() { leaves_.withhold(); }
  // Notes that the store lacks leaves, and doesn't know which.
  void distrust() { leaf_digests_.distrust(); }
  // Continues a walk over all leaves, see Engine::scrub().
  Result<LeafDigests::Scrubbed> scrub(std::size_t leaves_max);
  void restart_scrub() { leaf_digests_.restart_scrub(); }
  // Makes sure that no copy of the lost leaves is accepted just because it fits the digest.
  void forget_what_was_lost() { leaf_digests_.set_sum(LeafDigests::unknown); }
  // Writes all lost leaves. They had this part in the digest and in the count.
  void replace_lost(const LeafValues& values, const Digest& lost_sum, std::size_t lost_count);
  // Ends a replace_lost() outside a pass. The digests now match the leaves.
  void end_replacing();
  // Prepares to merge a repair of a keyspace that lost data. The digests then match the leaves that are here.
  Result<void> begin_repair();
  void end_repair(const Digest& before, bool sender_had_all) {
    leaf_digests_.handle_repaired(before, sender_had_all);
    leaves_.release();
  }

  // ---- passes on disk (persistence.cc); see KeyspaceRecords and StagingArea ----
  void stage(std::string bytes);
  void clear_staged();
  void open_staging(StagingArea::State stored);
  // Returns the staging area, which then waits for the next record. The store must have a PassStaging.
  StagingArea& await_staging();
  // Like StagingArea::tidy(). There must be an area.
  Result<bool> tidy_slice();
  void close_staging();
  // Shows the hidden leaves of the area. They change the digests of ranges and the count by so much.
  void show_merged(const std::vector<Digest>& ranges, std::int64_t count);
  // Returns whether a large pass has taken effect, and the record that says so isn't on disk yet.
  bool is_showing_pass() const;

  // ---- what is on disk; in memory, everything counts as persisted ----
  // Returns whether anything is new since the last record.
  bool has_record() const { return !in_memory() && records_.has_unrecorded(); }
  // Returns whether a failed commit can affect this keyspace.
  bool has_unpersisted() const { return has_record() || records_.has_in_flight(); }
  // Returns whether everything that this replica shows its own users is on disk.
  bool is_persisted() const { return in_memory() || digests() == records_.persisted().digests; }
  const LocalVersion& persisted_version() const {
    return in_memory() ? version() : records_.persisted().version;
  }
  DigestPair persisted_digests() const { return in_memory() ? digests() : records_.persisted().digests; }
  // Returns the frontier, sorted: the actors whose last change no other change there depends on. Returns
  // nothing if they are too many for a message.
  std::vector<std::uint32_t> persisted_frontier() const {
    return in_memory() ? version_.frontier() : records_.persisted().frontier;
  }
  // Returns the actors that wrote last: at most `count`, sorted by index. O(actors).
  std::vector<std::uint32_t> latest_actors(std::size_t count) const {
    return version_.latest_actors(persisted_version(), count);
  }
  std::uint64_t persisted_log_end() const {
    return in_memory() ? log_.end() : std::min(log_.end(), records_.persisted().log_end);
  }
  std::uint64_t persisted_passes() const {
    return in_memory() ? merged_passes_ : records_.persisted().passes;
  }
  std::uint64_t persisted_repairs() const { return in_memory() ? repairs_ : records_.persisted().repairs; }
  // Returns the digest pair that this replica had on disk at this context digest. Remembers the last 64.
  std::optional<DigestPair> persisted_pair_at(const Digest& context) const;
  // Returns the digests of ranges of what is on disk. The first call reads all leaves.
  Result<const RangeDigests*> persisted_ranges();

  std::uint32_t place = 0;  // Its index in the engine's KeyspaceTable, which alone writes it.

 protected:
  // Keeps leaves in memory if `source` is null. Adds itself to `work`, which must outlive it.
  KeyspaceState(std::string name, LeafSource* source, KeyspaceWork& work);
  ~KeyspaceState() = default;

  // The state's part in the records of an OpenKeyspace.
  Result<void> restore_head(const KeyspaceHead& head);
  Result<void> gather_older(std::vector<LogRecord>& records, absl::FunctionRef<void(const LogEntry&)> visit);
  KeyspaceRecord begin_record(std::uint64_t sequence);
  // Returns whether the record followed drop_from_log(), or nothing if it lacks this keyspace.
  std::optional<bool> end_record(std::uint64_t sequence);
  void undo_records();

 private:
  void raise_version(std::uint32_t actor, std::uint64_t counter);
  void put_leaf(std::string_view leaf, const FoundLeaf& found, std::string_view value);
  void begin_change(const ChangeView& change, Origin origin);
  void log_change(const ChangeView& change, Origin origin);
  void end_change(const ChangeView& change, bool follows_all);
  // Applies all rows of a change that touch one leaf.
  void apply_rows(std::uint32_t actor, std::span<const NumberedRow> rows, const LeafHash& leaf,
                  const FoundLeaf& found);
  // In memory, notes that the newest change counts as persisted.
  void handle_written();
  KeyspaceRecords::Snapshot snapshot() const;
  void remember_pair();
  // Only the digests of ranges need the hash of each leaf.
  bool needs_hashes() const { return !in_memory() || leaf_digests_.ranges() != nullptr; }

  const std::string name_;
  KeyspaceWork& work_;
  ActorTable actors_;
  LeafStore leaves_;
  LeafDigests leaf_digests_{actors_, leaves_};
  KeyspaceVersion version_{actors_};
  RecentLog log_;
  std::size_t log_counted_ = 0;
  const std::shared_ptr<const void> log_pin_ = std::make_shared<char>();
  Erasures erasures_;
  std::vector<IndexedRange> gathered_writes_;  // Of older entries. `erasures_` may still have them.
  KeyspaceRecords records_;
  ChangeFeed feed_;
  WriteObserver* observer_ = nullptr;
  std::unique_ptr<ChangedDocuments> changed_documents_;
  std::uint64_t merged_passes_ = 0;
  std::uint64_t repairs_ = 0;
};

}  // namespace syncline
