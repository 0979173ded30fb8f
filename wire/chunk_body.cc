#include <algorithm>
#include <bit>
#include <utility>

#include "crdt/run.h"
#include "wire/body.h"
#include "wire/header_bytes.h"

namespace syncline {
namespace {

// The dots of a chunk that have a stamp, by their positions in leaf order. Stamps are written in order of
// actor and counter, because they only grow in that order. So their differences are small.
class StampOrder {
 public:
  explicit StampOrder(std::size_t dots_max) { dots_.reserve(dots_max); }

  void add(IndexedDot dot, std::size_t place) {
    dots_.push_back({dot, place});
    greatest_ = {std::max(greatest_.actor, dot.actor), std::max(greatest_.counter, dot.counter)};
  }
  std::size_t size() const { return dots_.size(); }

  // Calls `each(place)` in order of actor, counter and place.
  template <class Each>
  void visit(const Each& each) {
    if (dots_.empty()) return;
    const auto counter_bits = static_cast<unsigned>(std::bit_width(greatest_.counter));
    const auto place_bits = static_cast<unsigned>(std::bit_width(dots_.back().second));
    const auto actor_bits = static_cast<unsigned>(std::bit_width(greatest_.actor));
    if (actor_bits + counter_bits + place_bits > 63) {
      std::sort(dots_.begin(), dots_.end());
      for (const auto& [dot, place] : dots_) each(place);
      return;
    }
    // Packs all three into one number, which sorts several times as fast.
    Column keys;
    keys.reserve(dots_.size());
    for (const auto& [dot, place] : dots_) {
      keys.push_back(((std::uint64_t{dot.actor} << counter_bits | dot.counter) << place_bits) | place);
    }
    std::sort(keys.begin(), keys.end());
    const std::uint64_t mask = (std::uint64_t{1} << place_bits) - 1;
    for (const std::uint64_t key : keys) each(static_cast<std::size_t>(key & mask));
  }

 private:
  std::vector<std::pair<IndexedDot, std::size_t>> dots_;
  IndexedDot greatest_;
};

struct ChunkColumns {
  Column dot_counts;  // One for each leaf.
  Column actors;      // One for each dot, like the next two.
  Column counters;    // Less the further dots of all runs before, so that differences are gaps.
  Column have_stamps;
  Column stamps;  // Of the dots that have a stamp, by actor and counter.
  Column payload_lengths;
  Column dead_actors;  // One for each dead row.
  Column dead_counters;
  // These two are written only if there are runs.
  Column run_codes;  // One for each dot, see run_code().
  Column dead_counts;
};

// The payloads of a chunk whose headers are apart.
struct SplitPayloads {
  std::string payloads;
  HeaderSplitter headers;
};

bool has_text(const Chunk& chunk) {
  const auto is_text = [](const IndexedLiveDot& live) { return live.count > 1 && !live.is_left_out; };
  return std::any_of(chunk.leaves.begin(), chunk.leaves.end(), [&](const LeafView& leaf) {
    return std::any_of(leaf.dots.begin(), leaf.dots.end(), is_text);
  });
}

// Returns 0 for a single dot, 2 * dots if the payloads are left out, and else 1 + 2 * (bytes - dots).
std::uint64_t run_code(const IndexedLiveDot& live) {
  return live.is_left_out ? 2 * live.count : live.count == 1 ? 0 : 1 + 2 * (live.payload.size() - live.count);
}

void gather_dots(const Chunk& chunk, ChunkColumns& columns) {
  std::size_t dots = 0;
  for (const LeafView& leaf : chunk.leaves) dots += leaf.dots.size();
  columns.dot_counts.reserve(chunk.leaves.size());
  for (auto* column : {&columns.actors, &columns.counters, &columns.have_stamps, &columns.payload_lengths,
                       &columns.run_codes}) {
    column->reserve(dots);
  }
  StampOrder stamped(dots);
  Column stamps;  // By place; 0 for none.
  stamps.reserve(dots);
  std::uint64_t further = 0;
  for (const LeafView& leaf : chunk.leaves) {
    columns.dot_counts.push_back(leaf.dots.size());
    for (const IndexedLiveDot& live : leaf.dots) {
      if (live.stamp != 0) stamped.add(live.dot, stamps.size());
      stamps.push_back(live.stamp);
      columns.actors.push_back(live.dot.actor);
      columns.counters.push_back(live.dot.counter - further);
      further += live.count - 1;
      columns.run_codes.push_back(run_code(live));
      columns.have_stamps.push_back(live.stamp != 0 ? 1 : 0);
      columns.payload_lengths.push_back(live.payload.size());
    }
  }
  stamped.visit([&](std::size_t place) { columns.stamps.push_back(stamps[place]); });
}

// Corrects the lengths and the codes in `columns`. A single unit counts as a run here.
SplitPayloads split_payloads(const Chunk& chunk, ChunkColumns& columns) {
  SplitPayloads split;
  std::size_t place = 0;
  for (const LeafView& leaf : chunk.leaves) {
    for (const IndexedLiveDot& live : leaf.dots) {
      const std::size_t before = split.payloads.size();
      if (!live.is_left_out && are_units({live.stamp, live.payload}, live.count)) {
        split.headers.split(live.payload, split.payloads);
        columns.run_codes[place] = 1 + 2 * (split.payloads.size() - before - live.count);
      } else {
        split.payloads.append(live.payload);
      }
      columns.payload_lengths[place++] = split.payloads.size() - before;
    }
  }
  return split;
}

LeafWriter leaf_keys(const Chunk& chunk, ColumnForm form) {
  LeafWriter keys("", form);
  for (const LeafView& leaf : chunk.leaves) keys.add(leaf.leaf);
  return keys;
}

LeafWriter dead_keys(const Chunk& chunk, ColumnForm form) {
  LeafWriter keys("", form);
  for (const RowName& row : chunk.dead) keys.add(row.leaf);
  return keys;
}

void put_columns(std::string& out, const ChunkColumns& columns, const LeafWriter& leaves,
                 const LeafWriter& dead, ColumnForm form) {
  leaves.put(out);
  put_column(out, columns.dot_counts, form);
  put_column(out, columns.actors, form);
  put_sequence(out, columns.counters, form);
  put_column(out, columns.have_stamps, form);
  put_times(out, columns.stamps, 0, form);
  put_column(out, columns.payload_lengths, form);
  put_column(out, columns.dead_actors, form);
  put_sequence(out, columns.dead_counters, form);
  dead.put(out);
}

void put_run_columns(std::string& out, std::string_view mark, const ChunkColumns& columns, ColumnForm form) {
  out.append(mark);
  put_column(out, columns.run_codes, form);
  put_column(out, columns.dead_counts, form);
}

// Writes what follows the columns of a chunk without text.
void put_payloads(std::string& out, const Chunk& chunk, const ChunkColumns& columns, ColumnForm form) {
  for (const LeafView& leaf : chunk.leaves) {
    for (const IndexedLiveDot& live : leaf.dots) out.append(live.payload);
  }
  const auto all_are = [](const Column& values, std::uint64_t value) {
    return std::all_of(values.begin(), values.end(), [&](std::uint64_t each) { return each == value; });
  };
  if (!all_are(columns.run_codes, 0) || !all_are(columns.dead_counts, 1))
    put_run_columns(out, runs_mark, columns, form);
}

// Like put_payloads(), for a chunk with text, whose headers come apart. Returns BodyContent::text_parts.
std::vector<std::size_t> put_split_payloads(std::string& out, const SplitPayloads& split,
                                            const ChunkColumns& columns, ColumnForm form) {
  std::vector<std::size_t> parts{out.size()};
  out.append(split.payloads);
  parts.push_back(out.size());
  put_run_columns(out, headers_mark, columns, form);
  put_varint(out, split.headers.second_bytes().size());
  out.append(split.headers.second_bytes());
  parts.push_back(out.size());
  out.append(split.headers.later_bytes());
  return parts;
}

// Reads a chunk's leaves and dead rows.
class ChunkReader {
 public:
  ChunkReader(ByteReader in, const Budget& budget, const WireLimits& limits)
      : in_(in), limits_(limits), budget_(budget) {}

  Result<void> read(Chunk& chunk, MessageStorage& storage) {
    const auto leaves = in_.varint();
    const auto dead = in_.varint();
    if (!leaves || !dead) return failure(Errc::malformed, "chunk: no count");
    if (!budget_.take_elements(*leaves) || !budget_.take_elements(*dead)) return too_many();
    chunk.leaves.resize(static_cast<std::size_t>(*leaves));
    chunk.dead.resize(static_cast<std::size_t>(*dead));
    if (auto ok = read_leaf_keys(chunk, storage); !ok) return ok;
    if (auto ok = read_dots(chunk, storage); !ok) return ok;
    if (auto ok = read_dead(chunk, storage); !ok) return ok;
    const std::size_t bytes_left = in_.left();
    for (std::size_t i = 0; i < storage.live.size(); ++i) {
      const std::uint64_t length = columns_.payload_lengths[i];
      if (length > in_.left()) return failure(Errc::malformed, "chunk: payload cut short");
      storage.live[i].payload = {in_.rest().data(), static_cast<std::size_t>(length)};
      in_.take(length);
    }
    if (in_.rest().starts_with(runs_mark) || in_.rest().starts_with(headers_mark))
      if (auto ok = read_runs(chunk, storage, bytes_left - in_.left()); !ok) return ok;
    if (in_.left() != 0) return failure(Errc::malformed, "chunk: bytes left over");
    return build_dots(chunk, storage);
  }

 private:
  static tl::unexpected<Error> bad_column() { return failure(Errc::malformed, "chunk: bad column"); }
  static tl::unexpected<Error> out_of_range() {
    return failure(Errc::malformed, "chunk: counter out of range");
  }
  static tl::unexpected<Error> too_many() { return failure(Errc::limit, "chunk: too many elements"); }

  bool take(Column& values, std::size_t count) {
    values.resize(count);
    return take_column(in_, values);
  }

  Result<void> read_leaf_keys(Chunk& chunk, MessageStorage& storage) {
    std::size_t next = 0;
    bool sorted = true;
    auto keys =
        take_leaves(in_, chunk.leaves.size(), "", budget_, limits_, storage.keys, [&](std::string_view leaf) {
          sorted = sorted && (next == 0 || chunk.leaves[next - 1].leaf < leaf);
          chunk.leaves[next++].leaf = leaf;
        });
    if (keys && !sorted) return failure(Errc::malformed, "chunk: leaves out of order");
    return keys;
  }

  Result<void> read_dots(Chunk& chunk, MessageStorage& storage) {
    if (!take(columns_.dot_counts, chunk.leaves.size())) return bad_column();
    std::size_t dots = 0;
    for (const std::uint64_t count : columns_.dot_counts) {
      if (!budget_.take_elements(count)) return too_many();
      dots += static_cast<std::size_t>(count);
    }
    columns_.counters.resize(dots);
    if (!take(columns_.actors, dots) || !take_sequence(in_, columns_.counters) ||
        !take(columns_.have_stamps, dots)) {
      return bad_column();
    }
    storage.live.resize(dots);
    const auto& have_stamps = columns_.have_stamps;
    columns_.stamps.resize(static_cast<std::size_t>(std::count(have_stamps.begin(), have_stamps.end(), 1U)));
    if (!take_times(in_, columns_.stamps, 0) || !take(columns_.payload_lengths, dots)) return bad_column();
    std::span<const IndexedLiveDot> unused = storage.live;
    for (std::size_t i = 0; i < chunk.leaves.size(); ++i) {
      const auto count = static_cast<std::size_t>(columns_.dot_counts[i]);
      chunk.leaves[i].dots = unused.first(count);
      unused = unused.subspan(count);
    }
    return {};
  }

  Result<void> read_dead(Chunk& chunk, MessageStorage& storage) {
    const std::size_t dead = chunk.dead.size();
    columns_.dead_counters.resize(dead);
    if (!take(columns_.dead_actors, dead) || !take_sequence(in_, columns_.dead_counters)) return bad_column();
    for (std::size_t i = 0; i < dead; ++i) {
      const auto actor = to_index(columns_.dead_actors[i], "chunk");
      if (!actor) return tl::unexpected(actor.error());
      chunk.dead[i].dot = {*actor, columns_.dead_counters[i]};
    }
    std::size_t next = 0;
    return take_leaves(in_, dead, "", budget_, limits_, storage.dead_keys,
                       [&](std::string_view leaf) { chunk.dead[next++].leaf = leaf; });
  }

  Result<void> read_runs(Chunk& chunk, MessageStorage& storage, std::size_t payload_bytes) {
    const bool are_headers_apart = in_.take(runs_mark.size()) == headers_mark;
    if (!take(columns_.run_codes, storage.live.size()) || !take(columns_.dead_counts, chunk.dead.size()))
      return bad_column();
    for (std::size_t i = 0; i < chunk.dead.size(); ++i) chunk.dead[i].count = columns_.dead_counts[i];
    if (!are_headers_apart) {
      return count_runs(storage, [](std::string_view payload, std::uint64_t count) {
        return is_run({0, payload}, count) ? payload : std::string_view();
      });
    }
    const auto headers = in_.varint();
    const auto second_bytes = headers ? in_.take(*headers) : std::nullopt;
    if (!second_bytes) return failure(Errc::malformed, "chunk: headers cut short");
    HeaderJoiner joiner(*second_bytes, *in_.take(in_.left()), payload_bytes, storage.payloads);
    auto counted = count_runs(
        storage, [&](std::string_view split, std::uint64_t count) { return joiner.join(split, count); });
    if (counted && !joiner.is_done()) return failure(Errc::malformed, "chunk: headers left over");
    return counted;
  }

  // Applies the codes of runs. units_of(payload, count) returns a run's units, or an empty view if it is
  // malformed.
  template <class UnitsOf>
  Result<void> count_runs(MessageStorage& storage, const UnitsOf& units_of) {
    for (std::size_t i = 0; i < storage.live.size(); ++i) {
      IndexedLiveDot& live = storage.live[i];
      const std::uint64_t code = columns_.run_codes[i];
      if (code == 0) continue;
      live.is_left_out = code % 2 == 0;
      live.count = live.is_left_out ? code / 2 : live.payload.size() - code / 2;
      if (!live.is_left_out) live.payload = units_of(live.payload, live.count);
      if (live.payload.empty() != live.is_left_out || columns_.have_stamps[i] != 0)
        return failure(Errc::malformed, "chunk: bad run");
    }
    return {};
  }

  // Computes counters and stamps, which depend on the lengths of the runs.
  Result<void> build_dots(Chunk& chunk, MessageStorage& storage) {
    std::uint64_t greatest_actor = 0;
    for (const std::uint64_t actor : columns_.actors) greatest_actor = std::max(greatest_actor, actor);
    if (const auto fits = to_index(greatest_actor, "chunk"); !fits) return tl::unexpected(fits.error());
    StampOrder stamped(columns_.stamps.size());
    std::uint64_t further = 0;
    for (std::size_t i = 0; i < storage.live.size(); ++i) {
      IndexedLiveDot& live = storage.live[i];
      live.dot.actor = static_cast<std::uint32_t>(columns_.actors[i]);
      live.dot.counter = columns_.counters[i] + further;
      further += live.count - 1;
      if (!are_counters(live.dot.counter, live.count)) return out_of_range();
      if (columns_.have_stamps[i] > 1) return bad_column();
      if (columns_.have_stamps[i] != 0) stamped.add(live.dot, i);
    }
    std::size_t next = 0;
    stamped.visit([&](std::size_t place) { storage.live[place].stamp = columns_.stamps[next++]; });
    for (const RowName& row : chunk.dead)
      if (!are_counters(row.dot.counter, row.count)) return out_of_range();
    return {};
  }

  ByteReader in_;
  const WireLimits& limits_;
  Budget budget_;
  ChunkColumns columns_;
};

void put_frontier(std::string& out, const std::vector<std::uint32_t>& frontier) {
  put_varint(out, frontier.size());
  for (const std::uint32_t actor : frontier) put_varint(out, actor);
}

Result<void> take_frontier(ByteReader& in, std::vector<std::uint32_t>& frontier, const WireLimits& limits) {
  const auto count = in.varint();
  if (!count || *count == 0) return failure(Errc::malformed, "chunk: no frontier");
  if (*count > limits.actors_max) return failure(Errc::limit, "chunk: a frontier too long");
  if (*count > in.left()) return failure(Errc::malformed, "chunk: cut short");
  frontier.resize(static_cast<std::size_t>(*count));
  for (std::uint32_t& actor : frontier) {
    const auto index = in.varint();
    if (!index) return failure(Errc::malformed, "chunk: cut short");
    const auto checked = to_index(*index, "chunk");
    if (!checked) return tl::unexpected(checked.error());
    actor = *checked;
  }
  return {};
}

}  // namespace

BodyContent put_chunk(std::string& out, const Chunk& chunk, KeyspaceStreams& streams,
                      const WireLimits& limits) {
  put_definitions(out, chunk.definitions, streams[chunk.keyspace]);
  put_version(out, chunk.version);
  if (chunk.closing) put_digests(out, chunk.digests);
  if (!chunk.frontier.empty()) put_frontier(out, chunk.frontier);
  if (chunk.by_digests) put_symbols(out, chunk.symbols);
  put_varint(out, chunk.leaves.size());
  put_varint(out, chunk.dead.size());
  const std::size_t head_bytes = out.size();

  ChunkColumns columns;
  gather_dots(chunk, columns);
  for (const RowName& row : chunk.dead) {
    columns.dead_actors.push_back(row.dot.actor);
    columns.dead_counters.push_back(row.dot.counter);
    columns.dead_counts.push_back(row.count);
  }
  const auto split = has_text(chunk) ? std::optional(split_payloads(chunk, columns)) : std::nullopt;
  const auto put_as = [&](ColumnForm form) {
    out.resize(head_bytes);
    const LeafWriter leaves = leaf_keys(chunk, form);
    const LeafWriter dead = dead_keys(chunk, form);
    put_columns(out, columns, leaves, dead, form);
    std::vector<std::size_t> parts;
    if (split) {
      parts = put_split_payloads(out, *split, columns, form);
    } else {
      put_payloads(out, chunk, columns, form);
    }
    return BodyContent{.elements = chunk.leaves.size() + columns.actors.size() + chunk.dead.size(),
                       .key_bytes = leaves.key_bytes() + dead.key_bytes(),
                       .text_parts = std::move(parts)};
  };
  BodyContent content = put_as(ColumnForm::compact);
  // If the columns are so regular that the receiver would take them for an attack, writes them out in full.
  return Budget(out.size(), limits).take(content) ? content : put_as(ColumnForm::literal);
}

std::string erasures_to_bytes(std::span<const IndexedRange> erasures) {
  std::string bytes;
  for (const IndexedRange& dots : erasures) {
    put_varint(bytes, dots.actor);
    put_varint(bytes, dots.counter);
    put_varint(bytes, dots.count);
  }
  return bytes;
}

Result<std::vector<IndexedRange>> erasures_from_bytes(std::string_view bytes) {
  std::vector<IndexedRange> erasures;
  for (ByteReader in(bytes); in.left() > 0;) {
    if (erasures.size() == Chunk::erasures_max) return failure(Errc::limit, "chunk: too many erasures");
    const auto index = in.varint();
    const auto first = in.varint();
    const auto count = in.varint();
    if (!index || !first || !count || !are_counters(*first, *count))
      return failure(Errc::malformed, "chunk: bad erasures");
    const auto actor = to_index(*index, "chunk");
    if (!actor) return tl::unexpected(actor.error());
    erasures.push_back({*actor, *first, *count});
  }
  return erasures;
}

Result<void> take_chunk(std::string_view body, const Budget& budget, bool has_frontier, Chunk& chunk,
                        MessageStorage& storage, KeyspaceStreams& streams, const WireLimits& limits) {
  const auto stream = stream_of(chunk.keyspace, streams, limits);
  if (!stream) return tl::unexpected(stream.error());
  ByteReader in(body);
  if (auto ok = take_definitions(in, chunk.definitions, **stream, limits); !ok) return ok;
  if (auto ok = take_version(in, chunk.version, limits); !ok) return ok;
  if (chunk.closing) {
    if (auto ok = take_digests(in, chunk.digests); !ok) return ok;
  }
  if (has_frontier) {
    if (auto ok = take_frontier(in, chunk.frontier, limits); !ok) return ok;
  }
  if (chunk.by_digests) {
    if (auto ok = take_symbols(in, chunk.symbols, limits); !ok) return ok;
  }
  return ChunkReader(in, budget, limits).read(chunk, storage);
}

std::size_t encoded_bytes_estimate(const LeafView& leaf) {
  std::size_t bytes = leaf_key_bytes_estimate(leaf.leaf) + column::varint_bytes(leaf.dots.size());
  for (const IndexedLiveDot& live : leaf.dots) {
    constexpr std::size_t has_stamp_bytes = 1;
    bytes += column::varint_bytes(live.dot.actor) + varint_bytes_max + column::varint_bytes(run_code(live)) +
             has_stamp_bytes + (live.stamp != 0 ? time_bytes_max : 0) +
             column::varint_bytes(live.payload.size()) + live.payload.size();
  }
  return bytes;
}

std::size_t encoded_bytes_estimate(const RowName& row) {
  return leaf_key_bytes_estimate(row.leaf) + column::varint_bytes(row.dot.actor) +
         column::varint_bytes(row.dot.counter) + column::varint_bytes(row.count);
}

}  // namespace syncline
