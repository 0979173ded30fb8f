// Reads the header Retry-After (RFC 9110, 10.2.3).
#pragma once

#include <algorithm>
#include <chrono>
#include <ctime>
#include <iomanip>
#include <locale>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>

namespace syncline {

// A wrong header must not keep a device offline for long.
inline constexpr std::chrono::seconds retry_after_max = std::chrono::minutes(10);

// Reads a date like "Sun, 06 Nov 1994 08:49:37 GMT".
inline std::optional<std::chrono::sys_seconds> parse_http_date(std::string_view text) {
  std::istringstream stream{std::string(text)};
  stream.imbue(std::locale::classic());
  std::tm parts{};
  if (!text.ends_with(" GMT") || !(stream >> std::get_time(&parts, "%a, %d %b %Y %H:%M:%S GMT")))
    return std::nullopt;
  const auto day = std::chrono::year(parts.tm_year + 1900) / (parts.tm_mon + 1) / parts.tm_mday;
  if (!day.ok()) return std::nullopt;
  return std::chrono::sys_days(day) +
         std::chrono::seconds((parts.tm_hour * 60 + parts.tm_min) * 60 + parts.tm_sec);
}

// Returns the pause that `value` asks for, or 0 if it is neither a number of seconds nor a date after `now`.
inline std::chrono::seconds parse_retry_after(std::string_view value, std::chrono::sys_seconds now) {
  constexpr std::chrono::seconds none{0};
  if (const auto date = parse_http_date(value)) return std::clamp(*date - now, none, retry_after_max);
  std::chrono::seconds pause = none;
  for (const char digit : value) {
    if (digit < '0' || digit > '9') return none;
    pause = std::min(10 * pause + std::chrono::seconds(digit - '0'), retry_after_max);
  }
  return pause;
}

}  // namespace syncline
