// One walk over all rows of a store, which moves documents into compressed blocks.
//
// It changes no data, and commits may come between its slices. It leaves damaged rows alone.
//
// Internal to store/. Call it under the replica's lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "store/disk/file/leaves/leaf_damage.h"

namespace syncline {

class Repacking {
 public:
  enum class Goal {
    compressed_blocks,  // Takes the blocks that are plain or half empty.
    only_blocks,        // Also takes the documents that are in no block.
  };

  explicit Repacking(Goal goal) : goal_(goal) {}

  bool has_ended() const { return has_ended_; }
  // Does about as much work as rewriting so many pages, in the running transaction. Returns the rest of the
  // walk, which holds once that transaction is committed.
  Result<Repacking> after_slice(SqliteDatabase& database, LeafDamage& damage, std::size_t pages) const;

 private:
  class Slice;

  Goal goal_;
  std::int64_t keyspace_ = 0;
  std::string from_;
  bool has_ended_ = false;
};

}  // namespace syncline
