#include "sync/rules/decimal.h"

#include <algorithm>
#include <cstddef>

namespace syncline::rules {

Decimal::Decimal(std::string_view number) {
  std::size_t first = number.size();
  std::size_t point = number.size();
  std::size_t last = 0;
  std::size_t end = 0;
  for (; end < number.size() && number[end] <= '9'; ++end) {  // Only an exponent has a letter.
    if (number[end] == '.') point = end;
    if (number[end] <= '0') continue;
    first = std::min(first, end);
    last = end;
  }
  if (first == number.size()) return;
  sign_ = number.front() == '-' ? -1 : 1;
  digits_ = number.substr(first, last + 1 - first);
  for (const char c : number.substr(end))
    if (c >= '0' && c <= '9') power_ = std::min(power_ * 10 + (c - '0'), power_max);
  if (end + 1 < number.size() && number[end + 1] == '-') power_ = -power_;
  point = std::min(point, end);
  power_ += static_cast<std::int64_t>(point) - static_cast<std::int64_t>(first) + (first > point ? 1 : 0);
}

bool Decimal::is_integer() const {
  return static_cast<std::int64_t>(digits_.size()) - std::ranges::count(digits_, '.') <= power_;
}

bool Decimal::operator<(const Decimal& other) const {
  if (sign_ != other.sign_) return sign_ < other.sign_;
  return sign_ > 0 ? is_nearer_to_zero(other) : other.is_nearer_to_zero(*this);
}

bool Decimal::is_nearer_to_zero(const Decimal& other) const {
  if (power_ != other.power_) return power_ < other.power_;
  std::size_t theirs = 0;
  for (std::size_t mine = 0; mine < digits_.size() && theirs < other.digits_.size(); ++mine, ++theirs) {
    if (digits_[mine] == '.') ++mine;
    if (other.digits_[theirs] == '.') ++theirs;
    if (digits_[mine] != other.digits_[theirs]) return digits_[mine] < other.digits_[theirs];
  }
  return theirs < other.digits_.size();
}

}  // namespace syncline::rules
