// Reads neighbouring documents in one scan, because starting a scan costs more than reading a record.
//
// A *plain* document is small, is alone under its key, and has no text, counter, whole value or edited array.
#pragma once

#include <string_view>

#include "absl/functional/function_ref.h"
#include "store/reader.h"

namespace syncline::service {

// Calls `take` for each key from `first_key` on that starts with `prefix`, until it returns false. Stops
// before the first key that isn't a plain document. `take` must not read.
void for_each_plain_document(Reader& reader, std::string_view prefix, std::string_view first_key,
                             absl::FunctionRef<bool(std::string_view key, std::string_view json)> take);

}  // namespace syncline::service
