#include "sync/refused/triage.h"

#include <iterator>
#include <utility>

#include "crdt/document/layout.h"
#include "crdt/document/line_notes.h"
#include "crdt/sequence/list_logic.h"

namespace syncline {
namespace {

bool writes_container(const LoggedRow& row) {
  return row.has_payload && document::Held::from(row.payload).form < document::Form::value;
}

bool is_format(const LoggedRow& row) {
  return !sequence::object_of_page(row.leaf, sequence::LeafKind::spans).empty() &&
         !document::is_line_note(row.leaf);
}

// Follows the ties between changes, each of them once.
class Entanglement {
 public:
  Entanglement(const OpenKeyspace& keyspace, const Changes& changes, std::vector<bool> is_aside)
      : changes_(changes), is_aside_(std::move(is_aside)), followers_(changes.size()) {
    for_each_row(changes, [this](const LoggedRow& row) {
      const bool has_totals = !row.totals().empty();
      const bool is_content = !sequence::object_of_page(row.leaf).empty();
      if (has_totals ? !row.is_addition()
                     : is_format(row) || (!is_content && row.has_payload && row.stamp == 0))
        units_[unit_of(row)];
    });
    for (std::size_t at = 0; at < changes.size(); ++at) {
      for_each_row(changes[at], [&](const LoggedRow& row) {
        writers_[row.leaf].push_back(at);
        tie(keyspace, row, at);
        if (const auto unit = units_.find(unit_of(row)); unit != units_.end()) unit->second.push_back(at);
        if (row.totals().ends_with(static_cast<char>(Type::bounded_counter))) is_aside_[at] = true;
      });
      by_last_dot_[{changes[at].actor, changes[at].last()}] = at;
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

  // Ties a change to the earlier ones whose dots its row names.
  void tie(const OpenKeyspace& keyspace, const LoggedRow& row, std::size_t change) {
    const auto for_each_writer = [this](const IndexedRange& dots,
                                        absl::FunctionRef<void(std::size_t)> visit) {
      for (auto at = by_last_dot_.lower_bound(dots.first());
           at != by_last_dot_.end() && at->first.actor == dots.actor &&
           changes_[at->second].first < dots.end();
           ++at)
        visit(at->second);
    };
    const auto needs = [&](std::size_t writer) { followers_[writer].push_back(change); };
    const std::string_view object = sequence::object_of_page(row.leaf);
    for (const IndexedRange& dots : row.removed) {
      if (!object.empty() && sequence::type_of(object) == Type::list) for_each_writer(dots, needs);
      // If the removal arrived after all, it would miss the new dots.
      if (!keyspace.held.has(row.dot))
        for_each_writer(dots, [&](std::size_t writer) { followers_[change].push_back(writer); });
    }
    if (const auto element = element_in(row.leaf, {row.stamp, row.payload}); element && element->stamp != 0)
      movers_[element->id].push_back(change);
    if (const auto mark =
            is_format(row) ? sequence::Mark::from({{}, {row.stamp, row.payload}}) : std::nullopt)
      for (const Dot& edge : {mark->begin.character, mark->end.character})
        for_each_writer({keyspace.actors().find(edge.actor), edge.counter}, needs);
  }

  void follow_elements(const LoggedRow& row, std::size_t change) {
    if (const auto element = element_in(row.leaf, {row.stamp, row.payload}); element && element->stamp == 0) {
      take_below(element_leaf(row.leaf, element->id), change);
      const Place list = sequence::place_of(sequence::object_of_page(row.leaf));
      take_below(sequence::value_leaf(list, sequence::element_name(element->id)), change);
    }
    // A move carries the value in the element's register, whose leaf ends with the id and two bytes.
    constexpr std::size_t digits = 2 * sizeof(sequence::ElementId);
    if (row.leaf.size() < digits + 2) return;
    if (const auto id = sequence::element_named(row.leaf.substr(row.leaf.size() - digits - 2, digits)))
      take_from(movers_[*id], change);
  }

  void follow(std::size_t change) {
    take_from(followers_[change], 0);
    std::string_view above;  // The last register of a document. If rows below it follow, it was a container.
    for_each_row(changes_[change], [&](const LoggedRow& row) {
      const std::string_view object = sequence::object_of_any_page(row.leaf);
      if (const auto unit = units_.find(unit_of(row));
          unit != units_.end() && (object.empty() || is_format(row)))
        take_from(unit->second, 0);
      follow_elements(row, change);
      if (!enclosing_document(row.leaf) || row.names_record()) return;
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
  std::map<sequence::ElementId, std::vector<std::size_t>> movers_;
  std::vector<std::vector<std::size_t>> followers_;  // For each change, those that go aside with it.
  std::map<IndexedDot, std::size_t> by_last_dot_;
  std::vector<std::size_t> queue_;
};

}  // namespace

Triage Triage::of(const OpenKeyspace& keyspace, const Changes& changes, std::vector<bool> is_aside) {
  is_aside = Entanglement(keyspace, changes, std::move(is_aside)).spread();
  Triage triage;
  RemovedDots spared;
  const auto add = [](std::vector<IndexedRange>& to, std::span<const IndexedRange> dots) {
    to.insert(to.end(), dots.begin(), dots.end());
  };
  for (std::size_t at = 0; at < changes.size(); ++at) {
    (is_aside[at] ? triage.aside : triage.kept).push_back(changes[at]);
    for_each_row(changes[at], [&](const LoggedRow& row) {
      if (row.is_addition() || row.names_record()) return;
      if (is_aside[at]) return add(spared[row.leaf], row.removed);
      if (!sequence::object_of_any_page(row.leaf).empty()) return;  // Its other dots are only neighbours.
      const bool has_parts = enclosing_document(row.leaf).has_value();
      const auto covers = [&](std::string_view leaf) {
        return has_parts ? leaf.starts_with(row.leaf) : leaf == row.leaf;
      };
      for (auto each = spared.lower_bound(row.leaf); each != spared.end() && covers(each->first);
           each = spared.erase(each))
        add(triage.owed[each->first], each->second);
    });
  }
  triage.is_aside = std::move(is_aside);
  return triage;
}

}  // namespace syncline
