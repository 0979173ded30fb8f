#include "service/import/csv_guards.h"

#include <utf8proc.h>

#include <algorithm>
#include <cstddef>

#include "service/import/letters.h"

namespace syncline::service {
namespace {

bool has_digit_of_any_script(std::string_view text) {
  while (!text.empty()) {
    utf8proc_int32_t point = -1;
    const utf8proc_ssize_t size = utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(text.data()),
                                                   static_cast<utf8proc_ssize_t>(text.size()), &point);
    if (utf8proc_category(point) == UTF8PROC_CATEGORY_ND) return true;
    text.remove_prefix(size > 0 ? static_cast<std::size_t>(size) : 1);
  }
  return false;
}

}  // namespace

// Some spreadsheets drop the spaces before they look for a formula.
bool looks_like_formula(std::string_view text) {
  const std::size_t first = text.find_first_not_of(' ');
  return first != std::string_view::npos && text.find_first_of("=+-@\t\r\n") == first;
}

// Each language has its own forms of dates and amounts, so any digit counts. Errors begin with #.
bool may_be_converted(std::string_view text) {
  constexpr std::string_view spaces = " \t\n\v\f\r";
  text.remove_prefix(std::min(text.find_first_not_of(spaces), text.size()));
  text = text.substr(0, text.find_last_not_of(spaces) + 1);
  return text.starts_with('\'') || text.starts_with('#') || is_any_of(ascii_lower(text), {"true", "false"}) ||
         has_digit_of_any_script(text);
}

bool looks_guarded(std::string_view cell) {
  return cell.starts_with('\'') && (looks_like_formula(cell.substr(1)) || may_be_converted(cell.substr(1)));
}

}  // namespace syncline::service
