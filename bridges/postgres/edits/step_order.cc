#include "bridges/postgres/edits/step_order.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>
#include <tuple>
#include <utility>

namespace syncline::postgres {
namespace {

// A row as a foreign key names it, among the steps with one verb.
using RowName = std::tuple<Step::Verb, TableId, std::vector<std::string>, std::vector<std::string>>;

std::optional<RowName> row_name(const Step& step, const Reference& reference,
                                const std::vector<std::string>& columns) {
  std::vector<std::string> values;
  for (const std::string& column : columns) {
    const auto value = step.scalars.find(column);
    if (value == step.scalars.end()) return std::nullopt;
    values.push_back(value->second);
  }
  return RowName(step.verb, reference.parent_id, reference.parent_columns, std::move(values));
}

// Returns for each step the places of the steps that must come before it.
std::vector<std::vector<std::size_t>> predecessors_of(const std::vector<Step>& steps) {
  std::map<TableId, std::set<const Reference*>> incoming;
  for (const Step& step : steps)
    for (const Reference& reference : step.table->references)
      incoming[reference.parent_id].insert(&reference);
  std::map<RowName, std::size_t> places;
  for (std::size_t i = 0; i < steps.size(); ++i)
    for (const Reference* const reference : incoming[steps[i].table->id])
      if (auto name = row_name(steps[i], *reference, reference->parent_columns))
        places.emplace(std::move(*name), i);
  std::vector<std::vector<std::size_t>> predecessors(steps.size());
  for (std::size_t i = 0; i < steps.size(); ++i) {
    for (const Reference& reference : steps[i].table->references) {
      const std::optional<RowName> name = row_name(steps[i], reference, reference.columns);
      const auto parent = name ? places.find(*name) : places.end();
      if (parent == places.end()) continue;
      const bool is_insert = steps[i].verb == Step::Verb::insert;
      predecessors[is_insert ? i : parent->second].push_back(is_insert ? parent->second : i);
    }
  }
  return predecessors;
}

}  // namespace

std::vector<Step> in_order_of_references(std::vector<Step> steps) {
  // The depths of the tables stand in for the references that documents don't show.
  std::ranges::stable_sort(steps, std::less<>(), [](const Step& step) {
    const auto depth = static_cast<std::ptrdiff_t>(step.table->depth);
    return std::pair(step.verb, step.verb == Step::Verb::insert   ? depth
                                : step.verb == Step::Verb::remove ? -depth
                                                                  : 0);
  });
  std::vector<std::vector<std::size_t>> predecessors = predecessors_of(steps);
  std::vector<Step> ordered;
  std::vector<bool> is_reached(steps.size());
  std::vector<std::size_t> path;  // A device chooses how long a chain is, so this search has no recursion.
  const auto reach = [&](std::size_t step) {
    if (!is_reached[step]) path.push_back(step);
    is_reached[step] = true;
  };
  for (std::size_t first = 0; first < steps.size(); ++first) {
    for (reach(first); !path.empty();) {
      std::vector<std::size_t>& open = predecessors[path.back()];
      if (open.empty()) {
        ordered.push_back(std::move(steps[path.back()]));
        path.pop_back();
      } else {
        reach(open.back());
        open.pop_back();
      }
    }
  }
  return ordered;
}

}  // namespace syncline::postgres
