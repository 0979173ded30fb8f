// The indexes of texts and lists, and the kept sums, as they are on disk. They serve reads while newer
// changes wait for a commit.
//
// An index remembers what each written page held, and catches up when it is used after a commit. Internal to
// sync/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "crdt/error.h"
#include "crdt/sequence/index_cache.h"
#include "sync/state/kept_sums.h"

namespace syncline {

class KeyspaceState;

class PersistedIndexes {
 public:
  // Like IndexCache::keep_older().
  void keep_older(std::size_t bytes_max);

  // Returns the index of an object, which is valid until the next call.
  Result<const sequence::Index*> read(const KeyspaceState& keyspace, std::string_view object);
  // Like IndexCache::keep_last_during().
  void keep_last_during(absl::FunctionRef<void()> other_reads) { cache_.keep_last_during(other_reads); }
  KeptSums& sums() { return sums_; }

  // Notes that a leaf of the keyspace is about to change.
  void note_write(const KeyspaceState& keyspace, std::string_view leaf, std::string_view before) {
    if (cache_.size() > 0) remember(keyspace, leaf, before);
    if (!sums_.empty()) sums_.note_write(keyspace, leaf, before);
  }
  // Notes that a record has reached the disk.
  void note_commit() {
    ++commits_;
    sums_.note_commit();
  }
  void forget(const KeyspaceState& keyspace) {
    cache_.drop(&keyspace);
    sums_.forget(keyspace);
  }
  void forget_all();

 private:
  using Pages = std::map<std::string, std::string, std::less<>>;
  struct Entry {
    std::optional<sequence::Index> index;
    Pages known;                // The pages that have changed on disk or still may, as the index knows them.
    std::uint64_t commits = 0;  // How many of them the index has followed.
  };

  void remember(const KeyspaceState& keyspace, std::string_view leaf, std::string_view before);
  static Result<void> catch_up(const KeyspaceState& keyspace, std::string_view object, Entry& entry);

  sequence::IndexCache<Entry> cache_;
  KeptSums sums_{KeptSums::View::persisted};
  std::uint64_t commits_ = 0;
};

}  // namespace syncline
