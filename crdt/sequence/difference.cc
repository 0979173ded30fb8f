#include "crdt/sequence/difference.h"

#include <algorithm>

#include "crdt/sequence/utf8.h"

namespace syncline::sequence {
namespace {

using Tokens = std::span<const std::string_view>;

// reach[d][i] is how many old tokens the best path has passed after d edits, of which i are deletions.
using Reach = std::vector<std::vector<std::size_t>>;

// Returns whether the last edit of that path is a deletion.
bool ends_by_deleting(const Reach& reach, std::size_t edits, std::size_t deletions) {
  const auto& before = reach[edits - 1];
  return deletions == edits || (deletions > 0 && before[deletions - 1] >= before[deletions]);
}

std::vector<Hunk> trace_back(const Reach& reach, std::size_t deletions) {
  std::vector<Hunk> hunks;
  for (std::size_t edits = reach.size() - 1; edits > 0; --edits) {
    const std::size_t deletes = ends_by_deleting(reach, edits, deletions) ? 1 : 0;
    deletions -= deletes;
    const std::size_t x = reach[edits - 1][deletions];
    const std::size_t y = x + (edits - 1) - 2 * deletions;
    if (hunks.empty() || hunks.back().from.begin != x + deletes)
      hunks.push_back({{0, x + deletes}, {0, y + 1 - deletes}});
    hunks.back().from.begin = x;
    hunks.back().to.begin = y;
  }
  std::reverse(hunks.begin(), hunks.end());
  return hunks;
}

// A word consists of letters, digits, and characters of two bytes. Each other character is a token by itself,
// because many scripts with longer characters have no spaces.
std::vector<std::string_view> words_of(std::string_view text) {
  const auto is_letter = [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || unit_size(c) == 2;
  };
  std::vector<std::string_view> words;
  for (std::size_t size = 0; !text.empty(); text.remove_prefix(size)) {
    size = unit_size(text.front());
    while (is_letter(text.front()) && size < text.size() && is_letter(text[size]))
      size += unit_size(text[size]);
    words.push_back(text.substr(0, size));
  }
  return words;
}

// Removes the characters that both texts begin with, and those that both end with.
void trim_equal(std::string_view& a, std::string_view& b) {
  auto same =
      static_cast<std::size_t>(std::mismatch(a.begin(), a.end(), b.begin(), b.end()).first - a.begin());
  while (same < a.size() && continues_character(a[same])) --same;
  a.remove_prefix(same), b.remove_prefix(same);
  same =
      static_cast<std::size_t>(std::mismatch(a.rbegin(), a.rend(), b.rbegin(), b.rend()).first - a.rbegin());
  while (same > 0 && continues_character(a[a.size() - same])) --same;
  a.remove_suffix(same), b.remove_suffix(same);
}

std::string_view text_of(std::string_view text, Tokens words, TextRange range) {
  const auto at = [&](std::size_t word) {
    return word == words.size() ? text.size() : static_cast<std::size_t>(words[word].data() - text.data());
  };
  return text.substr(at(range.begin), at(range.end) - at(range.begin));
}

}  // namespace

std::vector<Hunk> hunks_between(Tokens from, Tokens to) {
  constexpr std::size_t edits_max = 1'000;
  while (!from.empty() && !to.empty() && from.back() == to.back())
    from = from.first(from.size() - 1), to = to.first(to.size() - 1);
  Reach reach;
  for (std::size_t edits = 0; edits <= edits_max; ++edits) {
    reach.emplace_back();
    for (std::size_t deletions = 0; deletions <= edits; ++deletions) {
      const std::size_t deletes = edits > 0 && ends_by_deleting(reach, edits, deletions) ? 1 : 0;
      std::size_t x = edits == 0 ? 0 : reach[edits - 1][deletions - deletes] + deletes;
      std::size_t y = x + edits - 2 * deletions;
      while (x < from.size() && y < to.size() && from[x] == to[y]) ++x, ++y;
      reach.back().push_back(x);
      if (x == from.size() && y == to.size()) return trace_back(reach, deletions);
    }
    if (reach[0][0] == std::min(from.size(), to.size())) break;
  }
  return {{{reach[0][0], from.size()}, {reach[0][0], to.size()}}};
}

std::vector<TextEdit> edits_between(std::string_view from, std::string_view to) {
  const char* counted = to.data();  // The new text has `position` characters before this byte.
  std::size_t position = 0;
  trim_equal(from, to);
  const std::vector<std::string_view> old_words = words_of(from);
  const std::vector<std::string_view> new_words = words_of(to);
  std::vector<TextEdit> edits;
  for (const Hunk& hunk : hunks_between(old_words, new_words)) {
    std::string_view erased = text_of(from, old_words, hunk.from);
    std::string_view inserted = text_of(to, new_words, hunk.to);
    trim_equal(erased, inserted);
    position += measure({counted, static_cast<std::size_t>(inserted.data() - counted)}).characters;
    counted = inserted.data();
    edits.push_back({position, measure(erased).characters, std::string(inserted)});
  }
  return edits;
}

}  // namespace syncline::sequence
