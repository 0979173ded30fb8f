// Reads the options that the environment sets, and finds the variables that were probably meant to.
#pragma once

#include <string>

#include "service/cli/command_line.h"

namespace syncline::service {

// Returns the value of the option's variable, or an empty text.
std::string variable_of(const Option& option);
// Returns whether the value of a switch's variable turns it on.
bool means_on(const std::string& value);
// Throws a Refusal if the option is a switch, and its variable means neither on nor off.
void check_switch(const Option& option);
// Throws a Refusal if a variable nearly has the name of one of the command's options.
void refuse_misspelt_variables(const CommandLine& line);

}  // namespace syncline::service
