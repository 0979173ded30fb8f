// The leaves of one keyspace.
//
// Without a file, they are in a table in memory, or among the PackedDocuments of the first pass. With a file,
// they are on disk, and the table has only the overlay: the leaves that were written and aren't on disk yet.
// Reading also notices when leaves on disk are lost. After a large pass, the merged leaves of a StagingArea
// lie between the two for a while.
//
// Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "crdt/error.h"
#include "sync/leaf_source.h"
#include "sync/state/actor_table.h"
#include "sync/state/leaf_table.h"
#include "sync/state/leaf_value.h"
#include "sync/state/lost_leaves.h"
#include "sync/state/packed_documents.h"
#include "sync/state/staging_area.h"

namespace syncline {

// A leaf that was found: its value, which is empty if the leaf is absent, and its position in the table in
// memory. Valid until something else writes this leaf.
struct FoundLeaf {
  std::string_view value;
  LeafTable::Position position;
  // The only dot of the value, if read_only_dot() was called and found one. Spares reading the value again.
  IndexedLive only{{}, {}, 0};
};

class LeafStore {
 public:
  using Visit = absl::FunctionRef<bool(std::string_view leaf, std::string_view value)>;

  // Keeps all leaves in memory if `source` is null. Adds itself to `losing` when it finds that leaves are
  // lost. Everything must outlive the object.
  LeafStore(const std::string& keyspace, const ActorTable& actors, LeafSource* source,
            std::vector<const LeafStore*>& losing)
      : keyspace_(keyspace),
        actors_(actors),
        source_(source),
        losing_(losing),
        table_(in_memory() ? LeafTable::Entries::lasting : LeafTable::Entries::brief) {}

  const std::string& keyspace() const { return keyspace_; }
  bool in_memory() const { return source_ == nullptr; }
  std::size_t count() const { return count_; }
  std::size_t memory_bytes() const { return table_.memory_bytes() + (packed_ ? packed_->memory_bytes() : 0); }

  // ---- reading ----
  Result<std::optional<std::string_view>> find(std::string_view leaf) const;
  // Like find(), but for writing. If the leaf isn't in memory, its value is valid until the next call.
  Result<FoundLeaf> find_for_write(std::string_view leaf) const;
  // Like find_for_write(), but also reads withheld leaves, so that a pass can replace them.
  Result<FoundLeaf> find_for_merge(std::string_view leaf) const;
  // Like find_for_write(), if all leaves are in memory and this one isn't lost.
  FoundLeaf find_in_memory(std::string_view leaf) const {
    FoundLeaf found;
    find_in_memory(leaf, found);
    return found;
  }
  // Like the above, but spares the copy of the result.
  void find_in_memory(std::string_view leaf, FoundLeaf& found) const {
    table_.find_position(leaf, found.position);
    found.value = found.position.value();
    if (packed_ && found.value.empty()) found.value = packed_->find(leaf);
  }
  // Like LeafTable::neighbours(), for a leaf that was found. Returns nothing unless the table has all leaves.
  std::optional<LeafTable::Neighbours> neighbours(const FoundLeaf& found) const {
    return in_memory() && !packed_ ? table_.neighbours(found.position) : std::nullopt;
  }
  // Returns the place of a leaf that isn't here, or that is lost, for writing.
  FoundLeaf place_of_absent(std::string_view leaf) const {
    return {{}, in_memory() ? table_.find_position(leaf) : LeafTable::Position()};
  }
  // Visits all leaves from `from` on. Fails as `damaged` at the first lost leaf that starts with `prefix`.
  Result<void> scan(std::string_view from, Visit visit, std::string_view prefix = {}) const {
    return scan_all(from, prefix, Lost::waiting_fail, visit);
  }
  // Like scan(), but leaves out lost leaves.
  Result<void> scan_sound(std::string_view from, Visit visit) const {
    return scan_all(from, {}, Lost::left_out, visit);
  }
  // Like LeafSource::step_back().
  std::string step_back(std::string_view end, std::size_t count) const;
  // Returns true only if no leaf starts with `prefix`. Returns false if the disk can't tell.
  bool is_vacant(std::string_view prefix) const;
  // Like find() and scan(), but read what is on disk, which peers may see.
  Result<std::optional<std::string_view>> find_persisted(std::string_view leaf) const;
  Result<void> scan_persisted(std::string_view from, Visit visit, std::string_view prefix = {}) const;
  // Calls fn for each leaf that records which aren't on disk yet may change, in order. `kept` is what memory
  // has for the leaf: while `kept` stays equal, the leaf reads equal. All other leaves read as the source has
  // them. In memory, any leaf may have changed; then returns false and calls nothing.
  bool for_each_pending(absl::FunctionRef<void(std::string_view leaf, std::string_view kept)> fn,
                        std::string_view prefix = {}) const;
  // Returns whether a leaf that starts with `prefix` was written and isn't on disk yet.
  bool has_pending(std::string_view prefix) const {
    if (in_memory()) return false;
    const auto first = table_.lower_bound(prefix);
    return first.valid() && first.key().starts_with(prefix);
  }

  // ---- writing ----
  // Replaces the value of a leaf that was found. An empty value erases it.
  void put(std::string_view leaf, const FoundLeaf& found, std::string_view value);
  // Lets put() pack documents, if all leaves are in memory. There must be no leaf yet. Until end_packing(),
  // the leaves must ascend, and none may be read.
  void begin_packing();
  void end_packing();
  void set_count(std::size_t count) { count_ = count; }

  // ---- lost leaves ----
  // Marks a leaf as lost, because its stored record isn't what was written. From now on, reads of it fail as
  // `damaged`. Returns false if the leaf was marked before, or if a pending record writes it.
  bool lose(std::string_view leaf);
  // Marks a range as lost, with all that pending records and passes have in it. Returns false if it was
  // known.
  bool lose(std::string_view name, const LeafRange& range);
  const LostLeaves& lost() const { return lost_; }
  // Notes that the next record has the leaf again.
  void mend(std::string_view leaf) { lost_.mend(leaf, epoch_); }
  // Returns the leaves that were lost since the last call.
  std::vector<std::string> take_lost() const { return std::exchange(newly_lost_, {}); }

  // ---- withheld leaves, only with a source ----
  // Makes all reads and writes fail as `damaged`, because the stored leaves mix several states. Only
  // scan_sound() and find_for_merge() still read them. So the version stays as it is until release().
  void withhold() { withheld_ = Withheld::waiting; }
  bool is_withheld() const { return withheld_ == Withheld::waiting; }
  // Like is_withheld(), until the record that ends it is on disk. Readers of what is on disk fail so long.
  bool is_withheld_on_disk() const { return withheld_ != Withheld::no; }
  // Notes that the leaves are right with the next record.
  void release() {
    if (!is_withheld()) return;
    withheld_ = Withheld::released;
    released_in_ = epoch_;
  }

  // ---- large passes, only with a source that has a PassStaging ----
  // Returns null if no pass has left anything on disk.
  StagingArea* staging_area() const { return area_.get(); }
  void open_staging_area(StagingArea::State stored) {
    area_ = std::make_unique<StagingArea>(keyspace_, *source_, stored);
  }
  // Like StagingArea::tidy().
  Result<bool> tidy_staging_area(std::size_t bytes);
  void close_staging_area() { area_.reset(); }

  // ---- records, only with a source ----
  // The leaves that a record stores.
  struct Written {
    std::uint64_t epoch = 0;
    std::string keys;  // Each behind its size, so that they share one allocation.

    void for_each_leaf(absl::FunctionRef<void(std::string_view leaf)> fn) const;
  };
  // Appends what was written since the last call to `leaves`, sorted, each leaf once. O(overlay).
  Written begin_record(std::vector<std::pair<std::string, std::string>>& leaves);
  // Notes that a record is on disk. Removes its leaves from memory, unless they were written again.
  void handle_persisted(const Written& written);
  // Notes that everything in memory counts as persisted.
  void handle_persisted_in_memory() { lost_.handle_persisted(epoch_); }
  // Forgets everything that isn't on disk.
  void undo(std::size_t persisted_count);

 private:
  // What a scan does at lost leaves. It fails at those that wait for repair, or at all whose stored record is
  // unreadable, or it leaves lost leaves out.
  enum class Lost { waiting_fail, unreadable_fail, left_out };
  // The kind of reader: a local caller or a peer. A peer sees merged leaves only after they are on disk.
  enum class For { users, peers };
  // no -> waiting -> released -> no, when that record is on disk. If it fails, the leaves wait again.
  enum class Withheld : std::uint8_t { no, waiting, released };
  bool shows_merged(For reader) const;
  Result<std::optional<std::string_view>> find_newest(std::string_view leaf) const;
  Result<void> scan_all(std::string_view from, std::string_view prefix, Lost lost, Visit visit) const;
  std::optional<std::string_view> first_lost(std::string_view from, std::string_view prefix, Lost lost) const;
  Result<void> scan_stored(std::string_view from, std::string_view prefix, Lost lost, For reader,
                           Visit visit) const;
  // Reads a leaf from the source. Fails as `damaged` if the value can't be a leaf of this keyspace.
  Result<std::optional<std::string_view>> find_stored(std::string_view leaf, For reader) const;
  void put_beside_packed(std::string_view leaf, const FoundLeaf& found, std::string_view value);
  Result<void> scan_with_packed(std::string_view from, std::optional<std::string_view> gap,
                                Visit visit) const;
  void put_for_record(std::string_view leaf, std::string_view value);
  bool note_lost(std::string_view leaf) const;

  const std::string& keyspace_;
  const ActorTable& actors_;
  LeafSource* source_;
  std::vector<const LeafStore*>& losing_;
  LeafTable table_;  // With a source, each entry begins with the number of the record that stores it.
  std::unique_ptr<PackedDocuments> packed_;  // May be null. No leaf is in both.
  bool is_packing_ = false;
  std::size_t count_ = 0;
  std::uint64_t epoch_ = 1;  // The number of the next record.
  mutable LostLeaves lost_;  // Mutable, because reading finds the damage.
  mutable std::vector<std::string> newly_lost_;
  std::unique_ptr<StagingArea> area_;
  Withheld withheld_ = Withheld::no;
  std::uint64_t released_in_ = 0;  // The epoch of the record that ends Withheld::released.
};

}  // namespace syncline
