#include "crdt/leaf_map.h"

#include <algorithm>
#include <atomic>
#include <iterator>

#include "crdt/alone_format.h"
#include "crdt/bytes.h"
#include "crdt/dot_places.h"
#include "crdt/lone_row.h"
#include "crdt/sequence/index.h"
#include "crdt/shared_base.h"

namespace syncline {
namespace {

using detail::ChainedLeaf;

LiveDots copy_of(std::span<const LiveDot> dots) { return {dots.begin(), dots.end()}; }

void copy_leaf_to(LeafMap::Leaves& copies, const ChainedLeaf& leaf) {
  const auto copy = copies.try_emplace(std::string(leaf.key())).first;
  copy->second.assign(leaf.dots().begin(), leaf.dots().end());
  if (copy->second.empty()) copies.erase(copy);
}

tl::unexpected<Error> malformed(const char* what) {
  return failure(Errc::malformed, std::string("state: ") + what);
}

using ContextActors = std::vector<const std::pair<const ActorId, IntervalSet>*>;

// Reads the live dots of one leaf. An actor is stored as its position in the context.
[[gnu::flatten]] Result<void> take_leaf(detail::StateReader& in, const ContextActors& actors,
                                        LiveDots& dots) {
  constexpr std::size_t dot_bytes_min = 4;
  const std::uint64_t count = in.number();
  if (count == 0) return malformed("an empty leaf");
  if (count > in.left() / dot_bytes_min) return malformed("cut short");
  dots.clear();
  dots.reserve(static_cast<std::size_t>(count));
  for (std::uint64_t i = 0; i < count; ++i) {
    const auto [place, counter, payload] = in.dot();
    if (in.has_failed()) return malformed("cut short");
    if (place >= actors.size()) return malformed("a dot of no actor");
    const auto& [actor, seen] = *actors[static_cast<std::size_t>(place)];
    const Dot dot{actor, counter};
    if (!dots.empty() && !(dots.back().dot < dot)) return malformed("dots out of order");
    if (!seen.contains(counter)) return malformed("a live dot outside the context");
    dots.push_back(LiveDot{dot, Payload{payload.stamp, std::string(payload.bytes)}});
  }
  return {};
}

}  // namespace

LeafMap::LeafMap(const LeafMap& other) : context_(other.context_) {
  Chained* last = nullptr;
  for (const Chained* leaf = other.first_leaf(); leaf != nullptr; leaf = leaf->next()) {
    last = &leaves_.append(last, leaf->key());
    last->assign(copy_of(leaf->dots()));
  }
  leaves_.finish_appending();
  index_places();
}

LeafMap& LeafMap::operator=(const LeafMap& other) {
  if (this != &other) *this = LeafMap(other);
  return *this;
}

LeafMap& LeafMap::operator=(LeafMap&& other) noexcept {
  if (this == &other) return *this;
  leaves_ = std::move(other.leaves_);
  context_ = std::move(other.context_);
  places_ = std::move(other.places_);
  indexes_ = std::move(other.indexes_);
  if (other.copies_) {
    take_copies(other);
  } else if (copies_) {
    copies_->leaves.clear();
    for (const Chained* leaf = first_leaf(); leaf != nullptr; leaf = leaf->next())
      copies_->update(copies_->leaves, *leaf);
  }
  return *this;
}

// Moves only the content, so that what leaves() has returned still shows its own map.
void LeafMap::take_copies(LeafMap& other) {
  if (!copies_) copies_ = std::make_unique<Copies>(Copies{{}, other.copies_->update});
  copies_->leaves = std::move(other.copies_->leaves);
}

// Several threads may read a map that none of them changes. The first copy that is complete then stays.
const LeafMap::Leaves& LeafMap::leaves() const& {
  const auto keep = [this](std::unique_ptr<Copies>& made) {
    static std::atomic_flag is_taken;
    while (is_taken.test_and_set(std::memory_order_acquire)) continue;
    if (!copies_) copies_.swap(made);
    const Copies* const kept = copies_.get();
    is_taken.clear(std::memory_order_release);
    return kept;
  };
  std::unique_ptr<Copies> made;
  if (const Copies* const kept = keep(made)) return kept->leaves;
  made = std::make_unique<Copies>(Copies{{}, copy_leaf_to});
  for (const Chained* leaf = first_leaf(); leaf != nullptr; leaf = leaf->next())
    copy_leaf_to(made->leaves, *leaf);
  return keep(made)->leaves;
}

LeafMap::Leaves LeafMap::leaves() && {
  static_cast<void>(leaves());
  leaves_.clear();
  places_.reset();
  return std::move(copies_->leaves);
}

bool LeafMap::has_leaves_of(const LeafMap& other) const {
  if (leaf_count() != other.leaf_count()) return false;
  for (const Chained *a = first_leaf(), *b = other.first_leaf(); a != nullptr; a = a->next(), b = b->next())
    if (a->key() != b->key() || !std::ranges::equal(a->dots(), b->dots())) return false;
  return true;
}

ChainedLeaf& LeafMap::open(std::string_view key) {
  Chained& opened = leaves_.open(key);
  if (!places_) index_places();
  return opened;
}

void LeafMap::index_places() {
  if (leaves_.size() <= detail::LeafChain::few) return;
  places_ = std::make_shared<detail::DotPlaces>();
  for (Chained* leaf = leaves_.first(); leaf != nullptr; leaf = leaf->next())
    for (const LiveDot& live : leaf->dots()) places_->add(live.dot, *leaf);
}

void LeafMap::close(Chained& leaf) {
  if (copies_) copies_->update(copies_->leaves, leaf);
  if (leaf.dots().empty()) leaves_.erase(leaf);
}

template <class Visit>
void LeafMap::for_each_place(const Dot& first, std::uint64_t last, const Visit& visit) const {
  if (places_) return places_->for_each(first, last, visit);
  for (const Chained* leaf = first_leaf(); leaf != nullptr; leaf = leaf->next()) {
    for (const LiveDot& live : leaf->dots_from(first)) {
      if (live.dot.actor != first.actor || live.dot.counter > last) break;
      visit(live.dot, *leaf);
    }
  }
}

bool LeafMap::covers(const Dot& dot) const {
  if (!context_.contains(dot)) return false;
  bool is_live = false;
  for_each_place(dot, dot.counter, [&is_live](const Dot&, const Chained&) { is_live = true; });
  return !is_live;
}

// Returns the keys of the leaves that `other` lacks, although it has seen one of their live dots.
std::set<std::string_view> LeafMap::removed_in(const LeafMap& other) const {
  std::set<std::string_view> keys;
  const auto note_if_absent = [&](const Dot&, const Chained& leaf) {
    if (other.leaves_.find(leaf.key()) == nullptr) keys.insert(leaf.key());
  };
  for (const auto& each : other.context_.actors()) {
    each.second.for_each([&](const IntervalSet::Interval& seen) {
      for_each_place({each.first, seen.first}, seen.last, note_if_absent);
    });
  }
  return keys;
}

// A page has hundreds of dots, and a keystroke changes one or two. If all live dots of `other` are new here,
// the merge only adds them, and removes the live dots that `other` has seen.
bool LeafMap::merge_typing(const LeafMap& other) {
  if (!indexes_ || other.leaf_count() > detail::LeafChain::few) return false;
  const auto is_of_text = [](std::string_view key) {
    const std::string_view object = sequence::object_of_page(key);
    return !object.empty() && sequence::type_of(object) == Type::text && !has_derived_id(object);
  };
  Leaves removed;
  bool fits = true;
  for (const Chained* leaf = other.first_leaf(); leaf != nullptr; leaf = leaf->next()) {
    const auto is_seen = [this](const LiveDot& live) { return context_.contains(live.dot); };
    if (!is_of_text(leaf->key()) || std::ranges::any_of(leaf->dots(), is_seen)) return false;
    removed.try_emplace(std::string(leaf->key()));
  }
  const auto note_removed = [&](const Dot& dot, const Chained& leaf) {
    fits = fits && is_of_text(leaf.key());
    if (fits) removed[std::string(leaf.key())].push_back(leaf.dots_from(dot).front());
  };
  for (const auto& each : other.context_.actors()) {
    const std::uint64_t last = context_.next_counter(each.first) - 1;
    each.second.for_each([&](const IntervalSet::Interval& seen) {
      if (seen.first <= last) for_each_place({each.first, seen.first}, seen.last, note_removed);
    });
  }
  if (!fits) return false;
  for (auto& [key, dots] : removed) {
    std::ranges::sort(dots, {}, &LiveDot::dot);
    for (auto gone = dots.rbegin(); gone != dots.rend(); ++gone) drop(gone->dot);
  }
  for (const Chained* leaf = other.first_leaf(); leaf != nullptr; leaf = leaf->next())
    for (const LiveDot& live : leaf->dots()) add(open(leaf->key()), live.dot, Payload(live.payload));
  context_.merge(other.context_);
  follow(removed, other);
  return true;
}

void LeafMap::merge(const LeafMap& other) {
  if (this == &other || merge_typing(other)) return;
  Leaves indexed;
  const auto merge_leaf = [&](std::string_view key, std::span<const LiveDot> theirs) {
    const std::span<const LiveDot> mine = dots_at(key);
    if (std::ranges::equal(mine, theirs)) return;
    if (indexes_ && indexes_->contains(sequence::indexed_object_of(key))) indexed.emplace(key, copy_of(mine));
    if (mine.empty() && theirs.size() == 1 && !context_.contains(theirs.front().dot))  // Most new leaves.
      return add(open(key), theirs.front().dot, Payload(theirs.front().payload));
    LiveDots merged;
    merged.reserve(std::max(mine.size(), theirs.size()));
    merge_into(
        merged, mine, [this](const Dot& dot) { return covers(dot); }, theirs,
        [&other](const Dot& dot) { return other.covers(dot); });
    if (!std::ranges::equal(merged, mine)) replace(key, std::move(merged));
  };
  // No other leaves can change. A key dangles after its leaf was erased, but each is visited only once.
  const std::set<std::string_view> removed = removed_in(other);
  for (const std::string_view key : removed) merge_leaf(key, {});
  for (const Chained* leaf = other.first_leaf(); leaf != nullptr; leaf = leaf->next())
    merge_leaf(leaf->key(), leaf->dots());
  context_.merge(other.context_);  // Comes last, because the leaves had to be merged by the old contexts.
  follow(indexed, *this);
}

sequence::Index& LeafMap::open_index(std::string_view object) const {
  if (!indexes_) indexes_ = std::make_unique<Indexes>();
  auto& kept = (*indexes_)[std::string(object)];
  if (kept == nullptr || kept->order.is_outdated())
    kept = std::make_shared<sequence::Index>(sequence::Index::build(object, sequence::scan_of(*this)));
  return *kept;
}

void LeafMap::forget_index(std::string_view leaf) {
  if (!indexes_) return;
  const auto kept = indexes_->find(sequence::indexed_object_of(leaf));
  if (kept != indexes_->end() &&
      (!sequence::object_of_any_page(leaf).empty() || kept->second->depends_on(leaf)))
    indexes_->erase(kept);
}

void LeafMap::follow(const Leaves& before, const LeafMap& after) {
  std::map<std::string_view, std::vector<sequence::PageChange>> objects;
  for (const auto& [leaf, dots] : before) {
    sequence::PageChange& page = objects[sequence::indexed_object_of(leaf)].emplace_back();
    page.leaf = leaf;
    for (const LiveDot& live : dots)
      page.before.push_back({live.dot, {live.payload.stamp, live.payload.bytes}});
    after.for_each_live(leaf, [&](const LiveDotView& live) {
      page.after.push_back({live.dot, {live.stamp, live.bytes}});
    });
  }
  for (const auto& [object, pages] : objects)
    if (const auto kept = indexes_->find(object); kept != indexes_->end())
      kept->second->follow(pages, sequence::scan_of(*this));
}

void LeafMap::replace(std::string_view key, LiveDots dots) {
  Chained& leaf = open(key);
  if (places_) {
    for (const LiveDot& live : leaf.dots())
      places_->remove_if(live.dot, [&leaf](const Chained& each) { return &each == &leaf; });
    for (const LiveDot& live : dots) places_->add(live.dot, leaf);
  }
  leaf.assign(std::move(dots));
  close(leaf);
}

void LeafMap::add(Chained& leaf, const Dot& dot, Payload&& payload) {
  if (places_) places_->add(dot, leaf);
  leaf.insert(dot, std::move(payload));
  close(leaf);
}

void LeafMap::drop(const Dot& dot, const Chained* kept) {
  const auto drop_at = [&](Chained& leaf) {
    const bool was_live = leaf.erase(dot);
    if (was_live && &leaf != kept) close(leaf);
    return was_live;
  };
  if (places_) return places_->remove_if(dot, drop_at);
  for (Chained* leaf = leaves_.first(); leaf != nullptr;) drop_at(*std::exchange(leaf, leaf->next()));
}

void LeafMap::apply(std::string_view leaf, const Dot& dot, std::span<const Dot> removed,
                    std::optional<Payload> payload) {
  indexes_.reset();
  apply_row(leaf, dot, removed, std::move(payload));
}

void LeafMap::apply_row(std::string_view key, const Dot& dot, std::span<const Dot> removed,
                        std::optional<Payload> payload) {
  Chained* const leaf = payload ? &open(key) : nullptr;
  for (const Dot& gone : removed) {
    drop(gone, leaf);
    context_.insert(gone);
  }
  context_.insert(dot);
  if (payload) add(*leaf, dot, std::move(*payload));
}

Dot LeafMap::clear_for_row(Chained& leaf, const ActorId& actor, LeafMap& delta) {
  forget_index(leaf.key());
  while (!leaf.dots().empty()) {
    const Dot gone = leaf.dots().front().dot;
    drop(gone, &leaf);
    delta.drop(gone);
    delta.context_.insert(gone);
  }
  const Dot dot{actor, context_.insert_next(actor)};
  delta.context_.insert(dot);
  return dot;
}

void LeafMap::put(LeafMap& delta, const ActorId& actor, std::string_view leaf, Payload&& payload) {
  Chained& opened = open(leaf);
  const Dot dot = clear_for_row(opened, actor, delta);
  delta.add(delta.open(leaf), dot, Payload(payload));
  add(opened, dot, std::move(payload));
}

bool LeafMap::write_row(detail::LoneRow& delta, const ActorId& actor, std::string_view leaf,
                        const std::optional<PayloadView>& payload) {
  Chained* const opened = payload ? &open(leaf) : leaves_.find(leaf);
  if (opened == nullptr) return true;
  if (opened->dots().size() > 1) return false;
  forget_index(leaf);
  const Dot gone = opened->dots().empty() ? Dot() : opened->dots().front().dot;
  const Dot dot{actor, context_.insert_next(actor)};
  delta = detail::LoneRow(leaf, dot, gone, payload);
  if (gone.counter != 0) drop(gone, opened);
  payload ? add(*opened, dot, {payload->stamp, std::string(payload->bytes)}) : close(*opened);
  return true;
}

void LeafMap::repeat_writes(LeafMap& delta, const ActorId& actor, std::uint64_t first) const {
  for_each_place({actor, 0}, ~std::uint64_t{0}, [&delta](const Dot& dot, const Chained& leaf) {
    if (!delta.context_.contains(dot))
      delta.apply_row(leaf.key(), dot, {}, leaf.dots_from(dot).front().payload);
  });
  delta.context_.insert({actor, first}, context_.next_counter(actor) - 1);
}

void LeafMap::revert(std::string_view leaf, LiveDots before, const Dot& first, std::uint64_t count) {
  forget_index(leaf);
  replace(leaf, std::move(before));
  while (count > 0) context_.erase({first.actor, first.counter + --count});
}

// Format: the context, the number of leaves, then each leaf. A leaf is its key with its length, the number of
// dots, then each dot. A dot is its actor's position in the context, the counter, the stamp, and the payload
// with its length.
void LeafMap::append_bytes(std::string& out) const {
  context_.append_bytes(out);
  std::vector<ActorId> actors;
  actors.reserve(context_.actors().size());
  for (const auto& [actor, counters] : context_.actors()) actors.push_back(actor);
  put_varint(out, leaves_.size());
  std::string buffer;
  for (const Chained* leaf = first_leaf(); leaf != nullptr; leaf = leaf->next()) {
    std::size_t size_max = detail::leaf_bytes_max(leaf->key().size());
    for (const LiveDot& live : leaf->dots()) size_max += detail::dot_bytes_max(live.payload.bytes.size());
    ByteWriter to(buffer, size_max);
    detail::write_leaf_start(to, leaf->key(), leaf->dots().size());
    for (const auto& [dot, payload] : leaf->dots()) {
      const auto place = std::lower_bound(actors.begin(), actors.end(), dot.actor) - actors.begin();
      detail::write_dot(to, {static_cast<std::uint64_t>(place), dot.counter, {payload.stamp, payload.bytes}});
    }
    out.append(to.view());
  }
}

Result<LeafMap> LeafMap::from_bytes(std::string_view bytes) {
  auto context = CausalContext::take(bytes);
  if (!context) return tl::unexpected<Error>(context.error());
  LeafMap map;
  map.context_ = std::move(*context);
  ContextActors actors;
  actors.reserve(map.context_.actors().size());
  for (const auto& each : map.context_.actors()) actors.push_back(&each);
  detail::StateReader in(bytes);
  Chained* last = nullptr;
  LiveDots dots;
  for (std::uint64_t left = in.number(); left > 0; --left) {
    const std::string_view key = in.sized();
    if (in.has_failed()) break;
    if (last != nullptr && key <= last->key()) return malformed("leaves out of order");
    if (auto taken = take_leaf(in, actors, dots); !taken) return tl::unexpected<Error>(taken.error());
    last = &map.leaves_.append(last, key);
    dots.size() == 1 ? last->assign(std::move(dots.front())) : last->assign(std::exchange(dots, {}));
  }
  if (!in.is_done()) return malformed(in.has_failed() ? "cut short" : "bytes left over");
  map.leaves_.finish_appending();
  map.index_places();
  return map;
}

void LeafEdit::put(const Slot& slot, std::uint64_t stamp, std::string_view bytes) {
  begin_rows(slot.leaf, 1, state_.dots_at(slot.leaf));
  state_.put(delta_, self_, slot.leaf, {stamp, std::string(bytes)});
}

void LeafEdit::put_beside(const Slot& slot, std::uint64_t stamp, std::string_view bytes,
                          std::span<const Dot> kept) {
  std::vector<Dot> removed;
  for (const LiveDot& live : state_.dots_at(slot.leaf))
    if (std::find(kept.begin(), kept.end(), live.dot) == kept.end()) removed.push_back(live.dot);
  begin_rows(slot.leaf, 1, state_.dots_at(slot.leaf));
  add_row(slot.leaf, removed, Payload{stamp, std::string(bytes)});
}

bool LeafEdit::remove(const Slot& slot) {
  if (state_.dots_at(slot.leaf).empty()) return false;
  begin_rows(slot.leaf, 1, state_.dots_at(slot.leaf));
  ChainedLeaf& leaf = state_.open(slot.leaf);
  state_.clear_for_row(leaf, self_, delta_);
  state_.close(leaf);
  return true;
}

Dot LeafEdit::begin_rows(const std::string& leaf, std::uint64_t count, std::span<const LiveDot> removable) {
  const Dot first{self_, next_counter()};
  if (first_counter_ == 0) first_counter_ = first.counter;
  if (undo_ == Undo::needed) written_.push_back({leaf, copy_of(removable), first, count});
  return first;
}

void LeafEdit::add_row(const std::string& leaf, std::span<const Dot> removed,
                       std::optional<Payload> payload) {
  const Dot dot{self_, next_counter()};
  state_.apply_row(leaf, dot, removed, payload);
  delta_.apply_row(leaf, dot, removed, std::move(payload));
}

void LeafEdit::append(const Slot& slot, PayloadView payloads, std::uint64_t count) {
  if (!is_run(payloads, count)) return fail({Errc::invalid_argument, "append: the payloads aren't a run"});
  for (DotRun run{begin_rows(slot.leaf, count, {}), payloads, count}; run.count > 0;)
    add_row(slot.leaf, {}, Payload{payloads.stamp, std::string(run.take(1).payload.bytes)});
}

void LeafEdit::remove(const Slot& slot, const Dot& first, std::uint64_t count) {
  const ChainedLeaf* const leaf = state_.leaves_.find(slot.leaf);
  const std::span<const LiveDot> rest = leaf != nullptr ? leaf->dots_from(first) : std::span<const LiveDot>();
  std::vector<Dot> removed;
  for (const LiveDot& live : rest) {
    if (live.dot.actor != first.actor || live.dot.counter - first.counter >= count) break;
    removed.push_back(live.dot);
  }
  begin_rows(slot.leaf, 1, rest.first(removed.size()));
  add_row(slot.leaf, removed, std::nullopt);
}

void LeafEdit::undo() {
  for (auto it = written_.rbegin(); it != written_.rend(); ++it) {
    LiveDots before;
    std::ranges::set_union(state_.dots_at(it->leaf), it->before, std::back_inserter(before), {},
                           &LiveDot::dot, &LiveDot::dot);
    std::erase_if(before, [&](const LiveDot& live) {
      return live.dot.actor == self_ && live.dot.counter - it->dot.counter < it->count;
    });
    state_.revert(it->leaf, std::move(before), it->dot, it->count);
  }
  if (is_undone_) *std::exchange(is_undone_, {}) = true;
  written_.clear();
  first_counter_ = 0;
  delta_ = LeafMap();
}

}  // namespace syncline
