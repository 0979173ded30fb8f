// The rules of MvRegister, MaxRegister and MinRegister, wherever their leaves are.
//
// Each register is one leaf. A payload is a value's canonical bytes; its stamp is the time of the write. A
// write removes the dots that it saw. Concurrent writes stay side by side until a replica that sees them
// writes. The three types differ only in which values readers see. They are the MVReg, MaxReg and MinReg of
// Almeida, Shoker, Baquero, "Delta State Replicated Data Types", 2018.
//
// A payload of an MvRegister may also have several values, so that an import can restore concurrent writes. A
// change has only one row, and so one dot, for each leaf. Such a payload is `several_mark`, then for each
// value the length of its canonical bytes and these bytes, in ascending order.
#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "bytes.h"
#include "leaf_access.h"
#include "operation.h"
#include "value.h"

namespace syncline {

inline constexpr char several_mark = 0x18;  // No value starts with it.

// Appends the payload for these values, which must be sorted and unique.
inline void append_mv_payload(std::string& out, const std::vector<Value>& values) {
  if (values.size() == 1) return values.front().append_bytes(out);
  out.push_back(several_mark);
  for (const Value& value : values) {
    const std::string bytes = value.to_bytes();
    put_varint(out, bytes.size());
    out += bytes;
  }
}

// Returns the values in a payload, in order. Returns none unless append_mv_payload() could have made it.
SYNCLINE_EXPORT std::vector<Value> mv_payload_values(std::string_view payload);

// Returns the values of live dots, sorted and unique. Ignores bytes that aren't a value: only a lying peer
// writes them.
SYNCLINE_EXPORT std::vector<Value> mv_values(std::span<const LiveDotView> live);

// Returns whether `a` is less than `b` in a MaxRegister or MinRegister. An integer and a double compare
// exactly by their values. All other pairs, and equal numbers, compare by their canonical bytes.
SYNCLINE_EXPORT bool ranks_below(const Value& a, const Value& b);

// Returns what a register of that type shows: all values, the greatest, or the least.
SYNCLINE_EXPORT std::vector<Value> mv_values(Type type, std::span<const LiveDotView> live);

template <LeafReader R>
std::vector<Value> mv_get(R& reader, Type type, Place place) {
  std::vector<LiveDotView> live;
  reader.for_each_live(std::string_view(leaf_key(place, type, {})),
                       [&live](const LiveDotView& dot) { live.push_back(dot); });
  return mv_values(type, live);
}

// Writes a value, which replaces the present ones. A MaxRegister or MinRegister ignores a value that isn't
// greater, or less. Returns whether a row was made.
template <LeafAccess A>
bool mv_set(A& access, Type type, Place place, const Value& value) {
  if (value.is_out_of_range())
    return refuse_out_of_range(access, leaf_key(place, type, {}), value.to_bytes());
  const auto slot = access.open(write_leaf_key(access.key_buffer(), place, type, {}));
  std::string& bytes = access.key_buffer();
  bytes.clear();
  value.append_bytes(bytes);
  bool better = true;
  if (type != Type::mv_register) {
    access.for_each_live(slot, [&](const LiveDotView& dot) {
      const Result<Value> held = Value::from_bytes(dot.bytes);
      if (!held) return;
      better = better && (type == Type::max_register ? ranks_below(*held, value) : ranks_below(value, *held));
    });
  }
  // The stamp decides nothing. It only records when this was written.
  if (better) access.put(slot, access.hlc(), std::string_view(bytes));
  return better;
}

// Replaces the values of an MvRegister by several others, as if they had been written concurrently. `values`
// must be sorted, unique and not empty.
template <LeafAccess A>
void mv_set_several(A& access, Place place, const std::vector<Value>& values) {
  for (const Value& value : values)
    if (value.is_out_of_range())
      refuse_out_of_range(access, leaf_key(place, Type::mv_register, {}), value.to_bytes());
  const auto slot = access.open(write_leaf_key(access.key_buffer(), place, Type::mv_register, {}));
  std::string& bytes = access.key_buffer();
  bytes.clear();
  append_mv_payload(bytes, values);
  access.put(slot, access.hlc(), std::string_view(bytes));
}

// Removes all values. Concurrent writes survive. Returns whether there were any.
template <LeafAccess A>
bool mv_clear(A& access, Type type, Place place) {
  return access.remove(access.open(write_leaf_key(access.key_buffer(), place, type, {})));
}

}  // namespace syncline
