// Which transactions of the stream a read sees.
//
// Internal to bridges/postgres/.
#pragma once

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "bridges/postgres/database/pgoutput.h"

namespace syncline::postgres {

class Snapshot {
 public:
  // Makes a snapshot that sees nothing.
  Snapshot() = default;
  // Takes the text of pg_current_snapshot(), such as "10:20:10,14". Returns nothing if it is malformed.
  static std::optional<Snapshot> parse(std::string_view text) {
    std::vector<TransactionId> numbers;
    while (!text.empty()) {
      std::uint64_t number = 0;
      const auto [next, error] = std::from_chars(text.data(), text.data() + text.size(), number);
      if (error != std::errc()) return std::nullopt;
      numbers.push_back(static_cast<TransactionId>(number));
      text.remove_prefix(std::min(text.size(), static_cast<std::size_t>(next - text.data()) + 1));
    }
    if (numbers.size() < 2) return std::nullopt;
    Snapshot snapshot;
    snapshot.end_ = numbers[1];
    snapshot.running_.assign(numbers.begin() + 2, numbers.end());
    std::ranges::sort(snapshot.running_);
    return snapshot;
  }

  // Ids wrap around, and PostgreSQL keeps those in use less than 2^31 apart.
  bool sees(TransactionId transaction) const {
    return end_ && static_cast<std::int32_t>(transaction - *end_) < 0 &&
           !std::ranges::binary_search(running_, transaction);
  }

 private:
  std::optional<TransactionId> end_;    // The first that hadn't ended.
  std::vector<TransactionId> running_;  // Those before it that hadn't ended either.
};

}  // namespace syncline::postgres
