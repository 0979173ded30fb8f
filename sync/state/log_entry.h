// An entry of the recent log, in memory and in a store.
//
// An entry is either a whole change, which can be pushed, or only the names of leaves that a pass brought.
// Internal to sync/.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "crdt/error.h"
#include "sync/record.h"
#include "wire/message.h"

namespace syncline {

// Where a change came from. This decides to which peers it is pushed; see sync/gossip/pusher.cc.
enum class Origin : std::uint8_t {
  here,   // This replica made it.
  below,  // A device that is attached to this replica pushed it. Not stored: read back, it is `elsewhere`.
  elsewhere,  // Another replica pushed it.
};

// Borrows its bytes.
struct LogEntry {
  std::uint32_t actor = 0;
  bool whole = false;     // A whole change. Otherwise only names.
  bool has_runs = false;  // See ChangeView::has_runs.
  Origin origin = Origin::elsewhere;
  std::uint64_t first = 0;
  std::uint64_t count = 0;  // It has the dots from `first` to `first + count - 1`.
  std::uint64_t hlc = 0;    // Of a whole change.
  // The leaf of a change's first row. It stands apart, because the next change often has the same leaf.
  std::string_view leaf;
  // The dependencies and rows of a change, then the values that append_before() added. Or the names.
  std::string_view bytes;

  std::uint64_t last() const { return first + count - 1; }
  std::size_t size() const { return sizeof hlc + leaf.size() + bytes.size(); }
  bool is_own() const { return origin == Origin::here; }

  // Calls `fn` for the dots of each row, or for each name. The leaf lives only during the call.
  void for_each_name(absl::FunctionRef<void(const RowName&)> fn) const;
  // Calls fn(row, value) for each value that append_before() kept.
  void for_each_before(absl::FunctionRef<void(std::uint32_t row, std::string_view value)> fn) const;

  LogRecord to_record() const;
  // Reads an entry from a store. Rearranges the record's bytes, and borrows them. Fails as `damaged` if they
  // are malformed or don't fit a keyspace with this many actors.
  static Result<LogEntry> from_record(LogRecord& record, std::uint32_t actors);
};

// An entry that owns its bytes.
class OwnedLogEntry {
 public:
  explicit OwnedLogEntry(const LogEntry& entry) : entry_(entry), leaf_(entry.leaf), bytes_(entry.bytes) {}

  LogEntry get() const {
    LogEntry entry = entry_;
    entry.leaf = leaf_;
    entry.bytes = bytes_;
    return entry;
  }

 private:
  LogEntry entry_;
  std::string leaf_;
  std::string bytes_;
};

// Makes an entry from a change that uses the keyspace's indices of actors. The entry borrows from the change
// and from `buffer`. `befores` comes from append_before().
LogEntry make_log_entry(const ChangeView& change, Origin origin, std::string& buffer,
                        std::string_view befores = {});
// Keeps the stored value that a row's leaf had before the change.
void append_before(std::string& befores, std::uint32_t row, std::string_view value);
// Calls `add` with entries that have only names. `names` must be sorted by dot. If several have a dot, the
// first one counts.
void make_name_entries(std::span<const RowName> names, absl::FunctionRef<void(const LogEntry&)> add);
// Shortens a large entry of names: each leaves out what it shares with the one before. The result borrows
// from `buffer`. to_record() spells the names out again.
LogEntry with_short_names(LogEntry entry, std::string& buffer);

// Reads whole entries back as changes. The views live as long as the entry's bytes and the reader, and until
// the next read().
class ChangeReader {
 public:
  ChangeView read(const LogEntry& entry);
  // Reads several changes for one push. `named` translates the keyspace's indices into those for the push.
  std::vector<ChangeView> read(std::span<const LogEntry> entries,
                               absl::FunctionRef<std::uint32_t(std::uint32_t)> named);

 private:
  std::vector<IndexedDot> dependencies_;
  std::vector<IndexedRange> removed_;
  std::vector<RowView> rows_;
  std::vector<std::size_t> sizes_;  // Of all spans, in the order of reading.
};

}  // namespace syncline
