// Brings PEM into the one form that OpenSSL reads reliably.
#pragma once

#include <string>
#include <string_view>

#include "crdt/error.h"
#include "crdt/export.h"

namespace syncline {

// Returns the blocks of a PEM file, without the text around them. Takes each encoding that decode_saved()
// takes, and blocks that are indented, have empty lines, or lost their line breaks. Fails with
// `invalid_argument` if there is no block, or if the end of one is missing. The error doesn't show the text.
SYNCLINE_EXPORT Result<std::string> tidy_pem(std::string_view bytes);

// Like tidy_pem(), but reads a file. The error names the file as `role`, such as "authority".
SYNCLINE_EXPORT Result<std::string> read_pem(std::string_view role, const std::string& file);

// Returns the error for a PEM file that was read, but is wrong.
tl::unexpected<Error> wrong_pem(std::string_view role, const std::string& file, std::string_view cause);

}  // namespace syncline
