// Reads the login providers of `syncline serve`: its options --jwt-*, and the tables [[login]].
#pragma once

#include "net/logins.h"
#include "service/cli/command_line.h"

namespace syncline::service {

// Throws a Refusal.
LoginOptions login_options_of(const CommandLine& line);
// Returns --resolve-timeout, which limits the lookups for keys and for links.
std::chrono::milliseconds resolve_timeout_of(const CommandLine& line);
// Returns what is suspicious about these flags.
std::vector<std::string> login_warnings_of(const CommandLine& line);

}  // namespace syncline::service
