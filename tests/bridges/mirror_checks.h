// Waits for what a mirror reports.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "bridges/mirror/mirror.h"
#include "tests/support/eventually.h"

namespace syncline {

inline constexpr std::chrono::seconds mirror_patience{60};  // Only a failing test waits so long.
inline constexpr auto soon = mirror_patience;  // For what must happen, however slow the machine is.

// Returns a mirror whose options must be right.
template <class Mirror>
Mirror started(Result<Mirror> mirror) {
  EXPECT_TRUE(mirror) << to_string(mirror.error());
  return std::move(mirror).value();
}

// Returns the mirror's next error that has this text, as "code: detail", or else its last state.
template <class Mirror>
std::string error_of(const Mirror& mirror, std::string_view text = {}) {
  std::string said;
  const auto has_it = [&] {
    const std::optional<Error> error = mirror.status().error;
    said = error ? to_string(*error) : "no error";
    return error && said.find(text) != std::string::npos;
  };
  EXPECT_TRUE(test::eventually(has_it, mirror_patience)) << "no error has \"" << text << "\": " << said;
  return said;
}

// Returns whether the mirror soon has no error, and has found its copy complete since a test's clock moved.
template <class Mirror>
bool becomes_healthy(const Mirror& mirror) {
  const auto is_healthy = [&] {
    const MirrorStatus status = mirror.status();
    return !status.error && status.age == std::chrono::milliseconds(0);
  };
  return test::eventually(is_healthy, mirror_patience);
}

// Expects that the keys under a prefix soon are this JSON.
inline void expect_copy(const Keyspace& copy, std::string_view prefix, std::string_view json) {
  test::eventually([&] { return *copy.to_json(prefix) == json; }, mirror_patience);
  EXPECT_EQ(*copy.to_json(prefix), json);
}

}  // namespace syncline
