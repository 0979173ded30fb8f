// Finds few edits that turn one text or list into another.
#pragma once

#include <functional>
#include <span>
#include <string_view>
#include <vector>

#include "parts.h"

namespace syncline::sequence {

// Replaces the old tokens in `from` by the new tokens in `to`.
struct Hunk {
  TextRange from;
  TextRange to;
};

// Returns the places of as many numbers as possible that rise from left to right. O(n log n).
SYNCLINE_EXPORT std::vector<std::size_t> longest_rising(std::span<const std::size_t> numbers);

// Returns the hunks in ascending order, by Myers, "An O(ND) Difference Algorithm" (1986). If more than 1,000
// tokens differ, first splits both sides at tokens that each has once. A part in which still so many differ
// becomes one hunk. So it takes O(1,000 · tokens) at most.
SYNCLINE_EXPORT std::vector<Hunk> hunks_between(std::span<const std::string_view> from,
                                                std::span<const std::string_view> to);
SYNCLINE_EXPORT std::vector<Hunk> hunks_between(const std::vector<std::string>& from,
                                                const std::vector<std::string>& to);

// Returns edits to apply in this order. Both texts must be valid UTF-8. Compares lines first (lines.h), and
// then the whole words of each: a new word that kept scattered letters of the old one would merge badly with
// concurrent edits. Returns one edit if it would need more than 20,000.
// No edit splits a visible character (graphemes.h).
SYNCLINE_EXPORT std::vector<TextEdit> edits_between(std::string_view from, std::string_view to);
// Like edits_between(), but returns the same edits in every release. They may split a word that both texts
// have.
SYNCLINE_EXPORT std::vector<TextEdit> edits_of_seed(std::string_view from, std::string_view to);
// Returns edits of `current` that repeat those between `base` and `wanted`, to apply in this order. What else
// differs in `current` stays. An equal replacement isn't repeated, and neither is an insertion that the
// caller has made already: `is_own` says whether the caller wrote the character at a position of `current`.
SYNCLINE_EXPORT std::vector<TextEdit> rebased_edits(std::string_view base, std::string_view wanted,
                                                    std::string_view current,
                                                    const std::function<bool(std::size_t)>& is_own);

}  // namespace syncline::sequence
