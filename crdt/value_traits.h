// Converts C++ types to values and back, so that sets, maps and registers can hold them.
#pragma once

#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "value.h"

namespace syncline {

// Specialise this to store a type of your own. `to_value` must return different values for different objects.
// `from_value` must return the original object, or nothing for any other value: peers may send any value.
template <class T>
struct ValueTraits;

template <>
struct ValueTraits<Value> {
  static const Value& to_value(const Value& value) { return value; }
  static std::optional<Value> from_value(Value value) { return value; }
};

template <>
struct ValueTraits<std::string> {
  static Value to_value(std::string text) { return Value(std::move(text)); }
  static std::optional<std::string> from_value(const Value& value) {
    return value.text() != nullptr ? std::optional(*value.text()) : std::nullopt;
  }
};

template <>
struct ValueTraits<Blob> {
  static Value to_value(Blob blob) { return Value(std::move(blob)); }
  static std::optional<Blob> from_value(const Value& value) {
    return value.blob() != nullptr ? std::optional(*value.blob()) : std::nullopt;
  }
};

template <>
struct ValueTraits<bool> {
  static Value to_value(bool value) { return Value(value); }
  static std::optional<bool> from_value(const Value& value) {
    return value.boolean() != nullptr ? std::optional(*value.boolean()) : std::nullopt;
  }
};

template <>
struct ValueTraits<double> {
  static Value to_value(double value) { return Value(value); }
  static std::optional<double> from_value(const Value& value) {
    return value.real() != nullptr ? std::optional(*value.real()) : std::nullopt;
  }
};

// Integers above 2^63 - 1 can't be stored; see Value::is_out_of_range().
template <std::integral T>
struct ValueTraits<T> {
  static Value to_value(T value) { return Value(value); }
  static std::optional<T> from_value(const Value& value) {
    return value.integer() != nullptr && std::in_range<T>(*value.integer())
               ? std::optional(static_cast<T>(*value.integer()))
               : std::nullopt;
  }
};

namespace detail {
// The canonical bytes of a text are this tag, and then the text.
inline constexpr char text_tag = 0x16;
}  // namespace detail

// Returns the canonical bytes of the object's value.
template <class T>
std::string to_value_bytes(const T& object) {
  if constexpr (std::same_as<T, Value>) {
    return object.to_bytes();
  } else {
    return ValueTraits<T>::to_value(object).to_bytes();
  }
}

// Returns the object with these canonical bytes, or nothing if there is none.
template <class T>
std::optional<T> from_value_bytes(std::string_view bytes) {
  if constexpr (std::same_as<T, std::string>) {
    if (!bytes.starts_with(detail::text_tag)) return std::nullopt;
    return std::optional<T>(std::in_place, bytes.substr(1));
  } else {
    auto value = Value::from_bytes(bytes);
    return value ? ValueTraits<T>::from_value(std::move(*value)) : std::nullopt;
  }
}

namespace detail {
// Returns whether from_value_bytes() finds an object. Copies no text.
template <class T>
bool are_value_bytes(std::string_view bytes) {
  return std::same_as<T, std::string> ? bytes.starts_with(text_tag) : from_value_bytes<T>(bytes).has_value();
}
}  // namespace detail

}  // namespace syncline
