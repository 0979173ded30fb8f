// Reads the options of `syncline import`.
#pragma once

#include "service/cli/command_line.h"
#include "service/import/options.h"

namespace syncline::service {

// Both functions throw a Refusal.
ImportOptions import_options_of(const CommandLine& line);
// Returns an option that is a number from 1 on, or nothing if it isn't set.
std::optional<std::size_t> counting_option(const CommandLine& line, std::string_view name);

}  // namespace syncline::service
