// The place up to which a reader has received events. docs/architecture.md explains its parts.
#pragma once

#include <fmt/core.h>

#include <cinttypes>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <string>

namespace syncline::service {

struct Cursor {
  std::uint64_t run = 0;     // Random. Names one run of a keyspace's Journal.
  std::uint64_t number = 0;  // The last change of this run that the reader has.
  std::uint64_t dots = 0;    // The size of the newest version from which the reader got a value.

  // Returns nothing unless text() made the text.
  static std::optional<Cursor> parse(const std::string& text) {
    Cursor cursor;
    std::sscanf(text.c_str(), "%16" SCNx64 "-%19" SCNu64 "-%19" SCNu64, &cursor.run, &cursor.number,
                &cursor.dots);
    return cursor.text() == text ? std::optional(cursor) : std::nullopt;
  }
  std::string text() const { return fmt::format("{:x}-{}-{}", run, number, dots); }
};

}  // namespace syncline::service
