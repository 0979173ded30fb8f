// A guard is an apostrophe in front of a cell of CSV, which makes a spreadsheet keep the rest as text.
// `syncline query --csv` writes guards, and `syncline import` removes them.
#pragma once

#include <string_view>

namespace syncline::service {

// Returns whether a spreadsheet would run the text as a formula.
bool looks_like_formula(std::string_view text);
// Returns whether a spreadsheet may make a number, a date, a boolean or an error of the text.
bool may_be_converted(std::string_view text);
// Returns whether the cell begins with an apostrophe, and the rest is a text that may need it as a guard.
bool looks_guarded(std::string_view cell);

}  // namespace syncline::service
