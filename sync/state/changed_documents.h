// Notes the keys whose documents are written, in any way: by changes, passes, repairs or an undo.
//
// Internal to sync/ and store/.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "crdt/export.h"

namespace syncline {

// Only appends, so that a write pays almost nothing. A key may therefore come several times.
class SYNCLINE_EXPORT ChangedDocuments {
 public:
  // The list may take this much, or one byte for each leaf of the keyspace. When it overflows, so much has
  // changed that reading all leaves costs only a few leaves for each change.
  static constexpr std::size_t bytes_min = std::size_t{256} * 1024;

  // `leaves` is the number of leaves in the keyspace.
  void note(std::string_view leaf, std::size_t leaves);
  void note_all();
  void add(const ChangedDocuments& other);

  // Returns whether any document may have changed.
  bool has_overflowed() const { return has_overflowed_; }
  // Returns the Place::path() of each key, one after the other, and forgets them.
  std::string take();

 private:
  std::string paths_;
  std::size_t last_ = 0;  // Where the last path begins.
  bool has_overflowed_ = false;
};

}  // namespace syncline
