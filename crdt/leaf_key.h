// Leaf keys: the bytes that name a leaf. They consist of a key, then pairs of a type and a path element.
//
// In each string 0x00 becomes 0x00 0xFF, and 0x00 0x01 ends it. So leaf keys have the order of their parts.
// All leaves of a key lie together, whatever their types, and no string is taken for the start of a longer
// one.
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bytes.h"
#include "error.h"
#include "export.h"

namespace syncline {

// The type of an object. These numbers are part of the formats on wire and disk and never change. Peers keep
// and forward leaves of types that they don't know. Programs may use the numbers from 128 on for their own
// types.
enum class Type : std::uint8_t {
  g_counter = 1,
  pn_counter = 2,
  or_set = 3,
  lww_register = 4,
  lww_map = 5,
  or_map = 6,
  mv_register = 7,
  max_register = 8,
  min_register = 9,
  ew_flag = 10,
  dw_flag = 11,
  g_set = 12,
  g_map = 13,
  rw_set = 14,
  bounded_counter = 15,
  uniques = 16,
  histogram = 17,
  text = 18,
  list = 19,
  document = 20,
};

// What generic code asks about a type; see traits_of().
struct TypeTraits {
  // What readers see of an object.
  enum class Shape {
    unknown,   // Only newer code knows the type.
    scalar,    // One value, or nothing.
    elements,  // A set of values.
    fields,    // A value for each field name.
    children,  // Objects by name.
    items,     // Values and objects in an order.
    document,  // Any JSON.
  };
  // The code that reads and writes the leaves. Similar types share it.
  enum class Logic : std::uint8_t {
    unknown,
    counter,
    bounded,
    set,
    lww,
    mv,
    flag,
    map,
    summary,
    sequence,
    document
  };

  const char* name;  // The name in JSON and in messages, or null for an unknown type.
  Shape shape;
  Logic logic;
  bool has_totals;  // A payload may be the running total of one writer (moved_totals.h).
  bool is_bundled;  // The database packs the leaves. This is part of the format on disk, and never changes.
  bool can_nest;    // Other objects may lie below an object of this type.
};

namespace detail {

// The table of types. It is a switch, so that a type without a row doesn't compile.
#pragma GCC diagnostic push
#pragma GCC diagnostic error "-Wswitch"
constexpr TypeTraits type_row(Type type) {
  using Shape = TypeTraits::Shape;
  using Logic = TypeTraits::Logic;
  constexpr bool yes = true, no = false;
  // clang-format off
  switch (type) {  // The last columns are has_totals, is_bundled and can_nest.
    case Type::g_counter:       return {"g_counter",       Shape::scalar,   Logic::counter,  yes, no,  no};
    case Type::pn_counter:      return {"pn_counter",      Shape::scalar,   Logic::counter,  yes, no,  no};
    case Type::or_set:          return {"or_set",          Shape::elements, Logic::set,      no,  yes, no};
    case Type::lww_register:    return {"lww_register",    Shape::scalar,   Logic::lww,      no,  no,  no};
    case Type::lww_map:         return {"lww_map",         Shape::fields,   Logic::lww,      no,  yes, no};
    case Type::or_map:          return {"or_map",          Shape::children, Logic::map,      no,  yes, yes};
    case Type::mv_register:     return {"mv_register",     Shape::elements, Logic::mv,       no,  no,  no};
    case Type::max_register:    return {"max_register",    Shape::scalar,   Logic::mv,       no,  no,  no};
    case Type::min_register:    return {"min_register",    Shape::scalar,   Logic::mv,       no,  no,  no};
    case Type::ew_flag:         return {"ew_flag",         Shape::scalar,   Logic::flag,     no,  no,  no};
    case Type::dw_flag:         return {"dw_flag",         Shape::scalar,   Logic::flag,     no,  no,  no};
    case Type::g_set:           return {"g_set",           Shape::elements, Logic::set,      no,  yes, no};
    case Type::g_map:           return {"g_map",           Shape::children, Logic::map,      no,  yes, yes};
    case Type::rw_set:          return {"rw_set",          Shape::elements, Logic::set,      no,  yes, no};
    case Type::bounded_counter: return {"bounded_counter", Shape::scalar,   Logic::bounded,  yes, no,  no};
    case Type::uniques:         return {"uniques",         Shape::scalar,   Logic::summary,  no,  no,  no};
    case Type::histogram:       return {"histogram",       Shape::scalar,   Logic::summary,  yes, no,  no};
    case Type::text:            return {"text",            Shape::scalar,   Logic::sequence, no,  no,  no};
    case Type::list:            return {"list",            Shape::items,    Logic::sequence, no,  no,  yes};
    case Type::document:        return {"document",        Shape::document, Logic::document, no,  yes, yes};
  }
  // clang-format on
  return {nullptr, Shape::unknown, Logic::unknown, no, no, no};
}
#pragma GCC diagnostic pop

constexpr std::size_t last_type_number() {
  std::uint8_t number = 255;
  while (type_row(Type{number}).shape == TypeTraits::Shape::unknown) --number;
  return number;
}

// The rows by number. No type has the number 0, so that row serves all unknown types.
inline constexpr auto type_rows = [] {
  std::array<TypeTraits, last_type_number() + 1> rows{};
  for (std::size_t number = 0; number < rows.size(); ++number)
    rows[number] = type_row(static_cast<Type>(number));
  return rows;
}();

}  // namespace detail

// Returns the type's row in the table. Takes any number, also that of an unknown type.
constexpr const TypeTraits& traits_of(Type type) {
  const auto number = static_cast<std::size_t>(type);
  return detail::type_rows[number < detail::type_rows.size() ? number : 0];
}
// Returns whether objects of this type hold other objects by name.
constexpr bool is_map(Type type) { return traits_of(type).logic == TypeTraits::Logic::map; }
// Returns whether objects of this type keep their content in an order (crdt/sequence/).
constexpr bool is_sequence(Type type) { return traits_of(type).logic == TypeTraits::Logic::sequence; }

// The parts of a leaf key.
struct LeafPath {
  std::string key;
  std::vector<std::pair<Type, std::string>> elements;

  friend bool operator==(const LeafPath&, const LeafPath&) = default;
};

class Place;

// Appends `text`, escaped and ended.
SYNCLINE_EXPORT void append_escaped(std::string& out, std::string_view text);
// Appends `text` escaped, but not ended. All strings that start with `text` start with these bytes.
SYNCLINE_EXPORT void append_escaped_prefix(std::string& out, std::string_view text);

// Returns how many bytes a text of this size takes at most, escaped and with its end.
constexpr std::size_t escaped_bytes_max(std::size_t size) { return 2 * size + 2; }
// Like append_escaped(), but writes to `out`.
inline void write_escaped(ByteWriter& out, std::string_view text) {
  for (std::size_t zero; (zero = find_zero(text)) < text.size(); text.remove_prefix(zero + 1)) {
    out.raw(text.substr(0, zero + 1));
    out.byte('\xff');
  }
  out.raw(text);
  out.byte('\0');
  out.byte('\1');
}

// Returns what the keys of all leaves of an object start with: the path of its place, and its type. Append a
// path element to get a leaf key.
SYNCLINE_EXPORT std::string leaf_prefix(Place place, Type type);
// Returns leaf_prefix() with one path element. All types but maps have such leaf keys.
SYNCLINE_EXPORT std::string leaf_key(Place place, Type type, std::string_view element);
SYNCLINE_EXPORT std::string leaf_key(const LeafPath& path);

// Splits a leaf key into its parts. Fails with `malformed` unless leaf_key() could have made it. Unknown
// types are allowed. A path has at most `leaf_depth_max` elements: the names in nested maps, and the leaf's
// own.
inline constexpr std::size_t leaf_depth_max = 33;
[[nodiscard]] SYNCLINE_EXPORT Result<LeafPath> parse_leaf_key(std::string_view bytes);

// Returns whether parse_leaf_key() would succeed. Allocates no memory.
[[nodiscard]] SYNCLINE_EXPORT bool is_leaf_key(std::string_view bytes);

// Where an object is: under a key, or under a name in a map. One place may hold objects of several types.
//
// It only borrows its bytes, so don't make it from a temporary string. To store a place, use OwnedPlace.
class Place {
 public:
  Place() = default;  // The empty key, where types used alone are.
  template <class Text>
  requires(std::convertible_to<const Text&, std::string_view>) Place(const Text& key) : Place(key, false) {}
  Place(std::string&& key) = delete;  // Give the string a name first.
  // Returns the place whose path() is `path`.
  static Place at(std::string_view path) { return {path, true}; }
  template <std::same_as<std::string> Text>
  static Place at(Text&& path) = delete;  // Give the string a name first.

  // Appends what the keys of all leaves at this place start with.
  void append_to(std::string& out) const {
    if (is_path()) {
      out.append(bytes());
    } else {
      append_escaped(out, bytes());
    }
  }
  std::string path() const {
    std::string out;
    append_to(out);
    return out;
  }
  // Returns about how many bytes append_to() appends.
  std::size_t size() const { return size_and_kind_ / 2; }
  // Like append_to(), but writes at most escaped_bytes_max(size()) bytes to `out`.
  void write_to(ByteWriter& out) const { is_path() ? out.raw(bytes()) : write_escaped(out, bytes()); }

 private:
  friend class OwnedPlace;

  Place(std::string_view bytes, bool is_path)
      : data_(bytes.data()), size_and_kind_(2 * bytes.size() + (is_path ? 1 : 0)) {}
  std::string_view bytes() const { return {data_, size()}; }
  bool is_path() const { return size_and_kind_ % 2 == 1; }

  // A place has only two words, so that calls pass it in registers.
  const char* data_ = "\0\1";
  std::size_t size_and_kind_ = 2 * 2 + 1;
};

// A place that owns its bytes. Allocates memory only for a long path, or for a key with a zero byte.
class OwnedPlace {
 public:
  explicit OwnedPlace(Place place) {
    const bool is_plain = place.is_path() || find_zero(place.bytes()) == place.size();
    if (!is_plain || place.size() + path_end.size() > short_max) {
      take_long(place);
      return;
    }
    path_end.copy(copy_bytes(short_.data(), place.bytes()), path_end.size());
    size_ = place.size() + (place.is_path() ? 0 : path_end.size());
  }

  // The place lives as long as this object.
  Place get() const& {
    return Place::at(std::string_view(long_.empty() ? short_.data() : long_.data(), size_));
  }
  Place get() const&& = delete;

 private:
  static constexpr std::size_t short_max = 56;
  static constexpr std::string_view path_end{"\0\1", 2};  // Like append_escaped() writes it.

  [[gnu::noinline]] void take_long(Place place) {
    const std::string path = place.path();
    long_.assign(path.begin(), path.end());
    size_ = path.size();
  }

  std::size_t size_ = 0;
  std::array<char, short_max> short_{};
  std::vector<char> long_;
};

// Returns the path of the place under `name` in a map.
SYNCLINE_EXPORT std::string child_path(Place map, Type type, std::string_view name);

// A leaf key, split into its object and the rest.
struct ObjectLeaf {
  std::string_view place;  // The path of the object's place.
  Type type;
  std::size_t depth;  // The number of path elements: the names in the maps around the object, and the leaf's
                      // own.

  std::size_t prefix_size() const { return place.size() + 1; }  // The size of leaf_prefix().
};
// Splits a leaf key. Returns nothing if something other than maps, lists and documents is around the
// object. Borrows `leaf`.
SYNCLINE_EXPORT std::optional<ObjectLeaf> object_leaf(std::string_view leaf);
template <std::same_as<std::string> Text>
std::optional<ObjectLeaf> object_leaf(Text&& leaf) = delete;  // Give the string a name first.

// Returns the document that has this leaf, even in one of its arrays, texts or counters. Borrows `leaf`.
SYNCLINE_EXPORT std::optional<ObjectLeaf> enclosing_document(std::string_view leaf);

// Returns how many bytes of `leaf` name a map's child and the child's type, or 0 if it has none. The first
// `map_prefix` bytes are the map's leaf_prefix().
SYNCLINE_EXPORT std::size_t child_size(std::string_view leaf, std::size_t map_prefix);

// Returns the number of path elements in `path`. A place directly under a key has none.
SYNCLINE_EXPORT std::size_t path_depth(std::string_view path);

// The parts of a path: the key, and the names in nested maps.
struct PathNames {
  std::string key;
  std::vector<std::pair<Type, std::string>> names;  // The type of each map, and the name in it.
};
SYNCLINE_EXPORT PathNames path_names(std::string_view path);

// Returns the smallest bytes above all that start with `prefix`, or nothing if there are none.
SYNCLINE_EXPORT std::string prefix_end(std::string_view prefix);

}  // namespace syncline
