// The stored form of a leaf: its live dots, with indices of the keyspace's actors. The memory store, the
// engine and the disk all use it.
//
// A value is a series of single dots and groups, in any order. All numbers are varints.
//
//   single dot   actor << 1 | has stamp, counter, [stamp], size of the payload, payload
//   group        actor << 1, 0, ascending runs (crdt/run.h), and 0 unless the value ends here
//   run          dots << 1 | has more bytes than dots, gap to the run before, [further bytes], payloads
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "crdt/bytes.h"
#include "crdt/error.h"
#include "crdt/row.h"
#include "crdt/run.h"
#include "wire/message.h"

namespace syncline {

// A run of live dots in a stored leaf. merge_into() works on these.
using IndexedLive = BasicRun<IndexedDot>;

// Reads bytes that this store wrote or checked. Malformed ones mean a bug or a damaged disk, never a peer's
// mistake.
class TrustedReader {
 public:
  explicit TrustedReader(std::string_view bytes) : at_(bytes.data()), end_(at_ + bytes.size()) {}

  bool done() const { return at_ == end_; }
  std::string_view rest() const { return {at_, static_cast<std::size_t>(end_ - at_)}; }
  std::uint64_t varint() {
    const bool is_short = at_ != end_ && static_cast<std::uint8_t>(*at_) < 0x80;
    return is_short ? static_cast<std::uint8_t>(*at_++) : long_varint();
  }
  std::string_view take(std::uint64_t size) {
    SYNCLINE_ASSERT(size <= static_cast<std::uint64_t>(end_ - at_));
    at_ += size;
    return {at_ - size, static_cast<std::size_t>(size)};
  }
  // Reads a size, and as many bytes.
  std::string_view text() { return take(varint()); }

 private:
  std::uint64_t long_varint();

  const char* at_;
  const char* end_;
};

// Calls fn(const IndexedLive&) for each run and each single dot, in stored order.
template <class Fn>
void for_each_run_in(std::string_view value, Fn&& fn) {
  IndexedLive run;
  bool in_group = false;
  for (TrustedReader in(value); !in.done();) {
    const std::uint64_t head = in.varint();
    if (in_group) {
      in_group = head != 0;
      if (!in_group) continue;
      run.dot.counter = run.end() + in.varint();
      run.count = head >> 1;
      run.payload.bytes = in.take(run.count + ((head & 1) != 0 ? in.varint() : 0));
    } else {
      run.dot = {static_cast<std::uint32_t>(head >> 1), in.varint()};
      run.payload.stamp = (head & 1) != 0 ? in.varint() : 0;
      in_group = run.dot.counter == 0;
      run.count = in_group ? 0 : 1;
      if (in_group) continue;
      run.payload.bytes = in.text();
    }
    fn(static_cast<const IndexedLive&>(run));
  }
}

// Calls fn(const IndexedLive&) for each live dot by itself, in stored order.
template <class Fn>
void for_each_live_in(std::string_view value, Fn&& fn) {
  for_each_run_in(value, [&](IndexedLive run) {
    while (run.count > 0) fn(static_cast<const IndexedLive&>(run.take(1)));
  });
}

// Reads the runs, sorted as align_runs() and merge_into() need them.
void parse_leaf(std::string_view value, std::vector<IndexedLive>& runs);

// Returns whether a keyspace with this many actors could have stored these bytes. Call it for bytes from disk
// that weren't read as a leaf.
bool is_leaf_value(std::string_view value, std::uint32_t actors);

// Writes a value. Joins runs that follow each other. The value is complete after each call.
class LeafValueWriter {
 public:
  // Makes `value` empty.
  explicit LeafValueWriter(std::string& value) : value_(value) { value_.clear(); }
  // Makes `value` a copy of `before`, and continues it.
  LeafValueWriter(std::string& value, std::string_view before);

  // Appends a run. Its payloads must not point into the value.
  void add(const IndexedLive& run) { run.has_units() ? add_units(run) : add_single(run); }

 private:
  // The run or single dot at the end of the value.
  struct Last {
    IndexedDot dot;
    std::uint64_t count = 0;  // 0 if no run can be joined to it.
    std::uint64_t gap = 0;    // In a group.
    std::size_t head_at = 0;
    std::size_t payload_at = 0;
    bool in_group = false;
  };

  void add_single(const IndexedLive& live);
  void add_units(const IndexedLive& run);
  void extend_last(const IndexedLive& run);

  std::string& value_;
  Last last_;
};

}  // namespace syncline
