// The exact value of a JSON number. Documents keep all digits, so a double could round past a bound.
//
// Internal to sync/.
#pragma once

#include <cstdint>
#include <string_view>

namespace syncline::rules {

class Decimal {
 public:
  // Borrows the text of a valid number.
  explicit Decimal(std::string_view number);

  // Returns whether the number has no fraction, such as 1.0 or 1e3.
  bool is_integer() const;
  // Returns whether the exponent is so long that two such numbers may compare wrongly.
  bool is_extreme() const { return power_ > power_max / 2 || power_ < -power_max / 2; }
  bool operator<(const Decimal& other) const;

 private:
  static constexpr std::int64_t power_max = 1'000'000'000'000;

  bool is_nearer_to_zero(const Decimal& other) const;

  // The value is sign_ * 0.digits_ * 10^power_.
  int sign_ = 0;
  std::string_view digits_;  // Without zeros at either end. The decimal point may stand among them.
  std::int64_t power_ = 0;
};

}  // namespace syncline::rules
