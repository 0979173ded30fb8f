// Keeps the state of a type that is used alone in a compact form, until a caller needs its leaves.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "leaf_map.h"

namespace syncline::detail {

// A LeafMap, or a `Compact` that means the same. Several threads may make const calls at once.
//
// A new or moved-from `Compact` is empty. It has:
//   append_bytes(out)  Appends the same bytes as its LeafMap.
//   read(bytes)        Fills an empty object. Returns false if the bytes are malformed or don't fit the form.
//                      The caller must then discard the object.
//   to_leaves()        Returns its LeafMap.
//   holds_states       If true, it has merge(other), which may return false after merging only a part.
//                      If false, it holds only deltas, and has merge_into(LeafMap&).
template <class Compact>
class TwoForms {
 public:
  TwoForms() noexcept {}  // NOLINT(modernize-use-equals-default): `{}` would then zero the unused LeafMap.
  TwoForms(const TwoForms& other) {
    if (other.is_compact()) {
      compact_ = other.compact_;
    } else {
      assign(LeafMap(*other.leaves_));
    }
  }
  TwoForms(TwoForms&& other) noexcept : compact_(std::move(other.compact_)) {
    if (!other.is_compact()) assign(std::move(*other.leaves_));
  }
  TwoForms& operator=(const TwoForms& other) {
    if (this != &other) *this = TwoForms(other);
    return *this;
  }
  TwoForms& operator=(TwoForms&& other) noexcept {
    if (this == &other) return *this;
    other.is_compact() ? assign(std::move(other.compact_)) : assign(std::move(*other.leaves_));
    return *this;
  }
  ~TwoForms() = default;

  // Returns the compact form, or null if the leaves have the state.
  const Compact* compact() const { return is_compact() ? &compact_ : nullptr; }
  Compact* compact() { return is_compact() ? &compact_ : nullptr; }

  // Returns the leaves. They follow all later changes and assignments of this object.
  const LeafMap& lend() const {
    if (form() != Form::lent) begin_lending();
    return *leaves_;
  }
  // Returns the leaves for one change. Unlike change(), it gives up the compact form.
  LeafMap& leaves() {
    if (is_compact()) expand();
    compact_ = Compact();  // lend() had to leave it.
    return *leaves_;
  }
  // Returns fn(const LeafMap&). Keeps the compact form, so each call may have to build the leaves.
  template <class Fn>
  auto look(const Fn& fn) const {
    return is_compact() ? fn(compact_.to_leaves()) : fn(*leaves_);
  }
  // Returns fn(LeafMap&). A compact state stays compact if it still fits.
  template <class Fn>
  auto change(const Fn& fn) {
    const bool was_compact = is_compact();
    auto result = fn(leaves());
    if (was_compact) shrink();
    return result;
  }

  void assign(LeafMap&& leaves) {
    leaves_ = std::move(leaves);
    compact_ = Compact();
    if (is_compact()) form_.store(Form::general, std::memory_order_relaxed);
  }
  void assign(Compact&& compact) {
    if (form() == Form::lent) return assign(Compact(std::move(compact)).to_leaves());
    compact_ = std::move(compact);
    leaves_.reset();
    form_.store(Form::compact, std::memory_order_relaxed);
  }

  void merge(const TwoForms& other) {
    if (this == &other) return;
    if constexpr (Compact::holds_states) {
      if (!is_compact() || !other.is_compact() || !compact_.merge(other.compact_)) merge_unusual(other);
    } else {
      other.is_compact() ? other.compact_.merge_into(leaves()) : leaves().merge(*other.leaves_);
    }
  }

  void append_bytes(std::string& out) const {
    is_compact() ? compact_.append_bytes(out) : leaves_->append_bytes(out);
  }
  friend bool operator==(const TwoForms& a, const TwoForms& b) {
    return a.is_compact() || b.is_compact() ? a.bytes() == b.bytes() : *a.leaves_ == *b.leaves_;
  }

 private:
  // Changes and assignments go from `compact` to `general`, and back. lend() goes from `general` to `lent`,
  // or from `compact` through `publishing` to `lent`. No call leaves `lent`.
  enum class Form : std::uint8_t {
    compact,
    publishing,  // Like `compact`, while one thread fills `leaves_`.
    general,
    lent,  // Like `general`, but a caller may hold a reference to the leaves.
  };

  Form form() const { return form_.load(std::memory_order_acquire); }
  bool is_compact() const { return form() <= Form::publishing; }

  std::string bytes() const {
    std::string out;
    append_bytes(out);
    return out;
  }

  [[gnu::noinline]] void expand() { assign(compact_.to_leaves()); }

  void shrink() {
    if constexpr (Compact::holds_states)
      if (Compact made; made.read(bytes())) assign(std::move(made));
  }

  // Leaves `compact_` as it is, because other threads may be reading it. They wait only for one move.
  [[gnu::noinline]] void begin_lending() const {
    if (is_compact()) {
      LeafMap made = compact_.to_leaves();
      if (Form expected = Form::compact; form_.compare_exchange_strong(expected, Form::publishing)) {
        leaves_.emplace(std::move(made));
      } else {
        while (is_compact()) continue;
      }
    }
    form_.store(Form::lent, std::memory_order_release);
  }

  // A state in the general form doesn't make this one general, too.
  [[gnu::noinline]] void merge_unusual(const TwoForms& other) {
    const bool was_compact = is_compact();
    if (Compact theirs; was_compact && theirs.read(other.bytes()) && compact_.merge(theirs)) return;
    other.look([this](const LeafMap& theirs) { leaves().merge(theirs); });
    if (was_compact) shrink();
  }

  Compact compact_;
  mutable std::atomic<Form> form_ = Form::compact;
  mutable std::optional<LeafMap> leaves_;
};

}  // namespace syncline::detail
