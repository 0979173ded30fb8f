// What a large pass has on a keyspace's disk besides its chunks: the merged leaves.
//
// A merge writes them slice by slice, beside the keyspace's leaves, while they are *hidden*. One record then
// raises the version and makes them *shown*: from now on they cover the leaves with the same keys. After
// that, tidy() moves them into the keyspace's leaves, which no reader notices.
//
//   hidden -> shown -> hidden, once none is left
//
// Internal to sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "sync/leaf_source.h"
#include "sync/pass_staging.h"

namespace syncline {

struct KeyspaceRecord;

class StagingArea {
 public:
  using Visit = absl::FunctionRef<bool(std::string_view leaf, std::string_view value)>;
  enum class State { hidden, shown };

  // `source` must have a PassStaging. It and `keyspace` must outlive the object.
  StagingArea(const std::string& keyspace, LeafSource& source, State stored)
      : keyspace_(keyspace), source_(source), state_(stored), recorded_(stored), persisted_(stored) {}

  // Return the state for this replica's own readers, and the state on disk, which peers see.
  State state() const { return state_; }
  State persisted_state() const { return persisted_; }

  // ---- reading what is on disk; fails as `storage` ----
  // Returns the merged leaf, or nothing. An empty value removes the leaf. Valid until the next call.
  Result<std::optional<std::string_view>> find_merged(std::string_view leaf);
  Result<void> scan_merged(std::string_view from, Visit visit) const;
  // Like LeafSource::find() and scan(), but with the merged leaves on top.
  Result<std::optional<std::string_view>> find(std::string_view leaf);
  Result<void> scan(std::string_view from, Visit visit) const;

  // ---- for the next record ----
  // Returns whether something of the calls below isn't on disk yet. Until it is, call only await_record().
  bool is_waiting() const { return needs_record_ || awaited_epoch_ != 0; }
  // Makes is_waiting() true until the next record is on disk.
  void await_record() { needs_record_ = true; }
  // Writes a hidden leaf, or takes it back if there is no value. The keys of one record must ascend.
  void put(std::string leaf, std::optional<std::string> value);
  // Writes hidden leaves like KeyspaceRecord::merged_packed. Call it at most once for a record.
  void append(std::string packed);
  void show();
  // Deletes about `bytes` of what is left of passes: dropped chunks, and then merged leaves. Moves shown ones
  // into the keyspace's leaves, unless `is_outdated`. Returns false, and changes nothing, if nothing is left.
  Result<bool> tidy(std::size_t bytes, absl::FunctionRef<bool(std::string_view leaf)> is_outdated);

  // ---- records ----
  // Adds to a record that has all other leaves already. Epochs ascend from 1.
  void begin_record(KeyspaceRecord& record, std::uint64_t epoch);
  void handle_persisted(std::uint64_t epoch);
  // Goes back to what is on disk.
  void undo();

 private:
  using Leaves = std::vector<std::pair<std::string, std::string>>;

  // Reads merged leaves until they have `bytes`. Returns whether there are more.
  Result<bool> read_merged(std::string_view from, std::size_t bytes, Leaves& leaves) const;

  const std::string& keyspace_;
  LeafSource& source_;
  State state_;
  State recorded_;
  State persisted_;
  std::uint64_t state_epoch_ = 0;    // The record that stores `recorded_`, or 0 if it is on disk.
  std::uint64_t awaited_epoch_ = 0;  // The newest record with anything of this object, or 0 if it is on disk.
  bool needs_record_ = false;
  bool sweeps_ = false;  // The next record deletes dropped chunks.
  std::vector<std::pair<std::string, std::optional<std::string>>> edits_;
  std::string packed_;
  Leaves moved_;  // Shown leaves that the next record moves.
  std::string found_;
};

}  // namespace syncline
