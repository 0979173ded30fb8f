// Runs the C functions that take an update.
#pragma once

#include "absl/functional/function_ref.h"
#include "bindings/syncline.h"
#include "sync/transaction.h"

namespace syncline::bindings {

// Runs one step of an update. Any error fails the whole update, so a writer that ignores codes can't commit a
// part of its change.
sl_code step(sl_update* update, absl::FunctionRef<void(Transaction&)> body);

}  // namespace syncline::bindings
