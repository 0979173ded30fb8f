#include <algorithm>
#include <span>
#include <utility>

#include "crdt/run.h"
#include "wire/body.h"

namespace syncline {
namespace {

// Flags in the low bits of a push's first varint. The keyspace is in the bits above.
enum PushFlags : std::uint64_t { defines_actors = 1, not_one_change = 2 };
constexpr unsigned push_flag_bits = 2;

// What a row has. Stored in the low bits of its `kinds` value; the number of removed dots is in the bits
// above.
enum class RowHas : std::uint8_t { nothing = 0, payload = 1, payload_at_hlc = 2, payload_and_stamp = 3 };
constexpr unsigned row_has_bits = 2;

// The columns of the changes and rows of a push, in the order in which they are written.
struct PushColumns {
  // For each change.
  Column actors;             // actor << 1 | whether `first` differs from the expected counter.
  Column jumps;              // If it differs: zigzag(first - expected).
  Column hlcs;               // Coded as differences to the previous one.
  Column shapes;             // (rows - 1) << 1 | whether it has dependencies.
  Column dependency_counts;  // If it has dependencies: count - 1.
  Column dependency_actors;
  Column dependency_counters;  // zigzag(counter - the last counter pushed for that actor).
  // For each row.
  Column kinds;   // Removed dots << 2 | RowHas.
  Column stamps;  // For RowHas::payload_and_stamp: zigzag(stamp - the previous such stamp).
  // Row's counter - removed counter, or 0 if the next two columns have the dot.
  Column removed_own;
  Column removed_actors;
  Column removed_counters;  // zigzag(counter - the last counter pushed for that actor).
  Column payload_lengths;
  std::size_t payload_bytes = 0;
};

RowHas row_has(const RowView& row, std::uint64_t hlc) {
  if (!row.has_payload) return RowHas::nothing;
  if (row.stamp == 0) return RowHas::payload;
  return row.stamp == hlc ? RowHas::payload_at_hlc : RowHas::payload_and_stamp;
}

void gather_row(const RowView& row, const ChangeView& change, std::uint64_t counter, PushStream& stream,
                PushColumns& columns) {
  const RowHas has = row_has(row, change.hlc);
  columns.kinds.push_back((std::uint64_t{row.removed.size()} << row_has_bits) |
                          static_cast<std::uint64_t>(has));
  if (has == RowHas::payload_and_stamp) {
    columns.stamps.push_back(zigzag(row.stamp - stream.stamp));
    stream.stamp = row.stamp;
  }
  for (const IndexedRange& dot : row.removed) {
    if (dot.actor == change.actor && dot.counter < counter) {
      columns.removed_own.push_back(counter - dot.counter);
      continue;
    }
    columns.removed_own.push_back(0);
    columns.removed_actors.push_back(dot.actor);
    columns.removed_counters.push_back(zigzag(dot.counter - stream.last_of(dot.actor)));
  }
  if (row.has_payload) {
    columns.payload_lengths.push_back(row.payload.size());
    columns.payload_bytes += row.payload.size();
  }
}

void gather_change(const ChangeView& change, PushStream& stream, PushColumns& columns) {
  const std::uint64_t expected = stream.last_of(change.actor) + 1;
  const bool jumps = change.first != expected;
  columns.actors.push_back((std::uint64_t{change.actor} << 1) | (jumps ? 1 : 0));
  if (jumps) columns.jumps.push_back(zigzag(change.first - expected));
  columns.hlcs.push_back(change.hlc);
  const bool depends = !change.dependencies.empty();
  columns.shapes.push_back(((std::uint64_t{change.rows.size()} - 1) << 1) | (depends ? 1 : 0));
  if (depends) columns.dependency_counts.push_back(change.dependencies.size() - 1);
  for (const IndexedDot& dot : change.dependencies) {
    columns.dependency_actors.push_back(dot.actor);
    columns.dependency_counters.push_back(zigzag(dot.counter - stream.last_of(dot.actor)));
  }
  std::uint64_t counter = change.first;
  for (const RowView& row : change.rows) {
    gather_row(row, change, counter, stream, columns);
    counter += row.count;
  }
  stream.set_last(change.actor, counter - 1);
}

LeafWriter gather_leaves(const Push& push, std::string_view previous) {
  LeafWriter leaves(previous, ColumnForm::compact);
  for (const ChangeView& change : push.changes) {
    for (const RowView& row : change.rows) leaves.add(row.leaf);
  }
  return leaves;
}

void put_columns(std::string& out, const Push& push, const PushColumns& columns, const LeafWriter& leaves,
                 std::uint64_t hlc_before) {
  put_column(out, columns.actors);
  put_column(out, columns.jumps);
  put_times(out, columns.hlcs, hlc_before, ColumnForm::compact);
  put_column(out, columns.shapes);
  put_column(out, columns.dependency_counts);
  put_column(out, columns.dependency_actors);
  put_column(out, columns.dependency_counters);
  leaves.put(out);
  put_column(out, columns.kinds);
  put_column(out, columns.stamps);
  put_column(out, columns.removed_own);
  put_column(out, columns.removed_actors);
  put_column(out, columns.removed_counters);
  put_column(out, columns.payload_lengths);
  for (const ChangeView& change : push.changes) {
    for (const RowView& row : change.rows) {
      if (row.has_payload) out.append(row.payload);
    }
  }
}

// Writes how many dots each row takes, and then how many each removed range has.
void put_counts(std::string& out, const Push& push) {
  Column rows;
  Column ranges;
  for (const ChangeView& change : push.changes) {
    for (const RowView& row : change.rows) {
      rows.push_back(row.count);
      for (const IndexedRange& range : row.removed) ranges.push_back(range.count);
    }
  }
  out.append(runs_mark);
  put_column(out, rows);
  put_column(out, ranges);
}

std::size_t elements(const PushColumns& columns) {
  return columns.actors.size() + columns.dependency_actors.size() + columns.kinds.size() +
         columns.removed_own.size();
}

// Returns whether a receiver with our limits accepts these columns in a body of `body_bytes`.
bool within(const PushColumns& columns, const LeafWriter& leaves, std::size_t body_bytes,
            const WireLimits& limits) {
  Budget budget(body_bytes, limits);
  return budget.take_elements(elements(columns)) && budget.take_key_bytes(leaves.key_bytes());
}

// Returns a size of the body for which within() holds.
std::size_t padded_size(const PushColumns& columns, const LeafWriter& leaves, const WireLimits& limits) {
  return 1 + std::max(elements(columns) / limits.elements_per_byte_max,
                      leaves.key_bytes() / limits.key_bytes_per_byte_max);
}

// Reads the columns of a push and builds its changes and rows.
class PushReader {
 public:
  PushReader(ByteReader in, std::size_t body_bytes, const WireLimits& limits)
      : in_(in), limits_(limits), budget_(body_bytes, limits) {}

  Result<void> read(std::size_t changes, Push& push, MessageStorage& storage, PushStream& stream) {
    if (auto ok = read_change_columns(changes, stream.hlc); !ok) return ok;
    storage.rows.resize(rows_);
    std::size_t next = 0;
    auto leaves = take_leaves(in_, rows_, stream.leaf, budget_, limits_, storage.keys,
                              [&](std::string_view leaf) { storage.rows[next++].leaf = leaf; });
    if (!leaves) return leaves;
    if (auto ok = read_row_columns(); !ok) return ok;
    push.changes.resize(changes);
    storage.dots.resize(columns_.dependency_actors.size());
    storage.removed.resize(columns_.removed_own.size());
    unused_ = {storage.dots, storage.removed, storage.rows};
    if (auto ok = read_counts(); !ok) return ok;
    for (std::size_t i = 0; i < changes; ++i) {
      if (auto ok = build_change(i, push.changes[i], stream); !ok) return ok;
    }
    if (changes == 0) return {};
    stream.leaf = storage.rows.back().leaf;
    stream.hlc = push.changes.back().hlc;
    return {};
  }

 private:
  static tl::unexpected<Error> bad_column() { return failure(Errc::malformed, "push: bad column"); }
  static tl::unexpected<Error> out_of_range() {
    return failure(Errc::malformed, "push: counter out of range");
  }
  static tl::unexpected<Error> too_many() { return failure(Errc::limit, "push: too many elements"); }

  bool take(Column& values, std::size_t count) {
    if (count == 0) return true;
    count == 1 ? values.push_back(0) : values.resize(count);
    return take_column(in_, values);
  }

  Result<void> read_change_columns(std::size_t changes, std::uint64_t hlc_before) {
    if (!budget_.take_elements(changes)) return too_many();
    if (!take(columns_.actors, changes)) return bad_column();
    std::size_t jumps = 0;
    for (const std::uint64_t actor : columns_.actors) jumps += actor & 1;
    columns_.hlcs.resize(changes);
    if (!take(columns_.jumps, jumps) || !take_times(in_, columns_.hlcs, hlc_before) ||
        !take(columns_.shapes, changes)) {
      return bad_column();
    }
    std::size_t depending = 0;
    for (const std::uint64_t shape : columns_.shapes) {
      depending += shape & 1;
      if (!budget_.take_elements((shape >> 1) + 1)) return too_many();
      rows_ += static_cast<std::size_t>(shape >> 1) + 1;
    }
    if (!take(columns_.dependency_counts, depending)) return bad_column();
    std::size_t dependencies = 0;
    for (const std::uint64_t count : columns_.dependency_counts) {
      if (count >= limits_.message_bytes_max || !budget_.take_elements(count + 1)) return too_many();
      dependencies += static_cast<std::size_t>(count) + 1;
    }
    if (!take(columns_.dependency_actors, dependencies) ||
        !take(columns_.dependency_counters, dependencies)) {
      return bad_column();
    }
    return {};
  }

  Result<void> read_row_columns() {
    if (!take(columns_.kinds, rows_)) return bad_column();
    std::size_t stamps = 0;
    std::size_t removed = 0;
    std::size_t payloads = 0;
    for (const std::uint64_t kind : columns_.kinds) {
      const auto has = static_cast<RowHas>(kind & 3);
      stamps += has == RowHas::payload_and_stamp ? 1 : 0;
      payloads += has != RowHas::nothing ? 1 : 0;
      if (!budget_.take_elements(kind >> row_has_bits)) return too_many();
      removed += static_cast<std::size_t>(kind >> row_has_bits);
    }
    if (!take(columns_.stamps, stamps) || !take(columns_.removed_own, removed)) return bad_column();
    const auto others =
        static_cast<std::size_t>(std::count(columns_.removed_own.begin(), columns_.removed_own.end(), 0U));
    if (!take(columns_.removed_actors, others) || !take(columns_.removed_counters, others) ||
        !take(columns_.payload_lengths, payloads)) {
      return bad_column();
    }
    return {};
  }

  // Reads what follows the payloads: nothing, or put_counts() and zeros.
  Result<void> read_counts() {
    ByteReader in = in_;
    for (const std::uint64_t length : columns_.payload_lengths)
      if (!in.take(length)) return failure(Errc::malformed, "push: payload cut short");
    has_counts_ = in.left() != 0;
    if (!has_counts_) return {};
    if (in.take(runs_mark.size()) != runs_mark) return failure(Errc::malformed, "push: bytes left over");
    Column rows(unused_.rows.size());
    Column ranges(unused_.ranges.size());
    if (!take_column(in, rows) || !take_column(in, ranges)) return bad_column();
    for (std::size_t i = 0; i < rows.size(); ++i) unused_.rows[i].count = rows[i];
    for (std::size_t i = 0; i < ranges.size(); ++i) unused_.ranges[i].count = ranges[i];
    if (in.rest().find_first_not_of('\0') == std::string_view::npos) return {};
    return failure(Errc::malformed, "push: bytes left over");
  }

  template <class T>
  static std::span<T> take_front(std::span<T>& unused, std::size_t count) {
    return std::exchange(unused, unused.subspan(count)).first(count);
  }

  // Builds a dot from its actor and the zigzag difference to the last counter pushed for that actor.
  Result<void> build_dot(std::uint64_t actor, std::uint64_t difference, const PushStream& stream,
                         IndexedDot& dot) {
    const auto index = to_index(actor, "push");
    if (!index) return tl::unexpected(index.error());
    dot = {*index, stream.last_of(*index) + unzigzag(difference)};
    if (!is_counter(dot.counter)) return out_of_range();
    return {};
  }

  Result<void> build_change(std::size_t i, ChangeView& change, PushStream& stream) {
    const auto actor = to_index(columns_.actors[i] >> 1, "push");
    if (!actor) return tl::unexpected(actor.error());
    change.actor = *actor;
    change.first = stream.last_of(*actor) + 1;
    if ((columns_.actors[i] & 1) != 0) change.first += unzigzag(columns_.jumps[jump_++]);
    const std::size_t rows = static_cast<std::size_t>(columns_.shapes[i] >> 1) + 1;
    change.hlc = columns_.hlcs[i];
    if ((columns_.shapes[i] & 1) != 0) {
      const auto count = static_cast<std::size_t>(columns_.dependency_counts[depending_++]) + 1;
      const std::span<IndexedDot> dependencies = take_front(unused_.dots, count);
      for (IndexedDot& dot : dependencies) {
        if (auto ok = build_dot(columns_.dependency_actors[dependency_],
                                columns_.dependency_counters[dependency_], stream, dot);
            !ok) {
          return ok;
        }
        ++dependency_;
      }
      change.dependencies = dependencies;
    }
    const std::span<RowView> built = take_front(unused_.rows, rows);
    change.rows = built;
    std::uint64_t counter = change.first;
    for (RowView& row : built) {
      if (row.count > RowView::count_max || !are_counters(counter, row.count)) return out_of_range();
      if (auto ok = build_row(change, counter, stream, row); !ok) return ok;
      counter += row.count;
    }
    change.has_runs = need_runs(built);
    if (change.has_runs && !has_counts_) return failure(Errc::malformed, "push: rows out of order");
    stream.set_last(change.actor, counter - 1);
    return {};
  }

  // Builds a range that the row with this first dot removes.
  Result<void> build_removed(const IndexedDot& row, const PushStream& stream, IndexedRange& range) {
    const std::uint64_t own = columns_.removed_own[removed_++];
    if (own >= row.counter) return out_of_range();
    IndexedDot dot{row.actor, row.counter - own};
    if (own == 0) {
      auto ok = build_dot(columns_.removed_actors[other_], columns_.removed_counters[other_], stream, dot);
      if (!ok) return ok;
      ++other_;
    }
    range = {dot.actor, dot.counter, range.count};
    return are_counters(range.counter, range.count) ? Result<void>() : out_of_range();
  }

  Result<void> build_row(const ChangeView& change, std::uint64_t counter, PushStream& stream, RowView& row) {
    const std::uint64_t kind = columns_.kinds[row_++];
    const auto has = static_cast<RowHas>(kind & 3);
    const auto removed = take_front(unused_.ranges, static_cast<std::size_t>(kind >> row_has_bits));
    for (IndexedRange& range : removed)
      if (auto ok = build_removed({change.actor, counter}, stream, range); !ok) return ok;
    row.removed = removed;
    if (has == RowHas::nothing) return {};
    row.has_payload = true;
    if (has == RowHas::payload_at_hlc) row.stamp = change.hlc;
    if (has == RowHas::payload_and_stamp) {
      stream.stamp += unzigzag(columns_.stamps[stamp_++]);
      row.stamp = stream.stamp;
    }
    row.payload = *in_.take(columns_.payload_lengths[payload_++]);  // read_counts() checked the lengths.
    if (!is_run({row.stamp, row.payload}, row.count)) return failure(Errc::malformed, "push: bad run");
    return {};
  }

  ByteReader in_;
  const WireLimits& limits_;
  Budget budget_;
  PushColumns columns_;
  std::size_t rows_ = 0;
  bool has_counts_ = false;
  struct Unused {
    std::span<IndexedDot> dots;
    std::span<IndexedRange> ranges;
    std::span<RowView> rows;
  };
  Unused unused_;         // The storage that no change has taken yet.
  std::size_t jump_ = 0;  // Where to read next in each column.
  std::size_t depending_ = 0;
  std::size_t dependency_ = 0;
  std::size_t row_ = 0;
  std::size_t removed_ = 0;
  std::size_t other_ = 0;
  std::size_t stamp_ = 0;
  std::size_t payload_ = 0;
};

}  // namespace

void put_push(std::string& out, const Push& push, KeyspaceStreams& streams, const WireLimits& limits) {
  KeyspaceStream& keyspace = streams[push.keyspace];
  std::uint64_t flags = std::uint64_t{push.keyspace} << push_flag_bits;
  if (!push.definitions.empty()) flags |= defines_actors;
  if (push.changes.size() != 1) flags |= not_one_change;
  put_varint(out, flags);
  if (!push.definitions.empty()) put_definitions(out, push.definitions, keyspace);
  PushStream& stream = keyspace.pushes();
  if (push.changes.size() != 1) put_varint(out, push.changes.size());

  PushColumns columns;
  for (const ChangeView& change : push.changes) gather_change(change, stream, columns);
  const LeafWriter leaves = gather_leaves(push, stream.leaf);
  put_columns(out, push, columns, leaves, stream.hlc);
  // If the columns are very regular, the receiver would take them for an attack. Then the body must be
  // longer.
  const std::size_t padded =
      within(columns, leaves, out.size(), limits) ? 0 : padded_size(columns, leaves, limits);
  const auto has_runs = [](const ChangeView& change) { return change.has_runs; };
  if (padded > 0 || std::any_of(push.changes.begin(), push.changes.end(), has_runs)) put_counts(out, push);
  if (out.size() < padded) out.resize(padded);
  if (push.changes.empty()) return;
  stream.leaf = push.changes.back().rows.back().leaf;
  stream.hlc = push.changes.back().hlc;
}

Result<void> take_push(std::string_view body, Push& push, MessageStorage& storage, KeyspaceStreams& streams,
                       const WireLimits& limits) {
  ByteReader in(body);
  const auto flags = in.varint();
  if (!flags) return failure(Errc::malformed, "push: empty");
  const auto known = stream_of(*flags >> push_flag_bits, streams, limits);
  if (!known) return tl::unexpected(known.error());
  push.keyspace = static_cast<std::uint32_t>(*flags >> push_flag_bits);
  if ((*flags & defines_actors) != 0) {
    if (auto ok = take_definitions(in, push.definitions, **known, limits); !ok) return ok;
  }
  std::size_t changes = 1;
  if ((*flags & not_one_change) != 0) {
    const auto count = in.varint();
    if (!count) return failure(Errc::malformed, "push: no count");
    if (*count > clamped_size(std::uint64_t{body.size()} * limits.elements_per_byte_max)) {
      return failure(Errc::limit, "push: too many changes");
    }
    changes = static_cast<std::size_t>(*count);
  }
  return PushReader(in, body.size(), limits).read(changes, push, storage, (*known)->pushes());
}

std::size_t encoded_bytes_estimate(const ChangeView& change) {
  constexpr std::size_t change_bytes = 5 + varint_bytes_max + time_bytes_max + 5 + 5;  // See PushColumns.
  constexpr std::size_t dot_bytes = 1 + 5 + varint_bytes_max;
  std::size_t bytes = change_bytes + change.dependencies.size() * dot_bytes;
  for (const RowView& row : change.rows) {
    bytes += leaf_key_bytes_estimate(row.leaf) + column::varint_bytes(row.removed.size() << row_has_bits) +
             row.removed.size() * dot_bytes;
    bytes += (1 + row.removed.size()) * (change.has_runs ? varint_bytes_max : 1);  // See put_counts().
    if (!row.has_payload) continue;
    bytes += column::varint_bytes(row.payload.size()) + row.payload.size();
    if (row_has(row, change.hlc) == RowHas::payload_and_stamp) bytes += varint_bytes_max;
  }
  return bytes;
}

}  // namespace syncline
