#include "crdt/sequence/moved_sequences.h"

#include "crdt/sequence/editor.h"

namespace syncline::sequence {
namespace {

Editor<LeafEdit> editor_of(LeafEdit& edit, std::string_view object) {
  return {edit, place_of(object), type_of(object)};
}

// A copy of a base must stay one, or the base would count twice. Its erased characters are unknown.
void copy_again(Editor<LeafEdit>& editor, const BaseCopy& copy, const PageScan& scan, std::string_view object,
                std::vector<MovedSequences::Link>& links) {
  const Dot header = editor.next();
  std::string base;
  std::vector<std::uint64_t> erased;
  std::uint64_t next = 0;
  const auto fill_up_to = [&](std::uint64_t end) {
    for (; next < end; ++next) base.push_back(' '), erased.push_back(next);
  };
  for_each_run(scan, object, LeafKind::content, [&](const DotRun& one) {
    if (!copy.touches(one.dot)) return;
    fill_up_to(one.dot.counter - copy.first.counter);
    base.append(one.payload.bytes), ++next;
    links.push_back({object, one.dot, {header.actor, header.counter + next}});
  });
  fill_up_to(copy.count);
  editor.add_base(base, erased);
}

}  // namespace

void MovedSequences::see(std::string_view leaf, const LiveDotView& live, bool moves) {
  // No registers are here, so a tied position is an ordinary one until it is written.
  const bool is_tied = live.stamp == ElementDot::tied_stamp && !object_of_page(leaf).empty();
  if (is_tied) tied_.emplace(live.bytes);
  const Payload payload{is_tied ? 0 : live.stamp, std::string(live.bytes)};
  const std::string_view object = object_of_any_page(leaf);
  if (moves) {
    objects_.emplace(object);
  } else {
    staying_.apply(leaf, live.dot, {}, payload);
  }
  const auto placed = placed_.find(live.dot);
  if (!moves || placed == placed_.end()) return now_.apply(leaf, live.dot, {}, payload);
  // The dot gets a bunch of its own. That has the least actor, so it stands before all its siblings.
  const Header header{{ActorId(), 2 * placed->second.first + 1}, placed->second.second};
  const Dot dot{ActorId(), header.dot.counter + 1};
  std::string page;
  now_.apply(page_key(page, object, LeafKind::content, header.dot), header.dot, {},
             Payload{0, to_payload(header)});
  now_.apply(page_key(page, object, LeafKind::content, dot), dot, {}, payload);
}

void MovedSequences::leave_out(std::string_view leaf, const LiveDotView& live) {
  if (header_from({live.dot, {live.stamp, live.bytes}})) return see(leaf, live, true);
  left_out_[object_of_any_page(leaf)].insert(live.dot);
}

void MovedSequences::move_text(LeafEdit& edit, const Index& now) {
  Editor editor = editor_of(edit, now.object);
  BaseCopy moved_base;
  for (const BaseCopy& copy : BaseCopy::all_of(now.object, scan_of(now_)))
    if (moves({copy.first.actor, copy.first.counter + copy.count}))
      copy_again(editor, moved_base = copy, scan_of(now_), now.object, links_);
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

void MovedSequences::move_list(LeafEdit& edit, const Index& now) {
  Editor editor = editor_of(edit, now.object);
  std::vector<std::size_t> moved;
  for (std::size_t at = 0; at < now.size(); ++at)
    if (moves(now.order.dot_at(at))) moved.push_back(at);
  // A position that lost against a moving one would count meanwhile. The new position will beat it again.
  for (const std::size_t at : moved) editor.take_out(now.element_at(at).id, false);
  for (const ElementDot* const element : now.elements.dots().sorted()) {
    if (element->kind != ElementDot::Kind::presence || !moves(element->dot)) continue;
    links_.push_back({now.object, element->dot, editor.next()});
    editor.add_presence(element->id);
  }
  for (const std::size_t at : moved) editor.place(std::min(at, editor.index().size()), now.element_at(at));
}

std::vector<MovedSequences::Write> MovedSequences::writes(const ActorId& fresh, std::uint64_t first) {
  if (first > 1) staying_.apply({}, {fresh, first - 1}, {}, std::nullopt);
  LeafEdit edit(staying_, fresh);
  for (const std::string& object : objects_)
    type_of(object) == Type::text ? move_text(edit, now_.index(object)) : move_list(edit, now_.index(object));
  const LeafMap delta = edit.take_delta();
  std::map<std::uint64_t, std::pair<std::string_view, const Payload*>> by_counter;
  for (const auto* leaf = delta.first_leaf(); leaf != nullptr; leaf = leaf->next())
    for (const LiveDot& live : leaf->dots())
      by_counter.try_emplace(live.dot.counter, leaf->key(), &live.payload);
  std::vector<Write> all;
  std::uint64_t next = first;
  for (const auto& [counter, written] : by_counter) {
    const auto [leaf, payload] = written;
    while (next++ < counter) all.push_back({std::string(leaf), {}});
    const std::string_view object = object_of_page(leaf);
    const bool continues_text = !object.empty() && type_of(object) == Type::text && !all.empty() &&
                                all.back().leaf == leaf && !all.back().payload.bytes.empty();
    const std::uint64_t stamp = tied_.contains(payload->bytes) ? ElementDot::tied_stamp : payload->stamp;
    if (!continues_text) all.push_back({std::string(leaf), {stamp, {}}, 0});
    all.back().payload.bytes += payload->bytes;
    ++all.back().count;
  }
  return all;
}

// The old and the new order have the same content, so equal positions pair their dots.
std::vector<MovedSequences::Link> MovedSequences::links() {
  for (const std::string& object : objects_) {
    const std::set<Dot>& left_out = left_out_[object];
    const Order& is = staying_.index(object).order;
    Order was = Index::build(object, scan_of(now_)).order;
    for (const Dot& dot : left_out) static_cast<void>(was.add({dot, {0, element_character}}, {}));
    Dot last;
    for (std::size_t at = 0, paired = 0; at < was.size(); ++at) {
      const Dot dot = was.dot_at(at);
      const bool is_left_out = left_out.contains(dot);
      if (!is_left_out && paired < is.size()) last = is.dot_at(paired++);
      if (moves(dot)) links_.push_back({object, dot, last, is_left_out});
    }
  }
  return std::move(links_);
}

}  // namespace syncline::sequence
