// Parses the updates that an import of records sends, without building a Json for each operation.
#pragma once

#include <optional>
#include <string_view>

#include "service/data/operations.h"

namespace syncline::service {

// Returns what Operations::parse() would for an array of {"type":"document","value":...,"put":KEY}. Returns
// nothing for any other text, so the general parser finds all errors.
std::optional<Operations> parse_document_puts(std::string_view text);

}  // namespace syncline::service
