// Removes what one name wrote in a keyspace, a part in each change.
//
// Only removes values. What the name removed or replaced doesn't come back. Rights of a bounded counter and
// values of unknown types stay, because nobody else can remove them safely. So does what the work of
// others needs (work_of_others.h).
#pragma once

#include <cstddef>
#include <string>

#include "crdt/export.h"
#include "sync/access_rules.h"
#include "sync/transaction.h"
#include "sync/transaction/work_of_others.h"

namespace syncline {

class SYNCLINE_EXPORT Erasing {
 public:
  static constexpr std::size_t leaves_max = 4'096;  // How many leaves a change looks at.

  // Removes what was written by actors with this prefix.
  explicit Erasing(const ActorPrefix& writers) : writers_(writers), others_(writers) {}

  // Looks at the next leaves, and writes the removals. The transaction must be new. Returns how many values
  // they remove.
  std::size_t write(Transaction& transaction);
  // Returns whether all leaves were looked at.
  bool finished() const { return finished_; }

 private:
  // Removes the dots that others don't need. Returns false if there are none.
  bool remove_needless(Transaction& transaction, const std::string& leaf);
  // Removes what the owner of a counter's share has counted. Returns false if that was removed already.
  static bool reset_share(Transaction& transaction, const std::string& leaf);

  const ActorPrefix writers_;
  WorkOfOthers others_;
  std::string next_;  // Where to go on.
  bool finished_ = false;
};

}  // namespace syncline
