#include "crdt/sequence/order.h"

#include <algorithm>

#include "crdt/bytes.h"

namespace syncline::sequence {

// ---- finding ----

const std::set<Order::Child>& Order::children() const {
  if (!children_) {
    children_.emplace();
    Cursor cursor = tree_.seek(0).behind;
    while (const auto item = ItemTree::next(cursor))
      if (item->is_header()) children_->insert(child_of(bunches_.of(item->id)));
  }
  return *children_;
}

// Returns where this child belongs, or the character with this slot. That is behind the character or child
// before it in its bunch. A child ends where its own last character or child ends.
Order::Cursor Order::locate(Child child) const {
  const std::set<Child>& all = children();
  for (Bunch bunch = bunches_.of(id_at(child.slot));;) {
    const ItemTree::Found before = tree_.floor(std::max(id_behind(child.slot) - 1, bunch.header));
    const Slot from = slot_beside(before.id, before.id == bunch.header ? Side::left : Side::right);
    const auto next = all.lower_bound(child);
    if (next == all.begin() || std::prev(next)->slot < from) return before.behind;
    bunch = bunches_.of(std::prev(next)->header);
    child = {slot_beside(bunch.end, Side::left) - 1};
  }
}

Anchor Order::anchor(std::size_t position, Side side) const {
  const std::size_t behind = side == Side::left ? position : position + 1;
  const Id id = behind <= size() ? tree_.seek(behind).id : 0;
  return {bunches_.dot_of(id), bunches_.of(id).header % counter_end, side, position};
}

std::optional<std::size_t> Order::find(const Anchor& anchor) const {
  if (anchor.character.counter == 0) return anchor.side == Side::left ? 0 : size();
  if (copies_.is_twin(anchor.character)) return find(copies_.original(anchor));
  if (const auto id = bunches_.find(anchor.character)) {
    const Bunch bunch = bunches_.of(*id);
    const ItemTree::Found found = tree_.floor(*id);
    if (found.id == *id && *id != bunch.header)
      return tree_.position_of(found.behind) - (anchor.side == Side::left ? 0 : 1);
    if (bunch.header % counter_end != anchor.header) return std::nullopt;
    if (bunch.has(found.id)) return tree_.position_of(locate({slot_of(*id)}));
  }
  // The anchor of a plain string has no writer, and counts from its header. That string is now the base.
  if (const BaseCopy& base = copies_.first();
      anchor.character.actor == ActorId() && base.first.actor != ActorId()) {
    const std::uint64_t offset = anchor.character.counter - anchor.header - 1;
    if (offset < base.count)
      return find({{base.first.actor, base.first.counter + offset}, base.first.counter - 1, anchor.side});
  }
  // A bunch that isn't stored is in the tree only if something is or was in it.
  if (anchor.header != 0) return std::nullopt;
  return tree_.position_of(locate({start_slot, anchor.character.actor}));
}

// The start and the end count as live.
bool Order::is_live(const Anchor& anchor) const {
  if (anchor.character.counter == 0) return true;
  const auto id = bunches_.find(anchor.character);
  return id && has(*id) && bunches_.of(*id).header != *id;
}

// Compares two deleted characters. If no item is between them, one's bunch hangs below the other's, and ends
// before it.
bool Order::deleted_precedes(Id a, Id b) const {
  const Bunch of_a = bunches_.of(a);
  const Bunch of_b = bunches_.of(b);
  if (of_a.has(b) || !has(of_a.header) || !has(of_b.header)) return a < b;
  const Cursor at_a = locate({slot_of(a)});
  const Cursor at_b = locate({slot_of(b)});
  if (ItemTree::is_before(at_a, at_b)) return true;
  if (ItemTree::is_before(at_b, at_a)) return false;
  for (Id above_a = a, above_b = b; above_a != 0 || above_b != 0;) {
    above_a = id_at(bunches_.of(above_a).parent);
    above_b = id_at(bunches_.of(above_b).parent);
    if (of_b.has(above_a) || of_a.has(above_b)) return of_b.has(above_a);
  }
  return a < b;
}

// At one position, the anchor behind the live character comes first. Those at deleted characters follow, and
// then the anchor before the next live character.
bool Order::precedes(const Anchor& a, const Anchor& b) const {
  if (copies_.is_twin(a.character) || copies_.is_twin(b.character))
    return precedes(copies_.original(a), copies_.original(b));
  if (a.character == b.character && a.character.counter != 0)
    return a.side == Side::right && b.side == Side::left;
  if (const auto at_a = find(a), at_b = find(b); at_a != at_b) return at_a < at_b;
  const auto rank = [this](const Anchor& anchor) {
    return !is_live(anchor) ? 0 : anchor.side == Side::left ? -1 : 1;
  };
  if (const int of_a = rank(a), of_b = rank(b); of_a != 0 || of_b != 0) return of_a < of_b;
  const auto id_a = bunches_.find(a.character);
  const auto id_b = bunches_.find(b.character);
  return id_a && id_b ? deleted_precedes(*id_a, *id_b) : a.character < b.character;
}

std::optional<std::size_t> Order::place_of(const Dot& character) const {
  const auto id = bunches_.find(character);
  if (!id) return std::nullopt;
  return find({.character = character, .header = bunches_.of(*id).header % counter_end, .side = Side::right});
}

std::size_t Order::memory_bytes() const {
  constexpr std::size_t child_bytes = sizeof(Child) + 48;
  return tree_.memory_bytes() + bunches_.memory_bytes() + (children_ ? children_->size() * child_bytes : 0);
}

// A bunch has about three items. Following a peer also builds the tables that find them.
std::size_t Order::rough_bytes() const {
  return 256 + tree_.length().utf8 * 3 / 2 + bunches_.size() * (children_ ? 320 : 64);
}

// ---- what this replica writes ----

// Returns whether the item is a character of the bunch, or a child of it from this slot on.
bool Order::continues(std::optional<Item> item, const Bunch& bunch, Slot from) const {
  if (!item) return false;
  if (!item->is_header()) return bunch.has(item->id);
  const Slot parent = bunches_.of(item->id).parent;
  return parent >= from && bunch.has(id_at(parent));
}

namespace {

// Beyond this many headers between two characters, searching is faster than stepping over them.
constexpr std::size_t passed_headers_max = 64;

// Returns whether the header stands between the cursor and the next character.
bool has_header(ItemTree::Cursor cursor, Id header) {
  for (auto item = ItemTree::next(cursor); item && item->is_header(); item = ItemTree::next(cursor))
    if (item->id == header) return true;
  return false;
}

}  // namespace

// The letters are the cases in crdt/sequence/README.md. Nothing is ever hung on an empty bunch, so that
// such a bunch can be garbage-collected.
Order::Plan Order::plan(std::size_t position, Id next) const {
  auto [before, cursor] = tree_.seek(position);
  const Bunch newest = bunches_.newest(next);
  const Bunch of_before = bunches_.of(before);
  const Slot right = slot_beside(before, Side::right);
  Cursor behind = cursor;
  std::optional<Item> item = ItemTree::next(behind);
  const bool is_continued = continues(item, of_before, right);
  if (!is_continued && newest.has(before)) return {{}, cursor};  // a
  if (item && item->id == newest.header && !continues(ItemTree::peek(behind), newest, 0))
    return {{}, behind};                                                       // b
  if (!is_continued) return {right, cursor};                                   // c
  if (!item->is_header()) return {slot_beside(item->id, Side::left), cursor};  // e

  const Cursor gap = cursor;
  Id last = 0;  // The last header before the next character.
  for (std::size_t passed = 0; item && item->is_header(); item = ItemTree::next(behind), ++headers_passed_) {
    if (++passed > passed_headers_max) return plan_by_search(position, next);
    last = item->id, cursor = behind;
  }
  if (!item) return {right, behind_right_siblings(gap, new_child(right, next))};  // c
  if (last == newest.header && !newest.has(item->id)) return {{}, cursor};        // d
  const Bunch of_next = bunches_.of(item->id);
  if (!of_next.has(before) && !has_header(gap, of_next.header))
    return {right, behind_right_siblings(gap, new_child(right, next))};  // f
  const Slot left = slot_beside(item->id, Side::left);
  return {left, behind_left_siblings(gap, new_child(left, next))};  // e
}

// Decides the cases c to f like plan(), without a look at each header between the two characters.
Order::Plan Order::plan_by_search(std::size_t position, Id next) const {
  const auto hang_at = [&](Slot slot) { return Plan{slot, locate(new_child(slot, next))}; };
  const Id before = tree_.seek(position).id;
  if (position == size()) return hang_at(slot_beside(before, Side::right));
  const Id following = tree_.seek(position + 1).id;
  const Bunch newest = bunches_.newest(next);
  if (const ItemTree::Found own = tree_.floor(newest.header);
      own.id == newest.header && !newest.has(following)) {
    const std::optional<Item> item = ItemTree::peek(own.behind);
    if (item && item->id == following) return {{}, own.behind};
  }
  const Bunch its = bunches_.of(following);
  const bool hangs_left = its.has(before) || tree_.position_of(tree_.floor(its.header).behind) == position;
  return hang_at(hangs_left ? slot_beside(following, Side::left) : slot_beside(before, Side::right));
}

// Returns where a right child of the character before `gap` belongs: behind its lesser siblings, and all that
// hangs on them.
Order::Cursor Order::behind_right_siblings(Cursor gap, const Child& child) const {
  std::vector<Bunch> above;  // A lesser sibling, and the bunches below it down to the last header.
  for (Cursor behind = gap;; gap = behind) {
    const std::optional<Item> item = ItemTree::next(behind);
    if (!item || !item->is_header()) return gap;
    const Bunch bunch = bunches_.of(item->id);
    while (!above.empty() && !above.back().has(id_at(bunch.parent))) above.pop_back();
    if (above.empty() && (bunch.parent != child.slot || child < child_of(bunch))) return gap;
    above.push_back(bunch);
  }
}

// Returns where a left child of the next character belongs: before its first greater sibling, or else before
// the character.
Order::Cursor Order::behind_left_siblings(Cursor gap, const Child& child) const {
  for (Cursor behind = gap;; gap = behind) {
    const std::optional<Item> item = ItemTree::next(behind);
    if (!item->is_header()) return gap;
    const Bunch bunch = bunches_.of(item->id);
    if (bunch.parent == child.slot && child < child_of(bunch)) return gap;
  }
}

Order::Cursor Order::insert_header(const Bunch& bunch, const Cursor& cursor) {
  const Cursor behind = tree_.insert(cursor, bunch.header, {});
  if (children_) children_->insert(child_of(bunch));
  bunches_.note_used(id_at(bunch.parent));
  return behind;
}

// Moves `typing_` to this position. Returns the header if the text needs one there.
std::optional<Header> Order::begin_typing(std::size_t position, const Dot& next) {
  const Id id = *bunches_.intern(next);
  is_outdated_ = is_outdated_ || !bunches_.is_unused(id);
  const auto [parent, cursor] = plan(position, id);
  if (!parent) {
    typing_ = {id, position, cursor};
    return std::nullopt;
  }
  typing_ = {id + 1, position, insert_header({id, id + 1, *parent}, cursor)};
  bunches_.add(id, *parent);
  const Id beside = id_at(*parent);
  return Header{next, bunches_.dot_of(beside), *parent < slot_of(beside) ? Side::left : Side::right};
}

std::optional<Header> Order::insert(std::size_t position, const Dot& next, std::string_view text) {
  const bool goes_on = position == typing_.position && bunches_.intern(next) == typing_.next && !is_outdated_;
  std::optional<Header> header = goes_on ? std::nullopt : begin_typing(position, next);
  while (!text.empty()) {
    const Length piece = measure(text.substr(0, ItemTree::item_bytes_max));
    typing_.cursor = tree_.insert(typing_.cursor, typing_.next, text.substr(0, piece.utf8));
    typing_.next += piece.characters;
    typing_.position += piece.characters;
    text.remove_prefix(piece.utf8);
  }
  bunches_.note_used(typing_.next - 1);
  return header;
}

DotRun Order::erase(std::size_t position, std::size_t count) {
  typing_.next = 0;
  const Item erased = tree_.erase(position, count);
  return {bunches_.dot_of(erased.id), {}, erased.characters};
}

// ---- what others wrote ----

// Makes sure that the tree has the bunch's header. If too many above it are missing, they hang in a circle.
bool Order::insert_with_parents(Bunch bunch, std::size_t missing_max) {
  std::vector<Bunch> missing;
  for (; !has(bunch.header); bunch = bunches_.of(id_at(bunch.parent))) {
    if (missing.size() == missing_max) return false;
    missing.push_back(bunch);
  }
  std::for_each(missing.rbegin(), missing.rend(),
                [this](const Bunch& each) { insert_header(each, locate(child_of(each))); });
  return true;
}

bool Order::add(std::span<const Header> headers) {
  typing_.next = 0;
  for (const Header& header : headers) {
    const auto id = bunches_.intern(header.dot);
    const auto parent = intern_parent(bunches_, header);
    if (!id || !parent || !bunches_.is_unused(*id)) return false;
    bunches_.add(*id, *parent);
    bunches_.note_used(*id);
  }
  return std::all_of(headers.begin(), headers.end(), [&](const Header& header) {
    return insert_with_parents(bunches_.of(*bunches_.find(header.dot)), headers.size() + 1);
  });
}

bool Order::add(DotRun characters, const Report& report) {
  typing_.next = 0;
  const auto first = bunches_.intern(characters.dot);
  if (!first || !insert_with_parents(bunches_.of(*first), 1)) return false;
  const Id last = *first + characters.count - 1;
  if (tree_.floor(last).id >= *first) return false;
  bunches_.note_used(last);
  for (Id id = *first; id <= last;) {
    const auto child = children().lower_bound({slot_of(id)});  // It may stand between the characters.
    const DotRun piece =
        characters.take(child == children().end() ? characters.count : id_behind(child->slot) - id);
    const Cursor behind = tree_.insert(locate({slot_of(id)}), id, piece.payload.bytes);
    if (report) report(tree_.position_of(behind) - clamped_size(piece.count), piece);
    id += piece.count;
  }
  return true;
}

bool Order::remove(const DotRun& characters, const Report& report) {
  const auto first = bunches_.find(characters.dot);
  if (!first) return false;
  for (Id id = *first, end = id + characters.count; id < end;) {
    const ItemTree::Found found = tree_.floor(id);
    if (found.id != id || bunches_.of(id).header == id) return false;
    const std::size_t position = tree_.position_of(found.behind) - 1;
    const DotRun piece = erase(position, clamped_size(end - id));
    if (report) report(position, piece);
    id += piece.count;
  }
  return true;
}

}  // namespace syncline::sequence
