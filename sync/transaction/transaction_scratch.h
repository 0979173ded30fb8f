// The writes of an open transaction. The engine keeps one object and reuses its memory.
//
// Internal to sync/.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "crdt/error.h"
#include "sync/agreed/request.h"
#include "sync/keyspace/open_keyspace.h"
#include "sync/state/arena.h"
#include "sync/state/vacant_range.h"
#include "sync/transaction.h"
#include "sync/transaction/empty_ranges.h"
#include "sync/transaction/run_edits.h"
#include "sync/transaction/update_screen.h"

namespace syncline {

class JudgedKeyspaces;
namespace rules {
class KnownRules;
}
struct EngineOptions;

// An operation of a transaction that writes. Operations are sorted by their leaves.
struct OrderedOp {
  std::uint64_t head;     // Eight bytes of its leaf, which make sorting fast: see head_of().
  std::uint32_t op;       // Its index in TransactionScratch::ops.
  std::uint32_t removed;  // How many dots it removes.
  std::uint32_t ascent;   // Operations with the same number were opened in the order of their leaves.
};

struct TransactionScratch {
  enum class Write : std::uint8_t { none, put, remove, edit };

  enum class Size : std::uint8_t {
    limited,
    unlimited,  // See Transaction::lift_limits().
    exceeded,   // The transaction has failed as `too_large`. The last of `ops` stands for each further leaf.
  };

  // An open leaf, and what it held when it was opened.
  struct Op {
    explicit Op(std::string_view key) : leaf(key) {}

    std::string_view leaf;
    FoundLeaf known;
    std::string_view payload;
    std::uint64_t stamp = 0;
    std::uint32_t payload_capacity = 0;
    std::uint32_t edit = 0;  // With Write::edit, its number in `edits`.
    Write write = Write::none;
    bool keeps = false;  // With Write::put, the dots in `kept[edit]` stay.
    bool was_written = false;
  };

  // An object that may not have existed before the transaction.
  struct NewObject {
    std::string_view prefix;  // Its leaf_prefix().
    std::size_t op;           // The place in `ops` of a write to it, or below it.
  };

  Arena arena;
  std::vector<Op> ops;
  RunEdits edits;
  std::vector<std::vector<IndexedLive>> kept;  // See Transaction::put_beside(). They borrow from Op::known.
  absl::flat_hash_map<std::string_view, std::uint32_t> index;  // Places in `ops`, once there are many.
  std::map<std::string_view, std::uint32_t> by_leaf;           // Places in `ops`, sorted. Only scans fill it.
  // The keys of the first `keyed_ops` operations, each with its first place in `ops`. Only scans fill it.
  absl::flat_hash_map<std::string_view, std::uint32_t> by_key;
  std::uint32_t keyed_ops = 0;
  EmptyRanges empty_ranges;
  VacantRange vacant;
  std::optional<Error> error;
  std::optional<ReadSet> reads;                    // What was read without open(), if that is recorded.
  std::optional<ActorPrefix> removes_of;           // Set by Transaction::remove_only_of().
  const rules::WriteCheck* write_check = nullptr;  // Set by Transaction::submit_to().
  std::unique_ptr<UpdateScreen> screen;            // Set by Transaction::screen_by().
  std::string key_buffer;
  std::chrono::milliseconds drift_max{0};   // The engine sets it once.
  LeafLimits leaf_limits;                   // The engine sets them once.
  const JudgedKeyspaces* judged = nullptr;  // The engine sets it once.
  std::uint64_t writes = 0;                 // Grows with each call that opens or writes a leaf.
  const EngineOptions* options = nullptr;   // The engine sets it once.
  std::uint64_t growth_unchecked = 0;       // The engine sets it once, to growth_within_limits().
  rules::KnownRules* terms = nullptr;       // The engine sets it once.
  std::uint64_t growth = 0;                 // The size of all writes, also of those that later ones replaced.
  std::uint64_t growth_checked = 0;         // Its value at the last check of the limits.
  Size size = Size::limited;
  std::uint32_t record_begin = 0;  // The first of `ops` that writes the edit record, or 0.
  bool is_unrecorded = false;      // Set by Transaction::make_no_edit_record().
  // Set by Transaction::allow_several_types(). The paths of the keys are in the arena.
  bool mixes_all_keys = false;
  std::vector<std::string_view> mixed_keys;
  std::shared_ptr<bool> failure;  // See Transaction::failure_flag(). A commit lets go of it.
  bool open = false;
  bool has_looked = false;  // It has read or removed something; see Transaction::depends_on_state().

  std::unique_ptr<TransactionScratch> nested;  // For a transaction that was begun by mistake during this one.

  std::vector<NewObject> new_objects;  // A buffer for refuse_second_types().

  // Buffers for Engine::commit().
  std::vector<OrderedOp> order;
  std::vector<RowView> rows;
  std::vector<const FoundLeaf*> known;
  std::vector<IndexedRange> removed;

  void clear() {
    arena.clear();
    ops.clear();
    if (!edits.empty()) edits.clear();
    kept.clear();
    // erase() keeps a small table's memory. That is cheaper than to let it grow again after clear().
    constexpr std::size_t kept_max = 4096;
    if (index.size() > kept_max) index.clear();
    if (!index.empty()) index.erase(index.begin(), index.end());
    if (!by_leaf.empty()) by_leaf.clear(), empty_ranges.clear();
    if (keyed_ops > 0) by_key.clear(), keyed_ops = 0;
    vacant.clear();
    error.reset();
    if (failure) *std::exchange(failure, {}) = true;
    reads.reset();
    removes_of.reset();
    write_check = nullptr;
    screen.reset();
    growth = growth_checked = 0;
    size = Size::limited;
    record_begin = 0;
    mixed_keys.clear();
    open = has_looked = is_unrecorded = mixes_all_keys = false;
  }
};

}  // namespace syncline
