#include "sync/refused/triage.h"

#include <iterator>
#include <utility>

#include "crdt/document/layout.h"

namespace syncline {
namespace {

bool writes_container(const LoggedRow& row) {
  return row.has_payload && document::Held::from(row.payload).form < document::Form::value;
}

// Follows the ties between changes, each of them once.
class Entanglement {
 public:
  Entanglement(const Changes& changes, std::vector<bool> is_aside)
      : changes_(changes), is_aside_(std::move(is_aside)) {
    for_each_row(changes, [this](const LoggedRow& row) {
      const bool has_totals = !row.totals().empty();
      const bool is_page = !sequence::object_of_any_page(row.leaf).empty();
      if (has_totals ? !row.is_addition() : is_page || (row.has_payload && row.stamp == 0))
        units_[unit_of(row)];
    });
    for (std::size_t at = 0; at < changes.size(); ++at) {
      for_each_row(changes[at], [&](const LoggedRow& row) {
        writers_[row.leaf].push_back(at);
        if (const auto unit = units_.find(unit_of(row)); unit != units_.end()) unit->second.push_back(at);
        if (row.totals().ends_with(static_cast<char>(Type::bounded_counter))) is_aside_[at] = true;
      });
      if (is_aside_[at]) queue_.push_back(at);
    }
  }

  std::vector<bool> spread() && {
    for (std::size_t next = 0; next < queue_.size(); ++next) follow(queue_[next]);
    return std::move(is_aside_);
  }

 private:
  using ChangesAt = std::map<std::string_view, std::vector<std::size_t>>;  // The changes ascend.

  static std::string_view unit_of(const LoggedRow& row) {
    if (const std::string_view object = sequence::object_of_any_page(row.leaf); !object.empty())
      return object;
    return row.totals().empty() ? row.leaf : row.totals();
  }

  void follow(std::size_t change) {
    std::string_view above;  // The last register of a document. If rows below it follow, it was a container.
    for_each_row(changes_[change], [&](const LoggedRow& row) {
      const std::string_view object = sequence::object_of_any_page(row.leaf);
      if (const auto unit = units_.find(unit_of(row)); unit != units_.end() && !unit->second.empty()) {
        if (!object.empty()) take_below(object, unit->second.front());  // The elements of a list.
        take_from(unit->second, 0);
      }
      if (!enclosing_document(row.leaf)) return;
      if (!above.empty() && row.leaf.starts_with(above)) take_below(std::exchange(above, {}), change);
      if (!object.empty() || !row.totals().empty()) return;
      if (writes_container(row)) take_below(row.leaf, change);
      above = row.leaf;
    });
  }

  void take_below(std::string_view path, std::size_t first) {
    for (auto at = writers_.lower_bound(path); at != writers_.end() && at->first.starts_with(path);) {
      take_from(at->second, first);
      at = at->second.empty() ? writers_.erase(at) : std::next(at);
    }
  }

  void take_from(std::vector<std::size_t>& writers, std::size_t first) {
    for (; !writers.empty() && writers.back() >= first; writers.pop_back()) {
      if (!is_aside_[writers.back()]) queue_.push_back(writers.back());
      is_aside_[writers.back()] = true;
    }
  }

  const Changes& changes_;
  std::vector<bool> is_aside_;
  ChangesAt writers_;  // By leaf.
  ChangesAt units_;    // By the object or leaf whose changes stay together.
  std::vector<std::size_t> queue_;
};

}  // namespace

Triage Triage::of(const Changes& changes, std::vector<bool> is_aside) {
  is_aside = Entanglement(changes, std::move(is_aside)).spread();
  Triage triage;
  RemovedDots spared;
  const auto add = [](std::vector<IndexedRange>& to, std::span<const IndexedRange> dots) {
    to.insert(to.end(), dots.begin(), dots.end());
  };
  for (std::size_t at = 0; at < changes.size(); ++at) {
    (is_aside[at] ? triage.aside : triage.kept).push_back(changes[at]);
    for_each_row(changes[at], [&](const LoggedRow& row) {
      if (row.is_addition()) return;
      if (is_aside[at]) return add(spared[row.leaf], row.removed);
      const bool has_parts = enclosing_document(row.leaf).has_value();
      const auto covers = [&](std::string_view leaf) {
        return has_parts ? leaf.starts_with(row.leaf) : leaf == row.leaf;
      };
      for (auto each = spared.lower_bound(row.leaf); each != spared.end() && covers(each->first);
           each = spared.erase(each))
        add(triage.owed[each->first], each->second);
    });
  }
  return triage;
}

}  // namespace syncline
