// Counts numbers by their size, to read quantiles such as the median: Histogram.
#pragma once

#include <cstdint>
#include <optional>

#include "histogram_logic.h"
#include "home.h"
#include "standalone.h"

namespace syncline {

// Reads a histogram. Each call costs O(leaves).
template <class Home>
class BasicHistogramView {
 public:
  explicit BasicHistogramView(Home&& home) : home_(std::move(home)) {}

  // Returns how many numbers were added.
  typename Home::template Answer<std::int64_t> count() const {
    return detail::look_repeatable(
        home_, [](auto& reader, Place place) { return histogram_distribution(reader, place).count(); });
  }
  // Returns the number below which the share `q` of all numbers lies; see Distribution::quantile().
  typename Home::template Answer<std::optional<double>> quantile(double q) const {
    return detail::look_repeatable(
        home_, [q](auto& reader, Place place) { return histogram_distribution(reader, place).quantile(q); });
  }
  // Returns all counts, to ask several questions about one moment. Also has min(), max() and mean().
  typename Home::template Answer<Distribution> distribution() const {
    return detail::look_repeatable(
        home_, [](auto& reader, Place place) { return histogram_distribution(reader, place); });
  }

 protected:
  Home home_;
};

// Writes a histogram within a change.
template <LeafAccess A>
class BasicHistogramWriter : public BasicHistogramView<WriteHome<A>> {
 public:
  using BasicHistogramView<WriteHome<A>>::BasicHistogramView;  // Takes a WriteHome<A>.

  // Counts a number. Fails the change with `invalid_argument` for a NaN or an infinity. Each call writes up
  // to 64 counts again, so add many numbers at once, as a Distribution. O(log leaves).
  void add(double number) { histogram_add(this->home_.access(), this->home_.place(), number); }
  // Counts all numbers of a distribution. Writes each leaf once.
  void add(const Distribution& numbers) { histogram_add(this->home_.access(), this->home_.place(), numbers); }
};

// Says how large the numbers were that anybody added, such as response times or prices: the median, the 99th
// percentile, the average, the least and the greatest. Counts are exact. The other answers are at most 0.8 %
// off.
//
//   Ada measures 10 ms and 30 ms, while Bob measures 20 ms. After both merged, each
//   counts three numbers with a median of 20 ms.
//
//   Histogram ada, bob;
//   const auto hers = *ada.add(a, 10), his = *bob.add(b, 20);
//   ada.merge(his), bob.merge(hers);  // Both: 2 numbers, 10 to 20.
//
// Numbers may be negative or zero. A NaN or an infinity is refused. Single numbers can't be removed. In a
// keyspace, erase the key. That removes the leaves that it saw. If a writer adds to one of these leaves
// at the same time, everything that it counted there stays.
//
// Memory: for each writer, a leaf for each power of two between the numbers, with one dot and 2 to 641 bytes.
// Response times from 1 ms to 1 s take 10 leaves.
class Histogram : public Standalone<Histogram> {
 public:
  static constexpr Type type = Type::histogram;
  template <class Home>
  using View = BasicHistogramView<Home>;
  template <LeafAccess A>
  using Writer = BasicHistogramWriter<A>;

  // Counts a number. Fails with `invalid_argument` for a NaN or an infinity. On error nothing changed.
  [[nodiscard]] SYNCLINE_EXPORT Result<Histogram> add(const ActorId& actor, double number);
  // Counts all numbers of a distribution.
  SYNCLINE_EXPORT Histogram add(const ActorId& actor, const Distribution& numbers);

  std::int64_t count() const { return distribution().count(); }
  std::optional<double> quantile(double q) const { return distribution().quantile(q); }
  SYNCLINE_EXPORT Distribution distribution() const;

  static bool dot_is_valid(std::string_view element, const LiveDot& live) {
    return histogram_dot_is_valid(element, live);
  }
};

}  // namespace syncline
