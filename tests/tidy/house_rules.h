// The rules for source files that a program can check. CONTRIBUTING.md explains them.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace syncline::tidy {

// Returns the violations in a file, each as "path:line: ...". `path` is relative to the root and decides
// which rules apply. Files in other languages than C++ are searched only for paths of one machine.
std::vector<std::string> check_file(std::string_view path, std::string_view text);

// Returns the includes of a public header that aren't installed, or that an app's own header could replace.
std::vector<std::string> check_public_header(std::string_view path, std::string_view text,
                                             const std::set<std::string>& public_headers);

}  // namespace syncline::tidy
