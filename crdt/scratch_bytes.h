// Builds the keys and values of one call. Most are short, and need no new memory.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "bytes.h"
#include "leaf_key.h"
#include "value_traits.h"

namespace syncline::detail {

// Room for `size_max` bytes, which the caller writes through out().
class ScratchBytes {
 public:
  explicit ScratchBytes(std::size_t size_max)
      : long_(size_max > sizeof short_ ? new char[size_max] : nullptr), out_(long_ ? long_.get() : short_) {}
  ScratchBytes(const ScratchBytes&) = delete;
  ScratchBytes& operator=(const ScratchBytes&) = delete;
  ~ScratchBytes() = default;

  ByteWriter& out() { return out_; }
  std::string_view view() const { return out_.view(); }

 private:
  char short_[192];
  std::unique_ptr<char[]> long_;
  ByteWriter out_;
};

// The bytes of leaf_key({}, type, element).
class AloneKey : public ScratchBytes {
 public:
  AloneKey(Type type, std::string_view element)
      : ScratchBytes(Place().size() + 1 + escaped_bytes_max(element.size())) {
    Place().write_to(out());
    out().byte(static_cast<char>(type));
    write_escaped(out(), element);
  }
};

// The bytes of to_value_bytes(object).
template <class T>
class ValueBytes {
 public:
  explicit ValueBytes(const T& object) : bytes_(bytes_of(ValueTraits<T>::to_value(object))) {}
  std::string_view view() const { return bytes_; }

 private:
  static std::string bytes_of(const Value& value) { return value.to_bytes(); }

  std::string bytes_;
};

template <>
class ValueBytes<std::string> : public ScratchBytes {
 public:
  explicit ValueBytes(const std::string& text) : ScratchBytes(1 + text.size()) {
    out().byte(text_tag);
    out().raw(text);
  }
};

}  // namespace syncline::detail
