// A type that is used alone, beside a LeafMap that only the general rules change. Each call works on both,
// and fails the running test if their bytes, errors or reads differ.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "crdt/counter.h"
#include "crdt/lww.h"
#include "crdt/or_set.h"

namespace syncline {

// Only the calls that T has can be used.
template <class T>
class BothForms {
 public:
  static constexpr Type type = T::type;

  const T& fast() const { return fast_; }
  const LeafMap& state() const { return general_; }
  std::string to_bytes() const { return fast_.to_bytes(); }

  static Result<BothForms> from_bytes(std::string_view bytes) {
    Result<T> fast = T::from_bytes(bytes);
    std::optional<LeafMap> general = decode(bytes);
    EXPECT_EQ(fast.has_value(), general.has_value()) << testing::PrintToString(std::string(bytes));
    if (!fast || !general) return failure(Errc::malformed, "refused");
    return checked(std::move(*fast), std::move(*general));
  }
  void merge(const BothForms& other) {
    fast_.merge(other.fast_);
    general_.merge(other.general_);
    check();
  }
  friend bool operator==(const BothForms& a, const BothForms& b) {
    EXPECT_EQ(a.fast_ == b.fast_, a.general_ == b.general_);
    return a.fast_ == b.fast_;
  }

  Result<BothForms> add(const ActorId& actor, std::int64_t by) {
    return change(fast_.add(actor, by), actor, 0, [&](LeafEdit& edit) {
      const bool has_written = counter_add(edit, type, {}, by);
      LeafMap delta = edit.take_delta();
      if (has_written)
        general_.repeat_writes(delta, actor, counter::scan_parts(delta, type, {}).front().share.totals.at);
      return delta;
    });
  }
  BothForms reset(const ActorId& actor) {
    return *change(fast_.reset(actor), actor, 0, [&](LeafEdit& edit) {
      counter_reset(edit, type, {});
      return general_;
    });
  }
  std::int64_t total() const { return fast_.total(); }
  bool exists() const { return fast_.exists(); }

  template <class Element>
  BothForms insert(const ActorId& actor, const Element& element) {
    return *change(fast_.insert(actor, element), actor, 0, [&](LeafEdit& edit) {
      set_insert(edit, type, {}, Value(element).to_bytes());
      return edit.take_delta();
    });
  }
  template <class Name>
  BothForms erase(const ActorId& actor, const Name& name) {
    return *change(fast_.erase(actor, name), actor, 0, [&](LeafEdit& edit) {
      if constexpr (type == Type::lww_map) {
        map_remove(edit, {}, name);
      } else {
        set_erase(edit, type, {}, Value(name).to_bytes());
      }
      return edit.take_delta();
    });
  }
  BothForms clear(const ActorId& actor) {
    return *change(fast_.clear(actor), actor, 0, [](LeafEdit& edit) {
      remove_leaves(edit, {}, type);
      return edit.take_delta();
    });
  }
  template <class Element>
  bool contains(const Element& element) const {
    EXPECT_EQ(fast_.contains(element), set_contains(general_, type, {}, Value(element).to_bytes()));
    return fast_.contains(element);
  }

  template <class Content>
  BothForms set(const ActorId& actor, std::uint64_t now, std::string_view field, const Content& value) {
    return *change(fast_.set(actor, now, field, value), actor, now, [&](LeafEdit& edit) {
      map_set(edit, {}, field, value);
      return edit.take_delta();
    });
  }
  template <class Content>
  Result<BothForms> set_at(const ActorId& actor, std::uint64_t stamp, std::string_view field,
                           const Content& value) {
    return change(fast_.set_at(actor, stamp, field, value), actor, 0, [&](LeafEdit& edit) {
      map_set(edit, {}, field, value, stamp);
      return edit.take_delta();
    });
  }
  auto find(std::string_view field) const {
    auto found = fast_.find(field);
    const std::optional<Value> expected = map_get(general_, {}, field);
    EXPECT_EQ(found ? Value(*found).to_bytes() : "", expected ? expected->to_bytes() : "");
    return found;
  }

 private:
  static std::string header() { return {'\1', static_cast<char>(type)}; }

  static std::optional<LeafMap> decode(std::string_view bytes) {
    if (!bytes.starts_with(header())) return std::nullopt;
    Result<LeafMap> leaves = LeafMap::from_bytes(bytes.substr(2));
    if (!leaves) return std::nullopt;
    const std::string prefix = leaf_prefix({}, type);
    for (const auto* leaf = leaves->first_leaf(); leaf != nullptr; leaf = leaf->next()) {
      std::string buffer;
      std::string_view element;
      if (!leaf->key().starts_with(prefix) || !flat_element(leaf->key(), prefix.size(), buffer, element))
        return std::nullopt;
      for (const LiveDot& live : leaf->dots())
        if (!T::dot_is_valid(element, live)) return std::nullopt;
    }
    return std::move(*leaves);
  }

  static BothForms checked(T fast, LeafMap general) {
    BothForms both;
    both.fast_ = std::move(fast);
    both.general_ = std::move(general);
    both.check();
    return both;
  }

  void check() const {
    std::string expected = header();
    general_.append_bytes(expected);
    EXPECT_EQ(fast_.to_bytes(), expected);
    if constexpr (traits_of(type).logic == TypeTraits::Logic::counter) {
      const CounterTotal read = counter_total(general_, type, {});
      EXPECT_EQ(std::pair(fast_.total(), fast_.exists()), std::pair(read.total, read.exists));
    }
  }

  // Takes the result of the fast change. `rule` makes the general change, and returns its delta.
  template <class Rule>
  Result<BothForms> change(Result<T> fast, const ActorId& actor, std::uint64_t now, const Rule& rule) {
    LeafEdit edit(general_, actor, now);
    LeafMap delta = rule(edit);
    EXPECT_EQ(fast ? "" : to_string(fast.error()), edit.failed() ? to_string(*edit.error()) : "");
    if (edit.failed()) edit.undo();
    check();
    if (!fast) return tl::unexpected<Error>(fast.error());
    return checked(std::move(*fast), std::move(delta));
  }

  T fast_;
  LeafMap general_;
};

}  // namespace syncline
