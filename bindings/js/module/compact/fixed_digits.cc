// std::to_chars() prints large whole doubles through a function whose tables would be a tenth of the
// download. The linker sends its calls here instead, to the C library, which prints the same digits more
// slowly.
#include <charconv>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <vector>

std::to_chars_result print_fixed(char* first, char* last, double value, std::uint32_t precision) __asm__(
    "__wrap__ZNSt3__220__d2fixed_buffered_nEPcS0_dj");

std::to_chars_result print_fixed(char* first, char* last, double value, std::uint32_t precision) {
  std::vector<char> text(static_cast<std::size_t>(last - first) + 1);  // With room for the final zero.
  const auto size = static_cast<std::size_t>(
      std::snprintf(text.data(), text.size(), "%.*f", static_cast<int>(precision), value));
  if (size >= text.size()) return {last, std::errc::value_too_large};
  std::memcpy(first, text.data(), size);
  return {first + size, std::errc()};
}
