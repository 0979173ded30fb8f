#include "crdt/sequence/difference.h"

#include <algorithm>
#include <optional>
#include <unordered_map>

#include "crdt/sequence/graphemes.h"
#include "crdt/sequence/lines.h"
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

// Takes the first byte of a character.
bool is_letter(char c) {
  return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || unit_size(c) == 2;
}

// A word consists of letters, digits, and characters of two bytes. Each other visible character is a token
// by itself, because many scripts with longer characters have no spaces.
std::vector<std::string_view> words_of(std::string_view text) {
  std::vector<std::string_view> words;
  for (std::size_t size = 0; !text.empty(); text.remove_prefix(size)) {
    size = grapheme_size(text);
    while (is_letter(text.front()) && size < text.size() && is_letter(text[size]))
      size += grapheme_size(text.substr(size));
    words.push_back(text.substr(0, size));
  }
  return words;
}

// Removes the visible characters that both texts begin with, and those that both end with.
void trim_equal(std::string_view& a, std::string_view& b) {
  auto same =
      static_cast<std::size_t>(std::mismatch(a.begin(), a.end(), b.begin(), b.end()).first - a.begin());
  same = std::min(grapheme_floor(a, same), grapheme_floor(b, same));
  a.remove_prefix(same), b.remove_prefix(same);
  same =
      static_cast<std::size_t>(std::mismatch(a.rbegin(), a.rend(), b.rbegin(), b.rend()).first - a.rbegin());
  // Equal bytes can have different boundaries, as in a row of flags. So look for one that both texts have.
  std::string_view a_end = a.substr(grapheme_floor(a, a.size() - same));
  std::string_view b_end = b.substr(grapheme_floor(b, b.size() - same));
  while (a_end.size() != b_end.size() || a_end.size() > same) {
    std::string_view& longer = a_end.size() > b_end.size() ? a_end : b_end;
    longer.remove_prefix(grapheme_size(longer));
  }
  a.remove_suffix(a_end.size()), b.remove_suffix(b_end.size());
}

bool splits_word(std::string_view text, std::size_t at) {
  return at > 0 && at < text.size() && is_letter(text[at]) && is_letter(text[grapheme_floor(text, at - 1)]);
}

// Like trim_equal(), but removes only whole words. The ends of "100" and "300" are equal by chance.
void trim_equal_words(std::string_view& a, std::string_view& b) {
  const std::string_view whole_a = a, whole_b = b;
  trim_equal(a, b);
  if (a.empty() && b.empty()) return;
  auto head = static_cast<std::size_t>(a.data() - whole_a.data());
  std::size_t tail = whole_a.size() - head - a.size();
  while (splits_word(whole_a, head) || splits_word(whole_b, head)) head = grapheme_floor(whole_a, head - 1);
  while (splits_word(whole_a, whole_a.size() - tail) || splits_word(whole_b, whole_b.size() - tail))
    tail -= grapheme_size(whole_a.substr(whole_a.size() - tail));
  a = whole_a.substr(head, whole_a.size() - head - tail);
  b = whole_b.substr(head, whole_b.size() - head - tail);
}

std::string_view text_of(std::string_view text, Tokens words, TextRange range) {
  const auto at = [&](std::size_t word) {
    return word == words.size() ? text.size() : static_cast<std::size_t>(words[word].data() - text.data());
  };
  return text.substr(at(range.begin), at(range.end) - at(range.begin));
}

// Returns nothing if more than 1,000 tokens differ.
std::optional<std::vector<Hunk>> few_hunks_between(Tokens from, Tokens to) {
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
    if (const std::size_t same = reach[0][0]; same == std::min(from.size(), to.size()))
      return std::vector<Hunk>{{{same, from.size()}, {same, to.size()}}};
  }
  return std::nullopt;
}

// Returns one hunk from the first difference to the last.
Hunk only_hunk_between(Tokens from, Tokens to) {
  while (!from.empty() && !to.empty() && from.back() == to.back())
    from = from.first(from.size() - 1), to = to.first(to.size() - 1);
  const auto same = static_cast<std::size_t>(
      std::mismatch(from.begin(), from.end(), to.begin(), to.end()).first - from.begin());
  return {{same, from.size()}, {same, to.size()}};
}

// Returns the old and new places of tokens that occur once on each side and keep their order.
std::vector<std::pair<std::size_t, std::size_t>> anchors_between(Tokens from, Tokens to) {
  struct Seen {
    std::size_t in_from = 0, in_to = 0, place = 0;
  };
  std::unordered_map<std::string_view, Seen> seen;
  for (std::size_t i = 0; i < from.size(); ++i) {
    Seen& token = seen[from[i]];
    ++token.in_from, token.place = i;
  }
  for (const std::string_view token : to) ++seen[token].in_to;
  std::vector<std::size_t> old_places, new_places;
  for (std::size_t i = 0; i < to.size(); ++i) {
    const Seen& token = seen[to[i]];
    if (token.in_from == 1 && token.in_to == 1) old_places.push_back(token.place), new_places.push_back(i);
  }
  std::vector<std::pair<std::size_t, std::size_t>> anchors;
  for (const std::size_t i : longest_rising(old_places)) anchors.emplace_back(old_places[i], new_places[i]);
  return anchors;
}

std::vector<std::string> without_blanks(Tokens lines) {
  std::vector<std::string> bare(lines.begin(), lines.end());
  for (std::string& line : bare)
    std::erase_if(line, [](char c) { return c == ' ' || c == '\t' || c == '\r'; });
  return bare;
}

// Collects the edits between two texts. It gets their stretches from left to right.
class TextComparison {
 public:
  // How to split a stretch in which too many words differ. Each way leaves its own such stretches to the
  // next.
  enum class Split { by_lines, by_unique_words, line_by_line, never };

  // The edits of a seed go into its id, so they must never change.
  enum class Use { edit, seed };

  TextComparison(std::string_view to, Use use) : use_(use), counted_(to.data()) {}

  void compare_texts(std::string_view from, std::string_view to) {
    if (use_ == Use::seed || from.empty() || to.empty()) return compare(from, to, Split::by_lines);
    if (!compare_only_line(from, to)) compare_changed_lines(from, to);
  }
  void compare(std::string_view from, std::string_view to, Split split) {
    use_ == Use::seed ? trim_equal(from, to) : trim_equal_words(from, to);
    if (from.empty() || to.empty()) return replace(from, to);
    const std::vector<std::string_view> old_words = words_of(from), new_words = words_of(to);
    if (const auto hunks = few_hunks_between(old_words, new_words)) {
      if (use_ == Use::edit && hunks->size() > 1 && compare_between_words(from, old_words, to, new_words))
        return;
      for (const Hunk& hunk : *hunks)
        replace(text_of(from, old_words, hunk.from), text_of(to, new_words, hunk.to));
    } else if (split == Split::by_lines) {
      compare_lines(from, to);
    } else if (split == Split::by_unique_words) {
      for (const Hunk& hunk : hunks_between(old_words, new_words))
        compare(text_of(from, old_words, hunk.from), text_of(to, new_words, hunk.to), Split::line_by_line);
    } else if (split == Split::never || !compare_line_by_line(from, to)) {
      replace(from, to);
    }
  }
  void replace(std::string_view erased, std::string_view inserted) {
    trim_equal(erased, inserted);
    // A line feed that gets a carriage return stays. Otherwise two such conversions would double each line.
    if (erased.ends_with('\n') && inserted.ends_with("\r\n") && !erased.ends_with("\r\n"))
      erased.remove_suffix(1), inserted.remove_suffix(1);
    if (erased.empty() && inserted.empty()) return;
    position_ += measure({counted_, static_cast<std::size_t>(inserted.data() - counted_)}).characters;
    counted_ = inserted.data();
    edits_.push_back({position_, measure(erased).characters, std::string(inserted)});
  }
  std::vector<TextEdit> take() { return std::move(edits_); }

 private:
  // Returns false unless the texts differ in one line at most. That takes no look at the other lines.
  bool compare_only_line(std::string_view from, std::string_view to) {
    std::string_view erased = from, inserted = to;
    trim_equal(erased, inserted);
    if (erased.find('\n') != std::string_view::npos || inserted.find('\n') != std::string_view::npos)
      return false;
    compare(from, to, Split::by_unique_words);
    return true;
  }
  void compare_changed_lines(std::string_view from, std::string_view to) {
    const std::vector<std::string_view> old_lines = lines_of(from), new_lines = lines_of(to);
    const std::vector<LineChange> changes = line_changes(old_lines, new_lines);
    for (auto change = changes.begin(); change != changes.end();) {
      LineChange run = *change;
      const auto continues = [&](const LineChange& next) {
        return next.from.begin == run.from.end && next.to.begin == run.to.end &&
               ((run.erases() && next.erases()) || (run.inserts() && next.inserts()));
      };
      for (++change; change != changes.end() && continues(*change); ++change)
        run.from.end = change->from.end, run.to.end = change->to.end;
      const std::string_view erased = text_of(from, old_lines, run.from);
      const std::string_view inserted = text_of(to, new_lines, run.to);
      if (erased.empty() || erased.ends_with('\n') || !inserted.ends_with('\n')) {
        compare(erased, inserted, Split::by_unique_words);
        continue;
      }
      // The last line gets a line feed. With the lines behind it, that is one insertion.
      const std::string_view line =
          inserted.substr(0, inserted.size() - (inserted.ends_with("\r\n") ? 2 : 1));
      compare(erased, line, Split::by_unique_words);
      return replace({}, to.substr(static_cast<std::size_t>(line.data() - to.data()) + line.size()));
    }
  }
  // Keeps as many words as it can, and compares the stretches between them. Otherwise an equal space could
  // displace an equal word. Returns false if no word stays.
  bool compare_between_words(std::string_view from, Tokens old_tokens, std::string_view to,
                             Tokens new_tokens) {
    const auto without_spaces = [](Tokens tokens) {
      std::vector<std::string_view> words(tokens.begin(), tokens.end());
      std::erase(words, " ");
      return words;
    };
    const std::vector<std::string_view> old_words = without_spaces(old_tokens),
                                        new_words = without_spaces(new_tokens);
    auto hunks = few_hunks_between(old_words, new_words);
    if (!hunks) return false;
    hunks->push_back({{old_words.size(), old_words.size()}, {new_words.size(), new_words.size()}});
    const auto take_before = [](std::string_view& text, std::string_view word) {
      const std::string_view before = text.substr(0, static_cast<std::size_t>(word.data() - text.data()));
      text.remove_prefix(before.size() + word.size());
      return before;
    };
    const std::size_t size = from.size();
    std::size_t x = 0, y = 0;
    for (const Hunk& hunk : *hunks) {
      while (x < hunk.from.begin) {
        const std::string_view old_stretch = take_before(from, old_words[x++]);
        compare(old_stretch, take_before(to, new_words[y++]), Split::never);
      }
      x = hunk.from.end, y = hunk.to.end;
    }
    if (from.size() == size) return false;
    compare(from, to, Split::never);
    return true;
  }
  // Serves seeds. Lines match whatever their blanks are, so that a new indentation keeps each line.
  void compare_lines(std::string_view from, std::string_view to) {
    const std::vector<std::string_view> old_lines = lines_of(from), new_lines = lines_of(to);
    std::vector<Hunk> hunks = hunks_between(without_blanks(old_lines), without_blanks(new_lines));
    hunks.push_back({{old_lines.size(), old_lines.size()}, {new_lines.size(), new_lines.size()}});
    std::size_t x = 0, y = 0;
    for (const Hunk& hunk : hunks) {
      while (x < hunk.from.begin) compare(old_lines[x++], new_lines[y++], Split::by_unique_words);
      compare(text_of(from, old_lines, hunk.from), text_of(to, new_lines, hunk.to), Split::by_unique_words);
      x = hunk.from.end, y = hunk.to.end;
    }
  }
  // Returns false unless both have equally many lines.
  bool compare_line_by_line(std::string_view from, std::string_view to) {
    const std::vector<std::string_view> old_lines = lines_of(from), new_lines = lines_of(to);
    if (old_lines.size() != new_lines.size()) return false;
    for (std::size_t i = 0; i < old_lines.size(); ++i) compare(old_lines[i], new_lines[i], Split::never);
    return true;
  }

  Use use_;
  const char* counted_;  // The new text has `position_` characters before this byte.
  std::size_t position_ = 0;
  std::vector<TextEdit> edits_;
};

std::vector<TextEdit> edits_for(std::string_view from, std::string_view to, TextComparison::Use use) {
  constexpr std::size_t edits_max = 20'000;  // More might not fit into one change.
  TextComparison fine(to, use);
  fine.compare_texts(from, to);
  if (std::vector<TextEdit> edits = fine.take(); edits.size() <= edits_max) return edits;
  TextComparison coarse(to, use);
  coarse.replace(from, to);
  return coarse.take();
}

}  // namespace

std::vector<std::size_t> longest_rising(std::span<const std::size_t> numbers) {
  std::vector<std::size_t> ends;  // For each length, the place of the least number that ends such a series.
  std::vector<std::size_t> before(numbers.size());
  for (std::size_t i = 0; i < numbers.size(); ++i) {
    const auto end = std::partition_point(ends.begin(), ends.end(),
                                          [&](std::size_t at) { return numbers[at] < numbers[i]; });
    if (end != ends.begin()) before[i] = *std::prev(end);
    end == ends.end() ? ends.push_back(i) : void(*end = i);
  }
  for (std::size_t length = ends.size(); length > 1; --length) ends[length - 2] = before[ends[length - 1]];
  return ends;
}

std::vector<Hunk> hunks_between(Tokens from, Tokens to) {
  if (auto hunks = few_hunks_between(from, to)) return std::move(*hunks);
  auto anchors = anchors_between(from, to);
  if (anchors.empty()) return {only_hunk_between(from, to)};
  anchors.emplace_back(from.size(), to.size());
  std::vector<Hunk> hunks;
  std::size_t x = 0, y = 0;
  for (const auto& [old_place, new_place] : anchors) {
    const Tokens old_gap = from.subspan(x, old_place - x), new_gap = to.subspan(y, new_place - y);
    auto inner = few_hunks_between(old_gap, new_gap);
    if (!inner) inner.emplace().push_back(only_hunk_between(old_gap, new_gap));
    for (const Hunk& hunk : *inner)
      hunks.push_back({{x + hunk.from.begin, x + hunk.from.end}, {y + hunk.to.begin, y + hunk.to.end}});
    x = old_place + 1, y = new_place + 1;
  }
  return hunks;
}

std::vector<TextEdit> edits_between(std::string_view from, std::string_view to) {
  return edits_for(from, to, TextComparison::Use::edit);
}

std::vector<TextEdit> edits_of_seed(std::string_view from, std::string_view to) {
  return edits_for(from, to, TextComparison::Use::seed);
}

std::vector<Hunk> hunks_between(const std::vector<std::string>& from, const std::vector<std::string>& to) {
  using Views = std::vector<std::string_view>;
  return hunks_between(Views(from.begin(), from.end()), Views(to.begin(), to.end()));
}

}  // namespace syncline::sequence
