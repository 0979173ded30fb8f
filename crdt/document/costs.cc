#include "crdt/document/costs.h"

#include <algorithm>
#include <limits>

#include "crdt/document/alignment.h"

namespace syncline::document {
namespace {

bool is_tuple(const JsonNode& value) {
  const auto numbers = value.children();
  const auto is_number = [](const JsonNode& each) { return each.kind() == JsonKind::number; };
  return value.is_array() && numbers.size() >= 2 && numbers.size() <= 4 &&
         std::all_of(numbers.begin(), numbers.end(), is_number);
}

std::size_t tuples_in(const JsonNode& value) {
  std::size_t count = 0;
  for (const JsonNode& child : value.children())
    if (child.levels() > 0) count += value.is_array() && is_tuple(child) ? 1 : tuples_in(child);
  return count;
}

// Of an element, that is the array's content and the element's id. Its page and its payload take no more.
std::size_t step_bytes(const JsonNode& parent, const JsonNode& child) {
  if (parent.is_array()) return 36;
  return 3 + child.name().size() +
         static_cast<std::size_t>(std::count(child.name().begin(), child.name().end(), '\0'));
}

}  // namespace

std::uint64_t row_budget(const Sink& sink) {
  if (sink.is_seed()) return std::numeric_limits<std::uint64_t>::max();
  const std::uint64_t all = sink.change_bytes_max() / 8 * 5;
  return all - std::min(all, sink.call_bytes());
}

// A few rows of integers may be a board whose cells are edited. More than a thousand are a drawing or a map.
Costs::Costs(const Sink& sink, const JsonNode& json)
    : sink_(sink), has_integer_points_(!sink.is_seed() && tuples_in(json) > 1'000) {}

bool Costs::is_point(const JsonNode& element) const {
  return is_tuple(element) && (has_integer_points_ || element.text().find('.') != std::string_view::npos);
}

bool Costs::has_rows(const JsonNode& parent, const JsonNode& child) const {
  return child.levels() > 0 && !(parent.is_array() && is_point(child));
}

// An element with rows also has a presence, and an array has a header.
std::uint64_t Costs::of_row(const JsonNode& parent, const JsonNode& child, std::size_t path_bytes) const {
  const std::uint64_t row = Sink::row_bytes + path_bytes + step_bytes(parent, child);
  if (!has_rows(parent, child)) return row;
  return (parent.is_array() ? 2 * row : row) + (child.is_array() ? row + step_bytes(child, child) : 0);
}

std::uint64_t Costs::of_child(const JsonNode& parent, const JsonNode& child, std::size_t path_bytes,
                              std::uint64_t enough) const {
  return of_row(parent, child, path_bytes) +
         (has_rows(parent, child) ? of_all(child, path_bytes + step_bytes(parent, child), enough) : 0);
}

std::uint64_t Costs::of_all(const JsonNode& value, std::size_t path_bytes, std::uint64_t enough) const {
  std::uint64_t cost = 0;
  for (const JsonNode& child : value.children())
    if ((cost += of_child(value, child, path_bytes, enough - cost)) > enough) break;
  return cost;
}

std::uint64_t Costs::of_children(const JsonNode& value, std::size_t path_bytes) const {
  std::uint64_t cost = 0;
  for (const JsonNode& child : value.children()) cost += of_row(value, child, path_bytes);
  return cost;
}

std::uint64_t Costs::of_update(const JsonNode& from, const JsonNode& to, std::size_t path_bytes,
                               std::uint64_t enough) const {
  if (from.text() == to.text()) return 0;
  if (from.kind() != to.kind() || to.levels() == 0)
    return Sink::row_bytes + path_bytes + of_all(from, path_bytes, enough) + of_all(to, path_bytes, enough);
  const Nodes olds = from.children(), news = to.children();
  sequence::ElementMatches matches =
      to.is_array() ? align(sink_, olds, news, to.name()).olds : sequence::ElementMatches(news.size());
  for (std::size_t at = 0; to.is_object() && at < news.size(); ++at)
    if (const JsonNode* const old = from.member(news[at].name()))
      matches[at] = static_cast<std::size_t>(old - olds.data());
  std::vector<bool> is_kept(olds.size()), stays(news.size());
  for (const std::size_t at : sequence::staying_elements(matches)) stays[at] = true;
  std::uint64_t cost = 0;
  for (std::size_t at = 0; at < news.size() && cost <= enough; ++at) {
    // A new position may need a header, and a move removes the old one.
    if (to.is_array() && !stays[at])
      cost += (matches[at] ? 3U : 1U) * (Sink::row_bytes + path_bytes + step_bytes(to, to));
    if (matches[at]) is_kept[*matches[at]] = true;
    cost += matches[at]
                ? of_update(olds[*matches[at]], news[at], path_bytes + step_bytes(to, news[at]), enough)
                : of_child(to, news[at], path_bytes, enough);
  }
  for (std::size_t at = 0; at < olds.size() && cost <= enough; ++at)
    if (!is_kept[at]) cost += of_child(from, olds[at], path_bytes, enough);
  return cost;
}

}  // namespace syncline::document
