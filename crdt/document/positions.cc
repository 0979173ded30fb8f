#include "crdt/document/positions.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "crdt/document/creating.h"
#include "crdt/document/fresh_list.h"
#include "crdt/document/rendering.h"
#include "crdt/sequence/editor.h"
#include "crdt/stamp_limit.h"

namespace syncline::document {
namespace {

using sequence::ElementDot;

// A position carries what the register holds, because a concurrent erasure removes the register. The rows of
// a seed never change, so there only a value does.
ElementDot position_to_carry(Source& source, const Spot& array, std::size_t position, bool is_seed = false) {
  ElementDot dot = array.elements(source).element_at(position);
  dot.is_tied = false;
  const Spot element = array.element(source, dot);
  const bool had_value = dot.kind == ElementDot::Kind::value, has_value = element.form() == Form::value;
  if (element.write().counter == 0 || (is_seed ? !had_value || !has_value : !had_value && !has_value))
    return dot;
  const std::string json = render(source, element).value_or("null");
  dot.kind = ElementDot::Kind::value;
  dot.content = position_for(dot.id, Form::value, json.size() <= piece_bytes_max ? json : "null").content;
  return dot;
}

bool follows_renewed(const sequence::Index& elements, std::size_t position) {
  return position > 0 && elements.element_at(position - 1).stamp == weakest_stamp;
}

}  // namespace

void erase_element(Sink& sink, const Spot& array, std::size_t position) {
  const std::string content = array.content();
  // After a failed read, the array may seem shorter than before.
  if (!sequence::Editor<Sink>(sink, Place::at(content), Type::list).has(position, 1)) return;
  const Spot element = array.element(sink, position);
  hide_element(sink, array, position);
  erase_spot(sink, element);
}

void hide_element(Sink& sink, const Spot& array, std::size_t position) {
  const std::string content = array.content();
  sequence::Editor<Sink> list(sink, Place::at(content), Type::list);
  if (list.has(position, 1)) list.take_out(list.index().element_at(position).id, true);
}

void move_element(Sink& sink, const Spot& array, std::size_t from, std::size_t to) {
  if (from == to) return;
  const std::string content = array.content();
  if (!sequence::Editor<Sink>(sink, Place::at(content), Type::list).has(std::max(from, to), 1)) return;
  ElementDot dot = position_to_carry(sink, array, from, sink.is_seed());
  dot.stamp = sequence::stamp_above(sink.hlc(), dot.stamp > stamp_limit(sink) ? 0 : dot.stamp);
  sequence::Editor<Sink> list(sink, Place::at(content), Type::list);
  list.take_out(dot.id, false);
  list.place(to, std::move(dot));
}

// All renewals of an element must stand between its first position and that of its predecessor. Only the last
// element may go behind itself.
bool can_renew(Sink& sink, const Spot& array, std::size_t position) {
  const sequence::Index& elements = array.elements(sink);
  return position < elements.size() &&
         (!follows_renewed(elements, position) || position + 1 == elements.size());
}

// This is a move to the same place, which an erasure hasn't seen. It keeps the stamp, so that real moves win.
// The presence stays, because a concurrent move of the former object needs it.
void renew_element(Sink& sink, const Spot& array, std::size_t position) {
  const std::string content = array.content();
  if (!sequence::Editor<Sink>(sink, Place::at(content), Type::list).has(position, 1)) return;
  renew_position(sink, Place::at(content), position, position_to_carry(sink, array, position));
}

void purge_element(Sink& sink, const Spot& array, std::size_t position) {
  ElementDot dot = position_to_carry(sink, array, position);
  dot.is_tied = dot.kind == ElementDot::Kind::value && array.element(sink, dot).write().counter != 0;
  const std::string content = array.content();
  renew_position(sink, Place::at(content), position, std::move(dot));
}

void renew_position(Sink& sink, Place place, std::size_t position, ElementDot dot) {
  dot.stamp = dot.stamp > stamp_limit(sink) ? weakest_stamp : std::max(dot.stamp, weakest_stamp);
  sequence::Editor<Sink> list(sink, place, Type::list);
  const bool goes_behind = follows_renewed(list.index(), position) && position + 1 == list.index().size();
  std::vector<Dot> old_dots;
  for (const ElementDot* const each : list.index().elements.dots_of(dot.id))
    if (each->kind != ElementDot::Kind::presence) old_dots.push_back(each->dot);
  // The old position goes last. Otherwise the new one could land behind it.
  list.place(goes_behind ? position + 1 : position, std::move(dot));
  if (sink.failed()) return;
  sequence::Index& index = sink.index(leaf_prefix(place, Type::list));
  index.order.erase(goes_behind ? position : position + 1, 1);
  for (const Dot& old : old_dots) {
    sink.remove(index.last_page.key(index.object, sequence::LeafKind::content, old.actor, old.counter), old,
                1);
    index.elements.remove(old);
  }
}

bool carries_old_value(Source& source, const Spot& array, std::size_t position) {
  const ElementDot present = position_to_carry(source, array, position);
  return carries_other_value(array.elements(source), present);
}

bool carries_other_value(const sequence::Index& elements, const ElementDot& present) {
  return std::ranges::any_of(elements.elements.dots_of(present.id), [&](const ElementDot* each) {
    return each->kind == ElementDot::Kind::value && each->content != present.content;
  });
}

}  // namespace syncline::document
