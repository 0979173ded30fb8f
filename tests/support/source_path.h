// Finds the files of the checkout that a test was built from.
#pragma once

#include <string>
#include <string_view>

namespace syncline {

// Returns the absolute path of the checkout. The build generates this function.
const char* source_root();

// Returns the absolute path of a file or folder, such as "tests/wire/golden/".
inline std::string source_path(std::string_view from_root) {
  return std::string(source_root()).append("/").append(from_root);
}

}  // namespace syncline
