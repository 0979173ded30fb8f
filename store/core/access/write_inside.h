// Runs the function of an update under the replica's lock. Internal to store/.
#pragma once

#include "absl/functional/function_ref.h"
#include "store/core/access/replica_gate.h"
#include "store/update.h"
#include "sync/transaction/second_types.h"

namespace syncline {

[[gnu::always_inline]] inline void write_inside(const WriteAccess& access, Transaction& transaction,
                                                absl::FunctionRef<void(Update&)> write) {
  const Inside inside = access.inside();
  Update update(transaction);
  write(update);
  if (inside.has_nested_call()) update.fail(inside_error());
  refuse_second_types(transaction);
}

}  // namespace syncline
