#include "crdt/sequence/matching.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <tuple>
#include <unordered_map>

#include "crdt/sequence/difference.h"

namespace syncline::sequence {
namespace {

using Outlines = std::vector<ElementOutline>;
using Positions = std::vector<std::size_t>;

class ElementMatcher {
 public:
  ElementMatcher(const Outlines& from, const Outlines& to)
      : from_(from), to_(to), matches_(to.size()), is_taken_(from.size()) {}

  ElementMatches run() {
    match_ids();
    match_equal_in_order();
    match_equal_anywhere();
    std::size_t x = 0, y = 0;
    for (const std::size_t next : staying_elements(matches_)) {
      const std::size_t old = *matches_[next];
      match_stretch({x, old}, {y, next});
      x = old + 1, y = next + 1;
    }
    match_stretch({x, from_.size()}, {y, to_.size()});
    return std::move(matches_);
  }

 private:
  struct IdUses {
    Positions from, to;
  };

  void match(std::size_t old, std::size_t fresh) { matches_[fresh] = old, is_taken_[old] = true; }
  Positions free_old(TextRange range) const {
    Positions free;
    for (std::size_t i = range.begin; i < range.end; ++i)
      if (!is_taken_[i]) free.push_back(i);
    return free;
  }
  Positions free_new(TextRange range) const {
    Positions free;
    for (std::size_t i = range.begin; i < range.end; ++i)
      if (!matches_[i]) free.push_back(i);
    return free;
  }
  bool has_unique_id(const ElementOutline& element) const {
    const auto uses = ids_.find(element.id());
    return uses != ids_.end() && uses->second.from.size() <= 1 && uses->second.to.size() <= 1;
  }
  bool may_match(std::size_t old, std::size_t fresh) const {
    return from_[old].type() == to_[fresh].type() &&
           !(has_unique_id(from_[old]) && has_unique_id(to_[fresh]));
  }

  void match_ids() {
    for (std::size_t i = 0; i < from_.size(); ++i)
      if (!from_[i].id().empty()) ids_[from_[i].id()].from.push_back(i);
    for (std::size_t i = 0; i < to_.size(); ++i)
      if (!to_[i].id().empty()) ids_[to_[i].id()].to.push_back(i);
    for (const auto& [id, uses] : ids_)
      if (uses.from.size() == 1 && uses.to.size() == 1 &&
          from_[uses.from[0]].type() == to_[uses.to[0]].type())
        match(uses.from[0], uses.to[0]);
  }

  // Equal elements at the beginning come first, so that an append appends.
  void match_equal_in_order() {
    const Positions olds = free_old({0, from_.size()}), news = free_new({0, to_.size()});
    std::size_t same = 0;
    for (; same < std::min(olds.size(), news.size()) &&
           from_[olds[same]].content() == to_[news[same]].content();
         ++same)
      match(olds[same], news[same]);
    std::vector<std::string_view> old_texts, new_texts;
    for (std::size_t i = same; i < olds.size(); ++i) old_texts.emplace_back(from_[olds[i]].content());
    for (std::size_t i = same; i < news.size(); ++i) new_texts.emplace_back(to_[news[i]].content());
    std::vector<Hunk> hunks = hunks_between(old_texts, new_texts);
    hunks.push_back({{old_texts.size(), old_texts.size()}, {new_texts.size(), new_texts.size()}});
    std::size_t x = 0, y = 0;
    for (const Hunk& hunk : hunks) {
      while (x < hunk.from.begin) match(olds[same + x++], news[same + y++]);
      x = hunk.from.end, y = hunk.to.end;
    }
  }

  void match_equal_anywhere() {
    std::multimap<std::string_view, std::size_t> olds;
    for (const std::size_t old : free_old({0, from_.size()})) olds.emplace(from_[old].content(), old);
    for (const std::size_t fresh : free_new({0, to_.size()})) {
      const auto equal = olds.lower_bound(to_[fresh].content());
      if (equal != olds.end() && equal->first == to_[fresh].content())
        match(olds.extract(equal).mapped(), fresh);
    }
  }

  void match_stretch(TextRange old_range, TextRange new_range) {
    match_similar(free_old(old_range), free_new(new_range));
    const Positions olds = free_old(old_range), news = free_new(new_range);
    if (olds.size() != news.size()) return;
    for (std::size_t i = 0; i < olds.size(); ++i)
      if (may_match(olds[i], news[i])) match(olds[i], news[i]);
  }

  // A rare part says more than one that many elements have, such as "done":false.
  void match_similar(const Positions& olds, const Positions& news) {
    constexpr std::size_t holders_max = 32;  // A part that more old elements have says nothing.
    if (olds.empty() || news.empty()) return;
    count_parts();
    std::unordered_map<std::size_t, Positions> holders;
    for (const std::size_t old : olds)
      for (const std::size_t part : from_[old].parts()) holders[part].push_back(old);
    std::vector<std::tuple<double, std::size_t, std::size_t>> pairs;  // The most similar sort first.
    for (const std::size_t fresh : news) {
      std::map<std::size_t, double> scores;
      for (const std::size_t part : to_[fresh].parts()) {
        const auto found = holders.find(part);
        if (found == holders.end() || found->second.size() > holders_max) continue;
        for (const std::size_t old : found->second)
          scores[old] += 1.0 / static_cast<double>(part_counts_[part]);
      }
      for (const auto& [old, score] : scores)
        if (may_match(old, fresh)) pairs.emplace_back(-score, old, fresh);
    }
    std::sort(pairs.begin(), pairs.end());
    for (const auto& [score, old, fresh] : pairs)
      if (!is_taken_[old] && !matches_[fresh]) match(old, fresh);
  }

  void count_parts() {
    if (!part_counts_.empty()) return;
    for (const Outlines* const side : {&from_, &to_})
      for (const ElementOutline& element : *side)
        for (const std::size_t part : element.parts()) ++part_counts_[part];
  }

  const Outlines& from_;
  const Outlines& to_;
  ElementMatches matches_;
  std::vector<bool> is_taken_;  // By old position.
  std::map<std::string_view, IdUses> ids_;
  std::unordered_map<std::size_t, std::size_t> part_counts_;  // How many elements of both lists have a part.
};

}  // namespace

ElementOutline::ElementOutline(std::optional<Type> type, std::string content, std::string id,
                               std::vector<std::size_t> parts)
    : type_(type), content_(std::move(content)), id_(std::move(id)), parts_(std::move(parts)) {
  std::sort(parts_.begin(), parts_.end());
  parts_.erase(std::unique(parts_.begin(), parts_.end()), parts_.end());
}

ElementMatches match_elements(const Outlines& from, const Outlines& to) {
  return ElementMatcher(from, to).run();
}

Positions staying_elements(const ElementMatches& matches) {
  Positions old_positions, new_positions, staying;
  for (std::size_t i = 0; i < matches.size(); ++i)
    if (matches[i]) old_positions.push_back(*matches[i]), new_positions.push_back(i);
  for (const std::size_t i : longest_rising(old_positions)) staying.push_back(new_positions[i]);
  return staying;
}

}  // namespace syncline::sequence
