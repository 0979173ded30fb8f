// Hides whole keys from a transaction, such as those that have expired, and checks the writes to them.
//
// The transaction takes its screen away during each call. So the screen itself sees and writes all leaves.
//
// Internal to sync/ and store/.
#pragma once

#include <string_view>

#include "sync/transaction.h"

namespace syncline {

// Each `leaf` may also be a prefix of leaves. A prefix without a whole key isn't hidden.
class UpdateScreen {
 public:
  virtual ~UpdateScreen() = default;

  // Returns true only if the leaf is known to be shown. Reads nothing, so a scan may call it.
  virtual bool shows(std::string_view leaf) = 0;
  virtual bool hides(Transaction& transaction, std::string_view leaf) = 0;
  // Runs before a leaf is opened for writing.
  virtual void begin_write(Transaction& transaction, std::string_view leaf) = 0;
  // Runs before the key with this path, or its document, is erased.
  virtual void begin_erasure(Transaction& transaction, std::string_view path) = 0;
  // Runs before the index of a text or list is used. Returns null, or an index that must stand in for it.
  virtual sequence::Index* index_instead(Transaction& transaction, std::string_view object) = 0;
  // Runs before the commit. It may write, and fail the transaction.
  virtual void finish(Transaction& transaction) = 0;
};

}  // namespace syncline
