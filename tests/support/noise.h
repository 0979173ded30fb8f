// Text that no compression can shrink by much, for tests in which its size matters.
#pragma once

#include <cstddef>
#include <string>

#include "tests/support/random.h"

namespace syncline {

inline std::string noisy_text(Random& random, std::size_t size) {
  std::string text(size, ' ');
  for (char& each : text) each = static_cast<char>(' ' + random.below('~' - ' '));
  return text;
}

}  // namespace syncline
