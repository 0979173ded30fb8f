// Turns the result of a query into text: {"columns":[...],"rows":[[...]]} becomes a table, CSV or JSON.
//
// Any writer can choose the values. So no text from here can command a terminal or a spreadsheet.
#pragma once

#include <string>

#include "store/json/json.h"

namespace syncline::service {

// Returns aligned columns under a heading, and then the number of rows.
std::string result_table(const Json& result);
// Returns CSV with a heading. Text that a spreadsheet would take for a formula gets an apostrophe in front.
// Tabs and line breaks in a value stay, unless the text is for a terminal.
std::string result_csv(const Json& result, bool is_for_terminal);
// Returns one row of that CSV.
std::string csv_line(const Json& row, bool is_for_terminal);
// Returns the lines of a plan.
std::string plan_text(const std::string& plan);
// Returns one line of JSON that has each value exactly.
std::string result_json(const Json& json);

}  // namespace syncline::service
