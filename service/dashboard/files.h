// The files of the dashboard. CMake copies them into the program.
#pragma once

#include <string_view>

namespace syncline::service {

extern const std::string_view dashboard_html, dashboard_css, dashboard_js;

}  // namespace syncline::service
