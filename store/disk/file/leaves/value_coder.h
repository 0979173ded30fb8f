// The values of neighbouring leaves, as bundles and blocks have them. Each leaves out what follows from the
// dot before it.
//
// store/disk/file/format.md has the format. Internal to store/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "crdt/bytes.h"

namespace syncline {

// What the numbers of one leaf take at most, in a bundle or outside.
inline constexpr std::size_t leaf_numbers_bytes_max = 6 * varint_bytes_max;

// Takes bytes that follow their size.
[[gnu::always_inline]] inline std::optional<std::string_view> take_sized(ByteReader& in) {
  const auto size = in.varint();
  return size ? in.take(*size) : std::nullopt;
}

// Either writes or reads one series of values.
class ValueCoder {
 public:
  ValueCoder() = default;
  // Also leaves out a payload that is `key` in quotes, because many records repeat their key in a member.
  explicit ValueCoder(std::string_view key) : key_(key) {}

  void put(ByteWriter& out, std::string_view value) {
    const SingleDot before = dot_;
    const auto payload = split(value);
    const Form form = !payload                ? Form::unchanged
                      : !dot_.follows(before) ? Form::other_dot
                      : is_key(*payload)      ? Form::key
                                              : Form::next_dot;
    const std::string_view bytes = form == Form::key ? std::string_view() : payload.value_or(value);
    out.varint(bytes.size() << 2 | static_cast<std::size_t>(form));
    out.raw(bytes);
    if (form != Form::other_dot) return;
    out.varint(dot_.head);
    out.varint(zigzag(dot_.counter - before.counter));
    if (dot_.has_stamp()) out.varint(zigzag(dot_.stamp - before.stamp));
  }

  // Appends the next value to `out`. Returns false if it is malformed.
  bool take(ByteReader& in, ByteWriter& out) {
    const auto size = in.varint();
    const auto bytes = size ? in.take(*size >> 2) : std::nullopt;
    if (!bytes) return false;
    const auto form = static_cast<Form>(*size & 3);
    if (form == Form::unchanged) {
      out.raw(*bytes);
      return !bytes->empty();
    }
    if (form != Form::other_dot) {
      ++dot_.counter;
    } else if (!take_other_dot(in)) {
      return false;
    }
    out.varint(dot_.head);
    out.varint(dot_.counter);
    if (dot_.has_stamp()) repeat_stamp(out);
    if (form == Form::key) return bytes->empty() && put_key(out);
    out.varint(bytes->size());
    out.raw(*bytes);
    return true;
  }

 private:
  enum class Form : std::uint8_t { unchanged, next_dot, other_dot, key };
  // The dot of a value that has only one, as sync/state/leaf_value.h describes it.
  struct SingleDot {
    std::uint64_t head = 0;
    std::uint64_t counter = 0;
    std::uint64_t stamp = 0;

    bool has_stamp() const { return (head & 1) != 0; }
    bool follows(const SingleDot& before) const {
      return head == before.head && counter == before.counter + 1 && stamp == before.stamp;
    }
  };

  // Reads the dot, and returns the payload. Returns nothing if the value has another form.
  std::optional<std::string_view> split(std::string_view value) {
    ByteReader in(value);
    const auto head = in.varint();
    const auto counter = in.varint();
    if (!head || !counter) return std::nullopt;
    const auto stamp = (*head & 1) != 0 ? in.varint() : dot_.stamp;
    const auto size = in.varint();
    if (!stamp || size != in.left()) return std::nullopt;
    dot_ = {*head, *counter, *stamp};
    return in.rest();
  }

  bool take_other_dot(ByteReader& in) {
    const auto head = in.varint();
    const auto counter = in.varint();
    const auto stamp = head && (*head & 1) != 0 ? in.varint() : 0;
    if (!head || !counter || !stamp) return false;
    dot_ = {*head, dot_.counter + unzigzag(*counter), dot_.stamp + unzigzag(*stamp)};
    written_stamp_ = {};
    return true;
  }

  void repeat_stamp(ByteWriter& out) {
    if (!written_stamp_.empty()) return out.raw(written_stamp_);
    const std::size_t at = out.view().size();
    out.varint(dot_.stamp);
    written_stamp_ = out.view().substr(at);
  }

  bool is_key(std::string_view payload) const {
    return !key_.empty() && payload.size() == key_.size() + 2 && payload.front() == '"' &&
           payload.back() == '"' && payload.substr(1, key_.size()) == key_;
  }
  bool put_key(ByteWriter& out) const {
    out.varint(key_.size() + 2);
    out.byte('"');
    out.raw(key_);
    out.byte('"');
    return !key_.empty();
  }

  std::string_view key_;
  SingleDot dot_;
  std::string_view written_stamp_;  // Where take() has written the stamp of `dot_`. A copy is faster.
};

}  // namespace syncline
