#include "crdt/document/alignment.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>

#include "crdt/sequence/difference.h"

namespace syncline::document {
namespace {

using Shape = Alignment::Shape;
using Positions = std::vector<std::size_t>;

bool is_named(const JsonNode& element) {
  return element.kind() == JsonKind::string || std::ranges::any_of(element.children(), holds_name);
}

std::vector<std::string_view> texts_of(Nodes elements) {
  std::vector<std::string_view> texts;
  texts.reserve(elements.size());
  for (const JsonNode& element : elements) texts.push_back(element.text());
  return texts;
}

// Returns whether a long array has only lost some elements and got some others, as a log does.
bool is_shifted(std::span<const std::string_view> from, std::span<const std::string_view> to) {
  constexpr std::size_t sets_min = 8, sets_per_edit_min = 4;
  std::size_t sets = 0, edits = 0;
  for (std::size_t at = 0; at < to.size(); ++at) sets += from[at] != to[at] ? 1U : 0U;
  if (sets < sets_min) return false;
  for (const sequence::Hunk& hunk : sequence::hunks_between(from, to)) edits += hunk.to.end - hunk.to.begin;
  return sets >= sets_per_edit_min * edits;
}

// An array that keeps its size goes by position, unless its elements can be told apart.
Shape shape_of(Nodes from, Nodes to) {
  const auto all = [=](const auto& test) {
    return std::ranges::all_of(from, test) && std::ranges::all_of(to, test);
  };
  if (from.size() != to.size()) return Shape::list;
  constexpr std::size_t tuple_max = 4;
  if (to.size() >= 2 && to.size() <= tuple_max) {
    // A point may lack a number, such as its altitude.
    const bool is_point = std::ranges::any_of(
        from, [](const JsonNode& each) { return each.text().find('.') != std::string_view::npos; });
    if (all([=](const JsonNode& each) {
          return each.kind() == JsonKind::number || (is_point && each.kind() == JsonKind::null);
        }))
      return Shape::tuple;
  }
  const bool are_named = all([](const JsonNode& each) { return each.levels() > 0 && is_named(each); });
  if (are_named && !all([](const JsonNode& each) { return each.is_array(); })) return Shape::list;
  const std::vector<std::string_view> olds = texts_of(from), news = texts_of(to);
  if (is_shifted(olds, news)) return Shape::list;
  const std::unordered_set<std::string_view> before(olds.begin(), olds.end()),
      after(news.begin(), news.end());
  // The strings in a grid with equal rows are cells, and no names.
  if (are_named && before.size() == to.size() && after.size() == to.size()) return Shape::list;
  for (const auto* const values : {&before, &after})
    if (values->size() < to.size() || values->contains(R"("")") || values->contains("true") ||
        values->contains("false"))
      return Shape::row;
  std::size_t displaced = 0;
  for (std::size_t at = 0; at < to.size(); ++at)
    displaced += olds[at] != news[at] && after.contains(olds[at]) ? 1U : 0U;
  return displaced >= 2 || all(is_named) ? Shape::list : Shape::row;
}

// Calls fn(name, part) for the members of an object, and for those of the objects among them. The cells of an
// array are named by their positions.
template <class Fn>
void for_each_named_part(const JsonNode& element, const Fn& fn, const std::string& outer = {}) {
  std::size_t at = 0;
  for (const JsonNode& part : element.children()) {
    const std::string name =
        outer + (element.is_object() ? std::string(part.name()) : '\xff' + std::to_string(at++));
    part.is_object() && !may_name(part) ? for_each_named_part(part, fn, name + '\xff') : fn(name, part);
  }
}

class ListAligner {
 public:
  ListAligner(Nodes from, Nodes to)
      : from_(from),
        to_(to),
        is_taken_(from.size()),
        result_{Shape::list, sequence::ElementMatches(to.size()), std::vector<bool>(to.size())} {}

  Alignment run(const Sink& sink, std::string_view name) {
    pair_ends();
    if (free_olds().empty() || free_news().empty()) return std::move(result_);
    const ElementIds ids(sink, from_, to_, name);
    const auto id_of = [&](const JsonNode& each) {
      const JsonNode* const id = ids.of(each);
      return id != nullptr ? std::string(id->text()) : std::string();
    };
    pair_unique(id_of);
    pair_equal_in_order();
    pair_unique([](const JsonNode& each) { return std::string(each.text()); });
    if (free_olds().empty() || free_news().empty()) return std::move(result_);
    const std::set<std::string> names = naming_members();
    pair_unique([&](const JsonNode& each) {
      std::string label = id_of(each);
      for_each_named_part(each, [&](const std::string& member, const JsonNode& part) {
        if (names.contains(member)) label.append(member).append(1, '\0').append(part.text());
      });
      return label;
    });
    pair_replacements(ids);
    return std::move(result_);
  }

 private:
  void pair(std::size_t old, std::size_t fresh) { result_.olds[fresh] = old, is_taken_[old] = true; }
  Positions free_olds(TextRange range = {0, std::string::npos}) const {
    Positions free;
    for (std::size_t at = range.begin; at < std::min(range.end, from_.size()); ++at)
      if (!is_taken_[at]) free.push_back(at);
    return free;
  }
  Positions free_news(TextRange range = {0, std::string::npos}) const {
    Positions free;
    for (std::size_t at = range.begin; at < std::min(range.end, to_.size()); ++at)
      if (!result_.olds[at]) free.push_back(at);
    return free;
  }

  void pair_ends() {
    const std::size_t both = std::min(from_.size(), to_.size());
    std::size_t head = 0;
    for (; head < both && from_[head].text() == to_[head].text(); ++head) pair(head, head);
    for (std::size_t x = from_.size(), y = to_.size();
         std::min(x, y) > head && from_[--x].text() == to_[--y].text();)
      pair(x, y);
  }

  // Pairs the free elements with a label that no other free element has.
  template <class Label>
  void pair_unique(const Label& label_of) {
    struct Holders {
      std::size_t olds = 0, news = 0, old = 0, fresh = 0;
    };
    std::unordered_map<std::string, Holders> labels;
    for (const std::size_t at : free_olds()) {
      Holders& holders = labels[label_of(from_[at])];
      ++holders.olds, holders.old = at;
    }
    for (const std::size_t at : free_news())
      if (const auto found = labels.find(label_of(to_[at])); found != labels.end())
        ++found->second.news, found->second.fresh = at;
    for (const auto& [label, holders] : labels)
      if (!label.empty() && holders.olds == 1 && holders.news == 1) pair(holders.old, holders.fresh);
  }

  void pair_equal_in_order() {
    const Positions olds = free_olds(), news = free_news();
    std::vector<std::string_view> old_texts, new_texts;
    for (const std::size_t at : olds) old_texts.push_back(from_[at].text());
    for (const std::size_t at : news) new_texts.push_back(to_[at].text());
    std::size_t x = 0, y = 0;
    for (const sequence::Hunk& hunk : sequence::hunks_between(old_texts, new_texts)) {
      while (x < hunk.from.begin) pair(olds[x++], news[y++]);
      x = hunk.from.end, y = hunk.to.end;
    }
    while (x < olds.size()) pair(olds[x++], news[y++]);
  }

  // Returns the members with a string or a reference that old elements have, unless their values mostly
  // repeat, as those of a status do. A value that goes from an old element to a new one is no repetition.
  std::set<std::string> naming_members() const {
    struct Values {
      std::unordered_set<std::string_view> distinct;
      std::size_t count = 0;

      void add(const JsonNode& part) { distinct.insert(part.text()), ++count; }
      bool mostly_repeat() const { return count > 0 && 2 * distinct.size() <= count; }
    };
    struct Member {
      Values olds, news, all;
    };
    std::map<std::string, Member> members;
    for (const JsonNode& element : from_) {
      for_each_named_part(element, [&](const std::string& name, const JsonNode& part) {
        if (may_name(part)) members[name].olds.add(part), members[name].all.add(part);
      });
    }
    for (std::size_t at = 0; at < to_.size(); ++at) {
      if (result_.olds[at] && from_[*result_.olds[at]].text() == to_[at].text()) continue;
      for_each_named_part(to_[at], [&](const std::string& name, const JsonNode& part) {
        if (const auto found = members.find(name); found != members.end() && may_name(part))
          found->second.news.add(part), found->second.all.add(part);
      });
    }
    std::set<std::string> names;
    for (const auto& [name, values] : members)
      if (!values.all.mostly_repeat() || (!values.olds.mostly_repeat() && !values.news.mostly_repeat()))
        names.insert(name);
    return names;
  }

  // Pairs the remaining elements between two neighbours in order, unless both have ids.
  void pair_replacements(const ElementIds& ids) {
    const auto pair_gap = [&](TextRange old_range, TextRange new_range) {
      const Positions olds = free_olds(old_range), news = free_news(new_range);
      for (std::size_t at = 0; at < std::min(olds.size(), news.size()); ++at) {
        if (ids.of(from_[olds[at]]) != nullptr && ids.of(to_[news[at]]) != nullptr) continue;
        pair(olds[at], news[at]);
        result_.replaces[news[at]] = true;
      }
    };
    const std::vector<bool> stays = unmoved_elements(result_.olds);
    std::size_t x = 0, y = 0;
    for (std::size_t next = 0; next < to_.size(); ++next) {
      if (!stays[next]) continue;
      pair_gap({x, *result_.olds[next]}, {y, next});
      x = *result_.olds[next] + 1, y = next + 1;
    }
    pair_gap({x, from_.size()}, {y, to_.size()});
  }

  Nodes from_, to_;
  std::vector<bool> is_taken_;  // By old position.
  Alignment result_;
};

// The rows of a grid continue, and so do arrays that differ only at their ends, and objects with equal ids.
// Each other changed cell is a new value.
bool continues_cell(const JsonNode& was, const JsonNode& is, const ElementIds& ids) {
  if (was.is_array() && is.is_array()) {
    const Nodes olds = was.children(), news = is.children();
    const auto [old, fresh] = std::ranges::mismatch(olds, news, {}, &JsonNode::text, &JsonNode::text);
    return old == olds.end() || fresh == news.end() || (olds.size() == news.size() && !is_named(is));
  }
  return ids.of(was) != nullptr && ids.of(is) != nullptr && !ids.tell_apart(was, is);
}

}  // namespace

bool may_name(const JsonNode& part) {
  return part.kind() == JsonKind::string || (part.kind() != JsonKind::boolean && sounds_like_id(part.name()));
}

bool holds_name(const JsonNode& part) {
  return may_name(part) || (part.is_object() && std::ranges::any_of(part.children(), holds_name));
}

Alignment align_list(const Sink& sink, Nodes from, Nodes to, std::string_view name) {
  return ListAligner(from, to).run(sink, name);
}

Alignment align(const Sink& sink, Nodes from, Nodes to, std::string_view name) {
  if (sink.is_seed()) return {Shape::list, match(sink, from, to), std::vector<bool>(to.size())};
  Alignment cells{shape_of(from, to), {}, {}};
  if (cells.shape == Shape::list) return align_list(sink, from, to, name);
  const ElementIds ids(sink, from, to, name);
  for (std::size_t at = 0; at < to.size(); ++at) {
    cells.olds.emplace_back(at);
    cells.replaces.push_back(from[at].text() != to[at].text() && !continues_cell(from[at], to[at], ids));
  }
  return cells;
}

}  // namespace syncline::document
