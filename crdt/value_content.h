// What a temporary Value returns for its content.
#pragma once

#include <compare>
#include <concepts>
#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>

namespace syncline {

namespace detail {
// A bool that the concepts of the standard library reject. To order two optionals, libstdc++ 12 asks whether
// a derived class has an order, and so asks the same question again without end. It stops if `!=` isn't
// boolean.
struct Unequal {
  bool value;
  operator bool() const { return value; }
  void operator!() const = delete;
};
}  // namespace detail

// A namespace of its own keeps its operators out of other comparisons.
namespace value_content {

// A std::optional with a copy of the content of a Value.
//
// A Value with a name returns a pointer instead. For programs that expect a pointer from a temporary, too,
// this type compares with nullptr and converts to a pointer. Both are deprecated.
template <class T>
class ValueContent : public std::optional<T> {
  using Base = std::optional<T>;

 public:
  ValueContent() = default;
  ValueContent(std::nullopt_t) {}
  ValueContent(T content) : Base(std::move(content)) {}
  template <std::size_t size>
  requires std::constructible_from<T, std::string_view> ValueContent(const char (&text)[size]) : Base(text) {}
  template <class Other>
  requires(!std::same_as<Other, ValueContent> && std::assignable_from<Base&, Other>) ValueContent& operator=(
      Other other) {
    Base::operator=(std::move(other));
    return *this;
  }
  // Copies `*content`, unless the pointer is null.
  static ValueContent of(const T* content) {
    ValueContent copy;
    if (content != nullptr) copy.emplace(*content);
    copy.original_ = content;
    return copy;
  }

  // The pointer is valid as long as the Value.
  template <std::same_as<const T*> Pointer>
  [[deprecated("use it as a std::optional, or give the Value a name first")]] operator Pointer() const {
    return original_;
  }
  // These are templates, because a literal 0 would convert to std::nullptr_t.
  template <std::same_as<std::nullptr_t> Null>
  [[deprecated("use has_value()")]] friend bool operator==(const ValueContent& a, Null) {
    return !a;
  }
  template <std::same_as<std::nullptr_t> Null>
  [[deprecated("use has_value()")]] friend bool operator!=(const ValueContent& a, Null) {
    return a.has_value();
  }
  template <std::same_as<std::nullptr_t> Null>
  [[deprecated("use has_value()")]] friend bool operator==(Null, const ValueContent& a) {
    return !a;
  }
  template <std::same_as<std::nullptr_t> Null>
  [[deprecated("use has_value()")]] friend bool operator!=(Null, const ValueContent& a) {
    return a.has_value();
  }

  friend bool operator==(const ValueContent& a, std::nullopt_t) { return !a; }
  friend bool operator!=(const ValueContent& a, std::nullopt_t) { return a.has_value(); }
  friend bool operator==(std::nullopt_t, const ValueContent& a) { return !a; }
  friend bool operator!=(std::nullopt_t, const ValueContent& a) { return a.has_value(); }

 private:
  const T* original_ = nullptr;
};

// The operators of std::optional would take a derived class for a plain value, and so find two empty objects
// unequal. These overloads are more specific, and compare two optionals. They deduce both types, so that no
// plain value converts to a ValueContent.
// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are an operator and a type.
#define SYNCLINE_COMPARE_CONTENTS(op, Answer)                                                                \
  template <class T, class U>                                                                                \
  auto operator op(const ValueContent<T>& a, const std::optional<U>& b) {                                    \
    return static_cast<const std::optional<T>&>(a) op b;                                                     \
  }                                                                                                          \
  template <class T, class U>                                                                                \
  auto operator op(const std::optional<T>& a, const ValueContent<U>& b) {                                    \
    return a op static_cast<const std::optional<U>&>(b);                                                     \
  }                                                                                                          \
  template <class T, class U>                                                                                \
  auto operator op(const ValueContent<T>& a, const ValueContent<U>& b) {                                     \
    const Answer answer{static_cast<const std::optional<T>&>(a) op static_cast<const std::optional<U>&>(b)}; \
    return answer;                                                                                           \
  }
// NOLINTEND(bugprone-macro-parentheses)
SYNCLINE_COMPARE_CONTENTS(==, bool)
SYNCLINE_COMPARE_CONTENTS(!=, detail::Unequal)
SYNCLINE_COMPARE_CONTENTS(<, bool)
SYNCLINE_COMPARE_CONTENTS(<=, bool)
SYNCLINE_COMPARE_CONTENTS(>, bool)
SYNCLINE_COMPARE_CONTENTS(>=, bool)
SYNCLINE_COMPARE_CONTENTS(<=>, auto)
#undef SYNCLINE_COMPARE_CONTENTS

}  // namespace value_content

using value_content::ValueContent;

}  // namespace syncline
