// The sum of a journal's records, in memory.
//
// Internal to store/.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "crdt/error.h"
#include "store/disk/journal/packed_leaves.h"
#include "sync/record.h"

namespace syncline::journal {

class RecordSum {
 public:
  // Adds the bytes of a record. Fails as `damaged` if they can't follow the earlier ones; a part of them may
  // have been added then. `owner` is null, or has the bytes.
  Result<void> add(std::string_view record, const SharedBytes& owner);
  // Appends one record that has the same sum.
  void append_record(std::string& out) const;
  // Returns about the size of that record.
  std::size_t size_bytes() const { return size_bytes_; }
  // Forgets under which actors the store writes, because something else may have continued it (I5).
  void forget_writers();

  Head head() const;
  // Return null if there is no such keyspace.
  const KeyspaceHead* head_of(std::string_view keyspace) const;
  const PackedLeaves* leaves_of(std::string_view keyspace) const;

 private:
  struct Stored {
    Head head;  // Has only this keyspace.
    PackedLeaves leaves;
    std::size_t log_bytes = 0;

    std::size_t size_bytes() const;
  };

  Result<void> add_keyspace(KeyspaceRecord part, LeafList leaves, const SharedBytes& owner);

  Head facts_;  // Has no keyspaces.
  std::map<std::string, Stored, std::less<>> keyspaces_;
  std::size_t size_bytes_ = 0;
};

}  // namespace syncline::journal
