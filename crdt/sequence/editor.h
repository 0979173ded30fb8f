// Changes one text or list within a change: writes its pages, and keeps its index in step.
#pragma once

#include <string>
#include <string_view>

#include "../operation.h"
#include "index.h"
#include "spans.h"

namespace syncline::sequence {

// Valid until the access uses another index, or writes the object's leaves in another way. Callers check
// positions first, with has().
template <LeafAccess A>
class Editor {
 public:
  Editor(A& access, Place place, Type type) : access_(access), index_(open(access, place, type)) {}

  const Index& index() const { return index_; }
  Dot next() const { return {access_.self(), access_.next_counter()}; }

  // Returns whether `count` characters or elements from `at` on exist. If not, fails the change.
  bool has(std::size_t at, std::size_t count) {
    return (at <= index_.size() && count <= index_.size() - at) || refuse_position(at, count);
  }
  // Fails the change, and returns false.
  [[gnu::cold]] bool refuse(Errc code, std::string_view why) {
    const std::string_view object = index_.object;
    access_.fail(refused(code, "edit", type_of(object), place_of(object), why));
    return false;
  }

  // ---- text ----
  // Inserts `count` characters of valid UTF-8, at least one.
  void insert(std::size_t at, std::string_view text, std::size_t count) {
    if (index_.order.type_on(at, next(), text) || make_room(at, text, count))
      append(LeafKind::content, {0, text}, count);
  }
  // Like insert(), and keeps the formats of erased characters off the new ones. A key that continues the last
  // one has the formats of its neighbour, so it needs no look at the marks.
  void type(std::size_t at, std::string_view text, std::size_t count) {
    if (index_.order.type_on(at, next(), text)) return append(LeafKind::content, {0, text}, count);
    insert_and_mend_formats(at, text, count);
  }
  void erase(std::size_t at, std::size_t count) {
    while (count > 0) {
      const DotRun erased = index_.order.erase(at, count);
      remove(LeafKind::content, erased);
      if (!index_.order.copies().empty()) remove_twins(erased);
      count -= static_cast<std::size_t>(erased.count);
    }
  }
  // Writes a BaseCopy of valid UTF-8, which isn't empty. The characters at the positions `erased` are
  // removed.
  void add_base(std::string_view base, std::span<const std::uint64_t> erased = {}) {
    const Dot header = next();
    const std::size_t count = measure(base).characters + clamped_size(BaseCopy::extra_dots);
    if (!index_.order.has_room(header, count))
      return void(refuse(Errc::limit, "it has too many writers or writes"));
    append(LeafKind::content, {0, BaseCopy::payloads(header, base)}, count);
    for (const std::uint64_t at : erased)
      remove(LeafKind::content, {{header.actor, header.counter + 1 + at}, {}});
    index_ = Index::build(index_.object, scan_of(access_));
  }
  // Returns the marks. The first call for an index reads them all.
  const MarkIndex& marks() {
    if (!index_.marks) index_.read_marks_from(scan_of(access_));
    return *index_.marks;
  }
  // Adds the mark under a new dot.
  void add(Mark mark) {
    mark.dot = next();
    append(LeafKind::spans, {mark.stamp, mark.to_payload()}, 1);
    index_.order.stop_typing();
    if (index_.marks) index_.marks->add(std::move(mark), index_.order);
  }
  void remove(const Mark& mark) {
    remove(LeafKind::spans, {mark.dot, {}});
    if (index_.marks) index_.marks->remove(mark.dot);
  }
  void apply(MarkEdits edits) {
    for (const Mark& mark : edits.removed) remove(mark);
    for (Mark& mark : edits.added) add(std::move(mark));
  }

  // ---- list ----
  // Gives a position to an element that has none. An object needs its presence first.
  void place(std::size_t at, ElementDot position) {
    if (make_room(at, element_character, 1)) add(std::move(position));
  }
  void add_presence(ElementId id) { add(ElementDot{{}, ElementDot::Kind::presence, id, 0, {}}); }
  // Removes all positions of an element, and with `for_good` also its presence.
  void take_out(ElementId id, bool for_good) {
    if (const auto at = index_.position_of(id)) index_.order.erase(*at, 1);
    index_.tied.erase(id);
    for (const ElementDot* const each : index_.elements.dots_of(id)) {
      if (each->kind == ElementDot::Kind::presence && !for_good) continue;
      const Dot dot = each->dot;
      remove(LeafKind::content, {dot, {}});
      index_.elements.remove(dot);
    }
  }

 private:
  static Index& open(A& access, Place place, Type type) {
    ByteWriter object(access.key_buffer(), escaped_bytes_max(place.size()) + 1);
    place.write_to(object);
    object.byte(static_cast<char>(type));
    return access.index(object.view());
  }

  [[gnu::cold]] bool refuse_position(std::size_t at, std::size_t count) {
    return refuse(Errc::invalid_argument,
                  "position " + std::to_string(at) +
                      (count > 1 ? " with a length of " + std::to_string(count) : "") +
                      " is beyond its size, " + std::to_string(index_.size()));
  }

  // Puts the characters into the order, and writes a header if they need one.
  [[gnu::noinline]] bool make_room(std::size_t at, std::string_view text, std::size_t count) {
    const Dot first = next();
    if (!index_.order.has_room(first, count)) return refuse(Errc::limit, "it has too many writers or writes");
    if (const auto header = index_.order.insert(at, first, text))
      append(LeafKind::content, {0, to_payload(*header)}, 1);
    return true;
  }
  [[gnu::noinline]] void insert_and_mend_formats(std::size_t at, std::string_view text, std::size_t count) {
    if (!make_room(at, text, count)) return;
    append(LeafKind::content, {0, text}, count);
    if (!marks().empty()) apply(marks().after_insertion({at, at + count}, index_.order));
  }
  [[gnu::cold, gnu::noinline]] void remove_twins(const DotRun& erased) {
    for (const DotRun& twins : index_.order.copies().twins_of(erased)) remove(LeafKind::content, twins);
  }
  void add(ElementDot dot) {
    dot.dot = next();
    append(LeafKind::content, {dot.is_tied ? ElementDot::tied_stamp : 0, dot.to_payload()}, 1);
    if (dot.is_tied) index_.tied.insert(dot.id);
    index_.elements.add(std::move(dot));
  }
  void append(LeafKind kind, const PayloadView& payloads, std::uint64_t count) {
    const ActorId self = access_.self();
    if (count > room(kind, access_.next_counter())) return append_to_pages(kind, {next(), payloads, count});
    access_.append(page(kind, self, access_.next_counter()), payloads, count);
  }
  [[gnu::noinline]] void append_to_pages(LeafKind kind, DotRun run) {
    while (run.count > 0) {
      const DotRun piece = run.take(room(kind, run.dot.counter));
      access_.append(page(kind, piece.dot.actor, piece.dot.counter), piece.payload, piece.count);
    }
  }
  void remove(LeafKind kind, const DotRun& dots) {
    for (std::uint64_t counter = dots.dot.counter, count = 0; counter < dots.end(); counter += count) {
      count = std::min(dots.end() - counter, room(kind, counter));
      access_.remove(page(kind, dots.dot.actor, counter), {dots.dot.actor, counter}, count);
    }
  }
  // Returns for how many dots from this counter on its page has room.
  std::uint64_t room(LeafKind kind, std::uint64_t counter) const {
    const std::uint64_t dots = page_dots(type_of(index_.object), kind);  // A power of two.
    return dots - (counter & (dots - 1));
  }
  auto page(LeafKind kind, const ActorId& actor, std::uint64_t counter) {
    return access_.open(index_.last_page.key(index_.object, kind, actor, counter));
  }

  A& access_;
  Index& index_;
};

}  // namespace syncline::sequence
