// Gives a finished file its name. Internal to store/ and service/.
#pragma once

#include <string>
#include <system_error>

#include "store/system/files.h"

namespace syncline::os {

// Makes a file of File::open_unnamed() appear at `path`, whole and on disk. Fails if `path` exists.
//
// Where the system can't name such a file, copies it to "<path>.part" and renames that. If the process is
// killed meanwhile, the next call for this path removes the copy.
SYNCLINE_EXPORT std::error_code publish(const File& file, const std::string& path);

}  // namespace syncline::os
