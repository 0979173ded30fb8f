// std::to_chars() prints doubles with tables that would be a ninth of the download. The linker sends its
// calls here instead. {fmt} finds the same digits with a small table.
#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <string>

#include "fmt/format.h"

std::to_chars_result print_shortest(char* first, char* last,
                                    double value) __asm__("__wrap__ZNSt3__28to_charsEPcS0_d");

namespace {

// Returns a positive number with an exponent, if that is shorter than without one.
std::string shortest_text(double value) {
  const auto decimal = fmt::detail::dragonbox::to_decimal(value);
  std::string digits = std::to_string(decimal.significand);
  const int count = static_cast<int>(digits.size());
  const int point = count + decimal.exponent;  // How many digits stand before the point.
  const int plain_size = point >= count ? point : point > 0 ? count + 1 : count + 2 - point;
  if (plain_size > count + (count > 1 ? 5 : 4)) {
    if (count > 1) digits.insert(1, ".");
    return fmt::format("{}e{:+03}", digits, point - 1);
  }
  if (point <= 0) return digits.insert(0, "0.").insert(2, static_cast<std::size_t>(-point), '0');
  if (point < count) return digits.insert(static_cast<std::size_t>(point), ".");
  // A large whole number has its exact digits, and no zeros in their place.
  return fmt::format("{:.0f}", value);
}

}  // namespace

std::to_chars_result print_shortest(char* first, char* last, double value) {
  std::string text = std::signbit(value) ? "-" : "";
  text += std::isnan(value)   ? "nan"
          : std::isinf(value) ? "inf"
          : value == 0        ? "0"
                              : shortest_text(std::abs(value));
  if (text.size() > static_cast<std::size_t>(last - first)) return {last, std::errc::value_too_large};
  return {std::copy(text.begin(), text.end(), first), std::errc()};
}
