#include "crdt/sequence/lines.h"

#include <algorithm>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>

#include "crdt/sequence/difference.h"

namespace syncline::sequence {
namespace {

using Lines = std::span<const std::string_view>;
using LinePair = std::pair<std::size_t, std::size_t>;  // A new line and an old one.

// Returns the lines without their blanks and line ends.
std::vector<std::string> bare_lines(Lines lines) {
  std::vector<std::string> bare(lines.begin(), lines.end());
  for (std::string& line : bare)
    std::erase_if(line, [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; });
  return bare;
}

// Calls fn(word) for each run of letters and digits. All characters beyond ASCII count as letters.
template <class Fn>
void for_each_word(std::string_view line, const Fn& fn) {
  const auto is_in_word = [](char c) {
    return (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') ||
           static_cast<unsigned char>(c) >= 0x80;
  };
  for (auto begin = line.begin(); (begin = std::find_if(begin, line.end(), is_in_word)) != line.end();) {
    const auto end = std::find_if_not(begin, line.end(), is_in_word);
    fn(std::string_view(std::exchange(begin, end), end));
  }
}

// Returns the pairs of lines in these hunks that are equal, or share a word that no other line has.
std::set<LinePair> like_lines(Lines from, Lines to, std::span<const Hunk> hunks) {
  struct Holders {
    std::size_t count = 0, last = 0;
    void add(std::size_t line) {
      if (count == 0 || last != line) ++count, last = line;
    }
  };
  std::unordered_map<std::string_view, std::pair<Holders, Holders>> tokens;
  const auto for_each_token = [](std::string_view line, const auto& fn) {
    for_each_word(line, fn);
    if (line.size() > 2) fn(line);
  };
  for (const Hunk& hunk : hunks)
    for (std::size_t x = hunk.from.begin; x < hunk.from.end; ++x)
      for_each_token(from[x], [&](std::string_view token) { tokens[token]; });
  const auto count = [&](Lines lines, Holders std::pair<Holders, Holders>::*side) {
    for (std::size_t at = 0; at < lines.size(); ++at) {
      for_each_token(lines[at], [&](std::string_view token) {
        if (const auto found = tokens.find(token); found != tokens.end()) (found->second.*side).add(at);
      });
    }
  };
  count(from, &std::pair<Holders, Holders>::first);
  count(to, &std::pair<Holders, Holders>::second);
  std::set<LinePair> pairs;
  for (const auto& [token, holders] : tokens)
    if (holders.first.count == 1 && holders.second.count == 1)
      pairs.emplace(holders.second.last, holders.first.last);
  return pairs;
}

class LineMatcher {
 public:
  LineMatcher(Lines from, Lines to)
      : from_(from), to_(to), like_new_(from.size()), has_like_old_(to.size()) {}

  std::vector<LineChange> run() {
    const auto head = static_cast<std::size_t>(std::ranges::mismatch(from_, to_).in1 - from_.begin());
    const Lines olds = from_.subspan(head), news = to_.subspan(head);
    const auto tail = static_cast<std::size_t>(
        std::mismatch(olds.rbegin(), olds.rend(), news.rbegin(), news.rend()).first - olds.rbegin());
    // Lines match whatever their blanks are, so that a new indentation keeps each line.
    std::vector<Hunk> hunks =
        hunks_between(bare_lines(olds.first(olds.size() - tail)), bare_lines(news.first(news.size() - tail)));
    for (Hunk& hunk : hunks)
      hunk = {{head + hunk.from.begin, head + hunk.from.end}, {head + hunk.to.begin, head + hunk.to.end}};
    find_like_lines(hunks);
    x_ = y_ = head;
    for (const Hunk& hunk : hunks) {
      while (x_ < hunk.from.begin) change(1, 1);
      match_hunk(hunk);
    }
    while (x_ + tail < from_.size()) change(1, 1);
    return std::move(changes_);
  }

 private:
  void find_like_lines(std::span<const Hunk> hunks) {
    std::size_t olds = 0, news = 0;
    for (const Hunk& hunk : hunks)
      olds += hunk.from.end - hunk.from.begin, news += hunk.to.end - hunk.to.begin;
    if (olds == 0 || news == 0 || (hunks.size() == 1 && olds == 1 && news == 1)) return;
    like_ = like_lines(from_, to_, hunks);
    for (const auto& [y, x] : like_) like_new_[x] = y, has_like_old_[y] = true;
  }

  void match_hunk(const Hunk& hunk) {
    std::vector<std::size_t> olds, news;
    for (auto pair = like_.lower_bound({hunk.to.begin, 0}); pair != like_.end() && pair->first < hunk.to.end;
         ++pair)
      if (pair->second >= hunk.from.begin && pair->second < hunk.from.end)
        news.push_back(pair->first), olds.push_back(pair->second);
    const bool shares_lines = std::ranges::adjacent_find(news) != news.end() ||
                              std::set(olds.begin(), olds.end()).size() < olds.size();
    if (shares_lines || is_only_wrapped(hunk)) return change(hunk.from.end - x_, hunk.to.end - y_);
    for (const std::size_t at : longest_rising(olds)) {
      match_by_place(olds[at], news[at]);
      change(1, 1);
    }
    match_by_place(hunk.from.end, hunk.to.end);
  }

  bool is_only_wrapped(const Hunk& hunk) const {
    const auto joined = [](Lines lines, TextRange range) {
      std::string text;
      for (const std::string& line : bare_lines(lines.subspan(range.begin, range.end - range.begin)))
        text += line;
      return text;
    };
    return hunk.from.begin < hunk.from.end && hunk.to.begin < hunk.to.end &&
           joined(from_, hunk.from) == joined(to_, hunk.to);
  }

  // A line that is like one elsewhere has moved, so it takes no other line's place.
  void match_by_place(std::size_t x_end, std::size_t y_end) {
    while (x_ < x_end || y_ < y_end) {
      if (x_ < x_end && (y_ == y_end || like_new_[x_])) {
        changes_.push_back({{x_, x_ + 1}, {y_, y_}, like_new_[x_]});
        ++x_;
      } else {
        change(x_ == x_end || has_like_old_[y_] ? 0 : 1, 1);
      }
    }
  }

  void change(std::size_t olds, std::size_t news) {
    if (olds != 1 || news != 1 || from_[x_] != to_[y_])
      changes_.push_back({{x_, x_ + olds}, {y_, y_ + news}});
    x_ += olds, y_ += news;
  }

  Lines from_, to_;
  std::set<LinePair> like_;
  std::vector<std::optional<std::size_t>> like_new_;  // For each old line.
  std::vector<bool> has_like_old_;                    // For each new line.
  std::size_t x_ = 0, y_ = 0;                         // The next old line and the next new one.
  std::vector<LineChange> changes_;
};

}  // namespace

std::vector<std::string_view> lines_of(std::string_view text) {
  std::vector<std::string_view> lines;
  for (; !text.empty(); text.remove_prefix(lines.back().size()))
    lines.push_back(text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1));
  return lines;
}

bool are_alike(std::string_view a, std::string_view b) {
  const auto head = std::ranges::mismatch(a, b).in1 - a.begin();
  const auto tail = std::mismatch(a.rbegin(), a.rend(), b.rbegin(), b.rend()).first - a.rbegin();
  if (2 * static_cast<std::size_t>(head + tail) >= std::min(a.size(), b.size())) return true;
  std::set<std::string_view> words;
  for_each_word(a, [&](std::string_view word) { words.insert(word); });
  bool shares_word = false;
  for_each_word(b, [&](std::string_view word) { shares_word = shares_word || words.contains(word); });
  return shares_word;
}

std::vector<LineChange> line_changes(Lines from, Lines to) { return LineMatcher(from, to).run(); }

}  // namespace syncline::sequence
