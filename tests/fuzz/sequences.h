// Edits of a text or a list that one byte of a fuzzer's input chooses.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>

#include "crdt/sequence/list_logic.h"
#include "crdt/sequence/text_logic.h"

namespace syncline::fuzz {

// Makes one valid edit. The low three bits of `number` choose the kind, and the others the position.
template <LeafAccess A>
void edit_sequence(A& access, Place place, Type type, std::size_t number) {
  const std::size_t size = access.index(leaf_prefix(place, type)).size();
  const std::size_t kind = number % 8;
  const std::size_t at = number / 8 * size / 31;
  const std::size_t count = std::min(1 + number % 5, size - at);
  const Value value(static_cast<std::int64_t>(number));
  if (number == 254) {
    erase_object(access, place, type);
  } else if (type == Type::text && kind == 0) {
    sequence::text_mark(access, place, {at, at + count}, "size", value, Expand::after);
  } else if (type == Type::text) {
    const std::string text =
        std::string(number == 255 ? 300 : kind - 1, static_cast<char>('a' + number % 26));
    sequence::text_splice(access, place, at, kind < 3 ? count : 0, kind % 2 == 0 ? text + "é😀" : text);
  } else if (count == 0 || kind > 3) {
    sequence::list_insert(access, place, at, value, kind == 4 ? std::optional(Type::text) : std::nullopt);
  } else if (kind == 0) {
    sequence::list_erase(access, place, at, count);
  } else if (kind == 1 && !sequence::list_items(access, place, at, 1).front().type) {
    sequence::list_set(access, place, at, value);
  } else {
    sequence::list_move(access, place, at, number % size);
  }
}

}  // namespace syncline::fuzz
