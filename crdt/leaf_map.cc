#include "crdt/leaf_map.h"

#include <algorithm>
#include <atomic>

#include "crdt/bytes.h"
#include "crdt/dot_places.h"
#include "crdt/sequence/index.h"

namespace syncline {
namespace {

using detail::ChainedLeaf;

LiveDots copy_of(std::span<const LiveDot> dots) { return {dots.begin(), dots.end()}; }

void copy_leaf_to(LeafMap::Leaves& copies, const ChainedLeaf& leaf) {
  const auto copy = copies.try_emplace(std::string(leaf.key())).first;
  copy->second.assign(leaf.dots().begin(), leaf.dots().end());
  if (copy->second.empty()) copies.erase(copy);
}

// Gives the only place of the dot `gone` to another dot. Adding first keeps a page that both share.
[[gnu::noinline]] void move_place(detail::DotPlaces& places, const Dot& gone, const Dot& dot,
                                  ChainedLeaf& leaf) {
  places.add(dot, leaf);
  places.remove_if(gone, [](const ChainedLeaf&) { return true; });
}

tl::unexpected<Error> malformed(const char* what) {
  return failure(Errc::malformed, std::string("state: ") + what);
}

// Reads the live dots of one leaf. An actor is stored as its position in the context.
Result<LiveDots> take_leaf(ByteReader& in, const CausalContext& context, std::span<const ActorId> actors) {
  constexpr std::size_t dot_bytes_min = 4;
  const auto count = in.varint();
  if (!count || *count == 0) return malformed("an empty leaf");
  if (*count > in.left() / dot_bytes_min) return malformed("cut short");
  LiveDots leaf;
  leaf.reserve(static_cast<std::size_t>(*count));
  for (std::uint64_t i = 0; i < *count; ++i) {
    const auto actor = in.varint();
    const auto counter = in.varint();
    const auto stamp = in.varint();
    const auto size = in.varint();
    if (!actor || !counter || !stamp || !size) return malformed("cut short");
    const auto bytes = in.take(*size);
    if (!bytes) return malformed("cut short");
    if (*actor >= actors.size()) return malformed("a dot of no actor");
    const Dot dot{actors[static_cast<std::size_t>(*actor)], *counter};
    if (!leaf.empty() && !(leaf.back().dot < dot)) return malformed("dots out of order");
    if (!context.contains(dot)) return malformed("a live dot outside the context");
    leaf.push_back(LiveDot{dot, Payload{*stamp, std::string(*bytes)}});
  }
  return leaf;
}

}  // namespace

LeafMap::LeafMap(const LeafMap& other) : context_(other.context_) {
  for (const Chained* leaf = other.first_leaf(); leaf != nullptr; leaf = leaf->next())
    replace(leaf->key(), copy_of(leaf->dots()));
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
  if (!places_ && leaves_.size() > detail::LeafChain::few) {
    places_ = std::make_shared<detail::DotPlaces>();
    for (Chained* leaf = leaves_.first(); leaf != nullptr; leaf = leaf->next())
      for (const LiveDot& live : leaf->dots()) places_->add(live.dot, *leaf);
  }
  return opened;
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
  for (const auto& [actor, counters] : other.context_.actors()) {
    for (const auto& [first, last] : counters.intervals()) {
      for_each_place({actor, first}, last, [&](const Dot&, const Chained& leaf) {
        if (other.leaves_.find(leaf.key()) == nullptr) keys.insert(leaf.key());
      });
    }
  }
  return keys;
}

void LeafMap::merge(const LeafMap& other) {
  if (this == &other) return;
  Leaves indexed;
  const auto merge_leaf = [&](std::string_view key, std::span<const LiveDot> theirs) {
    const std::span<const LiveDot> mine = dots_to_change(key);
    if (std::ranges::equal(mine, theirs)) return;
    if (indexes_ && indexes_->contains(sequence::object_of_any_page(key)))
      indexed.emplace(key, copy_of(mine));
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
  follow(indexed);
}

sequence::Index& LeafMap::open_index(std::string_view object) const {
  if (!indexes_) indexes_ = std::make_unique<Indexes>();
  auto& kept = (*indexes_)[std::string(object)];
  if (kept == nullptr || kept->order.is_outdated())
    kept = std::make_shared<sequence::Index>(sequence::Index::build(object, sequence::scan_of(*this)));
  return *kept;
}

void LeafMap::forget_index(std::string_view leaf) {
  if (indexes_) indexes_->erase(std::string(sequence::object_of_any_page(leaf)));
}

void LeafMap::follow(const Leaves& before) {
  std::map<std::string_view, std::vector<sequence::PageChange>> objects;
  for (const auto& [leaf, dots] : before) {
    sequence::PageChange& page = objects[sequence::object_of_any_page(leaf)].emplace_back();
    page.leaf = leaf;
    for (const LiveDot& live : dots)
      page.before.push_back({live.dot, {live.payload.stamp, live.payload.bytes}});
    for_each_live(leaf, [&](const LiveDotView& live) {
      page.after.push_back({live.dot, {live.stamp, live.bytes}});
    });
  }
  for (const auto& [object, pages] : objects)
    indexes_->find(object)->second->follow(pages, sequence::scan_of(*this));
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
  for (const Dot& gone : removed) {
    drop(gone);
    context_.insert(gone);
  }
  context_.insert(dot);
  if (payload) add(open(key), dot, std::move(*payload));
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

const ChainedLeaf* LeafMap::lone_leaf(const ActorId& actor) const {
  const Chained* found = nullptr;
  std::size_t count = 0;
  const auto see = [&](const Dot& dot, const Chained& leaf) {
    if (dot.actor == actor) found = &leaf, ++count;
  };
  if (places_) {
    places_->for_each({actor, 0}, ~std::uint64_t{0}, see);
  } else {
    for (const Chained* leaf = first_leaf(); leaf != nullptr; leaf = leaf->next())
      for (const LiveDot& live : leaf->dots()) see(live.dot, *leaf);
  }
  return count == 1 && found->dots().size() == 1 ? found : nullptr;
}

[[gnu::flatten]] void LeafMap::renew(LeafMap& delta, const Chained& lone, std::string_view bytes,
                                     std::uint64_t first) {
  auto& leaf = const_cast<Chained&>(lone);  // This map owns the leaf.
  LiveDot& live = leaf.first_dot();
  const Dot gone = live.dot;
  live.dot.counter = context_.insert_next(gone.actor);
  live.payload.stamp = 0;
  if (live.payload.bytes.size() != bytes.size()) live.payload.bytes.resize(bytes.size());
  copy_bytes(live.payload.bytes.data(), bytes);
  if (places_) move_place(*places_, gone, live.dot, leaf);
  Chained& copy = delta.leaves_.open(leaf.key());
  copy.assign(LiveDot(live));
  delta.context_.insert({gone.actor, first}, live.dot.counter);
  if (delta.copies_) delta.close(copy);  // Neither leaf is empty.
  if (copies_) close(leaf);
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
  std::map<ActorId, std::uint64_t> places;
  for (const auto& [actor, counters] : context_.actors()) places.emplace(actor, places.size());
  put_varint(out, leaves_.size());
  for (const Chained* leaf = first_leaf(); leaf != nullptr; leaf = leaf->next()) {
    put_varint(out, leaf->key().size());
    out.append(leaf->key());
    put_varint(out, leaf->dots().size());
    for (const auto& [dot, payload] : leaf->dots()) {
      put_varint(out, places.find(dot.actor)->second);
      put_varint(out, dot.counter);
      put_varint(out, payload.stamp);
      put_varint(out, payload.bytes.size());
      out.append(payload.bytes);
    }
  }
}

Result<LeafMap> LeafMap::from_bytes(std::string_view bytes) {
  auto context = CausalContext::take(bytes);
  if (!context) return tl::unexpected<Error>(context.error());
  LeafMap map;
  map.context_ = std::move(*context);
  std::vector<ActorId> actors;
  for (const auto& [actor, counters] : map.context_.actors()) actors.push_back(actor);
  ByteReader in(bytes);
  const auto count = in.varint();
  if (!count) return malformed("cut short");
  std::string_view last_key;
  for (std::uint64_t i = 0; i < *count; ++i) {
    const auto size = in.varint();
    const auto key = size ? in.take(*size) : std::nullopt;
    if (!key) return malformed("cut short");
    if (i > 0 && *key <= last_key) return malformed("leaves out of order");
    auto leaf = take_leaf(in, map.context_, actors);
    if (!leaf) return tl::unexpected<Error>(leaf.error());
    map.replace(*key, std::move(*leaf));
    last_key = *key;
  }
  if (in.left() != 0) return malformed("bytes left over");
  return map;
}

void LeafEdit::put(const Slot& slot, std::uint64_t stamp, std::string_view bytes) {
  begin_rows(slot.leaf, 1);
  state_.put(delta_, self_, slot.leaf, {stamp, std::string(bytes)});
}

void LeafEdit::put_beside(const Slot& slot, std::uint64_t stamp, std::string_view bytes,
                          std::span<const Dot> kept) {
  std::vector<Dot> removed;
  for (const LiveDot& live : state_.dots_to_change(slot.leaf))
    if (std::find(kept.begin(), kept.end(), live.dot) == kept.end()) removed.push_back(live.dot);
  begin_rows(slot.leaf, 1);
  add_row(slot.leaf, removed, Payload{stamp, std::string(bytes)});
}

bool LeafEdit::remove(const Slot& slot) {
  if (state_.dots_to_change(slot.leaf).empty()) return false;
  begin_rows(slot.leaf, 1);
  ChainedLeaf& leaf = state_.open(slot.leaf);
  state_.clear_for_row(leaf, self_, delta_);
  state_.close(leaf);
  return true;
}

Dot LeafEdit::begin_rows(const std::string& leaf, std::uint64_t count) {
  const Dot first{self_, next_counter()};
  if (first_counter_ == 0) first_counter_ = first.counter;
  if (undo_ == Undo::needed) written_.push_back({leaf, copy_of(state_.dots_to_change(leaf)), first, count});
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
  for (DotRun run{begin_rows(slot.leaf, count), payloads, count}; run.count > 0;)
    add_row(slot.leaf, {}, Payload{payloads.stamp, std::string(run.take(1).payload.bytes)});
}

void LeafEdit::remove(const Slot& slot, const Dot& first, std::uint64_t count) {
  begin_rows(slot.leaf, 1);
  std::vector<Dot> removed;
  for (const LiveDot& live : state_.dots_to_change(slot.leaf))
    if (live.dot.actor == first.actor && live.dot.counter - first.counter < count)
      removed.push_back(live.dot);
  add_row(slot.leaf, removed, std::nullopt);
}

void LeafEdit::undo() {
  for (auto it = written_.rbegin(); it != written_.rend(); ++it)
    state_.revert(it->leaf, std::move(it->before), it->dot, it->count);
  written_.clear();
  first_counter_ = 0;
  delta_ = LeafMap();
}

}  // namespace syncline
