// Gives a new sealed record its key; see Update::seal().
//
// Internal to Syncline.
#pragma once

#include <string_view>

#include "crdt/export.h"
#include "sync/rules/sealed_record.h"

namespace syncline::operations {

// Fails like SealedRecord::of(), or if the system has no random numbers.
SYNCLINE_EXPORT Result<rules::SealedRecord> new_sealed_record(std::string_view prefix, std::string_view json);

}  // namespace syncline::operations
