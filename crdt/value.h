// A scalar in a register, map or set.
//
// Two values are equal if their canonical bytes are. Equal values have equal bytes on every machine, and
// bytes have the order of values of one kind. All NaNs are one value; 0.0 and -0.0 are two. Integers and
// doubles are different kinds.
#pragma once

#include <compare>
#include <concepts>
#include <cstdint>
#include <iosfwd>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "error.h"
#include "export.h"
#include "misuse.h"

namespace syncline {

// Bytes that aren't text. The type keeps them apart from text in a Value.
struct Blob {
  std::string bytes;
  friend auto operator<=>(const Blob&, const Blob&) = default;
};

namespace detail {
template <class T>
concept NoText = !std::convertible_to<T*, const char*> && !std::convertible_to<T*, decltype(+u8"")>;
}  // namespace detail

class SYNCLINE_EXPORT Value {
 public:
  enum class Kind : std::uint8_t { null, boolean, integer, real, text, blob };

  Value() = default;  // Null.
  Value(std::nullptr_t) {}
  Value(bool value) : data_(value) {}
  template <std::signed_integral T>
  Value(T value) : data_(std::int64_t{value}) {}
  // Takes an unsigned number, such as a size. See is_out_of_range() for numbers above 2^63 - 1.
  template <std::unsigned_integral T>
  requires(!std::same_as<T, bool>) Value(T value) : data_(static_cast<std::int64_t>(value)) {
    if (static_cast<std::int64_t>(value) < 0) data_ = Empty{value};
  }
  Value(double value) : data_(value) {}
  Value(std::string text) : data_(std::move(text)) {}
  Value(std::string_view text) : data_(std::in_place_type<std::string>, text) {}
  // Takes a text that ends with a zero byte. A null pointer gives null.
  Value(const char* text) : data_(text != nullptr ? Data(std::string(text)) : Data()) {}
#ifdef __cpp_char8_t
  // Takes u8"text", a std::u8string or a std::u8string_view.
  Value(const char8_t* text) : Value(reinterpret_cast<const char*>(text)) {}
  template <class T>
  requires std::same_as<T, std::u8string> || std::same_as<T, std::u8string_view> Value(const T& text)
      : data_(std::string(text.begin(), text.end())) {}
#endif
  Value(Blob blob) : data_(std::move(blob)) {}
  // Stores only whether the pointer isn't null, which is rarely meant.
  template <detail::NoText T>
  SYNCLINE_MISUSE("a pointer is stored as true or false: pass what it points to")
  Value(T* pointer) : data_(pointer != nullptr) {}

  Kind kind() const { return static_cast<Kind>(data_.index()); }
  bool is_null() const { return kind() == Kind::null && !is_out_of_range(); }
  // Returns whether this was made from an unsigned number above 2^63 - 1. Such a value has the kind `null`,
  // but prints and compares as its number. An update that stores it fails with `overflow`.
  bool is_out_of_range() const { return kind() == Kind::null && std::get_if<Empty>(&data_)->number != 0; }
  // Like is_out_of_range(), for the result of to_bytes().
  static bool is_out_of_range(std::string_view bytes);

  // These return the content, or nothing if it has another kind. On a temporary they return a copy, as
  // a std::optional.
  const bool* boolean() const& { return std::get_if<bool>(&data_); }
  const std::int64_t* integer() const& { return std::get_if<std::int64_t>(&data_); }
  const double* real() const& { return std::get_if<double>(&data_); }
  const std::string* text() const& { return std::get_if<std::string>(&data_); }
  const Blob* blob() const& { return std::get_if<Blob>(&data_); }
  std::optional<bool> boolean() && { return take<bool>(); }
  std::optional<std::int64_t> integer() && { return take<std::int64_t>(); }
  std::optional<double> real() && { return take<double>(); }
  std::optional<std::string> text() && { return take<std::string>(); }
  std::optional<Blob> blob() && { return take<Blob>(); }

  // Returns canonical bytes: a tag, then the content. An integer takes the fewest bytes that keep the order.
  std::string to_bytes() const;
  void append_bytes(std::string& out) const;
  // Returns the value in `bytes`, or `malformed` unless they are canonical.
  [[nodiscard]] static Result<Value> from_bytes(std::string_view bytes);
  // Like from_bytes(), but makes the value in `out`. If it fails, it returns false and leaves `out` alone.
  static bool read_into(std::optional<Value>& out, std::string_view bytes);
  // Returns whether from_bytes() would succeed. Copies no text.
  static bool are_canonical(std::string_view bytes);

  // Compare canonical bytes, so NaN equals itself and -0.0 differs from 0.0.
  friend bool operator==(const Value& a, const Value& b) { return a.to_bytes() == b.to_bytes(); }
  friend std::strong_ordering operator<=>(const Value& a, const Value& b) {
    return a.to_bytes() <=> b.to_bytes();
  }

 private:
  struct Empty {
    std::uint64_t number;  // The number that is out of range, or 0 for null.
  };
  using Data = std::variant<Empty, bool, std::int64_t, double, std::string, Blob>;

  template <class T>
  std::optional<T> take() {
    T* const content = std::get_if<T>(&data_);
    return content != nullptr ? std::optional<T>(std::move(*content)) : std::nullopt;
  }

  Data data_;
};

// Returns a value for people to read: text as it is, a blob as `0x` and hexadecimal digits, else a number,
// `true`, `false` or `null`. A number is as short as possible without loss. A double always has a point, an
// exponent or letters.
SYNCLINE_EXPORT std::string to_string(const Value& value);
SYNCLINE_EXPORT std::ostream& operator<<(std::ostream& out, const Value& value);

namespace detail {
// Returns why the number with these bytes can't be stored, and what to do; see Value::is_out_of_range().
SYNCLINE_EXPORT std::string out_of_range_text(std::string_view bytes);
}  // namespace detail

}  // namespace syncline
