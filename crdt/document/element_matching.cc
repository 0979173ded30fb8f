#include "crdt/document/element_matching.h"

#include <algorithm>
#include <functional>
#include <set>

#include "crdt/document/spelling.h"

namespace syncline::document {
namespace {

using sequence::ElementMatches;

// Case and signs don't matter, as in _id, @id and ObjectID.
std::string bare_name(std::string_view name) {
  std::string letters;
  for (const char c : name)
    if (c != '_' && c != '$' && c != '@')
      letters.push_back(c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c);
  return letters;
}

// Returns how surely a member is an id: 0 is best. The array's own name counts, as in lineId in lines. A name
// such as owner_id doesn't, because it may refer to something else, and change.
std::optional<std::size_t> id_rank(std::string_view name, std::string_view bare_array_name) {
  constexpr std::string_view usual[] = {"id",  "uuid",     "guid", "ulid", "cuid", "uid",
                                        "oid", "objectid", "pk",   "key",  "sku"};
  constexpr std::size_t name_bytes_max = 40, stem_min = 3;
  if (name == "id") return 0;
  if (name.size() > name_bytes_max) return std::nullopt;
  const std::string letters = bare_name(name);
  const auto* const found = std::find(std::begin(usual), std::end(usual), letters);
  if (found != std::end(usual)) return 2 * static_cast<std::size_t>(found - std::begin(usual)) + 1;
  if (!letters.ends_with("id") || letters.size() < stem_min + 2) return std::nullopt;
  // The plural of "entry" has no y.
  const std::string stem = letters.substr(0, letters.size() - (letters.ends_with("yid") ? 3 : 2));
  return bare_array_name.find(stem) != std::string_view::npos ? std::optional<std::size_t>(2) : std::nullopt;
}

const JsonNode* id_named(const JsonNode& element, std::string_view name) {
  const JsonNode* const id = element.member(name);
  return id != nullptr && id->kind() != JsonKind::null ? id : nullptr;
}

// How the elements of one state use a member. An id may repeat, when two peers have inserted one element.
enum class IdUse { absent, distinct, repeated };
IdUse use_of(Nodes elements, std::string_view name) {
  std::vector<std::string_view> ids;
  for (const JsonNode& element : elements)
    if (const JsonNode* const id = id_named(element, name)) ids.push_back(id->text());
  if (ids.empty()) return IdUse::absent;
  std::sort(ids.begin(), ids.end());
  return 2 * (std::unique(ids.begin(), ids.end()) - ids.begin()) > std::ssize(ids) ? IdUse::distinct
                                                                                   : IdUse::repeated;
}

std::vector<sequence::ElementOutline> outlines_of(Nodes elements, const ElementIds& ids, Numbers numbers) {
  const auto text_of = [numbers](const JsonNode& node) {
    return numbers == Numbers::as_doubles ? with_rounded_numbers(node) : std::string(node.text());
  };
  std::vector<sequence::ElementOutline> outlines;
  outlines.reserve(elements.size());
  const std::hash<std::string_view> hash;
  for (const JsonNode& element : elements) {
    std::vector<std::size_t> parts;
    for (const JsonNode& part : element.children())
      parts.push_back(hash(part.name()) * 31 + hash(text_of(part)));
    const JsonNode* const id = ids.of(element);
    outlines.emplace_back(std::nullopt, text_of(element), id != nullptr ? text_of(*id) : "",
                          std::move(parts));
  }
  return outlines;
}

// Returns whether setting cells in their places needs no more edits than these matches.
bool is_cheaper_in_place(Nodes from, Nodes to, const ElementMatches& matches) {
  if (from.size() != to.size() || std::ranges::any_of(from, &JsonNode::is_object)) return false;
  std::size_t sets = 0, edits = to.size() - sequence::staying_elements(matches).size();
  for (std::size_t at = 0; at < to.size(); ++at) {
    if (from[at].text() != to[at].text()) ++sets;
    if (!matches[at] || from[*matches[at]].text() != to[at].text()) ++edits;  // An erasure, or a set.
  }
  return sets <= edits;
}

ElementMatches matches_in_place(Nodes from, Nodes to) {
  ElementMatches matches(to.size());
  for (std::size_t at = 0; at < std::min(from.size(), to.size()); ++at) matches[at] = at;
  return matches;
}

ElementMatches close_matches(Nodes from, Nodes to, const ElementIds& ids, Numbers numbers) {
  constexpr std::size_t elements_max = 600'000;  // An outline takes some hundred bytes.
  if (from.size() + to.size() > elements_max) return matches_in_place(from, to);
  return sequence::match_elements(outlines_of(from, ids, numbers), outlines_of(to, ids, numbers));
}

// Elements that keep their order. A better chain is longer, or else has more elements at their old rank.
struct Chain {
  std::size_t length = 0;
  std::size_t in_place = 0;
  std::size_t last = 0;  // The new position of its last element.

  friend auto operator<=>(const Chain&, const Chain&) = default;
};

}  // namespace

// A member that only the new objects have, or whose values mostly repeat, identifies nothing.
ElementIds::ElementIds(const Sink& sink, Nodes from, Nodes to, std::string_view array_name) {
  if (!sink.hints().id_member.empty()) names_.push_back(sink.hints().id_member);
  if (!sink.is_seed()) {
    const std::string array = bare_name(array_name);
    std::set<std::pair<std::size_t, std::string_view>> candidates;
    constexpr std::size_t candidates_max = 16;
    for (const JsonNode& element : to.empty() ? from : to)
      for (const JsonNode& member : element.is_object() ? element.children() : Nodes())
        if (const auto rank = id_rank(member.name(), array); rank && candidates.size() < candidates_max)
          candidates.emplace(*rank, member.name());
    const bool had_objects = std::ranges::any_of(from, &JsonNode::is_object);
    for (const auto& [rank, name] : candidates) {
      const IdUse before = use_of(from, name);
      if (had_objects && before == IdUse::absent) continue;
      if (rank == 0 || (before != IdUse::repeated && use_of(to, name) != IdUse::repeated))
        names_.push_back(name);
    }
  }
  names_.emplace_back("id");
}

const JsonNode* ElementIds::of(const JsonNode& element) const {
  for (const std::string_view name : names_)
    if (const JsonNode* const id = id_named(element, name)) return id;
  return nullptr;
}

bool ElementIds::tell_apart(const JsonNode& a, const JsonNode& b) const {
  const JsonNode *const of_a = of(a), *const of_b = of(b);
  return of_a != nullptr && of_b != nullptr && !are_equivalent(*of_a, *of_b);
}

// Only looks closely between the equal ends.
ElementMatches match(const Sink& sink, Nodes from, Nodes to, Numbers numbers) {
  const auto are_equal = [](const JsonNode& a, const JsonNode& b) { return a.text() == b.text(); };
  const auto head = static_cast<std::size_t>(
      std::mismatch(from.begin(), from.end(), to.begin(), to.end(), are_equal).first - from.begin());
  Nodes olds = from.subspan(head), news = to.subspan(head);
  const auto tail = static_cast<std::size_t>(
      std::mismatch(olds.rbegin(), olds.rend(), news.rbegin(), news.rend(), are_equal).first - olds.rbegin());
  olds = olds.first(olds.size() - tail), news = news.first(news.size() - tail);
  ElementMatches matches(to.size());
  for (std::size_t at = 0; at < head; ++at) matches[at] = at;
  for (std::size_t at = 1; at <= tail; ++at) matches[to.size() - at] = from.size() - at;
  if (olds.empty() || news.empty()) return matches;
  const ElementIds ids(sink, from, to);
  ElementMatches middle = close_matches(olds, news, ids, numbers);
  if (numbers == Numbers::as_written && is_cheaper_in_place(olds, news, middle))
    middle = matches_in_place(olds, news);
  const bool checks_ids = numbers == Numbers::as_written && !sink.is_seed();
  for (std::size_t at = 0; at < news.size(); ++at)
    if (middle[at] && !(checks_ids && ids.tell_apart(olds[*middle[at]], news[at])))
      matches[head + at] = head + *middle[at];
  return matches;
}

bool sounds_like_id(std::string_view name) { return id_rank(name, {}) || bare_name(name).ends_with("id"); }

// A Fenwick tree over the old ranks finds the best chain that an element can continue.
std::vector<bool> unmoved_elements(const ElementMatches& matches) {
  std::vector<bool> stays(matches.size());
  std::vector<std::size_t> olds;
  for (const auto& old : matches)
    if (old) olds.push_back(*old);
  if (std::is_sorted(olds.begin(), olds.end())) {
    for (std::size_t at = 0; at < matches.size(); ++at) stays[at] = matches[at].has_value();
    return stays;
  }
  std::sort(olds.begin(), olds.end());
  std::vector<Chain> tree(olds.size() + 1), before(matches.size());
  const auto best_below = [&tree](std::size_t rank) {
    Chain best;
    for (; rank > 0; rank &= rank - 1) best = std::max(best, tree[rank]);
    return best;
  };
  for (std::size_t at = 0, new_rank = 0; at < matches.size(); ++at) {
    if (!matches[at]) continue;
    const auto rank =
        static_cast<std::size_t>(std::lower_bound(olds.begin(), olds.end(), *matches[at]) - olds.begin());
    before[at] = best_below(rank);
    const Chain chain{before[at].length + 1, before[at].in_place + (rank == new_rank++ ? 1 : 0), at};
    for (std::size_t node = rank + 1; node < tree.size(); node = (node | (node - 1)) + 1)
      tree[node] = std::max(tree[node], chain);
  }
  for (Chain chain = best_below(olds.size()); chain.length > 0; chain = before[chain.last])
    stays[chain.last] = true;
  return stays;
}

}  // namespace syncline::document
