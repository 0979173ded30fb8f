#include "service/http/byte_range.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <charconv>
#include <optional>
#include <string>

namespace syncline::service {
namespace {

// A number beyond 64 bits is valid, and lies behind the end of each resource.
std::optional<std::uint64_t> byte_position(std::string_view digits) {
  std::uint64_t position = UINT64_MAX;
  const char* const end = digits.data() + digits.size();
  if (digits.empty() || std::from_chars(&digits.front(), end, position).ptr != end) return std::nullopt;
  return position;
}

}  // namespace

ByteRange ByteRange::of(std::string_view header, std::uint64_t total) {
  constexpr std::string_view unit = "bytes=";
  constexpr std::string_view gaps = " \t,";  // A list may have empty items.
  const ByteRange whole{Kind::whole, 0, total};
  const ByteRange none{Kind::unsatisfiable, 0, 0};
  if (absl::AsciiStrToLower(std::string(header.substr(0, unit.size()))) != unit) return whole;
  header.remove_prefix(std::min(header.find_first_not_of(gaps, unit.size()), header.size()));
  header = header.substr(0, header.find_last_not_of(gaps) + 1);
  const std::size_t dash = header.find('-');
  if (dash == std::string_view::npos) return whole;
  const auto first = byte_position(header.substr(0, dash));
  auto last = byte_position(header.substr(dash + 1));
  if (dash == 0 && last) {
    if (*last == 0) return none;
    const std::uint64_t size = std::min(*last, total);
    return total == 0 ? whole : ByteRange{Kind::part, total - size, size};
  }
  if (dash + 1 == header.size()) last = UINT64_MAX;
  if (!first || !last || *last < *first) return whole;
  if (*first >= total) return none;
  return {Kind::part, *first, std::min(*last, total - 1) - *first + 1};
}

}  // namespace syncline::service
