// The index of one text or list, which turns positions into dots and back.
//
// It is a cache: it follows from the object's pages and the registers of tied positions (elements.h), and can
// be dropped at any time.
#pragma once

#include <set>
#include <span>
#include <string>
#include <vector>

#include "elements.h"
#include "mark_index.h"
#include "order.h"

namespace syncline::sequence {

// The character that stands for an element in the order of a list.
inline constexpr std::string_view element_character = ".";

// Two states of a page or of a register that an index depends on, each sorted by dot.
struct PageChange {
  std::string_view leaf;
  std::vector<DotRun> before;
  std::vector<DotRun> after;
};

// What readers saw change. An item has the value that its position carries.
struct Edits {
  std::vector<TextEdit> text;
  std::vector<ListEdit> list;
  std::vector<TextRange> text_utf16{};  // What each edit of `text` erases, in units of UTF-16.
};

struct SYNCLINE_EXPORT Index {
  // Reads all content pages of the object.
  static Index build(std::string_view object, const PageScan& scan);

  // Brings the index up to date after pages have changed. `pages` must be sorted, and `scan` must read the
  // new state. Usually takes O(changed dots · log items), but builds the index again if a header was removed.
  void follow(std::span<const PageChange> pages, const PageScan& scan, Edits* edits = nullptr);
  // Returns whether the leaf is the register of a tied position. follow() must get those, too.
  bool depends_on(std::string_view leaf) const;
  // Returns from how many changed pages on build() is faster than follow().
  std::size_t followed_pages_max() const {
    return 32 + size() / (type_of(object) == Type::text ? 2'048 : 128);
  }
  // Sets `marks`. From then on, follow() must also get the pages with formats that changed.
  void read_marks_from(const PageScan& scan);

  std::size_t size() const { return order.size(); }
  std::string text() const { return order.tree().text(0, size()); }
  const ElementDot& element_at(std::size_t position) const { return elements.at(order.dot_at(position)); }
  // Returns at most `count` elements from position `first` on. A long range is much faster than calls of
  // element_at().
  std::vector<const ElementDot*> elements_at(std::size_t first, std::size_t count) const;
  // Returns the values that the positions of all elements carry. An object has a null value.
  std::vector<Value> carried_values() const;
  // Returns where readers see the element, or nothing.
  std::optional<std::size_t> position_of(ElementId id) const;
  // Estimates the memory in use, without the formats. O(actors).
  std::size_t rough_bytes() const {
    return 2 * object.size() + order.rough_bytes() + elements.memory_bytes();
  }

  std::string object;  // Its leaf_prefix().
  Order order;
  Elements elements;  // Empty for a text.
  LastPage last_page{};
  std::optional<MarkIndex> marks{};  // Of a text, once a writer has needed them.
  std::set<ElementId> tied{};        // Has each element with a tied position.
};

// Returns the text or list whose index may depend on this leaf, or an empty view. O(1).
SYNCLINE_EXPORT std::string_view indexed_object_of(std::string_view leaf);

// Returns a tied position as readers take it. Without its register, that is like the position of an erased
// object, which never shows and is garbage.
ElementDot resolve_tied(ElementDot position, std::string_view list, const PageScan& scan);

// Returns whether this leaf shows that its text or list isn't empty. It trusts a tied position.
SYNCLINE_EXPORT bool shows_content(std::string_view leaf, std::span<const LiveDotView> live);

// Returns fn(const Index&). Builds an index if the reader doesn't keep them. `fn` must not use another index.
template <LeafReader R, class Fn>
auto with_index(R& reader, Place place, Type type, Fn&& fn) {
  const std::string object = leaf_prefix(place, type);
  if constexpr (requires { reader.index(object); }) {
    return fn(static_cast<const Index&>(reader.index(object)));
  } else {
    return fn(Index::build(object, scan_of(reader)));
  }
}

// Returns whether the text or list has any content. Needs an index only for tied positions.
template <LeafReader R>
bool has_content(R& reader, Place place, Type type) {
  const std::string object = leaf_prefix(place, type);
  // After many moves or erasures, the scan would pass many pages that have only headers.
  if constexpr (requires { reader.written_index(object); }) {
    if (const Index* const index = reader.written_index(object); index != nullptr && index->size() > 0)
      return true;
  }
  const std::string pages = leaves_of(object, LeafKind::content);
  bool found = false, is_unsure = false;
  reader.scan(std::string_view(pages), [&](std::string_view leaf, std::span<const LiveDotView> live) -> bool {
    found = shows_content(leaf, live);
    for (const LiveDotView& dot : live)
      if (found && dot.stamp == ElementDot::tied_stamp) found = false, is_unsure = true;
    return !found;
  });
  return found || (is_unsure && Index::build(object, scan_of(reader)).size() > 0);
}

}  // namespace syncline::sequence
