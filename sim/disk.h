// The disk of one simulated machine. It holds exactly the committed records. Each record is stored completely
// or not at all. A copy of the disk is a backup.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"
#include "crdt/version.h"
#include "store/record_store.h"
#include "sync/pass_staging.h"

namespace syncline::sim {

class Disk : public RecordStore, private PassStaging {
 public:
  // ---- for an engine or a replica ----
  Result<Head> load() override;
  Result<std::vector<KeyspaceLog>> load_logs() override { return older_logs_; }
  Result<void> commit(const Record& record) override;
  bool ready() override { return !full_; }
  Result<std::optional<std::string_view>> find(std::string_view keyspace, std::string_view leaf) override;
  Result<void> scan(std::string_view keyspace, std::string_view from,
                    absl::FunctionRef<bool(std::string_view leaf, std::string_view value)> visit) override;
  PassStaging* staging() override { return this; }

  // ---- faults ----
  // Lets the n-th read from now on fail, once. 0 cancels that.
  void fail_read(std::uint64_t n) { reads_until_failure_ = n; }
  // Plants a defect: failed reads report that the leaf is absent.
  void hide_errors(bool hide) { hides_errors_ = hide; }
  // How many reads have failed.
  std::uint64_t reads_failed() const { return reads_failed_; }
  // While set, all commits fail.
  void set_full(bool full) { full_ = full; }
  // Lets the next commit fail, once.
  void fail_commit() { fails_ = true; }
  // Ends all faults.
  void heal();
  // Sets whether load() returns the actors under which the store wrote. That is safe only if no other process
  // continued from this disk. Otherwise, load() forgets them.
  void set_proven(bool proven) { proven_ = proven; }
  // Loses a leaf, as if a page were bad: reads don't find it any more. Returns false if it didn't exist.
  bool lose(std::string_view keyspace, std::string_view leaf);
  // Damages a leaf, as if a record were bad: its value can't be decoded any more. Returns false if it didn't
  // exist.
  bool rot(std::string_view keyspace, std::string_view leaf);
  // Returns whether the leaf was damaged by rot() and hasn't been stored again since.
  bool is_rotten(std::string_view keyspace, std::string_view leaf) const;
  // Sets the stored digests, as a scrub of the keyspace's leaves would.
  void set_digests(std::string_view keyspace, const DigestPair& digests);

  // ---- content; these never fail ----
  const Head& head() const { return head_; }
  // Returns the head with the actors under which the store wrote. Use it only if no other process continued
  // from this disk.
  Head proven_head() const;
  // Forgets for good under which actors the store wrote. Use it if another process may have continued from
  // this disk.
  void forget_writers() { selves_.clear(); }
  const KeyspaceHead* keyspace(std::string_view name) const;
  // Returns the version that the committed records lead to.
  const Version& version(std::string_view keyspace) const;
  // Returns a leaf of the state that the records lead to. A merged leaf that is shown covers the stored one.
  std::optional<std::string_view> leaf(std::string_view keyspace, std::string_view leaf) const;

 private:
  // The simulator reads them all after each event.
  using Leaves = absl::btree_map<std::string, std::string, std::less<>>;

  bool read_fails();
  std::optional<std::string_view> stored_leaf(std::string_view keyspace, std::string_view leaf) const;
  Result<std::vector<std::uint64_t>> staged_rows(std::string_view keyspace) override;
  Result<std::string> staged_row(std::string_view keyspace, std::uint64_t number) override;
  Result<bool> has_dropped_rows(std::string_view) override { return false; }
  Result<void> scan_merged(std::string_view keyspace, std::string_view from,
                           absl::FunctionRef<bool(std::string_view, std::string_view)> visit) override;

  std::map<std::string, Leaves, std::less<>> leaves_;
  std::map<std::string, Leaves, std::less<>> merged_;
  std::map<std::string, Version, std::less<>> versions_;
  Head head_;
  std::vector<KeyspaceLog> older_logs_;  // The logs at the time of load().
  // For each keyspace, the actor under which the store writes.
  std::map<std::string, std::uint32_t, std::less<>> selves_;
  std::uint64_t reads_until_failure_ = 0;
  std::uint64_t reads_failed_ = 0;
  bool full_ = false;
  bool hides_errors_ = false;
  bool fails_ = false;
  bool proven_ = false;
};

}  // namespace syncline::sim
