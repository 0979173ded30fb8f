// Finds the leaves of a document that no reader can see again.
//
// They come from an edit inside something that a peer erased or replaced at the same time. A leaf is garbage
// if a place above it has no live marker for it, winning or losing. Any replica may remove it at once, by an
// ordinary change. The content of erased elements goes with the garbage of their list.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "crdt/document/leaves.h"

namespace syncline::document {

// The source must not change while this lives. It is fastest for leaves in their order.
class SYNCLINE_EXPORT GarbageFinder {
 public:
  explicit GarbageFinder(Source& source) : source_(source) {}

  // Returns false for a leaf outside documents.
  bool is_garbage(std::string_view leaf);

 private:
  Source& source_;
  std::string held_;  // The last leaf that wasn't garbage.
};

// Returns the hidden edits of a document, or else the notes of former records that no longer hide anything.
// Writing::remove_hidden() takes them. O(leaves of the document).
SYNCLINE_EXPORT std::vector<Dot> leftovers_of(Source& source, Place document);

}  // namespace syncline::document
