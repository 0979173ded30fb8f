// The interface between data types and the places where their leaves are stored.
//
// The rules of each type are written once, as templates over these concepts. They work in three homes: an
// open transaction of a keyspace, a keyspace that is only read, and a type used alone (LeafMap, LeafEdit). A
// home doesn't know any types, and a type doesn't know where its leaves are.
#pragma once

#include <concepts>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dot.h"
#include "error.h"
#include "leaf.h"
#include "leaf_key.h"
#include "row.h"
#include "run.h"

namespace syncline {

namespace sequence {
struct Index;
}

// Reads leaves.
//
//   for_each_live(leaf, see)
//       Calls see(const LiveDotView&) for each live dot of the leaf, in dot order. An absent leaf has none.
//   scan(prefix, visit)
//       Calls visit(leaf, live dots) for each leaf whose key starts with `prefix`, in key order, until it
//       returns false. The views are valid during the call.
//   scan_from(prefix, from, visit)
//       Scans like scan(), but starts at the first leaf that isn't less than `from`. That must not be less
//       than `prefix`.
//
// If reading can fail, as on a disk, the reader remembers its first failure. The code that made the reader
// must check for one after the query, and then discard the result.
template <class R>
concept LeafReader = requires(R& reader, std::string_view leaf, void (*see)(const LiveDotView&),
                              bool (*visit)(std::string_view, std::span<const LiveDotView>)) {
  reader.for_each_live(leaf, see);
  reader.scan(leaf, visit);
  reader.scan_from(leaf, leaf, visit);
};

// Writes leaves within one change. Reads include the change's pending writes, whose dots have the counter
// `pending_counter`.
//
//   self()                    Returns the actor that writes.
//   hlc()                     Returns the change's timestamp.
//   key_buffer()              Returns a string to build keys and payloads in, so that writing needs no new
//                             memory. Slots don't refer to it.
//   open(leaf)                Returns a slot: a cheap handle to the leaf, which may be absent. It stays
//                             valid as long as the access.
//   for_each_live(slot, see)  Works as in LeafReader.
//   put(slot, stamp, bytes)   Makes a row that replaces all live dots of the leaf by a new one with this
//                             payload. Replaces the change's earlier row for this leaf.
//   remove(slot)              Makes a row that removes all live dots of the leaf. If there was none, makes
//                             no row and returns false.
//   fail(error)               Makes the whole change fail. The first error counts.
//
// The visitor of a scan may write, which ends the views of its live dots. The scan goes on behind its leaf.
template <class A>
concept LeafAccess = LeafReader<A> &&
    requires(A& access, std::string_view leaf, void (*see)(const LiveDotView&), std::string_view bytes,
             Error error) {
  { access.self() } -> std::convertible_to<ActorId>;
  { access.hlc() } -> std::convertible_to<std::uint64_t>;
  { access.key_buffer() } -> std::same_as<std::string&>;
  access.for_each_live(access.open(leaf), see);
  access.put(access.open(leaf), std::uint64_t{0}, bytes);
  { access.remove(access.open(leaf)) } -> std::same_as<bool>;
  access.fail(std::move(error));
};

// Writes the leaves of lists and texts, too. All homes of the library can.
//
// Lists and texts keep many dots at one leaf. Don't use put() for such a leaf, but:
//
//   next_counter()            Returns the counter that append() gives to its first dot.
//   append(slot, payloads, n) Adds a run of n dots (crdt/run.h), and keeps the leaf's other dots.
//   remove(slot, dot, n)      Removes n live dots with consecutive counters.
//   index(leaf prefix)        Returns the object's index, which the caller must keep in step with these
//   writes.
template <class A>
concept SequenceAccess = LeafAccess<A> && requires(A& access, std::string_view leaf) {
  { access.next_counter() } -> std::same_as<std::uint64_t>;
  access.append(access.open(leaf), PayloadView(), 1);
  access.remove(access.open(leaf), Dot(), 1);
  { access.index(leaf) } -> std::same_as<sequence::Index&>;
};

// Returns leaf_key(place, type, element), built in `buffer` to reuse its memory. The buffer may keep
// spare bytes after the key.
inline std::string_view write_leaf_key(std::string& buffer, Place place, Type type,
                                       std::string_view element) {
  ByteWriter out(buffer, escaped_bytes_max(place.size()) + 1 + escaped_bytes_max(element.size()));
  place.write_to(out);
  out.byte(static_cast<char>(type));
  write_escaped(out, element);
  return out.view();
}

// Returns the escaped key that a leaf or a prefix starts with, or an empty view if it has no whole key.
inline std::string_view escaped_key_of(std::string_view leaf) {
  constexpr std::string_view end("\0\1", 2);
  const std::size_t at = leaf.find(end);
  return at == std::string_view::npos ? std::string_view() : leaf.substr(0, at + end.size());
}

// Finds the path element of a leaf whose type isn't a map of objects: the bytes after the leaf_prefix(),
// which has `prefix_size` bytes. Unescapes it into `buffer` only if needed. Returns false if more elements
// follow, or if `leaf` isn't a leaf key.
inline bool flat_element(std::string_view leaf, std::size_t prefix_size, std::string& buffer,
                         std::string_view& element) {
  constexpr std::string_view end("\x00\x01", 2);
  leaf.remove_prefix(prefix_size);
  if (!leaf.ends_with(end)) return false;
  leaf.remove_suffix(end.size());
  if (leaf.find('\0') == std::string_view::npos) {
    element = leaf;
    return true;
  }
  buffer.clear();
  for (std::size_t at; (at = leaf.find('\0')) != std::string_view::npos; leaf.remove_prefix(at + 2)) {
    if (at + 1 >= leaf.size() || leaf[at + 1] != '\xff') return false;
    buffer.append(leaf.substr(0, at + 1));
  }
  buffer.append(leaf);
  element = buffer;
  return true;
}

// Scans like access.scan(), and calls write() for what `collect` has collected: at the end, and after each
// few megabytes of keys. Stops once the change has failed, so that a change that is too large takes little
// memory. If `collect` returns false, stops without a further write().
template <LeafAccess A, class Collect, class Write>
void scan_and_write(A& access, std::string_view prefix, const Collect& collect, const Write& write) {
  constexpr std::size_t part_bytes = std::size_t{8} << 20;
  std::string rest;
  for (std::string_view from = prefix;; from = rest) {
    std::size_t bytes = 0;
    std::string next;
    bool is_stopped = false;
    access.scan_from(prefix, from, [&](std::string_view leaf, std::span<const LiveDotView> live) -> bool {
      if (bytes > part_bytes) return next = leaf, false;
      bytes += sizeof(std::string) + leaf.size();
      is_stopped = !collect(leaf, live);
      return !is_stopped;
    });
    if (is_stopped) return;
    write();
    if (next.empty()) return;
    if constexpr (requires { access.failed(); })
      if (access.failed()) return;
    rest = std::move(next);
  }
}

// Removes all leaves of an object. Returns whether there were any. Only for types whose removals leave
// nothing behind. O(leaves).
template <LeafAccess A>
bool remove_leaves(A& access, Place place, Type type) {
  std::vector<std::string> seen;
  bool had_any = false;
  const auto collect = [&](std::string_view leaf, std::span<const LiveDotView>) {
    seen.emplace_back(leaf);
    return had_any = true;
  };
  scan_and_write(access, leaf_prefix(place, type), collect, [&] {
    for (const std::string& leaf : std::exchange(seen, {}))
      access.remove(access.open(std::string_view(leaf)));
  });
  return had_any;
}

// Compares two writes to a register by (stamp, actor, counter). The greatest is shown.
inline bool register_less(const LiveDotView& a, const LiveDotView& b) {
  return a.stamp != b.stamp ? a.stamp < b.stamp : a.dot < b.dot;
}

}  // namespace syncline
