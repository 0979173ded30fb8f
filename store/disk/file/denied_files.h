// Names the file of a store that this process may not use, as after a restore by another user.
//
// Internal to store/.
#pragma once

#include <optional>
#include <string>

#include "crdt/error.h"

namespace syncline {

// Returns the folder that contains `path`.
std::string path_of_folder(const std::string& path);

// Returns a message if permissions keep this process from a file of the store at `path`, or from its folder.
std::optional<std::string> denial_in_store(const std::string& path);
// Returns `error`, or that message in its place.
Error explain_if_denied(const std::string& path, Error error);

// Returns a message if permissions keep this process from a folder, or from a file or folder directly in it.
std::optional<std::string> denial_in_folder(const std::string& folder);

}  // namespace syncline
