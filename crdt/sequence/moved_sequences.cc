#include "crdt/sequence/moved_sequences.h"

#include "crdt/sequence/editor.h"

namespace syncline::sequence {
namespace {

Editor<LeafEdit> editor_of(LeafEdit& edit, std::string_view object) {
  return {edit, place_of(object), type_of(object)};
}

// A copy of a base must stay one, or the base would count twice. Its erased characters are unknown.
void copy_again(Editor<LeafEdit>& editor, const BaseCopy& copy, const PageScan& scan) {
  std::string base;
  std::vector<std::uint64_t> erased;
  std::uint64_t next = 0;
  const auto fill_up_to = [&](std::uint64_t end) {
    for (; next < end; ++next) base.push_back(' '), erased.push_back(next);
  };
  for_each_run(scan, editor.index().object, LeafKind::content, [&](const DotRun& one) {
    if (!copy.touches(one.dot)) return;
    fill_up_to(one.dot.counter - copy.first.counter);
    base.append(one.payload.bytes), ++next;
  });
  fill_up_to(copy.count);
  editor.add_base(base, erased);
}

}  // namespace

void MovedSequences::see(std::string_view leaf, const LiveDotView& live, bool moves) {
  const Payload payload{live.stamp, std::string(live.bytes)};
  now_.apply(leaf, live.dot, {}, payload);
  if (moves) {
    objects_.emplace(object_of_any_page(leaf));
  } else {
    staying_.apply(leaf, live.dot, {}, payload);
  }
}

void MovedSequences::move_text(LeafEdit& edit, const Index& now) const {
  Editor editor = editor_of(edit, now.object);
  BaseCopy moved_base;
  for (const BaseCopy& copy : BaseCopy::all_of(now.object, scan_of(now_)))
    if (moves({copy.first.actor, copy.first.counter + copy.count}))
      copy_again(editor, moved_base = copy, scan_of(now_));
  const auto is_inserted = [&](const Dot& dot) { return moves(dot) && !moved_base.touches(dot); };
  for (std::size_t at = 0, end = 0; at < now.size(); at = ++end) {
    while (end < now.size() && is_inserted(now.order.dot_at(end))) ++end;
    if (at < end) editor.insert(at, now.order.tree().text(at, end), end - at);
  }
  for (Mark& mark : read_marks(now.object, scan_of(now_))) {
    const auto range = mark.range(now.order);
    if (!moves(mark.dot) || !range || range->begin == range->end) continue;
    mark.begin = editor.index().order.anchor(range->begin, mark.begin.side);
    mark.end = editor.index().order.anchor(range->end, mark.end.side);
    editor.add(mark);
  }
}

void MovedSequences::move_list(LeafEdit& edit, const Index& now) const {
  Editor editor = editor_of(edit, now.object);
  std::vector<std::size_t> moved;
  for (std::size_t at = 0; at < now.size(); ++at)
    if (moves(now.order.dot_at(at))) moved.push_back(at);
  // A position that lost against a moving one would count meanwhile. The new position will beat it again.
  for (const std::size_t at : moved) editor.take_out(now.element_at(at).id, false);
  for (const auto& [dot, element] : now.elements.all())
    if (element.kind == ElementDot::Kind::presence && moves(dot)) editor.add_presence(element.id);
  for (const std::size_t at : moved) editor.place(std::min(at, editor.index().size()), now.element_at(at));
}

std::vector<MovedSequences::Write> MovedSequences::writes(const ActorId& fresh) && {
  LeafEdit edit(staying_, fresh);
  for (const std::string& object : objects_)
    type_of(object) == Type::text ? move_text(edit, now_.index(object)) : move_list(edit, now_.index(object));
  const LeafMap delta = edit.take_delta();
  std::map<std::uint64_t, std::pair<std::string_view, const Payload*>> by_counter;
  for (const auto& [leaf, dots] : delta.leaves())
    for (const LiveDot& live : dots) by_counter.try_emplace(live.dot.counter, leaf, &live.payload);
  std::vector<Write> all;
  std::uint64_t next = 1;
  for (const auto& [counter, written] : by_counter) {
    const auto [leaf, payload] = written;
    while (next++ < counter) all.push_back({std::string(leaf), {}});
    const std::string_view object = object_of_page(leaf);
    const bool continues_text = !object.empty() && type_of(object) == Type::text && !all.empty() &&
                                all.back().leaf == leaf && !all.back().payload.bytes.empty();
    if (!continues_text) all.push_back({std::string(leaf), {payload->stamp, {}}, 0});
    all.back().payload.bytes += payload->bytes;
    ++all.back().count;
  }
  return all;
}

}  // namespace syncline::sequence
