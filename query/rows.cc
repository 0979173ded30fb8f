#include "query/rows.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/container/flat_hash_map.h"

namespace syncline {
namespace {

using ResultRow = std::vector<Value>;
constexpr std::size_t no_row = SIZE_MAX;

// Like Value's operator==, but takes no memory for the usual kinds.
bool are_equal_values(const Value& a, const Value& b) {
  if (a.kind() != b.kind()) return false;
  if (a.integer() != nullptr) return *a.integer() == *b.integer();
  if (a.text() != nullptr) return *a.text() == *b.text();
  return a.is_null() || a == b;
}

bool are_equal_rows(const ResultRow& a, const ResultRow& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(), are_equal_values);
}

std::string id_of_row(const ResultRow& row) { return row.empty() ? std::string() : row.front().to_bytes(); }

// Returns the earlier position of each later row from `begin` on, or `no_row`.
std::vector<std::size_t> pair_rows(const Rows& before, const Rows& after, std::size_t begin) {
  absl::flat_hash_map<std::string, std::size_t> first;  // The first row with an id that isn't paired yet.
  std::vector<std::size_t> next(before.rows.size());    // The next row with the same id.
  for (std::size_t from = before.rows.size(); from-- > begin;)
    next[from] = std::exchange(first.try_emplace(id_of_row(before.rows[from]), no_row).first->second, from);
  std::vector<std::size_t> origins(after.rows.size(), no_row);
  for (std::size_t to = begin; to < after.rows.size(); ++to) {
    const auto found = first.find(id_of_row(after.rows[to]));
    if (found != first.end() && found->second != no_row)
      origins[to] = std::exchange(found->second, next[found->second]);
  }
  return origins;
}

// Returns the largest set of later rows that have kept their values and their order among each other.
std::vector<bool> steady_rows(const Rows& before, const Rows& after,
                              const std::vector<std::size_t>& origins) {
  std::vector<std::size_t> ends;  // For each length, the last row of the sequence that ends earliest.
  std::vector<std::size_t> previous(origins.size(), no_row);
  for (std::size_t to = 0; to < origins.size(); ++to) {
    if (origins[to] == no_row || !are_equal_rows(before.rows[origins[to]], after.rows[to])) continue;
    const auto end = std::partition_point(ends.begin(), ends.end(),
                                          [&](std::size_t other) { return origins[other] < origins[to]; });
    if (end != ends.begin()) previous[to] = *(end - 1);
    end == ends.end() ? ends.push_back(to) : void(*end = to);
  }
  std::vector<bool> is_steady(origins.size());
  for (std::size_t to = ends.empty() ? no_row : ends.back(); to != no_row; to = previous[to])
    is_steady[to] = true;
  return is_steady;
}

}  // namespace

RowChanges changes_between(const Rows& before, const Rows& after) {
  const auto differing = std::mismatch(before.rows.begin(), before.rows.end(), after.rows.begin(),
                                       after.rows.end(), are_equal_rows);
  const auto begin = static_cast<std::size_t>(differing.first - before.rows.begin());
  RowChanges changes;
  if (begin == before.rows.size() && begin == after.rows.size()) return changes;
  const std::vector<std::size_t> origins = pair_rows(before, after, begin);
  const std::vector<bool> is_steady = steady_rows(before, after, origins);
  std::vector<bool> is_kept(before.rows.size());
  for (std::size_t to = begin; to < after.rows.size(); ++to) {
    if (origins[to] == no_row) {
      changes.added.push_back({0, to, after.rows[to]});
      continue;
    }
    is_kept[origins[to]] = true;
    if (!is_steady[to]) changes.changed.push_back({origins[to], to, after.rows[to]});
  }
  for (std::size_t from = begin; from < before.rows.size(); ++from)
    if (!is_kept[from]) changes.removed.push_back({from, 0, before.rows[from]});
  return changes;
}

Result<void> apply_changes(const RowChanges& changes, Rows& rows) {
  const auto misfit = [] { return failure(Errc::invalid_argument, "the changes belong to other rows"); };
  std::vector<bool> leaves(rows.rows.size());
  for (const auto* const list : {&changes.removed, &changes.changed}) {
    for (const RowChange& change : *list) {
      if (change.from >= leaves.size() || leaves[change.from]) return misfit();
      leaves[change.from] = true;
    }
  }
  std::vector<const RowChange*> arrives(rows.rows.size() - changes.removed.size() + changes.added.size());
  for (const auto* const list : {&changes.added, &changes.changed}) {
    for (const RowChange& change : *list) {
      if (change.to >= arrives.size() || arrives[change.to] != nullptr) return misfit();
      arrives[change.to] = &change;
    }
  }
  std::vector<ResultRow> later;
  later.reserve(arrives.size());
  std::size_t from = 0;
  for (const RowChange* const change : arrives) {
    if (change != nullptr) {
      later.push_back(change->values);
      continue;
    }
    while (leaves[from]) ++from;
    later.push_back(std::move(rows.rows[from++]));
  }
  rows.rows = std::move(later);
  if (changes.result != nullptr) rows.columns = changes.result->columns;
  return {};
}

}  // namespace syncline
