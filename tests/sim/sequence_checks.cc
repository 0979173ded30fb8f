#include "tests/sim/sequence_checks.h"

#include <map>
#include <set>

#include "tests/sim/operations.h"

namespace syncline::sim {
namespace {

// Reads single dots, while the engine builds its own index from runs.
sequence::Index build_index(const Engine& engine, const KeyspaceState& keyspace, std::string_view object) {
  const EngineReader reader(engine, keyspace);
  return sequence::Index::build(object, sequence::scan_of(reader));
}

sequence::Index build_index_before(const std::vector<LeafChange>& changes, const EngineReader& reader,
                                   std::string_view object) {
  return sequence::Index::build(object, [&](std::string_view prefix, const sequence::PageVisit& visit) {
    std::map<std::string, LiveDots> pages;
    reader.scan(prefix, [&](std::string_view leaf, std::span<const LiveDotView> live) {
      LiveDots& page = pages[std::string(leaf)];
      for (const LiveDotView& each : live) page.push_back({each.dot, {each.stamp, std::string(each.bytes)}});
      return true;
    });
    for (const LeafChange& change : changes)
      if (change.leaf.starts_with(prefix)) pages[change.leaf] = change.before;
    for (const auto& [leaf, live] : pages) {
      std::vector<DotRun> runs;
      for (const auto& [dot, payload] : live) runs.push_back({dot, {payload.stamp, payload.bytes}});
      visit(leaf, runs);
    }
  });
}

}  // namespace

std::string content_of(const sequence::Index& index) {
  if (sequence::type_of(index.object) == Type::text) return index.text();
  std::string ids;
  for (std::size_t at = 0; at < index.size(); ++at)
    ids += sequence::element_name(index.element_at(at).id) + ' ';
  return ids;
}

Finding check_index(const Engine& engine, const KeyspaceState& keyspace, std::string_view object) {
  const auto found = engine.index(keyspace, object);
  if (!found) return "an index can't be read: " + to_string(found.error());
  const sequence::Index& open = **found;
  const sequence::Index built = build_index(engine, keyspace, object);
  if (content_of(open) != content_of(built))
    return "an open index has '" + content_of(open) + "', but the leaves have '" + content_of(built) + "'";
  for (std::size_t at = 0; at < built.size(); ++at)
    if (open.order.anchor(at, Side::right) != built.order.anchor(at, Side::right))
      return "an open index has another dot or header than the leaves at position " + std::to_string(at);
  if (open.elements.dots().size() != built.elements.dots().size())
    return "an open index has other hidden elements than the leaves";
  return {};
}

Finding check_indexes(const Engine& engine, const KeyspaceState& keyspace) {
  if (!engine.lost_leaves(keyspace).empty()) return {};
  std::set<std::string> objects;
  const auto scanned = engine.scan(keyspace, {}, [&](std::string_view leaf, std::string_view) {
    if (const std::string_view object = sequence::object_of_page(leaf); !object.empty())
      objects.emplace(object);
    return true;
  });
  if (!scanned) return "the leaves can't be read";
  for (const std::string& object : objects)
    if (Finding finding = check_index(engine, keyspace, object); !finding.empty()) return finding;
  return {};
}

bool has_page_of(const std::vector<LeafChange>& changes, const ActorId& actor) {
  for (const LeafChange& change : changes)
    for (const LiveDot& live : change.after)
      if (live.dot.actor == actor && !sequence::object_of_page(change.leaf).empty()) return true;
  return false;
}

Finding check_content_stayed(const Engine& engine, const KeyspaceState& keyspace,
                             const std::vector<LeafChange>& changes) {
  std::string_view checked;
  for (const LeafChange& change : changes) {
    const std::string_view object = sequence::object_of_page(change.leaf);
    if (object.empty() || std::exchange(checked, object) == object) continue;
    const std::string before = content_of(build_index_before(changes, {engine, keyspace}, object));
    const std::string after = content_of(build_index(engine, keyspace, object));
    if (before != after) return "'" + before + "' became '" + after + "' without an edit";
  }
  return {};
}

}  // namespace syncline::sim
