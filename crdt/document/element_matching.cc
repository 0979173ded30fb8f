#include "crdt/document/element_matching.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include "crdt/document/spelling.h"

namespace syncline::document {
namespace {

using sequence::ElementMatches;

// Returns how surely a member is an id: 0 is best. Case and signs don't matter, as in _id, @id and ObjectID.
// A name such as owner_id isn't here, because it may refer to something else, and change.
std::optional<std::size_t> id_rank(std::string_view name) {
  constexpr std::string_view usual[] = {"id",  "uuid",     "guid", "ulid", "cuid", "uid",
                                        "oid", "objectid", "pk",   "key",  "sku"};
  constexpr std::size_t name_bytes_max = 12;
  if (name == "id") return 0;
  if (name.size() > name_bytes_max) return std::nullopt;
  std::string letters;
  for (const char c : name)
    if (c != '_' && c != '$' && c != '@')
      letters.push_back(c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c);
  const auto* const found = std::find(std::begin(usual), std::end(usual), letters);
  if (found == std::end(usual)) return std::nullopt;
  return static_cast<std::size_t>(found - std::begin(usual)) + 1;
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

// Returns whether a match by position would take a value that each state has once for another element. If a
// value stands three times, the array is no list of distinct things.
bool displaces_distinct_value(Nodes from, Nodes to) {
  struct Uses {
    std::size_t before = 0, after = 0;
  };
  std::map<std::string_view, Uses> uses;
  for (const JsonNode& each : from) ++uses[each.text()].before;
  for (const JsonNode& each : to) ++uses[each.text()].after;
  bool displaces = false;
  for (std::size_t at = 0; at < from.size(); ++at) {
    if (from[at].text() == to[at].text()) continue;
    const Uses &old = uses[from[at].text()], &fresh = uses[to[at].text()];
    if (std::max({old.before, old.after, fresh.before, fresh.after}) >= 3) return false;
    displaces = displaces || (old.before == 1 && old.after == 1);
  }
  return displaces;
}

// A row of cells, such as [0,0,1,0], has many equal values. There a match by content would shift cells that
// the caller only set. `from` and `to` are the parts that differ, of the arrays `whole_from` and `whole_to`.
bool is_row_of_cells(const Sink& sink, Nodes whole_from, Nodes whole_to, Nodes from, Nodes to,
                     const ElementMatches& matches) {
  const auto is_object = [](const JsonNode& each) { return each.is_object(); };
  if (from.size() != to.size() || std::any_of(from.begin(), from.end(), is_object)) return false;
  std::size_t sets = 0, edits = to.size() - sequence::staying_elements(matches).size();
  for (std::size_t at = 0; at < to.size(); ++at) {
    if (from[at].text() != to[at].text()) ++sets;
    if (!matches[at] || from[*matches[at]].text() != to[at].text()) ++edits;  // An erasure, or a set.
  }
  if (sink.is_seed()) return sets <= edits;
  // A value that goes to the next cell is two sets, but only one move.
  if (has_blank_cells(whole_from) || has_blank_cells(whole_to)) return sets <= edits + 1;
  return sets <= edits && !displaces_distinct_value(whole_from, whole_to);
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

// A member that only one state has, or whose values mostly repeat, identifies nothing.
ElementIds::ElementIds(const Sink& sink, Nodes from, Nodes to) {
  if (!sink.id_member().empty()) names_.push_back(sink.id_member());
  if (!sink.is_seed()) {
    std::set<std::pair<std::size_t, std::string_view>> candidates;
    constexpr std::size_t candidates_max = 16;
    for (const JsonNode& element : to)
      for (const JsonNode& member : element.is_object() ? element.children() : Nodes())
        if (const auto rank = id_rank(member.name()); rank && candidates.size() < candidates_max)
          candidates.emplace(*rank, member.name());
    for (const auto& [rank, name] : candidates) {
      const IdUse before = use_of(from, name);
      if (rank == 0 ? before != IdUse::absent : before == IdUse::distinct && use_of(to, name) == before)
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
  if (numbers == Numbers::as_written && is_row_of_cells(sink, from, to, olds, news, middle))
    middle = matches_in_place(olds, news);
  const bool checks_ids = numbers == Numbers::as_written && !sink.is_seed();
  for (std::size_t at = 0; at < news.size(); ++at)
    if (middle[at] && !(checks_ids && ids.tell_apart(olds[*middle[at]], news[at])))
      matches[head + at] = head + *middle[at];
  return matches;
}

bool has_blank_cells(Nodes elements) {
  std::size_t blanks = 0;
  for (const JsonNode& each : elements) {
    if (each.kind() == JsonKind::null || each.kind() == JsonKind::boolean) return true;
    if ((each.text() == "0" || each.text() == R"("")") && ++blanks == 2) return true;
  }
  return false;
}

// A Fenwick tree over the old ranks finds the best chain that an element can continue.
std::vector<bool> unmoved_elements(const Sink& sink, const ElementMatches& matches) {
  std::vector<bool> stays(matches.size());
  std::vector<std::size_t> olds;
  for (const auto& old : matches)
    if (old) olds.push_back(*old);
  if (sink.is_seed() || std::is_sorted(olds.begin(), olds.end())) {
    for (const std::size_t at : sequence::staying_elements(matches)) stays[at] = true;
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
