// What Version::entries() returns.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "dot.h"

namespace syncline {

// A std::span of the entries of a Version. Its deprecated members are for programs that expect a std::vector.
class VersionEntries : public std::span<const std::pair<ActorId, std::uint64_t>> {
  using Base = std::span<const std::pair<ActorId, std::uint64_t>>;
  using Vector = std::vector<value_type>;

 public:
  using const_iterator = iterator;

  VersionEntries() = default;
  explicit VersionEntries(Base entries) : Base(entries) {}
  using Base::operator=;

  [[deprecated("make the vector from begin() and end()")]] operator Vector() const {
    return {begin(), end()};
  }
  [[deprecated("use begin()")]] iterator cbegin() const { return begin(); }
  [[deprecated("use end()")]] iterator cend() const { return end(); }
  // Fails like std::vector::at().
  [[deprecated("use []")]] reference at(size_type index) const {
    if (index >= size()) static_cast<void>(Vector().at(index));
    return (*this)[index];
  }
  [[deprecated("compare the versions")]] friend bool operator==(const VersionEntries& a,
                                                                const VersionEntries& b) {
    return std::equal(a.begin(), a.end(), b.begin(), b.end());
  }
  [[deprecated("use std::ranges::equal()")]] friend bool operator==(const VersionEntries& a,
                                                                    const Vector& b) {
    return std::equal(a.begin(), a.end(), b.begin(), b.end());
  }
};

}  // namespace syncline

template <>
inline constexpr bool std::ranges::enable_borrowed_range<syncline::VersionEntries> = true;
template <>
inline constexpr bool std::ranges::enable_view<syncline::VersionEntries> = true;
