#include "sync/state/leaf_value.h"

namespace syncline {
namespace {

// The numbers in front of a payload. Gathering them is cheaper than appending each to a string.
class PayloadHead {
 public:
  void add(std::uint64_t number) { size_ += write_varint(bytes_ + size_, number); }
  void add_group(std::uint32_t actor) {
    add(std::uint64_t{actor} << 1);
    add(0);
  }
  void add_run(std::uint64_t count, std::uint64_t gap, std::size_t bytes) {
    add(count << 1 | (bytes > count ? 1 : 0));
    add(gap);
    if (bytes > count) add(bytes - count);
  }
  void add_single(const IndexedLive& live) {
    add(std::uint64_t{live.dot.actor} << 1 | (live.payload.stamp != 0 ? 1 : 0));
    add(live.dot.counter);
    if (live.payload.stamp != 0) add_stamp(live.payload.stamp);
    add(live.payload.bytes.size());
  }

  // Appends the numbers and a payload to `out`, at once if the payload is short.
  void append_with(std::string_view payload, std::string& out) {
    if (payload.size() > sizeof bytes_ - size_) {
      out.append(view()).append(payload);
    } else {
      copy_bytes(bytes_ + size_, payload);
      out.append(bytes_, size_ + payload.size());
    }
  }

  std::size_t size() const { return size_; }
  std::string_view view() const { return {bytes_, size_}; }

 private:
  // Like add(). A timestamp takes nine bytes, and this writes the first eight at once.
  void add_stamp(std::uint64_t stamp) {
    if (std::endian::native != std::endian::little || stamp >> 56 == 0) return add(stamp);
    std::uint64_t word = (stamp & 0x0fff'ffff) | (stamp << 4 & 0x0fff'ffff'0000'0000);
    word = (word & 0x0000'3fff'0000'3fff) | (word << 2 & 0x3fff'0000'3fff'0000);
    word = (word & 0x007f'007f'007f'007f) | (word << 1 & 0x7f00'7f00'7f00'7f00) | 0x8080'8080'8080'8080;
    std::memcpy(bytes_ + size_, &word, sizeof word);
    size_ += sizeof word;
    add(stamp >> 56);
  }

  char bytes_[6 * varint_bytes_max];
  std::size_t size_ = 0;
};

// Reads the runs of a group. Returns whether a writer could have made them.
bool is_group(ByteReader& in) {
  std::uint64_t end = 0;
  while (in.left() > 0) {
    const auto head = in.varint();
    if (head == 0U) return end != 0 && in.left() > 0;
    const auto gap = in.varint();
    if (!head || !gap || *gap >= pending_counter - end || end + *gap == 0) return false;
    const std::uint64_t count = *head >> 1;
    const auto further = (*head & 1) != 0 ? in.varint() : 0;
    if (!further || *further > in.left() || count == 0 || count > pending_counter - end - *gap) return false;
    const auto payloads = in.take(count + *further);
    if (!payloads || units_size(*payloads, count) != payloads->size()) return false;
    end += *gap + count;
  }
  return end != 0;
}

// Skips a varint, and returns whether it is valid. Checks the nine bytes of a usual timestamp at once.
bool skip_stamp(ByteReader& in) {
  constexpr std::uint64_t continued = 0x8080'8080'8080'8080;
  std::uint64_t first = 0;
  if (in.left() > sizeof first) {
    std::memcpy(&first, in.rest().data(), sizeof first);
    const auto last = static_cast<std::uint8_t>(in.rest()[sizeof first]);
    if ((first & continued) == continued && last > 0 && last < 0x80)
      return in.take(sizeof first + 1).has_value();
  }
  return in.varint().has_value();
}

}  // namespace

// Reads eight bytes at once where it can, because a timestamp has nine.
TrustedReader::Varint TrustedReader::long_varint(const char* at, const char* end) {
  std::uint64_t value = 0;
  unsigned shift = 0;
  if (std::endian::native == std::endian::little && end - at >= 8) {
    std::memcpy(&value, at, sizeof value);
    const std::uint64_t ends = ~value & 0x8080'8080'8080'8080;
    value &= ends ^ (ends - 1);
    value = (value & 0x007f'007f'007f'007f) | (value & 0x7f00'7f00'7f00'7f00) >> 1;
    value = (value & 0x0000'3fff'0000'3fff) | (value & 0x3fff'0000'3fff'0000) >> 2;
    value = (value & 0x0fff'ffff) | (value & 0x0fff'ffff'0000'0000) >> 4;
    if (ends != 0) return {value, at + std::countr_zero(ends) / 8 + 1};
    at += 8;
    shift = 56;
  }
  for (; at != end && shift < 64; shift += 7) {
    const auto byte = static_cast<std::uint8_t>(*at++);
    value |= static_cast<std::uint64_t>(byte & 0x7f) << shift;
    if (byte < 0x80) return {value, at};
  }
  SYNCLINE_ASSERT(false && "stored bytes are cut short");
}

void parse_leaf(std::string_view value, std::vector<IndexedLive>& runs) {
  runs.clear();
  for_each_run_in(value, [&](const IndexedLive& run) { runs.push_back(run); });
  if (runs.size() < 2) return;
  std::sort(runs.begin(), runs.end(),
            [](const IndexedLive& a, const IndexedLive& b) { return a.dot < b.dot; });
}

[[gnu::flatten]] bool is_leaf_value(std::string_view value, std::uint32_t actors) {
  ByteReader in(value);
  while (in.left() > 0) {
    const auto head = in.varint();
    const auto counter = in.varint();
    if (!head || *head >> 1 >= actors || !counter) return false;
    if (*counter == 0 && (*head & 1) == 0 && is_group(in)) continue;
    if (!is_counter(*counter) || ((*head & 1) != 0 && !skip_stamp(in))) return false;
    const auto size = in.varint();
    if (!size || !in.take(*size)) return false;
  }
  return true;
}

void LeafValueWriter::copy_other(std::string_view before) {
  value_.assign(before);
  locate_last();
}

[[gnu::noinline]] void LeafValueWriter::locate_last() {
  const std::string_view before = value_;
  last_ = {.is_located = true};
  for (TrustedReader in(before); !in.done();) {
    last_.head_at = before.size() - in.rest().size();
    const std::uint64_t head = in.varint();
    std::string_view payload;
    if (last_.in_group && head == 0) {
      last_.in_group = false;
    } else if (last_.in_group) {
      last_.gap = in.varint();
      last_.dot.counter += last_.count + last_.gap;
      last_.count = head >> 1;
      payload = in.take(last_.count + ((head & 1) != 0 ? in.varint() : 0));
    } else {
      last_.dot = {static_cast<std::uint32_t>(head >> 1), in.varint()};
      last_.in_group = last_.dot.counter == 0;
      const std::uint64_t stamp = (head & 1) != 0 ? in.varint() : 0;
      if (!last_.in_group) payload = in.text();
      last_.count = IndexedLive{last_.dot, {stamp, payload}}.has_units() ? 1 : 0;
    }
    last_.payload_at = before.size() - payload.size();
  }
}

[[gnu::flatten]] void LeafValueWriter::add_single(const IndexedLive& live) {
  PayloadHead head;
  if (last_.in_group) head.add(0);
  head.add_single(live);
  last_.in_group = false;
  last_.count = 0;
  head.append_with(live.payload.bytes, value_);
}

[[gnu::flatten]] void LeafValueWriter::add_units(const IndexedLive& run) {
  const std::uint64_t end = last_.end();
  const bool follows = last_.count > 0 && run.dot.actor == last_.dot.actor && run.dot.counter >= end;
  if (follows && run.dot.counter == end) return extend_last(run);

  PayloadHead head;
  if (follows && last_.in_group) {
    last_.gap = run.dot.counter - end;
  } else {
    if (last_.in_group) head.add(0);
    last_.in_group = run.count > 1;
    last_.gap = run.dot.counter;
    if (last_.in_group) head.add_group(run.dot.actor);
  }
  last_.head_at = value_.size() + head.size();
  last_.in_group ? head.add_run(run.count, last_.gap, run.payload.bytes.size()) : head.add_single(run);
  last_.payload_at = value_.size() + head.size();
  last_.is_located = true;
  last_.dot = run.dot;
  last_.count = run.count;
  head.append_with(run.payload.bytes, value_);
}

inline void LeafValueWriter::extend_last(const IndexedLive& run) {
  if (!last_.is_located) locate_last();
  append_bytes(value_, run.payload.bytes);
  last_.count += run.count;
  PayloadHead head;
  if (!last_.in_group) {
    head.add_group(run.dot.actor);
    last_.in_group = true;
    last_.gap = last_.dot.counter;
  }
  const std::size_t at = last_.head_at;
  last_.head_at += head.size();
  head.add_run(last_.count, last_.gap, value_.size() - last_.payload_at);
  if (head.size() != last_.payload_at - at) value_.replace(at, last_.payload_at - at, head.size(), '\0');
  copy_bytes(value_.data() + at, head.view());
  last_.payload_at = at + head.size();
}

}  // namespace syncline
