// Reads JSON (RFC 8259) without loss, and spells it in one way.
//
// The *canonical* text has no white space, and only the escapes that JSON requires. Members have the byte
// order of their names, and of duplicate names the last counts. Numbers keep their digits, which is why no
// general JSON library does this work. So two values are equal if their texts are.
#pragma once

#include <cstddef>
#include <cstdint>
#include <forward_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "../error.h"
#include "../export.h"

namespace syncline::document {

enum class JsonKind : std::uint8_t { null, boolean, number, string, array, object };

// One value in a JsonTree. It lives as long as the tree, even if that is moved.
class SYNCLINE_EXPORT JsonNode {
 public:
  JsonKind kind() const { return kind_; }
  bool is_array() const { return kind_ == JsonKind::array; }
  bool is_object() const { return kind_ == JsonKind::object; }
  // Returns the canonical text of this value.
  std::string_view text() const { return {text_, text_size_}; }
  // Returns the name of a member, without quotes and escapes.
  std::string_view name() const { return {name_, name_size_}; }
  // Returns the elements of an array, or the members of an object.
  std::span<const JsonNode> children() const { return {children_, count_}; }
  // Returns how many levels of arrays and objects the value has.
  std::size_t levels() const { return levels_; }
  // Returns where the element, or the name of the member, begins in the input.
  std::size_t offset() const { return offset_; }

  // Returns whether the caller has declared that this array or object is one value.
  bool is_whole() const { return is_whole_; }
  void declare_whole() const { is_whole_ = levels_ > 0; }

  // Returns the member with this name, or null. O(log members).
  const JsonNode* member(std::string_view name) const;
  // Returns the content of a string, without quotes and escapes.
  std::string string() const;
  // Returns a number that is written as an integer of 64 bits.
  std::optional<std::int64_t> integer() const;

 private:
  friend class JsonParser;

  const char* text_ = nullptr;
  const char* name_ = nullptr;
  const JsonNode* children_ = nullptr;
  std::uint32_t text_size_ = 0;
  std::uint32_t name_size_ = 0;
  std::uint32_t first_ = 0;  // Where the children are while the tree grows.
  std::uint32_t count_ = 0;
  std::uint32_t offset_ = 0;
  std::uint16_t levels_ = 0;
  JsonKind kind_ = JsonKind::null;
  bool has_escaped_name_ : 1 = false;  // In the input.
  mutable bool is_whole_ : 1 = false;
};

struct JsonLimits {
  std::size_t levels_max = 512;
  std::size_t values_max = 4'000'000;  // Each takes 48 bytes of memory.
};

class SYNCLINE_EXPORT JsonTree {
 public:
  static constexpr std::size_t bytes_max = std::size_t{1} << 31;

  // Parses UTF-8, which may begin with a byte order mark. Fails with `invalid_argument`, which names the line
  // and the column, or with `too_large`. The tree doesn't refer to `json`.
  [[nodiscard]] static Result<JsonTree> parse(std::string_view json, JsonLimits limits = {});
  // Like parse(), for a caller that names the places of mistakes. Each text() is a part of `json`, and
  // objects keep all members in the order of the input, so member() doesn't work.
  [[nodiscard]] static Result<JsonTree> parse_as_written(std::string_view json, JsonLimits limits = {});

  JsonTree(JsonTree&&) = default;
  JsonTree& operator=(JsonTree&&) = default;
  JsonTree(const JsonTree&) = delete;
  JsonTree& operator=(const JsonTree&) = delete;
  ~JsonTree() = default;

  const JsonNode& root() const { return nodes_.back(); }

 private:
  friend class JsonParser;
  JsonTree() = default;

  std::vector<char> text_;
  std::vector<JsonNode> nodes_;
  std::forward_list<std::string> escaped_;  // Names and strings that had escapes.
};

// Returns whether `json` is the canonical text of a value.
SYNCLINE_EXPORT bool is_canonical(std::string_view json);
// Returns whether two values are equal as JSON Patch tests them: 1.0 equals 1.
SYNCLINE_EXPORT bool are_equivalent(const JsonNode& a, const JsonNode& b);

}  // namespace syncline::document
