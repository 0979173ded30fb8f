// A map of leaves and a causal context: the state of a type that is used alone.
//
// States and deltas may be merged in any order and any number of times. A delta is a LeafMap, too: the leaves
// that a mutation touched. Its context has only the mutation's own dots and those that it removed. See
// Almeida, Shoker, Baquero, "Delta State Replicated Data Types", 2018.
//
// Not thread-safe. A copy is independent.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "causal_context.h"
#include "export.h"
#include "leaf.h"
#include "leaf_access.h"

namespace syncline {

namespace detail {

class DotPlaces;
class LeafDirectory;
class LoneRow;

// One leaf of a LeafMap. Its key follows the object in memory, so a leaf with one dot needs one allocation.
class SYNCLINE_EXPORT ChainedLeaf {
 public:
  ChainedLeaf(const ChainedLeaf&) = delete;
  ChainedLeaf& operator=(const ChainedLeaf&) = delete;

  std::string_view key() const { return {reinterpret_cast<const char*>(this + 1), key_bytes_}; }
  // Returns the leaf with the next key, or null.
  ChainedLeaf* next() const { return next_; }
  // Returns the live dots, sorted.
  std::span<const LiveDot> dots() const {
    if (const LiveDots* const all = std::get_if<LiveDots>(&dots_)) return *all;
    return {std::get_if<LiveDot>(&dots_), 1};
  }
  // Returns the live dots that aren't below `dot`.
  std::span<const LiveDot> dots_from(const Dot& dot) const;

  void insert(const Dot& dot, Payload&& payload);
  // Returns whether the dot was live here.
  bool erase(const Dot& dot);
  void assign(LiveDots&& dots);
  void assign(LiveDot&& only) { dots_.emplace<LiveDot>(std::move(only)); }

 private:
  friend class LeafChain;

  ChainedLeaf(ChainedLeaf* next, std::size_t key_bytes) : next_(next), key_bytes_(key_bytes) {}
  ~ChainedLeaf() = default;
  static ChainedLeaf* make(std::string_view key, ChainedLeaf* next);
  // Returns the next leaf.
  static ChainedLeaf* destroy(ChainedLeaf* leaf);

  std::variant<LiveDots, LiveDot> dots_;
  ChainedLeaf* next_;
  std::size_t key_bytes_;
};

// Owns leaves, and links them in the order of their keys. They never move. Searches take O(log leaves), and
// return null if there is no such leaf. find() usually takes constant time.
class SYNCLINE_EXPORT LeafChain {
 public:
  // Up to so many leaves, as in most deltas, looking at each is cheaper than keeping an index.
  static constexpr std::size_t few = 8;

  LeafChain() = default;
  LeafChain(LeafChain&& other) noexcept { swap(other); }
  LeafChain& operator=(LeafChain&& other) noexcept {
    LeafChain(std::move(other)).swap(*this);
    return *this;
  }
  ~LeafChain() {
    if (first_ != nullptr || directory_ != nullptr) clear();
  }

  std::size_t size() const { return size_; }
  ChainedLeaf* first() const { return first_; }
  // Returns a number that changes whenever this chain loses leaves.
  std::size_t losses() const { return losses_; }
  ChainedLeaf* lower_bound(std::string_view key) const;
  ChainedLeaf* find(std::string_view key) const;
  // Returns the leaf with this key. If there is none, adds an empty one.
  ChainedLeaf& open(std::string_view key);
  void erase(ChainedLeaf& leaf);
  void clear();

  // Fills a new chain without searches: adds an empty leaf behind the last one, or null. Its key must be the
  // greatest so far. Call finish_appending() before anything else.
  ChainedLeaf& append(ChainedLeaf* last, std::string_view key) { return insert_behind(last, key); }
  void finish_appending();

 private:
  void swap(LeafChain& other) noexcept {
    std::swap(first_, other.first_);
    std::swap(size_, other.size_);
    std::swap(directory_, other.directory_);
    ++losses_;
    ++other.losses_;
  }
  // Returns the last leaf below the key. In the functions that take this leaf, null stands for the start.
  ChainedLeaf* before(std::string_view key) const;
  ChainedLeaf*& link_behind(ChainedLeaf* last) { return last != nullptr ? last->next_ : first_; }
  ChainedLeaf& insert_behind(ChainedLeaf* last, std::string_view key);

  ChainedLeaf* first_ = nullptr;
  std::size_t size_ = 0;
  std::size_t losses_ = 0;
  LeafDirectory* directory_ = nullptr;  // Owned. Null until there are more than a few leaves.
};

}  // namespace detail

class SYNCLINE_EXPORT LeafMap {
 public:
  using Leaves = std::map<std::string, LiveDots, std::less<>>;

  LeafMap() = default;
  LeafMap(const LeafMap& other);
  LeafMap(LeafMap&& other) noexcept
      : leaves_(std::move(other.leaves_)),
        context_(std::move(other.context_)),
        places_(std::move(other.places_)),
        indexes_(std::move(other.indexes_)) {
    if (other.copies_) take_copies(other);
  }
  LeafMap& operator=(const LeafMap& other);
  LeafMap& operator=(LeafMap&& other) noexcept;
  ~LeafMap() = default;

  // Merges a state or a delta. O((live dots here that `other` covers + leaves of `other`) * log leaves), so a
  // delta is cheap even for a large state. If a reused dot is live at different leaves of the two sides, both
  // stay.
  void merge(const LeafMap& other);

  // Applies a row: removes the dots in `removed`, wherever they are, and stores the payload, if any, at the
  // leaf under `dot`. The context then includes all these dots.
  void apply(std::string_view leaf, const Dot& dot, std::span<const Dot> removed,
             std::optional<Payload> payload);

  // Replaces all live dots of the leaf by the actor's next dot, and applies this row to `delta`, too.
  void put(LeafMap& delta, const ActorId& actor, std::string_view leaf, Payload&& payload);

  // Like put(), but fills an empty LoneRow. Without a payload, it only removes, if the leaf exists. Returns
  // false, and changes nothing, if the leaf has several dots.
  bool write_row(detail::LoneRow& delta, const ActorId& actor, std::string_view leaf,
                 const std::optional<PayloadView>& payload);

  // Adds the actor's live dots to `delta`, and makes it cover the actor's counters from `first` on. So it
  // replaces earlier deltas that were lost. O(live dots of the actor * log leaves).
  void repeat_writes(LeafMap& delta, const ActorId& actor, std::uint64_t first) const;

  // Undoes the rows of `count` dots from `first` on: restores the leaf, and removes them from the context.
  void revert(std::string_view leaf, LiveDots before, const Dot& first, std::uint64_t count = 1);

  std::size_t leaf_count() const { return leaves_.size(); }
  // Returns the live dots of a leaf, sorted. They are valid until the map changes.
  std::span<const LiveDot> dots_at(std::string_view leaf) const { return dots_of(leaves_.find(leaf)); }
  // Returns the leaf with the least key, or null. No leaf is empty.
  const detail::ChainedLeaf* first_leaf() const { return leaves_.first(); }
  // Returns all leaves, sorted by key. The first call copies them, and each later change updates that copy.
  // So prefer leaf_count() and scan() for a large state.
  const Leaves& leaves() const&;
  Leaves leaves() &&;
  const CausalContext& context() const& { return context_; }
  CausalContext context() && { return std::move(context_); }

  // These functions work as LeafReader requires. The visitor of a scan may change the map.
  template <class See>
  void for_each_live(std::string_view leaf, See&& see) const {
    for (const LiveDot& live : dots_at(leaf)) see(view(live));
  }
  template <class Visit>
  void scan(std::string_view prefix, Visit&& visit) const {
    scan_from(prefix, prefix, visit);
  }
  template <class Visit>
  void scan_from(std::string_view prefix, std::string_view from, Visit&& visit) const {
    std::vector<LiveDotView> live;
    std::string key;  // Outlives a leaf that the visitor erases.
    for (const Chained* leaf = leaves_.lower_bound(from);
         leaf != nullptr && leaf->key().starts_with(prefix);) {
      key = leaf->key();
      live.clear();
      for (const LiveDot& dot : leaf->dots()) live.push_back(view(dot));
      const std::size_t losses = leaves_.losses();
      if (!visit(std::string_view(key), std::span<const LiveDotView>(live))) return;
      leaf = leaves_.losses() == losses ? leaf->next() : leaves_.lower_bound(key += '\0');
    }
  }

  // Returns the index of a text or list. It is valid until the object changes.
  const sequence::Index& index(std::string_view object) const { return open_index(object); }

  // Appends canonical bytes: equal states have equal bytes.
  void append_bytes(std::string& out) const;
  // Returns the state in `bytes`. Fails with `malformed` unless they are canonical and the context includes
  // every live dot. Memory is proportional to their size.
  [[nodiscard]] static Result<LeafMap> from_bytes(std::string_view bytes);

  friend bool operator==(const LeafMap& a, const LeafMap& b) {
    return a.context_ == b.context_ && a.has_leaves_of(b);
  }

 private:
  friend class LeafEdit;
  using Chained = detail::ChainedLeaf;
  using Indexes = std::map<std::string, std::shared_ptr<sequence::Index>, std::less<>>;
  // What leaves() returns.
  struct Copies {
    Leaves leaves;
    // Copies one leaf again. It is a pointer, so that programs that never call leaves() save its code.
    void (*update)(Leaves& leaves, const Chained& leaf);
  };

  static LiveDotView view(const LiveDot& live) { return {live.dot, live.payload.stamp, live.payload.bytes}; }

  static std::span<const LiveDot> dots_of(const Chained* leaf) {
    return leaf != nullptr ? leaf->dots() : std::span<const LiveDot>();
  }
  bool has_leaves_of(const LeafMap& other) const;
  void take_copies(LeafMap& other);

  // Each change of a leaf begins with open() and ends with close(), which erases the leaf if it is empty.
  Chained& open(std::string_view key);
  void close(Chained& leaf);
  // Builds `places_` once there are more than a few leaves.
  void index_places();
  // Calls visit(dot, leaf) for the live dots of one actor, from `first` up to the counter `last`.
  template <class Visit>
  void for_each_place(const Dot& first, std::uint64_t last, const Visit& visit) const;

  // Returns whether the dot was removed here. Only call it for a dot that isn't live at the leaf in question.
  // False if the dot was reused and is live at another leaf, because that says nothing about this one.
  bool covers(const Dot& dot) const;
  std::set<std::string_view> removed_in(const LeafMap& other) const;
  void replace(std::string_view key, LiveDots dots);
  // Adds a dot, and closes the leaf.
  void add(Chained& leaf, const Dot& dot, Payload&& payload);
  // Removes the dot wherever it is live. The leaf `kept`, if any, stays open.
  void drop(const Dot& dot, const Chained* kept = nullptr);
  // Like apply(), but leaves indexes as they are.
  void apply_row(std::string_view key, const Dot& dot, std::span<const Dot> removed,
                 std::optional<Payload> payload);
  // Removes all live dots of the leaf, here and in `delta`, and returns the actor's next dot. The leaf stays
  // open.
  Dot clear_for_row(Chained& leaf, const ActorId& actor, LeafMap& delta);
  sequence::Index& open_index(std::string_view object) const;
  void forget_index(std::string_view leaf);
  // Merges a small delta of texts without reading their whole pages. Returns false, and changes nothing, for
  // anything else.
  bool merge_typing(const LeafMap& other);
  // Brings indexes up to date. `before` has the old dots of their pages that changed, and `after` the new
  // ones. Both may leave out the dots that stay on a page of a text.
  void follow(const Leaves& before, const LeafMap& after);

  detail::LeafChain leaves_;
  CausalContext context_;                      // Includes every live dot.
  std::shared_ptr<detail::DotPlaces> places_;  // Null until there are more than a few leaves. Never shared.
  // Indexes of the texts and lists that were used, by their leaf_prefix(), or null. A copy builds its own.
  mutable std::unique_ptr<Indexes> indexes_;
  mutable std::unique_ptr<Copies> copies_;  // Null until leaves() is called. It never passes to another map.
};

// Makes one mutation of a LeafMap. Writes directly to `state`, which must outlive it, and collects the delta.
class SYNCLINE_EXPORT LeafEdit {
 public:
  struct Slot {
    std::string leaf;
  };

  // Says whether undo() must work. That costs a copy of the dots that a row may remove.
  enum class Undo : std::uint8_t { needed, needless };

  // Writes under the actor `self`. No other copy of the state may use this actor.
  LeafEdit(LeafMap& state, const ActorId& self, std::uint64_t hlc = 0, Undo undo = Undo::needed)
      : state_(state), self_(self), hlc_(hlc), undo_(undo) {}

  const ActorId& self() const { return self_; }
  std::uint64_t hlc() const { return hlc_; }
  std::string& key_buffer() { return key_buffer_; }
  Slot open(std::string_view leaf) const { return Slot{std::string(leaf)}; }
  template <class See>
  void for_each_live(std::string_view leaf, See&& see) const {
    state_.for_each_live(leaf, see);
  }
  template <class See>
  void for_each_live(const Slot& slot, See&& see) const {
    for (const LiveDot& live : state_.dots_at(slot.leaf)) see(LeafMap::view(live));
  }
  template <class Visit>
  void scan(std::string_view prefix, Visit&& visit) const {
    state_.scan(prefix, visit);
  }
  template <class Visit>
  void scan_from(std::string_view prefix, std::string_view from, Visit&& visit) const {
    state_.scan_from(prefix, from, visit);
  }
  void put(const Slot& slot, std::uint64_t stamp, std::string_view bytes);
  // Like put(), but the given live dots of earlier changes stay.
  void put_beside(const Slot& slot, std::uint64_t stamp, std::string_view bytes, std::span<const Dot> kept);
  bool remove(const Slot& slot);
  std::uint64_t next_counter() const { return state_.context().next_counter(self_); }
  void append(const Slot& slot, PayloadView payloads, std::uint64_t count);
  void remove(const Slot& slot, const Dot& first, std::uint64_t count);
  sequence::Index& index(std::string_view object) { return state_.open_index(object); }
  void fail(Error error) {
    if (!error_) error_ = std::move(error);
  }

  bool failed() const { return error_.has_value(); }
  const std::optional<Error>& error() const { return error_; }
  bool has_written(const Dot& dot) const {
    return dot.actor == self_ && first_counter_ != 0 && dot.counter >= first_counter_;
  }
  LeafMap take_delta() { return std::move(delta_); }
  // Undoes everything that was written, unless the edit was made with Undo::needless.
  void undo();
  // Returns a flag that undo() sets.
  std::shared_ptr<const bool> failure_flag() {
    return is_undone_ ? is_undone_ : is_undone_ = std::make_shared<bool>();
  }

 private:
  struct Written {
    std::string leaf;
    LiveDots before;  // Has at least the dots that the rows removed.
    Dot dot;
    std::uint64_t count;
  };

  // Remembers how to undo the next `count` rows, which are for this leaf. Returns the first one's dot.
  Dot begin_rows(const std::string& leaf, std::uint64_t count, std::span<const LiveDot> removable);
  void add_row(const std::string& leaf, std::span<const Dot> removed, std::optional<Payload> payload);

  LeafMap& state_;
  LeafMap delta_;
  ActorId self_;
  std::uint64_t hlc_;
  Undo undo_;
  std::uint64_t first_counter_ = 0;  // 0 until a row is written.
  std::string key_buffer_;
  std::vector<Written> written_;
  std::optional<Error> error_;
  std::shared_ptr<bool> is_undone_;
};

static_assert(LeafReader<const LeafMap> && SequenceAccess<LeafEdit>);

}  // namespace syncline
