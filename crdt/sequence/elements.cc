#include "crdt/sequence/elements.h"

#include <charconv>

#include "crdt/bytes.h"

namespace syncline::sequence {
namespace {

constexpr std::size_t name_digits = 2 * sizeof(ElementId);

}  // namespace

std::uint64_t stir(std::uint64_t hash, std::uint64_t number) {
  hash += number + 0x9e37'79b9'7f4a'7c15;
  hash = (hash ^ hash >> 30) * 0xbf58'476d'1ce4'e5b9;
  hash = (hash ^ hash >> 27) * 0x94d0'49bb'1331'11eb;
  return hash ^ hash >> 31;
}

std::string element_name(ElementId id) {
  std::string name(name_digits, '0');
  for (auto digit = name.rbegin(); id != 0; id /= 16) *digit++ = "0123456789abcdef"[id % 16];
  return name;
}

std::optional<ElementId> element_named(std::string_view name) {
  ElementId id = 0;
  std::from_chars(name.data(), name.data() + name.size(), id, 16);
  return element_name(id) == name ? std::optional(id) : std::nullopt;
}

ElementDot ElementDot::make(const Dot& next, std::uint64_t hlc, Kind kind, std::string content) {
  ElementId id = stir(stir(0, hlc), next.counter);
  for (const std::string_view bytes : {next.actor.view(), std::string_view(content)})
    for (const char byte : bytes) id = stir(id, static_cast<std::uint8_t>(byte));
  return {next, kind, id, 0, std::move(content)};
}

// A payload is: the kind, the id with its high byte first, the stamp as a varint, the content.
std::string ElementDot::to_payload() const {
  std::string bytes(1, static_cast<char>(kind));
  for (int shift = 56; shift >= 0; shift -= 8) bytes.push_back(static_cast<char>(id >> shift));
  put_varint(bytes, stamp);
  return bytes.append(content);
}

std::optional<ElementDot> ElementDot::from(const DotRun& dot) {
  ByteReader in(dot.payload.bytes);
  const auto head = in.take(1 + sizeof(ElementId));
  const auto moved = in.varint();
  if (!head || !moved) return std::nullopt;
  ElementDot read{dot.dot, static_cast<Kind>(head->front()), 0, *moved, std::string(in.rest())};
  for (const char byte : head->substr(1)) read.id = read.id << 8 | static_cast<std::uint8_t>(byte);
  const bool fits = (read.kind == Kind::value && Value::from_bytes(read.content)) ||
                    (read.kind == Kind::object && read.content.size() == 1 && read.content[0] != 0) ||
                    (read.kind == Kind::presence && read.content.empty());
  return fits ? std::optional(std::move(read)) : std::nullopt;
}

ListItem ElementDot::to_item() const {
  if (kind == Kind::value) return {element_name(id), *Value::from_bytes(content), {}};
  return {element_name(id), {}, Type{static_cast<std::uint8_t>(content[0])}};
}

void Elements::add(ElementDot dot) {
  const Dot key = dot.dot;
  remove(key);
  ranks_.insert(rank_of(dot));
  dots_.emplace(key, std::move(dot));
}

void Elements::remove(const Dot& dot) {
  if (const auto removed = dots_.extract(dot)) ranks_.erase(rank_of(removed.mapped()));
}

std::vector<const ElementDot*> Elements::dots_of(ElementId id) const {
  std::vector<const ElementDot*> found;
  for (auto rank = ranks_.lower_bound({id}); rank != ranks_.end() && rank->id == id; ++rank)
    found.push_back(&at(rank->dot));
  return found;
}

const ElementDot* Elements::shown(ElementId id) const {
  const auto first = ranks_.lower_bound({id});
  const auto end = id + 1 == 0 ? ranks_.end() : ranks_.lower_bound({id + 1});
  if (first == end || !std::prev(end)->is_position) return nullptr;
  const ElementDot& position = at(std::prev(end)->dot);
  return position.kind == ElementDot::Kind::object && first->is_position ? nullptr : &position;
}

}  // namespace syncline::sequence
