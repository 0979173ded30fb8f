// JSON Pointers (RFC 6901), such as /lines/0/item. In a name, ~1 stands for / and ~0 for ~.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/document/json_tree.h"
#include "crdt/error.h"
#include "crdt/export.h"

namespace syncline::document {

// The names and positions that lead to a place.
using Steps = std::span<const std::string>;

// Returns the steps of a pointer. The empty pointer means the whole document. Fails with `invalid_argument`,
// or with `too_large` beyond 1,024 steps.
[[nodiscard]] SYNCLINE_EXPORT Result<std::vector<std::string>> parse_pointer(std::string_view pointer);
// Appends one step to a pointer.
SYNCLINE_EXPORT void append_step(std::string& pointer, std::string_view step);
SYNCLINE_EXPORT std::string pointer_of(Steps steps);

// Returns the position in an array that a step names: digits without a leading zero, or "-" for `size`.
std::optional<std::size_t> position_of(std::string_view step, std::size_t size);
// Returns the value that the steps lead to, or null.
SYNCLINE_EXPORT const JsonNode* follow(const JsonNode& from, Steps steps);

}  // namespace syncline::document
