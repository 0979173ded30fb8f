// How much work tests do. The environment variable SYNCLINE_TEST_SCALE is small (for `make test` and
// sanitizers), full (the default), deep or soak.
#pragma once

#include <cstddef>
#include <cstdlib>
#include <string_view>

namespace syncline {

enum class Scale { small, full, deep, soak };

inline Scale test_scale() {
  const char* text = std::getenv("SYNCLINE_TEST_SCALE");
  const std::string_view name = text != nullptr ? text : "full";
  if (name == "small") return Scale::small;
  if (name == "deep") return Scale::deep;
  if (name == "soak") return Scale::soak;
  return Scale::full;
}

// Returns the depth of a search: `deep` also for soak.
inline unsigned depth(unsigned small, unsigned full, unsigned deep) {
  const Scale scale = test_scale();
  return scale == Scale::small ? small : scale == Scale::full ? full : deep;
}

// Returns how often to repeat something. `full` is for full scale. Small is a fiftieth of it, deep twenty
// times and soak two hundred times as much.
inline std::size_t scaled(std::size_t full) {
  switch (test_scale()) {
    case Scale::small:
      return full / 50;
    case Scale::deep:
      return full * 20;
    case Scale::soak:
      return full * 200;
    case Scale::full:
      break;
  }
  return full;
}

}  // namespace syncline
