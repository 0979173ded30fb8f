// Finds the leaves that an erasure would have removed, had it seen them.
//
// They come from an edit inside an element of a list that a peer erased at the same time. No read shows them.
// Any replica may remove them at once by an ordinary change, because that only repeats the erasure. The
// headers and positions in a list that still exists aren't among them: peers may depend on those
// (crdt/sequence/garbage.h), and they have no values. A document finds its own hidden edits
// (crdt/document/conflicts.h).
#pragma once

#include <string>
#include <string_view>

#include "crdt/document/leaves.h"

namespace syncline {

// The source must not change while this lives. It is fastest for leaves in their order.
class SYNCLINE_EXPORT HiddenLeaves {
 public:
  explicit HiddenLeaves(document::Source& source) : source_(source) {}

  // Returns whether contains() could be true. Reads nothing.
  static bool may_contain(std::string_view leaf);
  // Returns whether the leaf is hidden, and a plain removal erases it. Uses the source's indexes.
  bool contains(std::string_view leaf);

 private:
  bool is_in_erased_element(std::string_view leaf);

  document::Source& source_;
  std::string shown_;  // The last leaf that was in no erased element.
};

}  // namespace syncline
