#include "crdt/sequence/pages.h"

#include <array>

#include "crdt/bytes.h"

namespace syncline::sequence {
namespace {

// No byte of a page's name is 0, so none needs an escape.
constexpr std::size_t tag_bytes = 4;
constexpr std::size_t number_digits = 5;
constexpr std::uint64_t number_base = 255;

// Takes the end of the id, because all ids of a device begin alike. Actors with equal tags share pages.
std::array<char, tag_bytes> tag_of(const ActorId& actor) {
  std::array<char, tag_bytes> tag;
  for (std::size_t i = 0; i < tag_bytes; ++i)
    tag[i] = static_cast<char>(std::max<std::uint8_t>(actor.bytes[ActorId::size_bytes - tag_bytes + i], 1));
  return tag;
}

// Returns whether the runs have one actor, don't overlap, and have only counters in [begin, end).
bool follow_each_other(std::span<const DotRun> runs, std::uint64_t begin, std::uint64_t end) {
  for (const DotRun& run : runs) {
    if (run.dot.counter < begin || run.dot.actor != runs.front().dot.actor) return false;
    begin = run.end();
  }
  return begin <= end;
}

}  // namespace

std::string_view page_key(std::string& buffer, std::string_view object, LeafKind kind, const Dot& dot) {
  ByteWriter key(buffer, object.size() + page_name_bytes);
  key.raw(object);
  key.byte(static_cast<char>(kind));
  key.raw({tag_of(dot.actor).data(), tag_bytes});
  std::size_t digit = key.view().size() + number_digits;
  key.raw({"\1\1\1\1\1\0\1", number_digits + 2});  // Page 0, and the end of the key.
  std::uint64_t number = dot.counter % counter_end >> std::countr_zero(page_dots(type_of(object), kind));
  for (; number > 0; number /= number_base) buffer[--digit] = static_cast<char>(1 + number % number_base);
  return key.view();
}

void LastPage::turn_to(std::string_view object, LeafKind kind, const Dot& dot) {
  const std::uint64_t dots = page_dots(type_of(object), kind);
  key_.resize(page_key(key_, object, kind, dot).size());
  actor_ = dot.actor;
  begin_ = dot.counter - dot.counter % dots;
  end_ = begin_ + dots;
  kind_ = kind;
}

std::span<const DotRun> own_dots(std::string_view leaf, LeafKind kind, std::span<const DotRun> runs,
                                 std::vector<DotRun>& kept) {
  const std::string_view object = object_of_page(leaf, kind);
  if (object.empty() || runs.empty()) return {};
  const std::string_view tag = leaf.substr(object.size() + 1, tag_bytes);
  std::uint64_t number = 0;
  for (const char digit : leaf.substr(object.size() + 1 + tag_bytes, number_digits))
    number = number * number_base + static_cast<std::uint8_t>(digit) - 1;
  const std::uint64_t dots = page_dots(type_of(object), kind);
  const std::uint64_t end = std::min((number + 1) * dots, counter_end);
  const auto has_tag = [tag](const ActorId& actor) {
    return std::equal(tag.begin(), tag.end(), tag_of(actor).begin());
  };
  if (has_tag(runs.front().dot.actor) && follow_each_other(runs, number * dots, end)) return runs;
  kept.clear();
  for (DotRun run : runs) {
    const bool follows = !kept.empty() && kept.back().dot.actor == run.dot.actor;
    if (!follows && !has_tag(run.dot.actor)) continue;
    const std::uint64_t first = follows ? kept.back().end() : number * dots;
    if (run.dot.counter < first) run.take(first - run.dot.counter);
    if (run.count > 0 && run.dot.counter < end) kept.push_back(run.take(end - run.dot.counter));
  }
  return kept;
}

// The parent follows the first byte: nothing for the start, the distance for an earlier dot of the same
// actor, and else the whole id and the counter.
std::string to_payload(const Header& header) {
  std::string bytes(1, '\0');
  if (header.parent.counter != 0) {
    const bool is_own = header.parent.actor == header.dot.actor && header.parent < header.dot;
    if (!is_own) bytes.append(header.parent.actor.view());
    put_varint(bytes, is_own ? header.dot.counter - header.parent.counter : header.parent.counter);
  }
  bytes[0] = static_cast<char>(Header::mark | (header.side == Side::right ? Header::right_bit : 0) |
                               (bytes.size() - 1));
  return bytes;
}

}  // namespace syncline::sequence
