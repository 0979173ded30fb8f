// The base of all types that are used alone.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "home.h"
#include "leaf_map.h"

namespace syncline {

// A data type that is used alone, without a keyspace, store or network.
//
// Mutators return deltas. Send these, or whole states, by any means, in any order, as often as you like.
// merge() takes both. Copies that merged the same data are equal.
//
// Each mutator takes the actor that writes. Give each copy an `ActorId::random(std::random_device())`, and
// never let two copies write under one actor. A copy restored from a backup needs a new actor, too.
//
// A mutator that returns no Result can't refuse a number above 2^63 - 1, so it prints the reason and ends the
// process. Check Value::is_out_of_range() first if such numbers can occur.
//
// Not thread-safe. `Derived` defines `type`. It also defines `dot_is_valid(element, live dot)`, unless it is
// a map of objects: those may be of types that are newer than this program. Lists and texts ignore
// dots that no writer makes.
template <class Derived>
class Standalone {
 public:
  // Merges a state or a delta. The cost depends on the size of `other` and on the live dots that it covers.
  void merge(const Derived& other) { state_.merge(other.state_); }

  // Returns canonical bytes: equal states have equal bytes on every machine.
  std::string to_bytes() const {
    std::string out{format, static_cast<char>(Derived::type)};
    state_.append_bytes(out);
    return out;
  }

  // Returns the state in `bytes`, or `malformed` unless to_bytes() could have made them. Safe for bytes from
  // anywhere. Memory is proportional to their size.
  [[nodiscard]] static Result<Derived> from_bytes(std::string_view bytes) {
    if (bytes.size() < 2 || bytes[0] != format || bytes[1] != static_cast<char>(Derived::type))
      return failure(Errc::malformed, "state: of another format or type");
    auto state = LeafMap::from_bytes(bytes.substr(2));
    if (!state) return tl::unexpected<Error>(state.error());
    for (const auto* leaf = state->first_leaf(); leaf != nullptr; leaf = leaf->next()) {
      if (auto checked = check_leaf(leaf->key(), leaf->dots()); !checked)
        return tl::unexpected<Error>(checked.error());
    }
    Derived made;
    made.state_ = std::move(*state);
    return made;
  }

  // Returns the leaves and the dots seen, for example to inspect what is sent.
  const LeafMap& state() const& { return state_; }
  LeafMap state() && { return std::move(state_); }

  friend bool operator==(const Derived& a, const Derived& b) { return a.state_ == b.state_; }

 protected:
  // Calls `fn(LeafEdit&)` on the state and returns its delta. On error nothing changed.
  template <class Fn>
  Result<Derived> try_mutate(const ActorId& actor, std::uint64_t hlc, Fn&& fn) {
    LeafEdit edit(state_, actor, hlc);
    fn(edit);
    if (edit.error()) {
      edit.undo();
      return tl::unexpected<Error>(*edit.error());
    }
    Derived delta;
    delta.state_ = edit.take_delta();
    return delta;
  }

  // Like try_mutate(), but calls `write` with a writer of the whole object.
  template <class Writer, class Fn>
  Result<Derived> write_with(const ActorId& actor, std::uint64_t hlc, Fn&& write) {
    return try_mutate(actor, hlc, [&write](LeafEdit& edit) {
      Writer writer(WriteHome<LeafEdit>(edit, {}));
      write(writer);
    });
  }

  // Like try_mutate(), for mutations that can't fail.
  template <class Fn>
  Derived mutate(const ActorId& actor, std::uint64_t hlc, Fn&& fn) {
    LeafEdit edit(state_, actor, hlc, LeafEdit::Undo::needless);
    fn(edit);
    if (edit.error()) detail::unchecked_result(*edit.error());
    Derived delta;
    delta.state_ = edit.take_delta();
    return delta;
  }

  // Like LeafMap::put(), but returns the delta. It is faster than mutate().
  Derived put_leaf(const ActorId& actor, std::string_view leaf, Payload&& payload) {
    Derived delta;
    state_.put(delta.state_, actor, leaf, std::move(payload));
    return delta;
  }

  // Works like LeafMap::renew().
  void renew_leaf(Derived& delta, const detail::ChainedLeaf& lone, std::string_view bytes,
                  std::uint64_t first) {
    state_.renew(delta.state_, lone, bytes, first);
  }

  // Adds the actor's live dots to a delta, and makes it cover the actor's counters from `first` on.
  void repeat_writes(Derived& delta, const ActorId& actor, std::uint64_t first) const {
    state_.repeat_writes(delta.state_, actor, first);
  }

  // Returns where views of this object read.
  AloneHome home() const { return {state_, Place().path()}; }

 private:
  static constexpr char format = 1;

  static Result<void> check_leaf(std::string_view key, std::span<const LiveDot> leaf) {
    const std::string prefix = leaf_prefix({}, Derived::type);
    if (!key.starts_with(prefix)) return failure(Errc::malformed, "state: a leaf of another type");
    if constexpr (is_map(Derived::type) || is_sequence(Derived::type) || Derived::type == Type::document) {
      if (!parse_leaf_key(key)) return failure(Errc::malformed, "state: an invalid leaf key");
    } else {
      std::string buffer;
      std::string_view element;
      if (!flat_element(key, prefix.size(), buffer, element))
        return failure(Errc::malformed, "state: a leaf of another type");
      for (const LiveDot& live : leaf) {
        if (!Derived::dot_is_valid(element, live))
          return failure(Errc::malformed, "state: an invalid payload");
      }
    }
    return {};
  }

  LeafMap state_;
};

}  // namespace syncline
