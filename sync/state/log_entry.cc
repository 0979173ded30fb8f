// The bytes of entries. All numbers are varints, and a text is its size and its bytes.
//
//   change   dependencies as ranges, rows, kept values
//   ranges   their number, and for each either actor, counter, or actor, 0, counter, count
//   row      leaf as a text (not in the first row), removed ranges, flags, [count], [stamp], [payload text]
//   name     [0, count], leaf as a text
//   record   flags, count, 0, and then either names, or a timestamp and a change with all its leaves
//
// Up to format 4 of the store, a record had a hash instead of the 0.
#include "sync/state/log_entry.h"

#include <algorithm>
#include <utility>

#include "crdt/bytes.h"
#include "crdt/leaf_key.h"
#include "sync/state/change_writer.h"
#include "sync/state/key_head.h"
#include "sync/state/leaf_value.h"

namespace syncline {
namespace {

void append_text(std::string& out, std::string_view text) {
  put_varint(out, text.size());
  out.append(text);
}

// Calls fn(const IndexedRange&) for each range. Returns their number.
template <class Fn>
std::size_t take_ranges(TrustedReader& in, const Fn& fn) {
  const auto count = static_cast<std::size_t>(in.varint());
  for (std::size_t i = 0; i < count; ++i) {
    IndexedRange range{static_cast<std::uint32_t>(in.varint()), in.varint()};
    if (range.counter == 0) range = {range.actor, in.varint(), in.varint()};
    fn(range);
  }
  return count;
}

constexpr auto skip_range = [](const IndexedRange&) {};

// Reads the rows of an entry. Calls `removes` for each removed range of a row, and then fn(row, counter,
// number of these ranges).
template <class Removes, class Fn>
void take_rows(const LogEntry& entry, TrustedReader& in, const Removes& removes, const Fn& fn) {
  for (std::uint64_t counter = entry.first; counter <= entry.last();) {
    RowView row;
    row.leaf = counter == entry.first ? entry.leaf : in.text();
    const std::size_t removed = take_ranges(in, removes);
    const std::uint64_t flags = in.varint();
    if ((flags & has_count_bit) != 0) row.count = in.varint();
    if ((flags & has_stamp_bit) != 0) row.stamp = in.varint();
    if ((flags & stamped_by_change_bit) != 0) row.stamp = entry.hlc;
    row.has_payload = (flags & has_payload_bit) != 0;
    if (row.has_payload) row.payload = in.text();
    fn(row, counter, removed);
    counter += row.count;
  }
}

// Checks whether the functions above can read bytes from a store.
class StoredReader {
 public:
  StoredReader(std::string_view bytes, std::uint32_t actors) : in_(bytes), actors_(actors) {}

  bool is_entry(bool whole, std::uint64_t count) {
    if (whole && (!in_.varint() || !ranges())) return false;
    for (std::uint64_t left = count; left > 0;) {
      const std::uint64_t dots = whole ? row() : name();
      if (dots == 0 || dots > left) return false;
      left -= dots;
    }
    while (whole && in_.left() > 0)
      if (!before(count)) return false;
    return in_.left() == 0;
  }
  bool has_runs() const { return has_runs_; }

 private:
  // Skips the 0 that announces a count. Returns whether it was there.
  bool has_count() { return in_.rest().starts_with('\0') && in_.varint(); }
  std::optional<std::string_view> text() {
    const auto size = in_.varint();
    return size ? in_.take(*size) : std::nullopt;
  }
  bool leaf() {
    const auto key = text();
    if (!key || !is_leaf_key(*key)) return false;
    has_runs_ = has_runs_ || *key <= leaf_;
    leaf_ = *key;
    return true;
  }
  bool ranges() {
    const auto number = in_.varint();
    for (std::uint64_t i = 0; i < number; ++i) {
      const auto actor = in_.varint();
      const bool is_long = has_count();
      const auto counter = in_.varint();
      const auto count = is_long ? in_.varint() : 1;
      if (!actor || *actor >= actors_ || !counter || !count || !are_counters(*counter, *count)) return false;
      has_runs_ = has_runs_ || is_long;
    }
    return number.has_value();
  }
  // These two return the number of dots, or 0 if the bytes are malformed.
  std::uint64_t name() {
    const std::uint64_t count = has_count() ? in_.varint().value_or(0) : 1;
    return leaf() ? count : 0;
  }
  std::uint64_t row() {
    if (!leaf() || !ranges()) return 0;
    const auto flags = in_.varint();
    constexpr std::uint64_t both = has_stamp_bit | stamped_by_change_bit;
    if (!flags || *flags > (both | has_payload_bit | has_count_bit) || (*flags & both) == both) return 0;
    const std::uint64_t count = (*flags & has_count_bit) != 0 ? in_.varint().value_or(0) : 1;
    has_runs_ = has_runs_ || count > 1;
    if (count > RowView::count_max || ((*flags & has_stamp_bit) != 0 && !in_.varint())) return 0;
    if ((*flags & has_payload_bit) == 0) return count;
    const auto payload = text();
    return payload && is_run({*flags & both, *payload}, count) ? count : 0;
  }
  bool before(std::uint64_t rows) {
    const auto row = in_.varint();
    const auto value = text();
    return row && *row < rows && value && is_leaf_value(*value, actors_);
  }

  ByteReader in_;
  std::uint32_t actors_;
  std::string_view leaf_;  // The last one that was read.
  bool has_runs_ = false;
};

// Reads the dependencies of a change, and returns their bytes.
std::string_view take_dependencies(TrustedReader& in) {
  const std::string_view all = in.rest();
  take_ranges(in, skip_range);
  return all.substr(0, all.size() - in.rest().size());
}

void append_row_name(std::string& bytes, const RowName& name) {
  if (name.count > 1) {
    put_varint(bytes, 0);
    put_varint(bytes, name.count);
  }
  append_text(bytes, name.leaf);
}

// No other entry of names begins so, because a name has at least one dot.
constexpr std::string_view short_names_mark{"\0\0", 2};
constexpr std::string_view end_of_leaf{"\0\1", 2};

void for_each_short_name(const LogEntry& entry, absl::FunctionRef<void(const RowName&)> fn) {
  TrustedReader in(entry.bytes.substr(short_names_mark.size()));
  std::string leaf;
  for (RowName name{{entry.actor, entry.first}, {}}; !in.done(); name.dot.counter += name.count) {
    const std::uint64_t head = in.varint();
    name.count = (head & 1) != 0 ? in.varint() : 1;
    leaf.resize(clamped_size(head >> 1));
    name.leaf = leaf.append(in.text()).append(end_of_leaf);
    fn(name);
  }
}

}  // namespace

void LogEntry::for_each_name(absl::FunctionRef<void(const RowName&)> fn) const {
  TrustedReader in(bytes);
  if (whole) {
    take_dependencies(in);
    return take_rows(*this, in, skip_range, [&](const RowView& row, std::uint64_t counter, std::size_t) {
      fn({{actor, counter}, row.leaf, row.count});
    });
  }
  if (bytes.starts_with(short_names_mark)) return for_each_short_name(*this, fn);
  for (RowName name{{actor, first}, {}}; !in.done(); name.dot.counter += name.count) {
    name.leaf = in.text();
    name.count = name.leaf.empty() ? in.varint() : 1;
    if (name.leaf.empty()) name.leaf = in.text();
    fn(name);
  }
}

void LogEntry::for_each_before(absl::FunctionRef<void(std::uint32_t, std::string_view)> fn) const {
  TrustedReader in(bytes);
  take_dependencies(in);
  take_rows(*this, in, skip_range, [](const RowView&, std::uint64_t, std::size_t) {});
  while (!in.done()) {
    const auto row = static_cast<std::uint32_t>(in.varint());
    fn(row, in.text());
  }
}

LogRecord LogEntry::to_record() const {
  LogRecord record{actor, first, {}};
  record.bytes.reserve(size() + 2 * varint_bytes_max);
  record.bytes.push_back(static_cast<char>((whole ? 1 : 0) | (is_own() ? 2 : 0)));
  put_varint(record.bytes, count);
  put_varint(record.bytes, 0);
  TrustedReader in(bytes);
  if (whole) {
    put_varint(record.bytes, hlc);
    record.bytes.append(take_dependencies(in));
    append_text(record.bytes, leaf);
  } else if (bytes.starts_with(short_names_mark)) {
    for_each_name([&](const RowName& name) { append_row_name(record.bytes, name); });
    return record;
  }
  record.bytes.append(in.rest());
  return record;
}

Result<LogEntry> LogEntry::from_record(LogRecord& record, std::uint32_t actors) {
  ByteReader head(record.bytes);
  const auto flags = head.varint();
  const auto count = head.varint();
  const auto hash = head.varint();
  StoredReader stored(head.rest(), actors);
  if (!flags || *flags > 3 || !count || *count == 0 || !hash || !stored.is_entry((*flags & 1) != 0, *count))
    return failure(Errc::damaged, "a log entry can't be read");
  if (record.actor >= actors || !are_counters(record.first, *count))
    return failure(Errc::damaged, "a log entry of dots that can't be");
  LogEntry entry;
  entry.actor = record.actor;
  entry.count = *count;
  entry.first = record.first;
  entry.whole = (*flags & 1) != 0;
  entry.bytes = head.rest();
  if (!entry.whole) return entry;

  // Only a whole change can be our own. Code that handles unsent changes reads their rows.
  entry.origin = (*flags & 2) != 0 ? Origin::here : Origin::elsewhere;
  entry.has_runs = stored.has_runs();
  TrustedReader in(head.rest());
  entry.hlc = in.varint();
  const std::string_view change = in.rest();
  const auto place = [&] { return record.bytes.data() + (record.bytes.size() - in.rest().size()); };
  char* const dependencies = place();
  take_dependencies(in);
  char* const first_leaf = place();
  in.text();
  std::rotate(dependencies, first_leaf, place());
  in = TrustedReader(change);
  entry.leaf = in.text();
  entry.bytes = in.rest();
  return entry;
}

[[gnu::flatten]] LogEntry make_log_entry(const ChangeView& change, Origin origin, std::string& buffer,
                                         std::string_view befores) {
  std::size_t size_max = (1 + change.dependencies.size()) * ChangeWriter::range_bytes_max + befores.size();
  for (const RowView& row : change.rows) {
    size_max += ChangeWriter::row_bytes_max + row.leaf.size() + row.payload.size() +
                row.removed.size() * ChangeWriter::range_bytes_max;
  }
  ChangeWriter out(buffer, size_max);
  out.varint(change.dependencies.size());
  for (const IndexedDot& dot : change.dependencies) out.range({dot.actor, dot.counter});
  for (const RowView& row : change.rows) {
    if (&row != &change.rows.front()) out.text(row.leaf);
    out.row_after_leaf(row, change.hlc);
  }
  out.raw(befores);
  return {.actor = change.actor,
          .whole = true,
          .has_runs = change.has_runs,
          .origin = origin,
          .first = change.first,
          .count = change.last() - change.first + 1,
          .hlc = change.hlc,
          .leaf = change.rows.front().leaf,
          .bytes = out.view()};
}

void append_before(std::string& befores, std::uint32_t row, std::string_view value) {
  put_varint(befores, row);
  append_text(befores, value);
}

void make_name_entries(std::span<const RowName> names, absl::FunctionRef<void(const LogEntry&)> add) {
  LogEntry entry;
  std::string bytes;
  for (RowName name : names) {
    const bool is_same_actor = entry.count > 0 && entry.actor == name.dot.actor;
    if (is_same_actor && name.dot.counter <= entry.last()) name.take(entry.last() - name.dot.counter + 1);
    if (name.count == 0) continue;
    if (!is_same_actor || entry.last() + 1 != name.dot.counter) {
      if (entry.count > 0) add(entry);
      bytes.clear();
      entry = {.actor = name.dot.actor, .first = name.dot.counter};
    }
    append_row_name(bytes, name);
    entry.count += name.count;
    entry.bytes = bytes;
  }
  if (entry.count > 0) add(entry);
}

LogEntry with_short_names(LogEntry entry, std::string& buffer) {
  constexpr std::size_t shortened_bytes_min = 4'096;
  if (entry.bytes.size() < shortened_bytes_min) return entry;
  buffer = short_names_mark;
  std::string before;
  bool are_leaves = true;
  entry.for_each_name([&](const RowName& name) {
    are_leaves = are_leaves && name.leaf.ends_with(end_of_leaf);
    const std::string_view leaf = name.leaf.substr(0, name.leaf.size() - end_of_leaf.size());
    const std::size_t shared = common_prefix(leaf, before);
    put_varint(buffer, shared << 1 | (name.count > 1 ? 1U : 0U));
    if (name.count > 1) put_varint(buffer, name.count);
    append_text(buffer, leaf.substr(shared));
    before = leaf;
  });
  if (are_leaves) entry.bytes = buffer;
  return entry;
}

// The arrays move while they grow. So this reads everything first, and then makes the spans.
std::vector<ChangeView> ChangeReader::read(std::span<const LogEntry> entries,
                                           absl::FunctionRef<std::uint32_t(std::uint32_t)> named) {
  dependencies_.clear();
  removed_.clear();
  rows_.clear();
  sizes_.clear();
  std::size_t rows_min = 0;
  for (const LogEntry& entry : entries)
    rows_min += entry.has_runs ? 1 : static_cast<std::size_t>(entry.count);
  rows_.reserve(rows_min);
  sizes_.reserve(rows_min + 2 * entries.size());
  std::vector<ChangeView> changes;
  changes.reserve(entries.size());
  const auto depends = [&](const IndexedRange& on) {
    dependencies_.push_back({named(on.actor), on.counter});
  };
  const auto removes = [&](const IndexedRange& of) {
    removed_.push_back({named(of.actor), of.counter, of.count});
  };
  for (const LogEntry& entry : entries) {
    SYNCLINE_ASSERT(entry.whole);
    changes.push_back({named(entry.actor), entry.first, entry.hlc, {}, {}, entry.has_runs});
    TrustedReader in(entry.bytes);
    sizes_.push_back(take_ranges(in, depends));
    const std::size_t rows_at = sizes_.size();
    sizes_.push_back(0);
    take_rows(entry, in, removes, [&](const RowView& row, std::uint64_t, std::size_t removed) {
      rows_.push_back(row);
      sizes_.push_back(removed);
      ++sizes_[rows_at];
    });
  }
  auto size = sizes_.begin();
  const auto next_of = [&size](auto*& at) {
    const std::span taken(at, *size++);
    at += taken.size();
    return taken;
  };
  IndexedDot* dependency = dependencies_.data();
  IndexedRange* range = removed_.data();
  RowView* row = rows_.data();
  for (ChangeView& change : changes) {
    change.dependencies = next_of(dependency);
    const std::span<RowView> rows = next_of(row);
    for (RowView& each : rows) each.removed = next_of(range);
    change.rows = rows;
  }
  return changes;
}

ChangeView ChangeReader::read(const LogEntry& entry) {
  return read({&entry, 1}, [](std::uint32_t actor) { return actor; }).front();
}

}  // namespace syncline
