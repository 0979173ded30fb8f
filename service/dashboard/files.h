// The files of the dashboard. CMake copies them into the program.
#pragma once

#include <string_view>

namespace syncline::service {

// Returns the content of a file such as "index.html". It is empty for an unknown name.
std::string_view dashboard_file(std::string_view name);

}  // namespace syncline::service
