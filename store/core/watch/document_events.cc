#include "store/core/watch/document_events.h"

#include <algorithm>
#include <deque>
#include <map>
#include <vector>

#include "crdt/document/differences.h"
#include "crdt/document/line_notes.h"
#include "store/core/reading/past.h"

namespace syncline {
namespace {

// Uses the engine's index of an array that hasn't changed since, and else builds one.
class PastSource final : public document::SourceOf<Past> {
 public:
  PastSource(Past& past, BurstIndexes& built) : SourceOf(past), past_(past), built_(built) {}

  const sequence::Index& index(std::string_view object) override {
    if (const sequence::Index* const present = past_.present_index(object)) return *present;
    auto found = built_.find(object);
    if (found == built_.end())
      found = built_.emplace(object, sequence::Index::build(object, past_.page_scan())).first;
    return found->second;
  }

 private:
  Past& past_;
  BurstIndexes& built_;
};

// Brings the indexes from the state before a change to the state after it. `leaves` are sorted.
void follow(BurstIndexes& indexes, std::span<const ChangedLeaf> leaves, Past& before, Past& after) {
  if (indexes.empty()) return;
  std::deque<std::string> values;
  std::map<sequence::Index*, std::vector<sequence::PageChange>> changes;
  for (const auto& [leaf, was] : leaves) {
    const std::string_view paged = sequence::object_of_page(leaf);
    const auto element = paged.empty() ? sequence::element_of_register(leaf) : std::nullopt;
    const auto index = indexes.find(element ? element->first : paged);
    if (index == indexes.end() || (element && !index->second.depends_on(leaf))) continue;
    changes[&index->second].push_back(
        {leaf, before.runs_of(was), after.runs_of(values.emplace_back(after.value(leaf)))});
  }
  for (const auto& [index, pages] : changes) index->follow(pages, after.page_scan());
}

bool has_only_formats(std::string_view leaf) {
  return !sequence::object_of_page(leaf, sequence::LeafKind::spans).empty() && !document::is_line_note(leaf);
}

// Returns whether one write has replaced one that had the same bytes. That neither begins nor ends a
// conflict.
bool is_rewritten(const ChangedLeaf& leaf, Past& after) {
  std::vector<std::string> was;
  std::vector<std::string> is;
  after.each(leaf.before, [&](const LiveDotView& dot) { was.emplace_back(dot.bytes); });
  after.for_each_live(leaf.leaf, [&](const LiveDotView& dot) { is.emplace_back(dot.bytes); });
  return was.size() == 1 && was == is;
}

}  // namespace

// Conflicts cost a walk over the whole document. An ordinary edit has an event anyway, so it needs none.
void add_document_patch(Event& event, Place document, std::span<const ChangedLeaf> leaves, Past& before,
                        Past& after, bool is_one_change, BurstIndexes& indexes) {
  if (!is_one_change) indexes.clear();  // A pass may bring back a lost page, which an index still has.
  follow(indexes, leaves, before, after);
  std::vector<std::string_view> keys;
  keys.reserve(leaves.size());
  for (const ChangedLeaf& leaf : leaves) keys.emplace_back(leaf.leaf);
  BurstIndexes former;
  PastSource old_state(before, former), new_state(after, indexes);
  event.patch = document::patch_between(document, {old_state, new_state, keys, is_one_change});
  if (!event.patch.empty() || std::ranges::all_of(keys, has_only_formats)) return;
  if (std::ranges::all_of(leaves, [&](const ChangedLeaf& leaf) { return is_rewritten(leaf, after); })) return;
  const document::Reading was(old_state, document), is(new_state, document);
  event.only_conflicts = was.conflicts() != is.conflicts();
  if (event.only_conflicts) event.patch = is.exists() ? "[]" : document::patch_to_whole(new_state, document);
}

std::string whole_document_patch(Place document, Past& now) {
  BurstIndexes indexes;
  PastSource state(now, indexes);
  return document::patch_to_whole(state, document);
}

void add_document_writes(Reader& reader, Place document, std::vector<LiveWrite>& writes) {
  LiveWrite write;
  for (auto& [map, name] : path_names(document.path()).names) write.path.push_back(std::move(name));
  write.type = Type::document;
  document::SourceOf source(reader);
  for (document::Write& each : document::Reading(source, document).writes()) {
    write.element = std::move(each.pointer);
    write.dot = each.dot;
    write.time = each.time;
    write.values.assign(each.json.empty() ? 0 : 1, Value(each.json));
    write.lost = each.is_lost;
    writes.push_back(write);
  }
}

}  // namespace syncline
