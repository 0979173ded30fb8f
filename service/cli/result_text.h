// Turns the result of a query into text: {"columns":[...],"rows":[[...]]} becomes a table, CSV or JSON.
//
// Any writer can choose the values. So no text from here can command a terminal or a spreadsheet.
#pragma once

#include <string>

#include "store/core/json/json.h"

namespace syncline::service {

struct CsvStyle {
  bool is_for_terminal = false;  // Tabs and line breaks in a value become escapes.
  bool guards_text = false;      // Text that may pass for a number, a date or a boolean gets an apostrophe.
};

// Returns aligned columns under a heading, and then the number of rows.
std::string result_table(const Json& result);
// Returns CSV with a heading. Text that a spreadsheet would take for a formula gets an apostrophe in front.
std::string result_csv(const Json& result, CsvStyle style);
// Returns one row of that CSV.
std::string csv_line(const Json& row, CsvStyle style);
// Returns the lines of a plan.
std::string plan_text(const std::string& plan);
// Returns one line of JSON that has each value exactly.
std::string result_json(const Json& json);

}  // namespace syncline::service
