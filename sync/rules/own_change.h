// Checks the changes that this replica makes itself.
//
// Internal to sync/.
#pragma once

#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "crdt/document/leaves.h"
#include "sync/rules/write_check.h"
#include "sync/transaction.h"

namespace syncline::rules {

// The documents as an open transaction leaves them.
class TransactionOutcome final : public Outcome {
 public:
  explicit TransactionOutcome(const Transaction& open) : open_(open) {}
  bool lacks_member(std::string_view leaf) override;

 private:
  const Transaction& open_;
  std::unique_ptr<document::Source> source_;  // Made on demand.
};

// Returns whether the writer's role may write all keys of a seed. Fails with `denied` if it may, but a value
// doesn't fit.
Result<bool> may_seed_under(const WriteCheck& write_check, std::span<const RowView> rows);

// Takes the keys with a forbidden row out of a change that the library makes by itself. `rows` are sorted.
// Does nothing if `write_check` is null.
void skip_forbidden_keys(const WriteCheck* write_check, std::vector<RowView>& rows);

}  // namespace syncline::rules
