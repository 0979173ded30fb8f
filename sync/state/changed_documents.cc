#include "sync/state/changed_documents.h"

#include <algorithm>
#include <utility>

#include "crdt/leaf_access.h"

namespace syncline {

void ChangedDocuments::note(std::string_view leaf, std::size_t leaves) {
  if (has_overflowed_ || (!paths_.empty() && leaf.starts_with(std::string_view(paths_).substr(last_))))
    return;
  const std::string_view path = escaped_key_of(leaf);
  if (path.empty() || !leaf.substr(path.size()).starts_with(static_cast<char>(Type::document))) return;
  last_ = paths_.size();
  paths_.append(path);
  if (paths_.size() > std::max(bytes_min, leaves)) note_all();
}

void ChangedDocuments::note_all() {
  has_overflowed_ = true;
  paths_.clear();
  paths_.shrink_to_fit();
}

void ChangedDocuments::add(const ChangedDocuments& other) {
  if (other.has_overflowed_) note_all();
  if (has_overflowed_ || other.paths_.empty()) return;
  last_ = paths_.size() + other.last_;
  paths_.append(other.paths_);
}

std::string ChangedDocuments::take() { return std::exchange(paths_, {}); }

}  // namespace syncline
