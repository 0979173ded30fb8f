// An entry is: flags, [gap], [count], [step of the timestamp], [size of the leaf], size of the bytes, [leaf],
// bytes.
#include "sync/state/log_block.h"

#include <bit>

#include "crdt/bytes.h"
#include "sync/state/change_writer.h"
#include "sync/state/leaf_value.h"

namespace syncline {
namespace {

enum EntryFlags : unsigned {
  origin_bits = 3,
  is_whole_change = 4,
  change_has_runs = 8,
  names_have_gap = 8,  // In an entry that is no whole change: counters are missing before it.
  has_several_dots = 16,
  has_other_leaf = 32,
  has_other_step = 64,  // The timestamp isn't the one before plus 1.
};

// A later timestamp usually begins a millisecond, so its low 16 bits are 0. The rotation moves them to the
// top.
constexpr int hlc_counter_bits = 16;
constexpr std::uint64_t millisecond_of(std::uint64_t hlc) {
  return hlc >> hlc_counter_bits << hlc_counter_bits;
}
constexpr std::uint64_t step_between(std::uint64_t before, std::uint64_t hlc) {
  return std::rotr(hlc - millisecond_of(before), hlc_counter_bits);
}

}  // namespace

LogBlock::LogBlock(std::uint64_t number, const LogEntry& entry, std::size_t bytes)
    : number_(number), first_(entry.first), last_(entry.first - 1), actor_(entry.actor) {
  if (bytes > 0) bytes_.reserve(bytes);
  write(entry);
}

bool LogBlock::append(const LogEntry& entry) {
  const bool follows = entry.whole ? entry.first == last_ + 1 : entry.first > last_;
  if (entry.actor != actor_ || !follows || is_full() || size_ + entry.size() > bytes_max) return false;
  write(entry);
  return true;
}

[[gnu::always_inline]] inline void LogBlock::write(const LogEntry& entry) {
  char head[1 + 5 * varint_bytes_max];
  std::size_t size = 1;
  auto flags = static_cast<unsigned>(entry.origin);
  const auto add = [&](unsigned flag, std::uint64_t number) {
    flags |= flag;
    size += write_varint(head + size, number);
  };
  const bool is_other_leaf = !equal_bytes(entry.leaf, {bytes_.data() + leaf_at_, leaf_size_});
  if (entry.whole) flags |= is_whole_change;
  if (entry.whole && entry.has_runs) flags |= change_has_runs;
  if (entry.first != last_ + 1) add(names_have_gap, entry.first - last_ - 1);
  if (entry.count != 1) add(has_several_dots, entry.count);
  if (entry.hlc != hlc_ + 1) add(has_other_step, step_between(hlc_, entry.hlc));
  if (is_other_leaf) add(has_other_leaf, entry.leaf.size());
  add(0, entry.bytes.size());
  head[0] = static_cast<char>(flags);

  ++entries_;
  entry_bytes_ += entry.size();
  const std::size_t at = size_;
  size_ += size + (is_other_leaf ? entry.leaf.size() : 0) + entry.bytes.size();
  if (size_ > bytes_.size()) grow();
  char* to = copy_bytes(bytes_.data() + at, {head, size});
  if (is_other_leaf) {
    leaf_at_ = static_cast<std::uint32_t>(at + size);
    leaf_size_ = static_cast<std::uint32_t>(entry.leaf.size());
    to = copy_bytes(to, entry.leaf);
  }
  copy_bytes(to, entry.bytes);
  last_ = entry.last();
  hlc_ = entry.hlc;
}

[[gnu::flatten, gnu::hot]] std::size_t LogBlock::append_usual(const ChangeView& change, Origin origin) {
  constexpr std::size_t numbers_bytes_max = 64;  // All but the payload, with one removed range.
  constexpr std::size_t payload_bytes_max = 63;  // Then the size of the entry takes one byte.
  const RowView& row = change.rows.front();
  const bool is_usual = !change.has_runs && change.dependencies.empty() && change.rows.size() == 1 &&
                        row.removed.size() <= 1 && row.payload.size() <= payload_bytes_max;
  if (!is_usual || change.actor != actor_ || change.first != last_ + 1 || is_full() ||
      size_ + numbers_bytes_max + row.payload.size() > std::min(bytes_.size(), bytes_max) ||
      !equal_bytes(row.leaf, {bytes_.data() + leaf_at_, leaf_size_}))
    return 0;

  char* const head = bytes_.data() + size_;
  const bool is_other_step = change.hlc != hlc_ + 1;
  head[0] = static_cast<char>(static_cast<unsigned>(origin) | is_whole_change |
                              (is_other_step ? has_other_step : 0U));
  const std::size_t size_at =
      1 + (is_other_step ? write_varint(head + 1, step_between(hlc_, change.hlc)) : 0);
  ChangeWriter out(head + size_at + 1);
  out.varint(0);  // The number of dependencies.
  out.row_after_leaf(row, change.hlc);
  const std::size_t size = out.view().size();
  head[size_at] = static_cast<char>(size);
  size_ += size_at + 1 + size;
  ++entries_;
  ++last_;
  hlc_ = change.hlc;
  const std::size_t entry_size = sizeof change.hlc + row.leaf.size() + size;
  entry_bytes_ += entry_size;
  return entry_size;
}

[[gnu::noinline]] void LogBlock::grow() {
  bytes_.resize(size_);
  bytes_.resize(bytes_.capacity());
}

LogBlock::Cursor LogBlock::front() const {
  Cursor cursor{.entry = {.actor = actor_, .first = first_}, .number = number_ - 1};
  advance(cursor);
  return cursor;
}

void LogBlock::advance(Cursor& cursor) const {
  TrustedReader in(std::string_view(bytes_).substr(cursor.next_at));
  LogEntry& entry = cursor.entry;
  const std::uint64_t flags = in.varint();
  entry.origin = static_cast<Origin>(flags & origin_bits);
  entry.whole = (flags & is_whole_change) != 0;
  entry.has_runs = entry.whole && (flags & change_has_runs) != 0;
  entry.first += entry.count + (!entry.whole && (flags & names_have_gap) != 0 ? in.varint() : 0);
  entry.count = (flags & has_several_dots) != 0 ? in.varint() : 1;
  entry.hlc = (flags & has_other_step) != 0
                  ? millisecond_of(entry.hlc) + std::rotl(in.varint(), hlc_counter_bits)
                  : entry.hlc + 1;
  const std::uint64_t leaf_size = (flags & has_other_leaf) != 0 ? in.varint() : 0;
  const std::uint64_t size = in.varint();
  if ((flags & has_other_leaf) != 0) entry.leaf = in.take(leaf_size);
  entry.bytes = in.take(size);
  cursor.next_at = bytes_.size() - in.rest().size();
  ++cursor.number;
}

}  // namespace syncline
