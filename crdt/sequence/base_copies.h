// The copies of a string that replicas wrote when each of them made it a text (crdt/shared_base.h).
//
// A copy is a header, the characters, a note with their number, and a header for what its writer appends. The
// copy with the least dot is the *original*. A dot of another copy, a *twin*, stands for the same character
// of the original. Readers see that character while all copies have it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "pages.h"

namespace syncline::sequence {

struct SYNCLINE_EXPORT BaseCopy {
  Dot first;  // Of its characters.
  std::uint64_t count = 0;

  // Returns the payloads of a copy of `base`, which isn't empty, as a run that begins with the dot `next`.
  static std::string payloads(const Dot& next, std::string_view base);
  static constexpr std::uint64_t extra_dots = 3;  // Of that run, besides the characters.
  // Appends the copies whose notes are in this run.
  static void find_in(DotRun run, std::vector<BaseCopy>& found);
  // Returns the copies of a text, sorted.
  static std::vector<BaseCopy> all_of(std::string_view object, const PageScan& scan);

  bool touches(const Dot& dot, std::uint64_t dots = 1) const {
    return dot.actor == first.actor && dot.counter < first.counter + count &&
           first.counter < dot.counter + dots;
  }
  friend auto operator<=>(const BaseCopy&, const BaseCopy&) = default;
};

// Empty unless a text has at least two copies. Calls take O(copies).
class SYNCLINE_EXPORT BaseCopies {
 public:
  BaseCopies() = default;
  BaseCopies(std::string_view object, const PageScan& scan);

  bool empty() const { return copies_.empty(); }
  // Returns the original, even if it is the only copy. It has no characters if there is none.
  const BaseCopy& first() const { return first_; }
  bool touches(const DotRun& run) const;
  bool is_twin(const Dot& dot) const { return !empty() && original(dot) != dot; }
  // Return the argument, with a twin replaced by its original.
  Dot original(const Dot& dot) const;
  Anchor original(Anchor anchor) const;
  // Returns the twins of those characters of a run that belong to the original.
  std::vector<DotRun> twins_of(const DotRun& run) const;
  // Reports the text's headers and characters as if there were only the original. O(size · log size).
  void read(std::string_view object, const PageScan& scan, const std::function<void(const Header&)>& header,
            const std::function<void(const DotRun&)>& characters) const;

 private:
  std::vector<BaseCopy> copies_;  // Sorted, and of equal length.
  BaseCopy first_;
};

}  // namespace syncline::sequence
