// Notes the keys whose documents are written, in any way: by changes, passes, repairs or an undo.
//
// Internal to sync/ and store/.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "crdt/leaf_access.h"

namespace syncline {

// Only appends, so that a write pays almost nothing. A key may therefore come several times.
class ChangedDocuments {
 public:
  // The list may take this much, or one byte for each leaf of the keyspace. When it overflows, so much has
  // changed that reading all leaves costs only a few leaves for each change.
  static constexpr std::size_t bytes_min = std::size_t{256} * 1024;

  // `leaves` is the number of leaves in the keyspace.
  void note(std::string_view leaf, std::size_t leaves) {
    if (has_overflowed_ || (!paths_.empty() && leaf.starts_with(std::string_view(paths_).substr(last_))))
      return;
    const std::string_view path = escaped_key_of(leaf);
    if (path.empty() || !leaf.substr(path.size()).starts_with(static_cast<char>(Type::document))) return;
    last_ = paths_.size();
    paths_.append(path);
    if (paths_.size() > std::max(bytes_min, leaves)) note_all();
  }
  void note_all() {
    has_overflowed_ = true;
    std::string().swap(paths_);
  }
  void add(const ChangedDocuments& other) {
    if (other.has_overflowed_) note_all();
    if (has_overflowed_ || other.paths_.empty()) return;
    last_ = paths_.size() + other.last_;
    paths_.append(other.paths_);
  }

  // Returns whether any document may have changed.
  bool has_overflowed() const { return has_overflowed_; }
  // Returns the Place::path() of each key, one after the other, and forgets them.
  std::string take() { return std::exchange(paths_, {}); }

 private:
  std::string paths_;
  std::size_t last_ = 0;  // Where the last path begins.
  bool has_overflowed_ = false;
};

}  // namespace syncline
