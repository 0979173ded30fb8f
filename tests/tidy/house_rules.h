// The rules for source files that a program can check. CONTRIBUTING.md explains them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace syncline::tidy {

// Returns the violations in a file, each as "path:line: ...". `path` is relative to the root and decides
// which rules apply. Files in other languages than C++ are searched only for paths of one machine.
std::vector<std::string> check_file(std::string_view path, std::string_view text);

}  // namespace syncline::tidy
