// Reads the text of PEM files, and leaves its blocks to OpenSSL.
#pragma once

#include <string>
#include <string_view>

#include "crdt/error.h"
#include "crdt/export.h"

namespace syncline {

// Like decode_saved(), but also fails with `invalid_argument` if the text has no block, or a block that
// OpenSSL would overlook. The error doesn't show the text.
SYNCLINE_EXPORT Result<std::string> decode_pem(std::string_view bytes);

// Like decode_pem(), but reads a file. The error names the file as `role`, such as "authority".
SYNCLINE_EXPORT Result<std::string> read_pem(std::string_view role, const std::string& file);

// Returns the error for a PEM file that was read, but is wrong.
tl::unexpected<Error> wrong_pem(std::string_view role, const std::string& file, std::string_view cause);

}  // namespace syncline
