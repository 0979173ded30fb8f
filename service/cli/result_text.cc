#include "service/cli/result_text.h"

#include <absl/strings/str_replace.h>
#include <fmt/core.h>
#include <utf8proc.h>

#include <algorithm>
#include <cstdint>
#include <vector>

#include "net/text/printable.h"
#include "service/data/key_form.h"
#include "service/import/csv_guards.h"

namespace syncline::service {
namespace {

// A longer value sticks out of its column, so that one value doesn't widen all rows.
constexpr std::size_t column_width_max = 60;

struct Character {
  std::string_view bytes;
  std::int32_t point = -1;  // Negative for a byte that isn't UTF-8.
};

Character take_character(std::string_view& text) {
  Character first;
  const utf8proc_ssize_t size = utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(text.data()),
                                                 static_cast<utf8proc_ssize_t>(text.size()), &first.point);
  first.bytes = text.substr(0, size > 0 ? static_cast<std::size_t>(size) : 1);
  text.remove_prefix(first.bytes.size());
  return first;
}

std::size_t width_on_screen(std::string_view text) {
  std::size_t width = 0;
  while (!text.empty()) width += static_cast<std::size_t>(utf8proc_charwidth(take_character(text).point));
  return width;
}

// The parser of answers keeps some numbers as raw nodes, and nothing else.
bool is_plain_number(const Json& value) { return value.is_number() || raw_text(value).has_value(); }

std::string cell_text(const Json& value) {
  if (value.is_string()) return value;
  const std::optional<Value> wrapped = value.is_object() ? value_from(value) : std::nullopt;
  return wrapped ? to_string(*wrapped) : json_text(value);
}

std::string csv_field(const Json& value, CsvStyle style) {
  if (value.is_null()) return {};
  std::string text = cell_text(value);
  if (is_plain_number(value)) return text;
  // A text that only looks guarded gets a guard, too. Otherwise an import would take its apostrophe.
  if (looks_like_formula(text) || looks_guarded(text) ||
      (style.guards_text && value.is_string() && may_be_converted(text)))
    text.insert(0, 1, '\'');
  // Text in Arabic or Hebrew needs the three marks for its direction, and they override nothing.
  text = printable(text, {.kept = style.is_for_terminal ? "" : "\t\r\n\u061c\u200e\u200f"});
  // In many countries, spreadsheets also split at semicolons. The quotes tell an empty text from NULL.
  if (!text.empty() && text.find_first_of(",;\"\t\r\n") == std::string::npos) return text;
  return '"' + absl::StrReplaceAll(text, {{"\"", "\"\""}}) + '"';
}

std::string table_cell(const Json& value) { return value.is_null() ? "NULL" : printable(cell_text(value)); }

struct ColumnLayout {
  std::size_t width = 0;
  bool has_only_numbers = true;
};

std::string table_line(const Json& row, const std::vector<ColumnLayout>& columns) {
  std::string line;
  for (std::size_t i = 0; i < columns.size(); ++i) {
    const std::string cell = table_cell(row.at(i));
    const std::string gap(columns[i].width - std::min(columns[i].width, width_on_screen(cell)), ' ');
    line += (i == 0 ? "" : "  ") + (columns[i].has_only_numbers ? gap + cell : cell + gap);
  }
  line.erase(line.find_last_not_of(' ') + 1);
  return line + "\n";
}

}  // namespace

std::string result_table(const Json& result) {
  const Json& heading = result.at("columns");
  const Json& rows = result.at("rows");
  std::vector<ColumnLayout> columns(heading.size());
  Json rule = Json::array();
  for (std::size_t i = 0; i < columns.size(); ++i) {
    std::size_t width = width_on_screen(table_cell(heading[i]));
    for (const Json& row : rows) {
      width = std::max(width, width_on_screen(table_cell(row.at(i))));
      if (!is_plain_number(row[i]) && !row[i].is_null()) columns[i].has_only_numbers = false;
    }
    columns[i].width = std::min(width, column_width_max);
    rule.push_back(std::string(columns[i].width, '-'));
  }
  std::string text = table_line(heading, columns) + table_line(rule, columns);
  for (const Json& row : rows) text += table_line(row, columns);
  return text + fmt::format("({} row{})\n", rows.size(), rows.size() == 1 ? "" : "s");
}

std::string csv_line(const Json& row, CsvStyle style) {
  std::string line;
  for (std::size_t i = 0; i < row.size(); ++i) line += (i == 0 ? "" : ",") + csv_field(row[i], style);
  return line.empty() ? "\"\"\n" : line + "\n";  // Readers skip an empty line.
}

std::string result_csv(const Json& result, CsvStyle style) {
  std::string text = csv_line(result.at("columns"), style);
  for (const Json& row : result.at("rows")) text += csv_line(row, style);
  return text;
}

std::string plan_text(const std::string& plan) {
  return printable(plan, {.kept = "\n"}) + (plan.ends_with('\n') ? "" : "\n");
}

std::string result_json(const Json& json) { return printable(json_text(json)) + "\n"; }

}  // namespace syncline::service
