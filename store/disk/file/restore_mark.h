// An empty file beside a store, which declares that the store was restored. Internal to the library and
// service/.
//
// The mark stays until an opening has taken the store's ids on disk. So no kill can lose the declaration.
#pragma once

#include <string>
#include <utility>

#include "crdt/error.h"
#include "crdt/export.h"

namespace syncline {

class SYNCLINE_EXPORT RestoreMark {
 public:
  explicit RestoreMark(std::string store) : store_(std::move(store)) {}

  bool exists() const;
  // Fails like Replica::declare_restored().
  Result<void> set() const;
  // Fails with `storage`.
  Result<void> remove() const;

 private:
  std::string path() const { return store_ + "-restored"; }

  std::string store_;
};

}  // namespace syncline
