// How a document lies in leaves. crdt/document/README.md has the rules and their reasons.
//
// Each place is a last-writer-wins register, whose leaf key is the place's *path*. The paths of everything
// below the place begin with it:
//
//   the document            <place> document ""
//   a member                <path> document <name>
//   a marker's content      <path> document 0xff <id>    a list, a text, a counter or pieces are there
//   an element              <content> list <element's id>
//
// A register holds the canonical JSON of a value, or a marker. An element needs no register until it is
// replaced: the list has its first value, or says that it is an object or an array.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "crdt/document/leaves.h"
#include "crdt/document/pointer.h"
#include "crdt/document/record_notes.h"

namespace syncline::document {

// What a place holds. The numbers of markers are the first byte of their payloads, and never change.
enum class Form : char {
  object = 1,
  array = 2,
  text = 3,
  counter = 4,
  pieces = 5,  // A value that is too long for one payload.
  value,       // A scalar, or an array or object that is replaced as a whole.
  absent,
};

inline constexpr std::size_t content_id_bytes = 8;
inline constexpr char content_mark = '\xff';  // No name begins with it, because names are UTF-8.
inline constexpr std::size_t piece_bytes_max = std::size_t{16} * 1024;
// A place this deep still has room for the leaves of a text.
inline constexpr std::size_t place_depth_max = leaf_depth_max - 2;
inline constexpr std::size_t path_bytes_max = std::size_t{12} * 1024;

// The stamp of a write that yields to each concurrent one. Only a seed has less.
inline constexpr std::uint64_t weakest_stamp = 1;

// Returns when a write was made, or nothing for a seed, a default, and a write without a stamp.
inline std::optional<std::chrono::milliseconds> time_of(std::uint64_t stamp) {
  const auto time = Hlc::to_wall(stamp);
  return time.count() != 0 ? std::optional(time) : std::nullopt;
}

// Mixes bytes into a hash, by FNV-1a. Ids and names of leaves depend on it, so it never changes.
constexpr std::uint64_t mixed(std::uint64_t hash, std::string_view bytes) {
  for (const char byte : bytes) hash = (hash ^ static_cast<std::uint8_t>(byte)) * 0x100'0000'01b3;
  return hash;
}

// A payload of a register. It borrows its bytes.
struct SYNCLINE_EXPORT Held {
  Form form = Form::absent;
  std::string_view bytes;  // The JSON of a value, or the id of a marker's content.

  // Returns `absent` for bytes that no writer makes.
  static Held from(std::string_view payload);
  // Returns what an element holds while it has no register.
  static Held from(const sequence::ElementDot& position);
};

// Returns the dot that readers see, or null.
SYNCLINE_EXPORT const LiveDotView* winner_of(std::span<const LiveDotView> live, Held& held,
                                             const FormerEdits* former = nullptr);

// A place in a document, and what it held when it was read.
class Spot {
 public:
  // Sets `naming`, unless it is null, to the dot that has last named the record: a note, or else the marker.
  static Spot root(Source& source, Place document, Dot* naming = nullptr);
  Spot member(Source& source, std::string_view name) const;
  // Like member(), but makes this Spot the member.
  void enter(Source& source, std::string_view name);
  // Returns the element of this array that has this position dot.
  Spot element(Source& source, const sequence::ElementDot& position) const;
  Spot element(Source& source, std::size_t position) const;
  // Returns this place with content that no marker names, so that all writes into it are hidden.
  Spot with_erased_content() const;

  const std::string& path() const { return path_; }
  // Returns the name of a member as it is stored, and otherwise an empty view.
  std::string_view name() const;
  // Returns the number of elements in path().
  std::size_t depth() const { return depth_; }
  bool is_root() const { return is_root_; }
  bool is_element() const { return is_element_; }
  Form form() const { return form_; }
  Held held() const { return {form_, bytes_}; }
  // Returns whether the place has a scalar, or an array or object that is only written as a whole.
  bool is_one_value() const { return form_ == Form::value || form_ == Form::pieces; }
  // Returns whether the register has writes besides the one that readers see.
  bool has_losers() const { return has_losers_; }
  // Returns the write that readers see. Its counter is 0 if the place has no register.
  const Dot& write() const { return write_; }
  std::uint64_t stamp() const { return stamp_; }
  // Return the writes that readers ignore, or null: here and in the members below, or only in those.
  const FormerEdits* former_edits() const { return former_.get(); }
  const FormerEdits* former_members() const { return former_members_.get(); }

  // Returns the path of a marker's content, and its depth.
  std::string content() const;
  std::size_t content_depth() const { return bytes_.empty() ? depth_ : depth_ + 1; }
  // Returns the index of an array. It is valid until the source uses another.
  const sequence::Index& elements(Source& source) const;

 private:
  Spot(Source& source, std::string path, std::size_t depth, Held otherwise,
       std::shared_ptr<const FormerEdits> former = {}, Dot* naming = nullptr);
  void read(Source& source, Held otherwise, Dot* naming);

  std::string path_;
  std::size_t depth_;
  std::string bytes_;
  Dot write_;
  std::uint64_t stamp_ = 0;
  std::shared_ptr<const FormerEdits> former_, former_members_;
  Form form_;
  bool is_element_;
  bool is_root_ = false;
  bool has_losers_ = false;
};

// Append one path element.
void append_member(std::string& path, std::string_view name);
SYNCLINE_EXPORT void append_content(std::string& path, std::string_view id);
void append_element(std::string& path, sequence::ElementId id);

// Returns whether a member's path is short enough for a leaf.
constexpr bool has_room(std::size_t path_bytes, std::string_view name) {
  return path_bytes + 1 + escaped_bytes_max(name.size()) <= path_bytes_max;
}

// One path element of a leaf key, as it is stored.
struct PathStep {
  Type type{};
  std::string_view name;  // Escaped.
  std::size_t end = 0;    // Where the next element begins.

  // Returns the element that begins at `at`, or nothing at the end of the key.
  static std::optional<PathStep> at(std::string_view leaf, std::size_t at);
  bool is_member() const { return type == Type::document && !name.starts_with(content_mark); }
  // Returns a member's name, unless it isn't UTF-8.
  std::optional<std::string> member_name() const;
};

// How far steps lead through the places that have leaves.
struct Reach {
  Spot spot;
  Steps rest;  // Lead into a value, or nowhere.

  // Returns whether the place can become a text or a counter, perhaps by unfolding its element.
  bool may_have_leaves() const {
    return spot.depth() + rest.size() <= place_depth_max &&
           (rest.empty() || (spot.is_element() && spot.is_one_value() && spot.held().bytes.starts_with('{')));
  }
};
// `naming` is as in Spot::root().
SYNCLINE_EXPORT Reach reach(Source& source, Place document, Steps steps, Dot* naming = nullptr);

// Returns the step of a pointer that names an element by its identity.
std::string pinned_step(sequence::ElementId id);
// Rewrites the steps that lead to elements with leaves.
enum class ElementNames { positions, identities };
void name_elements(Source& source, Place document, std::span<std::string> steps, ElementNames names);

}  // namespace syncline::document
