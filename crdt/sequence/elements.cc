#include "crdt/sequence/elements.h"

#include <charconv>

#include "crdt/bytes.h"
#include "crdt/sequence/pages.h"
#include "crdt/sequence/radix_sort.h"

namespace syncline::sequence {
namespace {

constexpr std::size_t name_digits = 2 * sizeof(ElementId);

// Returns whether readers see an element, given its last dot by rank.
bool is_shown(const ElementDot& last, bool has_presence) {
  return last.kind == ElementDot::Kind::value || (last.kind == ElementDot::Kind::object && has_presence);
}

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

// In a document, the name follows the list directly.
std::optional<std::pair<std::string_view, ElementId>> element_of_register(std::string_view leaf) {
  constexpr char list_end[] = {0, 1, static_cast<char>(Type::list)};
  constexpr std::size_t name_bytes = name_digits + 2;
  if (leaf.size() <= name_bytes) return std::nullopt;
  std::string_view list = leaf.substr(0, leaf.size() - name_bytes);
  if (!list.ends_with({list_end, sizeof list_end}) && list.back() == static_cast<char>(LeafKind::value))
    list.remove_suffix(1);
  if (!list.ends_with({list_end, sizeof list_end})) return std::nullopt;
  const auto id = element_named(leaf.substr(leaf.size() - name_bytes, name_digits));
  return id ? std::optional(std::pair(list, *id)) : std::nullopt;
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
  read.is_tied = read.kind == Kind::value && dot.payload.stamp == tied_stamp;
  const bool fits = (read.kind == Kind::value && Value::from_bytes(read.content)) ||
                    (read.kind == Kind::object && read.content.size() == 1 && read.content[0] != 0) ||
                    (read.kind == Kind::presence && read.content.empty());
  return fits ? std::optional(std::move(read)) : std::nullopt;
}

ListItem ElementDot::to_item() const {
  if (kind == Kind::value) return {element_name(id), *Value::from_bytes(content), {}};
  return {element_name(id), {}, object_type()};
}

void Elements::add(ElementDot dot) {
  remove(dot.dot);
  if (!ranks_.empty()) ranks_.insert(rank_of(dot));
  content_bytes_ += dot.content.size();
  dots_.add(std::move(dot));
}

void Elements::remove(const Dot& dot) {
  const ElementDot* const removed = dots_.find(dot);
  if (removed == nullptr) return;
  ranks_.erase(rank_of(*removed));
  content_bytes_ -= removed->content.size();
  dots_.remove(removed->dot);
}

const ElementDot& Elements::at(const Dot& dot) const {
  const ElementDot* const found = dots_.find(dot);
  SYNCLINE_ASSERT(found != nullptr);
  return *found;
}

std::size_t Elements::memory_bytes() const {
  constexpr std::size_t node_bytes = 48;
  return dots_.memory_bytes() + ranks_.size() * (node_bytes + sizeof(Rank)) + content_bytes_;
}

const std::set<Elements::Rank>& Elements::ranks() const {
  if (ranks_.empty())
    for (const ElementDot* const each : dots_.sorted()) ranks_.insert(rank_of(*each));
  return ranks_;
}

std::vector<const ElementDot*> Elements::dots_of(ElementId id) const {
  std::vector<const ElementDot*> found;
  for (auto rank = ranks().lower_bound({id}); rank != ranks().end() && rank->id == id; ++rank)
    found.push_back(&at(rank->dot));
  return found;
}

const ElementDot* Elements::shown(ElementId id) const {
  const auto first = ranks().lower_bound({id});
  const auto end = id + 1 == 0 ? ranks().end() : ranks().lower_bound({id + 1});
  if (first == end) return nullptr;
  const ElementDot& last = at(std::prev(end)->dot);
  return is_shown(last, !first->is_position) ? &last : nullptr;
}

std::vector<const ElementDot*> Elements::all_shown() const {
  const std::vector<const ElementDot*> dots = dots_.sorted();
  std::vector<KeyedPlace> ids(dots.size());
  for (std::size_t place = 0; place < dots.size(); ++place) ids[place] = {dots[place]->id, place};
  radix_sort(ids, &KeyedPlace::key);
  std::vector<const ElementDot*> shown(dots.size());
  for (auto each = ids.begin(); each != ids.end();) {
    std::size_t last = each->place;
    bool has_presence = false;
    for (const ElementId id = each->key; each != ids.end() && each->key == id; ++each) {
      const Rank rank = rank_of(*dots[each->place]);
      has_presence = has_presence || !rank.is_position;
      if (rank_of(*dots[last]) < rank) last = each->place;
    }
    if (is_shown(*dots[last], has_presence)) shown[last] = dots[last];
  }
  std::erase(shown, nullptr);
  return shown;
}

}  // namespace syncline::sequence
