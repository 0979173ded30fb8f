// The strings and numbers of JSON.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "crdt/export.h"
#include "crdt/value.h"

namespace syncline::document {

// Returns how many bytes at the front of `text` are UTF-8 that needs no escape in a string.
std::size_t plain_size(std::string_view text);
// Takes one escape from the front of `text`, and appends its character. Returns false if it isn't valid.
bool take_escape(std::string_view& text, std::string& out);
// Appends UTF-8 as a canonical string, with its quotes.
SYNCLINE_EXPORT void append_string(std::string& out, std::string_view text);
// Returns the content of a valid string with its quotes.
SYNCLINE_EXPORT std::string unquoted(std::string_view json);

// Returns how many bytes at the front of `text` are a number, or 0.
SYNCLINE_EXPORT std::size_t number_size(std::string_view text);
// Returns whether two valid numbers have exactly the same value, however they are written.
SYNCLINE_EXPORT bool are_equal_numbers(std::string_view a, std::string_view b);

// Returns the canonical text of a value. Returns nothing for a blob, NaN, infinity, or text that isn't UTF-8.
SYNCLINE_EXPORT std::optional<std::string> json_of(const Value& value);
// Returns the value of canonical text, with a long number rounded. Returns nothing for an array, an object,
// or a number beyond the range of a double.
SYNCLINE_EXPORT std::optional<Value> value_of(std::string_view json);

}  // namespace syncline::document
