// The value of the header Range (RFC 9110, section 14).
#pragma once

#include <cstdint>
#include <string_view>

namespace syncline::service {

// The bytes of a resource that a response shall have.
struct ByteRange {
  enum class Kind { whole, part, unsatisfiable };

  Kind kind = Kind::whole;
  std::uint64_t offset = 0;
  std::uint64_t size = 0;

  // Applies the header to a resource of `total` bytes. Returns the whole resource if the header is empty or
  // malformed, or has several ranges.
  static ByteRange of(std::string_view header, std::uint64_t total);
};

}  // namespace syncline::service
