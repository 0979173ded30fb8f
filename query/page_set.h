// A set of pages of one database, which is cheap to add to and to empty.
//
// Internal to query/.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

namespace syncline::querying {

using PageList = std::vector<std::uint32_t>;  // Sorted.

class PageSet {
 public:
  // Ignores page 1. It has only the file's header and the schema, and most commits write it.
  void add(std::uint32_t page) {
    if (page <= 1) return;
    if (page >= has_.size()) has_.resize(std::size_t{page} * 2);
    if (has_[page]) return;
    has_[page] = true;
    pages_.push_back(page);
  }
  // Returns the pages, and empties the set.
  PageList take() {
    for (const std::uint32_t page : pages_) has_[page] = false;
    std::sort(pages_.begin(), pages_.end());
    return std::exchange(pages_, {});
  }

 private:
  std::vector<bool> has_;
  PageList pages_;
};

inline bool share_a_page(const PageList& a, const PageList& b) {
  const PageList& few = a.size() < b.size() ? a : b;
  const PageList& many = a.size() < b.size() ? b : a;
  return std::any_of(few.begin(), few.end(),
                     [&](std::uint32_t page) { return std::binary_search(many.begin(), many.end(), page); });
}

}  // namespace syncline::querying
