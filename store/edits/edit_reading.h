// Reads the waiting edits and rejections of a judged keyspace. Any bytes may be under their keys.
//
// Internal to Syncline.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "crdt/document/leaves.h"
#include "crdt/export.h"
#include "store/edits.h"
#include "store/edits/judge_access.h"
#include "store/reader.h"

namespace syncline {

std::vector<StoredEdit> read_stored_edits(document::Source& source, std::size_t max);
std::vector<WaitingEdit> read_waiting_edits(Reader& reader);
// Returns them in the order in which they were rejected.
std::vector<Rejection> read_rejections(Reader& reader);

// Follows one update until it is judged.
class SYNCLINE_EXPORT VerdictSearch {
 public:
  enum class State { absent, waiting, accepted, rejected };

  // `last` is the update's last dot, which belongs to its record.
  explicit VerdictSearch(const Dot& last) : last_(last) {}

  // Returns `absent` while the replica lacks the update. Only the first and the last look scan the keyspace.
  State look(Reader& reader);
  // Returns nothing unless look() has returned `rejected`.
  const std::optional<Rejection>& rejection() const { return rejection_; }

 private:
  bool has_record(Reader& reader);

  Dot last_;
  std::string leaf_;  // Where the last look found the dot.
  std::optional<Rejection> rejection_;
};

}  // namespace syncline
