// Counts different values without storing them.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "export.h"
#include "value.h"

namespace syncline {

// 64 registers of a UniquesSummary, which share a leaf. Each has the greatest rank that any value had there.
struct SYNCLINE_EXPORT RegisterGroup {
  static constexpr std::size_t size = 64;
  static constexpr std::uint8_t rank_max = 51;  // 64 bits, less the 14 that choose the register, plus one.

  std::array<std::uint8_t, size> ranks{};  // 0 if no value came here.

  // Keeps the greater rank of each register. Returns whether a rank grew.
  bool merge(const RegisterGroup& other);

  // Appends at most 48 bytes, and nothing if all ranks are 0.
  void append_bytes(std::string& out) const;
  // Returns the group, or nothing unless append_bytes() could have made the bytes.
  static std::optional<RegisterGroup> from_bytes(std::string_view bytes);

  friend bool operator==(const RegisterGroup&, const RegisterGroup&) = default;
};

// What a Uniques knows about the values that it saw. Use it to count the different values of several days
// together, or to add many values at once.
//
// This is a HyperLogLog with 16,384 registers (Flajolet et al., 2007). Its size never exceeds 13 kB.
class SYNCLINE_EXPORT UniquesSummary {
 public:
  static constexpr std::uint16_t groups_end = 256;
  using Groups = std::map<std::uint16_t, RegisterGroup>;

  // Where a value counts, and with which rank.
  struct Register {
    std::uint16_t group = 0;
    std::uint8_t index = 0;
    std::uint8_t rank = 0;
  };
  // Returns the register of a value. It is the same on every machine.
  static Register register_of(const Value& value);

  // Adds a value. Adding it again changes nothing.
  void add(const Value& value);
  // Adds all values of the other summary.
  void add(const UniquesSummary& other);
  // Adds the values that one leaf counted. `number` is below `groups_end`.
  void add(std::uint16_t number, const RegisterGroup& group);

  // Returns about how many different values were added. The standard error is 0.8 %. A few values are counted
  // exactly.
  std::int64_t count() const;

  const Groups& groups() const { return groups_; }

  std::string to_bytes() const;
  // Returns the summary, or nothing unless to_bytes() could have made the bytes.
  static std::optional<UniquesSummary> from_bytes(std::string_view bytes);

  friend bool operator==(const UniquesSummary&, const UniquesSummary&) = default;

 private:
  Groups groups_;  // Without those whose ranks are all 0.
};

}  // namespace syncline
