// An update's token that ends with a print of its request, so that a replica can tell a retry from a reuse.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace syncline {

struct PrintedToken {
  static constexpr std::string_view mark = "\x1fprint:";
  static constexpr std::size_t print_bytes = 16;

  std::string_view name;
  std::string_view print;  // Empty if the token has none.

  static PrintedToken of(std::string_view token) {
    constexpr std::size_t tail = mark.size() + print_bytes;
    if (token.size() <= tail || !token.substr(token.size() - tail).starts_with(mark)) return {token, {}};
    return {token.substr(0, token.size() - tail), token.substr(token.size() - print_bytes)};
  }
  std::string text() const { return std::string(name).append(print.empty() ? "" : mark).append(print); }
};

}  // namespace syncline
