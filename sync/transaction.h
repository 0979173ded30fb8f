// One change while it is being written.
//
// A transaction reads the keyspace with its own writes on top. Only their net effect becomes rows of the
// change.
//
// All data types write through it, as it implements LeafAccess (crdt/leaf_access.h). Apps use it through
// Update (store/update.h).
//
// Soon after it has outgrown a change, it fails with `too_large`. From then on it ignores writes, and its
// scans find nothing, so that it takes no more memory.
//
// Not thread-safe. It lives from Engine::begin() to Engine::commit().
#pragma once

#include <absl/functional/function_ref.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "../crdt/counter_logic.h"
#include "../crdt/dot.h"
#include "../crdt/error.h"
#include "../crdt/export.h"
#include "../crdt/leaf_access.h"
#include "../crdt/row.h"

namespace syncline {

namespace rules {
class WriteCheck;
}

class KeyspaceState;
class UpdateScreen;
struct ActorPrefix;
struct FoundLeaf;
struct OpenKeyspace;
struct TransactionScratch;

// The limits of EngineOptions for one leaf.
struct LeafLimits {
  std::size_t key_bytes_max = 0;
  std::size_t value_bytes_max = 0;
  std::size_t path_depth_max = 0;
  std::size_t change_bytes_max = 0;
};

class SYNCLINE_EXPORT Transaction {
 public:
  // A leaf that is open for writing. Valid as long as the transaction.
  struct Slot {
    std::uint32_t index;
  };

  Transaction(Transaction&& other) noexcept : Transaction(std::as_const(other)) { other.scratch_ = nullptr; }
  Transaction& operator=(Transaction&&) = delete;
  ~Transaction() {
    if (scratch_ != nullptr) end();
  }

  // Return the actor that makes this change, and the change's timestamp.
  ActorId self() const { return self_; }
  std::uint64_t hlc() const { return hlc_; }
  std::string_view keyspace_name() const;
  // Like Engine::records_edits(), for this keyspace.
  bool is_judged() const;
  // Returns whether peers may have data of this keyspace, and none is linked.
  bool is_offline() const;
  // Returns whether this store wrote the dot while it was offline, and no peer has confirmed it.
  bool is_unsent(const Dot& dot) const;
  // Returns whether a document may have a note of crdt/document/record_notes.h at this leaf.
  bool takes_record_note(std::string_view leaf) const;
  // Returns a flag that is set if the transaction ends without being committed.
  std::shared_ptr<const bool> failure_flag();
  // Returns EngineOptions::drift_max; see stamp_limit().
  std::chrono::milliseconds drift_max() const;
  const LeafLimits& leaf_limits() const;

  // Opens a leaf for writing. If the leaf can't be read, the transaction fails.
  Slot open(std::string_view leaf);
  // Calls fn(const LiveDotView&) for each live dot of the leaf, in dot order. A write of this transaction has
  // the counter `pending_counter`.
  template <class Fn>
  void for_each_live(Slot slot, Fn&& fn) const;
  // Like the above, but finds the leaf by its key and doesn't open it for writing.
  template <class Fn>
  void for_each_live(std::string_view leaf, Fn&& fn) const;
  // Replaces everything at the leaf with the payload, under a new dot.
  void put(Slot slot, std::uint64_t stamp, std::string_view bytes);
  // Like put(), but the given live dots of earlier changes stay, as if they had come after this one.
  void put_beside(Slot slot, std::uint64_t stamp, std::string_view bytes, std::span<const Dot> kept);
  // Removes everything at the leaf. Returns false if there was nothing.
  bool remove(Slot slot);
  // Makes remove() leave what other writers than these wrote. Call it before the first write.
  void remove_only_of(const ActorPrefix& writers);
  // Work on some of a leaf's dots, as LeafAccess describes. In an agreed keyspace, they fail the transaction
  // as `unsupported`, because only the decision gives the dots their counters.
  bool can_append() const;
  std::uint64_t next_counter() const { return next_counter_; }
  void append(Slot slot, const PayloadView& payloads, std::uint64_t count);
  void remove(Slot slot, const Dot& first, std::uint64_t count);
  sequence::Index& index(std::string_view object);
  // Like index(), but returns null unless this transaction has used the index already.
  const sequence::Index* written_index(std::string_view object) const;
  // Like Engine::kept_sum() and keep_sum(), with this transaction's writes.
  std::optional<counter::Sum> kept_sum(std::string_view object) const;
  void keep_sum(std::string_view object) const;

  // Calls `visit` for each leaf whose key starts with `prefix`, in key order, until it returns false.
  // Includes this transaction's writes, also those that `visit` makes ahead of its leaf.
  void scan(std::string_view prefix,
            absl::FunctionRef<bool(std::string_view leaf, std::span<const LiveDotView> live)> visit) const {
    scan_from(prefix, prefix, visit);
  }
  // Like scan(), but starts at the first key that isn't below `from`.
  void scan_from(
      std::string_view prefix, std::string_view from,
      absl::FunctionRef<bool(std::string_view leaf, std::span<const LiveDotView> live)> visit) const;
  // Like LeafSource::step_back(), with this transaction's writes.
  std::string step_back(std::string_view end, std::size_t count) const;
  // Calls `see` for each payload that these writers wrote, as far as the recent log has their changes.
  void for_each_logged(const ActorPrefix& writers,
                       absl::FunctionRef<void(std::string_view leaf, std::string_view payload)> see) const;
  // Returns whether the change has its effect only if the keyspace has its data: the change has read or
  // removed something, or must replace a value that would beat it. O(open leaves).
  bool depends_on_state() const;
  // Calls `work`, whose reads and removals don't count for depends_on_state().
  void regardless_of_state(absl::FunctionRef<void()> work);
  // Makes the commit fail with `denied` if a row is forbidden for the caller whom this replica serves.
  // `write_check` must outlive the transaction.
  void submit_to(const rules::WriteCheck& write_check);
  // Makes the change take any key and any type in a judged keyspace, and add no edit record. The judge undoes
  // such a change, unless it is its own or changes nothing that is read.
  void make_no_edit_record();
  // Hides keys from all reads, and checks the writes to them, as an Expiry needs. Call it before the first
  // read or write.
  void screen_by(std::unique_ptr<UpdateScreen> screen);
  // Removes the screen, so that expired keys are read and written like others.
  void show_expired();
  // Returns whether the screen hides the key with which this leaf or path begins.
  bool hides(std::string_view leaf) const;
  // Announces that the key with this path, or its document, is about to be erased. Erases it if it is hidden.
  void begin_erasure(std::string_view path);
  // Lets an update create an object beside one of another type, under this key or under every key. Readers of
  // the key then see both. It is for code that copies data as it is, and must not stop.
  void allow_several_types(std::string_view key);
  void allow_several_types();
  // Makes the transaction fail: it won't commit. Keeps only the first error.
  void fail(Error error);
  bool failed() const;
  // Returns why the transaction has failed, or nothing.
  const std::optional<Error>& error() const;
  // Returns a buffer for building leaf keys. Clear it before use.
  std::string& key_buffer() { return *key_buffer_; }

 private:
  friend class Council;
  friend class Engine;
  friend bool only_removes(const Transaction& transaction);
  friend void refuse_second_types(Transaction& transaction);
  Transaction(OpenKeyspace& keyspace, TransactionScratch& scratch, const ActorId& self, std::uint64_t hlc);
  Transaction(const Transaction&) = default;

  class LiftedScreen;

  void end();
  // Turns the limits of a change off, for writes that were decided elsewhere.
  void lift_limits();
  void add_growth(std::size_t bytes);
  void check_growth();
  void screen_write(std::string_view leaf);
  void finish_screen();
  void scan_as_it_is(
      std::string_view prefix, std::string_view from,
      absl::FunctionRef<bool(std::string_view leaf, std::span<const LiveDotView> live)> visit) const;
  void scan_shown(
      std::string_view prefix, std::string_view from,
      absl::FunctionRef<bool(std::string_view leaf, std::span<const LiveDotView> live)> visit) const;
  Slot open_further(std::string_view leaf);
  Slot add_op(std::string_view leaf);
  void read_from_store(std::string_view leaf, FoundLeaf& found);
  sequence::Index& open_index(std::string_view object);
  bool can_use_sum(std::string_view object) const;
  bool refuse_edit();
  bool begin_edit(Slot slot, bool is_valid);
  void remove_runs(Slot slot, std::string_view value);
  void scan_values(
      std::string_view prefix, std::string_view from,
      absl::FunctionRef<bool(std::string_view leaf, std::string_view value)> stored,
      absl::FunctionRef<bool(std::string_view leaf, std::span<const LiveDotView> live)> pending) const;
  void each_live(Slot slot, absl::FunctionRef<void(const LiveDotView&)> fn) const;
  void each_live(std::string_view leaf, absl::FunctionRef<void(const LiveDotView&)> fn) const;

  OpenKeyspace* keyspace_;
  TransactionScratch* scratch_;  // Owned by the engine, which reuses it. Null after a move or the end.
  std::string* key_buffer_;      // In the scratch.
  ActorId self_;
  std::uint64_t hlc_;
  std::uint64_t next_counter_;
};

template <class Fn>
void Transaction::for_each_live(Slot slot, Fn&& fn) const {
  each_live(slot, fn);
}
template <class Fn>
void Transaction::for_each_live(std::string_view leaf, Fn&& fn) const {
  each_live(leaf, fn);
}

}  // namespace syncline
