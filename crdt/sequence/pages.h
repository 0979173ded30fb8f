// Where the dots of a text or a list are stored, and what their payloads mean.
//
// A *page* is a leaf with dots of one writer. A dot's page follows from its actor and its counter, so nothing
// has to be looked up. Readers ignore dots on other pages, and payloads that no writer makes.
// crdt/sequence/README.md explains the words and the order.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "../leaf_access.h"
#include "../run.h"
#include "parts.h"
#include "utf8.h"

namespace syncline::sequence {

// Counters in a text or list are below this number, so that the index can keep a dot in one word.
inline constexpr unsigned counter_bits = 40;
inline constexpr std::uint64_t counter_end = std::uint64_t{1} << counter_bits;

// The first byte of a leaf's path element.
enum class LeafKind : char {
  content = 1,  // A page with headers, and with characters or with the positions of elements.
  spans = 2,    // A page with formats.
  value = 3,    // The register with the value that set() gave to one element.
};

// An object is named by its leaf_prefix(), which ends with its type.
inline Type type_of(std::string_view object) { return Type{static_cast<std::uint8_t>(object.back())}; }
inline Place place_of(std::string_view object) { return Place::at(object.substr(0, object.size() - 1)); }
// Returns what the keys of the object's leaves of this kind start with.
inline std::string leaves_of(std::string_view object, LeafKind kind) {
  return std::string(object) + static_cast<char>(kind);
}

// Returns for how many counters a page has room. Elements and formats can be large, so fewer share a page.
constexpr std::uint64_t page_dots(Type type, LeafKind kind) {
  return type == Type::text && kind == LeafKind::content ? 256 : 16;
}
// Returns the key of the page for this dot, built in `buffer`.
SYNCLINE_EXPORT std::string_view page_key(std::string& buffer, std::string_view object, LeafKind kind,
                                          const Dot& dot);

// The key of the page that an object's writer used last. People type many characters onto one page.
class SYNCLINE_EXPORT LastPage {
 public:
  // Returns page_key(), which is valid until the next call. `object` must be the same in all calls.
  std::string_view key(std::string_view object, LeafKind kind, const ActorId& actor, std::uint64_t counter) {
    if (counter < begin_ || counter >= end_ || kind != kind_ || actor != actor_)
      turn_to(object, kind, {actor, counter});
    return key_;
  }

 private:
  void turn_to(std::string_view object, LeafKind kind, const Dot& dot);

  std::string key_;
  ActorId actor_;
  std::uint64_t begin_ = 0;  // The page has the counters in [begin, end).
  std::uint64_t end_ = 0;
  LeafKind kind_{};
};

// What follows the object in a page's key: the kind, 4 bytes of the actor, the page's number, and the end.
inline constexpr std::size_t page_name_bytes = 1 + 4 + 5 + 2;
// Returns the object if the leaf is a page of this kind, and else an empty view. O(1).
inline std::string_view object_of_page(std::string_view leaf, LeafKind kind = LeafKind::content) {
  if (leaf.size() < page_name_bytes + 3) return {};
  const std::size_t size = leaf.size() - page_name_bytes;
  const bool is_page = leaf[size] == static_cast<char>(kind) && is_sequence(type_of(leaf.substr(0, size))) &&
                       leaf[size - 3] == 0 && leaf[size - 2] == 1 && leaf.find('\0', size) == leaf.size() - 2;
  return is_page ? leaf.substr(0, size) : std::string_view();
}
// Like object_of_page(), but for pages of both kinds.
inline std::string_view object_of_any_page(std::string_view leaf) {
  const std::string_view object = object_of_page(leaf);
  return object.empty() ? object_of_page(leaf, LeafKind::spans) : object;
}
// Returns the dots that belong on this page, each once. `runs` must be sorted by dot. The result is `runs`
// itself, or a copy in `kept`.
SYNCLINE_EXPORT std::span<const DotRun> own_dots(std::string_view leaf, LeafKind kind,
                                                 std::span<const DotRun> runs, std::vector<DotRun>& kept);

// The dot that begins a bunch: what one actor typed in one stretch.
struct Header {
  // The first byte of its payload is 10sxxxxx: s is the side, and xxxxx bytes follow.
  static constexpr unsigned mark = 0x80;
  static constexpr unsigned right_bit = 0x20;

  Dot dot;
  Dot parent;               // The character on which the bunch hangs. Counter 0 means the start.
  Side side = Side::right;  // The bunch stands on this side of its parent.
};
SYNCLINE_EXPORT std::string to_payload(const Header& header);
// Returns nothing if this single dot isn't a header.
inline std::optional<Header> header_from(const DotRun& dot) {
  const std::string_view bytes = dot.payload.bytes;
  std::optional<Header> header;  // Filled in its place, because a copy would take as long as the rest.
  if (!dot.has_units() || !continues_character(bytes.front())) return header;
  header.emplace();
  header->dot.actor = dot.dot.actor, header->dot.counter = dot.dot.counter;
  ByteReader in(bytes.substr(1));
  if (in.left() == 0) return header;
  if ((static_cast<std::uint8_t>(bytes.front()) & Header::right_bit) == 0) header->side = Side::left;
  const bool is_own = in.left() < ActorId::size_bytes;
  header->parent.actor = is_own ? dot.dot.actor : *ActorId::from(*in.take(ActorId::size_bytes));
  const std::uint64_t number = in.varint().value_or(0);
  header->parent.counter = is_own ? dot.dot.counter - number : number;
  if (in.left() != 0 || number == 0 || number >= (is_own ? dot.dot.counter : counter_end)) header.reset();
  return header;
}

// Splits a run of a content page. Calls header(const Header&) for each header, and content(const DotRun&) for
// each stretch of characters, or for each other dot of a list.
template <class OnHeader, class OnContent>
void for_each_part(Type type, const DotRun& run, const OnHeader& header, const OnContent& content) {
  if (!run.has_units()) {
    if (type == Type::list) content(run);
    return;
  }
  std::string_view rest = run.payload.bytes;
  for (DotRun part{run.dot, {}, 0}; !rest.empty(); rest.remove_prefix(part.payload.bytes.size())) {
    const Length text = continues_character(rest.front()) ? Length() : measure(rest);
    part.dot.counter += part.count;
    part.count = std::max<std::uint64_t>(text.characters, 1);
    part.payload.bytes = rest.substr(0, text.utf8 > 0 ? text.utf8 : unit_size(rest.front()));
    if (text.utf8 == 0) {
      if (const auto found = header_from(part)) header(*found);
    } else if (type == Type::text) {
      content(part);
    }
  }
}

// Scans leaves like LeafReader::scan(), but gives runs and never stops early.
using PageVisit = std::function<void(std::string_view leaf, std::span<const DotRun> runs)>;
using PageScan = std::function<void(std::string_view prefix, const PageVisit& visit)>;

// Returns a PageScan that refers to `reader`. Its runs are single dots.
template <LeafReader R>
PageScan scan_of(R& reader) {
  return [&reader](std::string_view prefix, const PageVisit& visit) {
    std::vector<DotRun> runs;
    reader.scan(prefix, [&](std::string_view leaf, std::span<const LiveDotView> live) -> bool {
      runs.clear();
      for (const LiveDotView& each : live) runs.push_back({each.dot, {each.stamp, each.bytes}});
      visit(leaf, runs);
      return true;
    });
  };
}

// Calls fn(const DotRun&) for the dots on the object's pages of one kind. Each actor's counters ascend.
template <class Fn>
void for_each_run(const PageScan& scan, std::string_view object, LeafKind kind, const Fn& fn) {
  std::vector<DotRun> kept;
  scan(leaves_of(object, kind), [&](std::string_view leaf, std::span<const DotRun> runs) {
    if (object_of_page(leaf, kind).size() != object.size()) return;
    for (const DotRun& run : own_dots(leaf, kind, runs, kept)) fn(run);
  });
}

}  // namespace syncline::sequence
