// The records under sealed keys. A record is one value at the root of a document, and the SHA-256 of its
// canonical JSON ends its key. So all replicas that accept a write to such a key accept the same value.
//
// Internal to Syncline.
#pragma once

#include <string>
#include <string_view>

#include "crdt/error.h"
#include "crdt/export.h"
#include "sync/transaction.h"

namespace syncline::rules {

struct SYNCLINE_EXPORT SealedRecord {
  std::string key;
  std::string json;

  // The key begins with `stem`, which must make it unique. Fails with `invalid_argument` or `too_large`.
  static Result<SealedRecord> of(std::string_view stem, std::string_view json);
  // Returns whether the key ends with the hash of this canonical JSON.
  static bool fits(std::string_view key, std::string_view json);

  void write(Transaction& transaction) const;
};

}  // namespace syncline::rules
