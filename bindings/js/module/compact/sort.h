// Sorts with one routine for all types. The standard library compiles its own for each call, which would be a
// tenth of the module. The build includes this header in every unit. Its overloads are more constrained than
// the library's, so the compiler prefers them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <iterator>

#include "absl/functional/function_ref.h"

namespace syncline::web {

// Sorts `count` elements that it knows only by position. Keeps the order of equal ones.
void sort_positions(std::size_t count, absl::FunctionRef<bool(std::size_t, std::size_t)> is_less,
                    absl::FunctionRef<void(std::size_t, std::size_t)> exchange);

template <class Iterator, class Less>
void sort_compactly(Iterator first, Iterator last, Less is_less) {
  const auto at = [first](std::size_t position) { return first + static_cast<std::ptrdiff_t>(position); };
  if (last - first < 2) return;
  sort_positions(
      static_cast<std::size_t>(last - first),
      [&](std::size_t a, std::size_t b) -> bool { return is_less(*at(a), *at(b)); },
      [&](std::size_t a, std::size_t b) { std::iter_swap(at(a), at(b)); });
}

}  // namespace syncline::web

// NOLINTBEGIN(cert-dcl58-cpp): the module has one compiler, and its tests show that this works there.
namespace std {

template <random_access_iterator Iterator, class Less>
void sort(Iterator first, Iterator last, Less is_less) {
  syncline::web::sort_compactly(first, last, is_less);
}
template <random_access_iterator Iterator>
void sort(Iterator first, Iterator last) {
  syncline::web::sort_compactly(first, last, less<>());
}
template <random_access_iterator Iterator, class Less>
void stable_sort(Iterator first, Iterator last, Less is_less) {
  syncline::web::sort_compactly(first, last, is_less);
}

}  // namespace std
// NOLINTEND(cert-dcl58-cpp)
