#include "crdt/sequence/index.h"

#include <algorithm>

#include "crdt/bytes.h"
#include "crdt/sequence/difference.h"
#include "crdt/sequence/radix_sort.h"
#include "crdt/shared_base.h"

namespace syncline::sequence {
namespace {

DotRun character_for(const Dot& position) { return {position, {0, element_character}}; }

// The dots that came and went on some pages.
struct PageDifference {
  PageDifference(Type type, std::span<const PageChange> pages) {
    std::vector<DotRun> before;
    std::vector<DotRun> after;
    const auto into = [](auto& all) { return [&all](const auto& one) { all.push_back(one); }; };
    for (const PageChange& page : pages) {
      const auto old_dots = own_dots(page.leaf, LeafKind::content, page.before, before);
      const auto new_dots = own_dots(page.leaf, LeafKind::content, page.after, after);
      align_runs(old_dots, new_dots, [&](const DotRun* was, const DotRun* is) {
        if (was != nullptr && is != nullptr && was->payload == is->payload) return;
        if (was != nullptr) for_each_part(type, *was, into(removed_headers), into(removed));
        if (is != nullptr) for_each_part(type, *is, into(added_headers), into(added));
      });
    }
  }

  std::vector<Header> removed_headers, added_headers;
  std::vector<DotRun> removed, added;
};

// Appends edits to a list, and joins those that touch.
template <class Edit>
class EditJoiner {
 public:
  explicit EditJoiner(std::vector<Edit>& edits) : edits_(edits) {}

  void erase(std::size_t at, std::size_t count) { edit_at(at).erased += count; }
  // Returns where to append the `count` characters or items.
  auto& insert(std::size_t at, std::size_t count) {
    Edit& edit = edit_at(at);
    end_ += count;
    return edit.inserted;
  }

 private:
  Edit& edit_at(std::size_t at) {
    if (std::exchange(end_, at) != at) edits_.push_back({at, 0, {}});
    return edits_.back();
  }

  std::vector<Edit>& edits_;
  std::size_t end_ = std::string::npos;  // The position behind the last edit.
};

std::size_t utf16_before(const Order& order, std::size_t at) {
  const Length all = order.tree().length();
  return all.utf16 == all.characters ? at : order.tree().prefix(&Length::characters, at).utf16;
}

bool follow_text(Order& order, const PageDifference& difference, const Order::Report& erased,
                 const Order::Report& inserted) {
  for (const DotRun& run : difference.removed)
    if (!order.remove(run, erased)) return false;
  for (const DotRun& run : difference.added)
    if (!order.add(run, inserted)) return false;
  return true;
}

// Also notes the edits, unless `wanted` is null.
bool follow_text(Order& order, const PageDifference& difference, Edits* wanted) {
  if (wanted == nullptr) {
    const Order::Report ignore = [](std::size_t, const DotRun&) {};
    return follow_text(order, difference, ignore, ignore);
  }
  Edits& edits = *wanted;
  EditJoiner joiner(edits.text);
  std::size_t utf16_left = order.tree().length().utf16;  // All erasures come before the first insertion.
  const auto last_range = [&]() -> TextRange& {
    if (edits.text_utf16.size() < edits.text.size()) {
      const std::size_t begin = utf16_before(order, edits.text.back().at);
      edits.text_utf16.push_back({begin, begin});
    }
    return edits.text_utf16.back();
  };
  const Order::Report erased = [&](std::size_t at, const DotRun& run) {
    joiner.erase(at, clamped_size(run.count));
    const std::size_t before = std::exchange(utf16_left, order.tree().length().utf16);
    last_range().end += before - utf16_left;
  };
  const Order::Report inserted = [&](std::size_t at, const DotRun& run) {
    joiner.insert(at, clamped_size(run.count)).append(run.payload.bytes);
    last_range();
  };
  return follow_text(order, difference, erased, inserted);
}

// Only the position that readers see is in the order. To the order, the others are deleted characters.
bool follow_list(Index& index, const PageDifference& difference, std::vector<ListEdit>& edits) {
  Elements& elements = index.elements;
  std::map<ElementId, std::optional<ElementDot>> was_shown;
  for (const auto* runs : {&difference.removed, &difference.added}) {
    for (const DotRun& run : *runs) {
      auto dot = ElementDot::from(run);
      if (!dot) continue;
      const ElementDot* const shown = elements.shown(dot->id);
      was_shown.try_emplace(dot->id, shown != nullptr ? std::optional(*shown) : std::nullopt);
      runs == &difference.added ? elements.add(std::move(*dot)) : elements.remove(dot->dot);
    }
  }
  std::set<Dot> hidden, revealed;
  for (const auto& [id, was] : was_shown) {
    const ElementDot* const is = elements.shown(id);
    if (was && is != nullptr && was->dot == is->dot && was->content == is->content) continue;
    if (was) hidden.insert(was->dot);
    if (is != nullptr) revealed.insert(is->dot);
  }
  EditJoiner joiner(edits);
  const Order::Report erased = [&](std::size_t at, const DotRun&) { joiner.erase(at, 1); };
  const Order::Report inserted = [&](std::size_t at, const DotRun& run) {
    joiner.insert(at, 1).push_back(elements.at(run.dot).to_item());
  };
  for (const Dot& dot : hidden)
    if (!index.order.remove(character_for(dot), erased)) return false;
  for (const Dot& dot : revealed)
    if (!index.order.add(character_for(dot), inserted)) return false;
  return true;
}

bool changes_ties(const Index& index, std::span<const PageChange> pages, const PageDifference& difference) {
  const auto comes_or_goes = [&](const PageChange& leaf) {
    return leaf.before.empty() != leaf.after.empty() && index.depends_on(leaf.leaf);
  };
  return std::ranges::any_of(pages, comes_or_goes) ||
         std::ranges::any_of(difference.added,
                             [](const DotRun& run) { return run.payload.stamp == ElementDot::tied_stamp; });
}

// Returns the payloads of a list's positions, in order. A follow_list() that failed may have removed some.
std::vector<std::string> payloads_of(const Index& index) {
  std::vector<std::string> payloads;
  for (std::size_t at = 0; at < index.size(); ++at) {
    const ElementDot* const found = index.elements.dots().find(index.order.dot_at(at));
    payloads.push_back(found != nullptr ? found->to_payload() : std::string());
  }
  return payloads;
}

void add_edits_between(const Index& from, const Index& to, Edits& edits) {
  if (type_of(from.object) == Type::text) {
    std::size_t inserted = 0;
    std::size_t erased = 0;
    for (TextEdit& edit : edits_between(from.text(), to.text())) {
      const std::size_t old_at = edit.at - inserted + erased;  // The edits run from left to right.
      const std::size_t begin = utf16_before(to.order, edit.at);
      edits.text_utf16.push_back(
          {begin, begin + utf16_before(from.order, old_at + edit.erased) - utf16_before(from.order, old_at)});
      inserted += measure(edit.inserted).characters;
      erased += edit.erased;
      edits.text.push_back(std::move(edit));
    }
    return;
  }
  for (const Hunk& hunk : hunks_between(payloads_of(from), payloads_of(to))) {
    edits.list.push_back({hunk.to.begin, hunk.from.end - hunk.from.begin, {}});
    for (std::size_t at = hunk.to.begin; at < hunk.to.end; ++at)
      edits.list.back().inserted.push_back(to.element_at(at).to_item());
  }
}

// Hangs new bunches on the original. Returns false if the copies of the base have changed.
bool follow_copies(const BaseCopies& copies, std::span<const PageChange> pages, PageDifference& difference) {
  std::vector<BaseCopy> before, after;
  for (const PageChange& page : pages) {
    for (const DotRun& run : page.before) BaseCopy::find_in(run, before);
    for (const DotRun& run : page.after) BaseCopy::find_in(run, after);
  }
  for (Header& header : difference.added_headers) header.parent = copies.original(header.parent);
  const auto is_copied = [&copies](const DotRun& run) { return copies.touches(run); };
  return before == after && std::none_of(difference.added.begin(), difference.added.end(), is_copied) &&
         std::none_of(difference.removed.begin(), difference.removed.end(), is_copied);
}

void follow_marks(MarkIndex& marks, std::span<const PageChange> pages, const Order& order) {
  std::vector<DotRun> before;
  std::vector<DotRun> after;
  for (const PageChange& page : pages) {
    align_runs(own_dots(page.leaf, LeafKind::spans, page.before, before),
               own_dots(page.leaf, LeafKind::spans, page.after, after),
               [&](const DotRun* was, const DotRun* is) {
                 if (was != nullptr && is != nullptr && was->payload == is->payload) return;
                 if (was != nullptr) marks.remove(was->dot);
                 if (auto mark = is != nullptr ? Mark::from(*is) : std::nullopt)
                   marks.add(std::move(*mark), order);
               });
  }
}

std::vector<Id> ids_at(const ItemTree& tree, std::size_t first, std::size_t count) {
  std::vector<Id> ids(count);
  for (std::size_t place = 0; place < count;) {
    const ItemTree::Found start = tree.seek(first + place + 1);
    ids[place++] = start.id;
    std::size_t at = start.behind.offset;
    for (const Item& item : ItemTree::rest_of_node(start.behind)) {
      for (; at < item.characters && place < count; ++at) ids[place++] = item.id + at;
      at = 0;
    }
  }
  return ids;
}

// Calls visit(id, its place) for different ids. Those of one writer often lie so close that a table sorts
// them.
template <class Visit>
void for_each_ascending(const std::vector<Id>& ids, const Visit& visit) {
  if (ids.empty()) return;
  Id least = ids.front(), greatest = least;
  for (const Id id : ids) least = std::min(least, id), greatest = std::max(greatest, id);
  if ((greatest - least) / 4 < ids.size()) {
    std::vector<std::uint32_t> places(clamped_size(greatest - least + 1), UINT32_MAX);
    for (std::uint32_t place = 0; place < ids.size(); ++place)
      places[clamped_size(ids[place] - least)] = place;
    for (std::size_t at = 0; at < places.size(); ++at)
      if (places[at] != UINT32_MAX) visit(least + at, places[at]);
    return;
  }
  std::vector<KeyedPlace> sorted(ids.size());
  for (std::size_t place = 0; place < ids.size(); ++place) sorted[place] = {ids[place], place};
  radix_sort(sorted, &KeyedPlace::key);
  for (const auto& [id, place] : sorted) visit(id, place);
}

}  // namespace

std::string_view indexed_object_of(std::string_view leaf) {
  if (const std::string_view object = object_of_any_page(leaf); !object.empty()) return object;
  const auto element = element_of_register(leaf);
  return element ? element->first : std::string_view();
}

ElementDot resolve_tied(ElementDot position, std::string_view list, const PageScan& scan) {
  bool has_register = false;
  for (std::string own : {std::string(list), leaves_of(list, LeafKind::value)}) {
    append_escaped(own, element_name(position.id));
    scan(own, [&](std::string_view leaf, std::span<const DotRun> runs) {
      has_register = has_register || (leaf == own && !runs.empty());
    });
  }
  if (has_register) return position;
  const std::string type(1, static_cast<char>(Type::document));
  return {position.dot, ElementDot::Kind::object, position.id, 0, type, true};
}

bool Index::depends_on(std::string_view leaf) const {
  const auto element = tied.empty() ? std::nullopt : element_of_register(leaf);
  return element && element->first == object && tied.contains(element->second);
}

void Index::read_marks_from(const PageScan& scan) {
  marks.emplace();
  for (Mark& mark : read_marks(object, scan)) marks->add(std::move(mark), order);
}

Index Index::build(std::string_view object, const PageScan& scan) {
  Index index{std::string(object), {}, {}};
  const Type type = type_of(object);
  Order::Builder builder;
  const auto add_header = [&](const Header& header) { builder.add(header); };
  std::vector<ElementDot> tied;
  const auto add_element = [&](const DotRun& run) {
    if (auto dot = ElementDot::from(run))
      dot->is_tied ? tied.push_back(std::move(*dot)) : index.elements.add(std::move(*dot));
  };
  if (type == Type::text) {
    builder.add_text(object, scan, BaseCopies(object, scan));
  } else {
    for_each_run(scan, object, LeafKind::content,
                 [&](const DotRun& run) { for_each_part(type, run, add_header, add_element); });
  }
  for (ElementDot& position : tied) {
    index.tied.insert(position.id);
    index.elements.add(resolve_tied(std::move(position), object, scan));
  }
  for (const ElementDot* const shown : index.elements.all_shown()) builder.add(character_for(shown->dot));
  index.order = std::move(builder).finish();
  return index;
}

void Index::follow(std::span<const PageChange> pages, const PageScan& scan, Edits* edits) {
  PageDifference difference(type_of(object), pages);
  const bool keeps_base = !has_derived_id(object) || follow_copies(order.copies(), pages, difference);
  Edits unwanted;
  Edits& made = edits != nullptr ? *edits : unwanted;
  const bool has_followed = keeps_base && !order.is_outdated() && difference.removed_headers.empty() &&
                            (type_of(object) == Type::text || !changes_ties(*this, pages, difference)) &&
                            order.add(difference.added_headers) &&
                            (type_of(object) == Type::text ? follow_text(order, difference, edits)
                                                           : follow_list(*this, difference, made.list));
  if (has_followed) {
    if (marks && !marks->has_placed_all() && !difference.added_headers.empty()) marks.reset();
    if (marks) follow_marks(*marks, pages, order);
    return;
  }
  Index fresh = build(object, scan);
  if (edits != nullptr) add_edits_between(*this, fresh, *edits);
  *this = std::move(fresh);
}

// Looks the dots up in ascending order, because each is then usually the successor of the last one.
[[gnu::flatten]] std::vector<const ElementDot*> Index::elements_at(std::size_t first,
                                                                   std::size_t count) const {
  const std::vector<Id> ids =
      ids_at(order.tree(), first, first < size() ? std::min(count, size() - first) : 0);
  std::vector<const ElementDot*> found(ids.size());
  std::size_t next = 0;
  for_each_ascending(ids, [&](Id id, std::size_t place) {
    found[place] = elements.dots().find(order.dot_of(id), next);
    SYNCLINE_ASSERT(found[place] != nullptr);
  });
  return found;
}

[[gnu::flatten]] std::vector<Value> Index::carried_values() const {
  const std::vector<const ElementDot*> positions = elements_at(0, size());
  std::vector<Value> values;
  values.reserve(positions.size());
  const char text_tag = Value("").to_bytes().front();
  for (const ElementDot* const position : positions) {
    const std::string_view content = position->content;
    if (position->kind != ElementDot::Kind::value) {
      values.emplace_back();
    } else if (content.starts_with(text_tag)) {
      values.emplace_back(content.substr(1));  // Moving a text would cost as much as making it.
    } else {
      values.push_back(*Value::from_bytes(content));
    }
  }
  return values;
}

std::optional<std::size_t> Index::position_of(ElementId id) const {
  const ElementDot* const shown = elements.shown(id);
  return shown != nullptr ? order.find({.character = shown->dot, .side = Side::right}) : std::nullopt;
}

bool shows_content(std::string_view leaf, std::span<const LiveDotView> live) {
  std::vector<DotRun> kept;
  bool shows = false;
  for (auto each = live.begin(); each != live.end() && !shows; ++each) {
    const DotRun dot{each->dot, {each->stamp, each->bytes}};
    if (own_dots(leaf, LeafKind::content, {&dot, 1}, kept).empty()) continue;
    const Type type = type_of(object_of_page(leaf));
    const auto see = [&](const DotRun& content) {
      const auto element = ElementDot::from(content);
      shows = type == Type::text || (element && element->kind != ElementDot::Kind::object);
    };
    for_each_part(
        type, dot, [](const Header&) {}, see);
  }
  return shows;
}

}  // namespace syncline::sequence
