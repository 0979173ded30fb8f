// The base of all types that are used alone.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "home.h"
#include "leaf_map.h"
#include "lone_row.h"
#include "two_forms.h"

namespace syncline {

namespace detail {
// Names the compact form of a type's states or deltas.
template <class Derived>
struct CompactFormOf {
  using Form = LoneRow;
};
}  // namespace detail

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
    if constexpr (!nests()) {
      Result<Derived> made;
      if (read_compact(made->state_.compact(), bytes.substr(2))) return made;
    }
    auto state = LeafMap::from_bytes(bytes.substr(2));
    if (!state) return tl::unexpected<Error>(state.error());
    for (const auto* leaf = state->first_leaf(); leaf != nullptr; leaf = leaf->next()) {
      if (auto checked = check_leaf(leaf->key(), leaf->dots()); !checked)
        return tl::unexpected<Error>(checked.error());
    }
    return with_leaves(std::move(*state));
  }

  // Returns the leaves and the dots seen, for example to inspect what is sent. A counter is slower from then
  // on, because it must keep these leaves up to date.
  const LeafMap& state() const& { return state_.lend(); }
  LeafMap state() && { return std::move(state_.leaves()); }

  friend bool operator==(const Derived& a, const Derived& b) { return a.state_ == b.state_; }

 protected:
  // Calls `fn(LeafEdit&)` on the state and returns its delta. On error nothing changed.
  template <class Fn>
  Result<Derived> try_mutate(const ActorId& actor, std::uint64_t hlc, Fn&& fn) {
    return state_.change([&](LeafMap& leaves) -> Result<Derived> {
      LeafEdit edit(leaves, actor, hlc);
      fn(edit);
      if (edit.error()) {
        edit.undo();
        return tl::unexpected<Error>(*edit.error());
      }
      return with_leaves(edit.take_delta());
    });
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
    return state_.change([&](LeafMap& leaves) {
      LeafEdit edit(leaves, actor, hlc, LeafEdit::Undo::needless);
      fn(edit);
      if (edit.error()) detail::unchecked_result(*edit.error());
      return with_leaves(edit.take_delta());
    });
  }

  // Replaces the live dots of a leaf by one with this payload. Without a payload, it only removes them.
  // Returns the delta. It is faster than mutate().
  Derived write_lone_row(const ActorId& actor, std::string_view leaf,
                         const std::optional<PayloadView>& payload) {
    Derived delta;
    if (detail::LoneRow row; state_.leaves().write_row(row, actor, leaf, payload)) {
      delta.state_.assign(std::move(row));
    } else {
      delta = mutate(actor, 0, [&](LeafEdit& edit) {
        payload ? edit.put(edit.open(leaf), payload->stamp, payload->bytes)
                : void(edit.remove(edit.open(leaf)));
      });
    }
    return delta;
  }

  // Like LeafMap::put(), but returns the delta. It is faster than mutate().
  Derived put_leaf(const ActorId& actor, std::string_view leaf, Payload&& payload) {
    Derived delta;
    state_.leaves().put(delta.state_.leaves(), actor, leaf, std::move(payload));
    return delta;
  }

  // Adds the actor's live dots to a delta, and makes it cover the actor's counters from `first` on.
  void repeat_writes(Derived& delta, const ActorId& actor, std::uint64_t first) const {
    state_.look([&](const LeafMap& leaves) { leaves.repeat_writes(delta.state_.leaves(), actor, first); });
  }

  // Returns the compact form, or null if the state is in leaves.
  auto* compact_form() { return state_.compact(); }
  const auto* compact_form() const { return state_.compact(); }

  // Returns where views of this object read.
  AloneHome home() const { return {state(), Place().path()}; }

 private:
  using Compact = typename detail::CompactFormOf<Derived>::Form;
  static constexpr char format = 1;

  static constexpr bool nests() {
    return is_map(Derived::type) || is_sequence(Derived::type) || Derived::type == Type::document;
  }

  static Derived with_leaves(LeafMap&& leaves) {
    Derived made;
    made.state_.assign(std::move(leaves));
    return made;
  }

  // If this returns false, the leaves decide. `compact` is null if a new `Derived` isn't empty.
  static bool read_compact(Compact* compact, std::string_view bytes) {
    if (compact == nullptr || !compact->read(bytes)) return false;
    if constexpr (!Compact::holds_states) {
      if (const std::optional<LiveDotView> view = compact->live()) {
        const LiveDot live{view->dot, {view->stamp, std::string(view->bytes)}};
        return check_leaf(compact->key(), {&live, 1}).has_value();
      }
    }
    return true;
  }

  static Result<void> check_leaf(std::string_view key, std::span<const LiveDot> leaf) {
    static constexpr char empty_key_and_type[] = {0, 1, static_cast<char>(Derived::type)};
    constexpr std::string_view prefix(empty_key_and_type, sizeof empty_key_and_type);
    if (!key.starts_with(prefix)) return failure(Errc::malformed, "state: a leaf of another type");
    if constexpr (nests()) {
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

  detail::TwoForms<Compact> state_;
};

}  // namespace syncline
