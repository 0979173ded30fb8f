// The rules of last-writer-wins registers and maps, wherever their leaves are.
//
// A register is one leaf; a map has one leaf per field. A payload is the value's canonical bytes. A write
// removes the dots that it saw. Readers see the greatest live dot by (stamp, actor, counter). Merging never
// drops the others, because the result would then depend on the order of arrival.
#pragma once

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "hlc.h"
#include "leaf_access.h"
#include "operation.h"
#include "stamp_limit.h"
#include "value.h"

namespace syncline {

namespace detail {
// Raises the stamp of a write above that of a dot that it replaces.
template <class Access>
void raise_stamp(std::uint64_t& stamp, Access& access, const LiveDotView& seen) {
  if (seen.stamp > stamp && seen.stamp > stamp_limit(access)) return;
  // An own pending write needs no greater stamp to be replaced, because only one of the two is committed. A
  // peer's stamp may be the greatest possible. The tie does no harm, because this write removes the peer's.
  const bool beatable = seen.dot.counter != pending_counter && seen.stamp != ~std::uint64_t{0};
  stamp = std::max(stamp, seen.stamp + (beatable ? 1 : 0));
}
}  // namespace detail

// Writes `value` at the leaf. Returns whether a row was made.
//
// Without a timestamp, the write gets max(the change's timestamp, greatest seen + 1), so it beats all that it
// saw. Stamps above stamp_limit() don't count for that; the write removes their dots like all others.
//
// With a timestamp, it makes a row only if it beats all that it sees by (timestamp, actor, counter). So the
// result is that of concurrent writes. It makes no row for a repetition of this actor's own write. Fails with
// `invalid_argument` if the timestamp is 2^62 or more.
template <LeafAccess A>
bool lww_put(A& access, std::string_view leaf, const Value& value,
             std::optional<std::uint64_t> timestamp = std::nullopt) {
  if (value.is_out_of_range()) return refuse_out_of_range(access, leaf, value.to_bytes());
  if (timestamp && *timestamp >= Hlc::stamp_max) {
    access.fail(
        refused_write(Errc::invalid_argument, leaf, true, {}, "timestamps of callers must be below 2^62"));
    return false;
  }
  const auto slot = access.open(leaf);
  std::string& bytes = access.key_buffer();
  bytes.clear();
  value.append_bytes(bytes);
  const ActorId self = access.self();
  bool beats_all = true;
  std::uint64_t stamp = timestamp ? *timestamp : access.hlc();
  access.for_each_live(slot, [&](const LiveDotView& seen) {
    if (timestamp) {
      const bool is_repeated = seen.stamp == stamp && seen.dot.actor == self && seen.bytes == bytes;
      const bool beats = seen.stamp != stamp ? seen.stamp < stamp : seen.dot.actor <= self;
      beats_all = beats_all && beats && !is_repeated;
      return;
    }
    detail::raise_stamp(stamp, access, seen);
  });
  if (!beats_all) return false;
  access.put(slot, stamp, std::string_view(bytes));
  return true;
}

// Returns the value of a register with these live dots, or nothing if there is none. Ignores bytes that
// aren't a value: only a lying peer writes them.
inline std::optional<Value> lww_value(std::span<const LiveDotView> live) {
  const LiveDotView* greatest = nullptr;
  std::optional<Value> value;
  for (const LiveDotView& dot : live) {
    if (greatest != nullptr && register_less(dot, *greatest)) continue;
    if (Value::read_into(value, dot.bytes)) greatest = &dot;
  }
  return value;
}

// Returns the value of the register at a leaf, or nothing if there is none.
template <LeafReader R>
std::optional<Value> lww_get(R& reader, std::string_view leaf) {
  std::optional<LiveDotView> greatest;
  std::optional<Value> value;
  reader.for_each_live(leaf, [&](const LiveDotView& dot) {
    if (greatest && register_less(dot, *greatest)) return;
    if (Value::read_into(value, dot.bytes)) greatest = dot;
  });
  return value;
}

// --- Registers -------------------------------------------------------------------------

template <LeafAccess A>
bool register_set(A& access, Place place, const Value& value,
                  std::optional<std::uint64_t> timestamp = std::nullopt) {
  return lww_put(access, write_leaf_key(access.key_buffer(), place, Type::lww_register, {}), value,
                 timestamp);
}

// Removes the value. A concurrent write survives. Returns whether there was one.
template <LeafAccess A>
bool register_clear(A& access, Place place) {
  return access.remove(access.open(write_leaf_key(access.key_buffer(), place, Type::lww_register, {})));
}

template <LeafReader R>
std::optional<Value> register_get(R& reader, Place place) {
  return lww_get(reader, leaf_key(place, Type::lww_register, {}));
}

// --- Maps ------------------------------------------------------------------------------

// Writes a field like lww_put(). Its name can be any bytes.
template <LeafAccess A>
bool map_set(A& access, Place place, std::string_view field, const Value& value,
             std::optional<std::uint64_t> timestamp = std::nullopt) {
  return lww_put(access, write_leaf_key(access.key_buffer(), place, Type::lww_map, field), value, timestamp);
}

// Removes a field. A concurrent write survives. Returns whether it existed.
template <LeafAccess A>
bool map_remove(A& access, Place place, std::string_view field) {
  return access.remove(access.open(write_leaf_key(access.key_buffer(), place, Type::lww_map, field)));
}

template <LeafReader R>
std::optional<Value> map_get(R& reader, Place place, std::string_view field) {
  std::array<char, 192> room;  // Most keys fit, and need no allocation.
  if (escaped_bytes_max(place.size()) + 1 + escaped_bytes_max(field.size()) > room.size())
    return lww_get(reader, leaf_key(place, Type::lww_map, field));
  ByteWriter leaf(room.data());
  place.write_to(leaf);
  leaf.byte(static_cast<char>(Type::lww_map));
  write_escaped(leaf, field);
  return lww_get(reader, leaf.view());
}

// Returns how many fields map_for_each() would visit, but builds no values.
template <LeafReader R>
std::size_t map_size(R& reader, Place place) {
  const std::string prefix = leaf_prefix(place, Type::lww_map);
  std::string buffer;
  std::size_t size = 0;
  reader.scan(std::string_view(prefix), [&](std::string_view leaf, std::span<const LiveDotView> live) -> bool {
    std::string_view field;
    if (!flat_element(leaf, prefix.size(), buffer, field)) return true;
    for (const LiveDotView& dot : live) {
      if (!Value::are_canonical(dot.bytes)) continue;
      ++size;
      break;
    }
    return true;
  });
  return size;
}

// Calls fn(std::string_view field, const Value&) for each field, in byte order, until it returns false.
// Starts at the field `from`.
template <LeafReader R, class Fn>
void map_for_each(R& reader, Place place, std::string_view from, Fn&& fn) {
  const std::string prefix = leaf_prefix(place, Type::lww_map);
  std::string first = prefix;
  append_escaped_prefix(first, from);
  std::string buffer;
  reader.scan_from(std::string_view(prefix), std::string_view(first),
                   [&](std::string_view leaf, std::span<const LiveDotView> live) -> bool {
                     std::string_view field;
                     if (!flat_element(leaf, prefix.size(), buffer, field)) return true;
                     const std::optional<Value> value = lww_value(live);
                     return !value || fn(field, *value);
                   });
}

}  // namespace syncline
