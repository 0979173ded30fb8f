#include "store/core/watch/sequence_events.h"

#include <deque>

#include "crdt/sequence/list_logic.h"
#include "store/core/reading/past.h"

namespace syncline {
namespace {

// Returns the position of the element if the leaf has its value, and readers see the element.
std::optional<std::size_t> position_of_value(const sequence::Index& index, std::string_view leaf) {
  std::string buffer;
  std::string_view element;
  if (!flat_element(leaf, index.object.size(), buffer, element) ||
      !element.starts_with(static_cast<char>(sequence::LeafKind::value)))
    return std::nullopt;
  const auto id = sequence::element_named(element.substr(1));
  return id ? index.position_of(*id) : std::nullopt;
}

}  // namespace

void add_edits(Event& event, std::string_view object, std::span<const ChangedLeaf> leaves,
               std::optional<sequence::Index>& index, Past& before, Past& after) {
  if (!index) index = sequence::Index::build(object, before.page_scan());
  std::deque<std::string> values;
  std::vector<sequence::PageChange> pages;
  for (const auto& [leaf, was] : leaves) {
    if (sequence::object_of_page(leaf) == object || index->depends_on(leaf))
      pages.push_back({leaf, before.runs_of(was), after.runs_of(values.emplace_back(after.value(leaf)))});
    if (sequence::object_of_page(leaf, sequence::LeafKind::spans) == object) event.has_new_spans = true;
  }
  sequence::Edits edits;
  index->follow(pages, after.page_scan(), &edits);
  for (const auto& [leaf, was] : leaves) {
    const auto at = position_of_value(*index, leaf);
    if (at && lww_get(before, leaf) != lww_get(after, leaf))
      edits.list.push_back({*at, 1, {index->element_at(*at).to_item()}});
  }
  for (ListEdit& edit : edits.list)
    for (ListItem& item : edit.inserted)
      item = sequence::with_set_value(after, sequence::place_of(object), std::move(item));
  event.text = std::move(edits.text);
  event.text_utf16 = std::move(edits.text_utf16);
  event.list = std::move(edits.list);
  if (before.error() || after.error()) index.reset();
}

void add_whole(Event& event, std::string_view object, Past& now) {
  if (event.type == Type::list) {
    event.list.push_back({0, Event::everything, sequence::list_items(now, sequence::place_of(object))});
  } else {
    event.text.push_back({0, Event::everything, sequence::Index::build(object, now.page_scan()).text()});
    event.text_utf16.push_back({0, Event::everything});
    event.has_new_spans = true;
  }
}

}  // namespace syncline
