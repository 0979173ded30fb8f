// The optional features that one end of a link serves.
//
// Internal to sync/.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace syncline {

// The numbers are part of the protocol.
enum class Feature : std::uint8_t {
  grants = 1,
  rules = 2,
  files = 3,
  judged = 4,
  rereads = 5,
  copy_checks = 6,
  in_memory = 7,      // The sender is a hub whose copies end with its process.
  heeds_leaving = 8,  // The sender is a hub whose drops count no hub that leaves. `in_memory` implies it.
  hub_counts = 9,     // The sender is a hub that counts other hubs for its device; see AskCount::Kind.
  spare_ids = 10,     // The sender hands writers' ids on.
  relays = 11,        // The sender is a hub that takes part in the choice of relays.
};

class FeatureList {
 public:
  FeatureList() = default;
  // Takes one byte for each feature. Ignores those of later releases.
  explicit FeatureList(std::string_view body) {
    for (const char each : body)
      if (const auto number = static_cast<std::uint8_t>(each); number < numbers_end) bits_ |= 1U << number;
  }

  void add(Feature feature) { bits_ |= 1U << static_cast<unsigned>(feature); }
  bool has(Feature feature) const { return (bits_ >> static_cast<unsigned>(feature) & 1U) != 0; }
  bool empty() const { return bits_ == 0; }

  std::string body() const {
    std::string numbers;
    for (std::uint8_t number = 0; number < numbers_end; ++number)
      if ((bits_ >> number & 1U) != 0) numbers.push_back(static_cast<char>(number));
    return numbers;
  }

 private:
  static constexpr std::uint8_t numbers_end = 32;

  std::uint32_t bits_ = 0;
};

}  // namespace syncline
