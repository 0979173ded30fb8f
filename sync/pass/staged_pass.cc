#include "sync/pass/staged_pass.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "crdt/bytes.h"
#include "crdt/leaf_key.h"
#include "sync/record.h"
#include "sync/state/leaf_value.h"

namespace syncline {
namespace {

tl::unexpected<Error> damaged() { return failure(Errc::damaged, "a staged pass can't be read"); }

void put_staged_text(std::string& out, std::string_view text) {
  put_varint(out, text.size());
  out.append(text);
}

std::optional<std::string_view> take_text(ByteReader& in) {
  const auto size = in.varint();
  return size ? in.take(*size) : std::nullopt;
}

bool take_leaf(ByteReader& in, std::string& leaf) {
  leaf = take_text(in).value_or(std::string_view());
  return is_leaf_key(leaf);
}

bool take_dot(ByteReader& in, std::uint32_t actors, IndexedDot& dot) {
  const auto actor = in.varint();
  const auto counter = in.varint();
  if (!actor || *actor >= actors || !counter || !is_counter(*counter)) return false;
  dot = {static_cast<std::uint32_t>(*actor), *counter};
  return true;
}

bool take_range(ByteReader& in, std::uint32_t actors, IndexedRange& range) {
  IndexedDot first;
  if (!take_dot(in, actors, first)) return false;
  const bool has_count = in.rest().starts_with('\0') && in.varint();
  range = {first.actor, first.counter, has_count ? in.varint().value_or(0) : 1};
  return are_counters(range.counter, range.count);
}

// Flags of a stored pass, then of a stored chunk.
constexpr std::uint64_t full_flag = 1;
constexpr std::uint64_t repair_flag = 2;
constexpr std::uint64_t in_place_flag = 4;  // See is_unfinished_load().
constexpr std::uint64_t has_known_flag = 8;
constexpr std::uint64_t new_round_flag = 1;
constexpr std::uint64_t has_ids_flag = 2;

void put_ids(std::string& out, const std::vector<ActorId>& ids) {
  put_varint(out, ids.size());
  for (const ActorId& id : ids) out.append(id.view());
}

bool take_ids(ByteReader& in, PassActors& actors) {
  const auto count = in.varint();
  if (!count) return false;
  for (std::uint64_t i = 0; i < *count; ++i) {
    const auto bytes = in.take(ActorId::size_bytes);
    if (!bytes || !actors.restore(*ActorId::from(*bytes))) return false;
  }
  return true;
}

bool lies_within(std::string_view value, const LocalVersion& version) {
  bool within = true;
  for_each_run_in(value, [&](const IndexedLive& run) {
    within = within && version.contains({run.dot.actor, run.end() - 1});
  });
  return within;
}

// Reads what follows a chunk's flags and ids. Doesn't check the leaves.
Result<StagedChunk> take_staged_chunk(ByteReader& in, std::uint64_t flags, std::uint32_t actors,
                                      StagedChunk::See see) {
  if (flags > (new_round_flag | has_ids_flag)) return damaged();
  StagedChunk chunk;
  if (!take_local_version(in, actors, chunk.version)) return damaged();
  chunk.new_round = (flags & new_round_flag) != 0;
  const auto leaf_count = in.varint();
  if (!leaf_count) return damaged();
  for (std::uint64_t i = 0; i < *leaf_count; ++i) {
    const auto leaf = take_text(in);
    const auto value = take_text(in);
    if (!leaf || !value) return damaged();
    see(*leaf, *value);
  }
  const auto dead_count = in.varint();
  if (!dead_count) return damaged();
  for (std::uint64_t i = 0; i < *dead_count; ++i) {
    std::pair<IndexedRange, std::string> row;
    if (!take_range(in, actors, row.first) || !take_leaf(in, row.second)) return damaged();
    if (!chunk.version.contains(row.first.last())) return damaged();
    chunk.dead.push_back(std::move(row));
  }
  if (in.left() != 0) return damaged();
  return chunk;
}

}  // namespace

std::string renumbered(std::string_view value, std::uint32_t known,
                       const std::vector<std::uint32_t>& indices) {
  std::string out;
  LeafValueWriter writer(out);
  for_each_run_in(value, [&](IndexedLive live) {
    if (live.dot.actor >= known) live.dot.actor = indices[live.dot.actor - known];
    writer.add(live);
  });
  return out;
}

LocalVersion renumbered(LocalVersion version, std::uint32_t known,
                        const std::vector<std::uint32_t>& indices) {
  std::vector<IndexedDot> entries;
  for (std::uint32_t i = 0; i < indices.size(); ++i) {
    if (version[known + i] == 0) continue;
    entries.push_back({indices[i], version[known + i]});
    version.forget(known + i);
  }
  for (const IndexedDot& entry : entries) version.raise(entry.actor, entry.counter);
  return version;
}

void pack_leaf(std::string& out, std::string_view leaf, std::string_view value) {
  put_staged_text(out, leaf);
  put_staged_text(out, value);
}

void put_local_version(std::string& out, const LocalVersion& counters) {
  const auto entries = counters.since({});
  put_varint(out, entries.size());
  for (const IndexedDot& entry : entries) {
    put_varint(out, entry.actor);
    put_varint(out, entry.counter);
  }
}

bool take_local_version(ByteReader& in, std::uint32_t actors, LocalVersion& counters) {
  const auto count = in.varint();
  if (!count) return false;
  for (std::uint64_t i = 0; i < *count; ++i) {
    IndexedDot entry;
    if (!take_dot(in, actors, entry)) return false;
    counters.raise(entry.actor, entry.counter);
  }
  return true;
}

std::size_t StagedChunk::memory_bytes() const {
  std::size_t bytes = sizeof *this + version.unshared_bytes();
  for (const auto& [leaf, value] : leaves) bytes += leaf.size() + value.size() + 2 * sizeof leaf;
  for (const auto& row : dead) bytes += row.second.size() + sizeof row;
  return bytes;
}

std::string StagedChunk::to_bytes(PassActors& actors) const {
  std::string out;
  out.reserve(memory_bytes() - leaves.size() * (2 * sizeof out - 4));  // Most sizes take two bytes or less.
  const std::vector<ActorId> ids = actors.take_unstored();
  put_varint(out, (new_round ? new_round_flag : 0) | (ids.empty() ? 0 : has_ids_flag));
  if (!ids.empty()) put_ids(out, ids);
  put_local_version(out, version);
  put_varint(out, leaves.size());
  for (const auto& [leaf, value] : leaves) pack_leaf(out, leaf, value);
  put_varint(out, dead.size());
  for (const auto& [dot, leaf] : dead) {
    put_varint(out, dot.actor);
    put_varint(out, dot.counter);
    if (dot.count > 1) {
      put_varint(out, 0);  // No leaf has this size.
      put_varint(out, dot.count);
    }
    put_staged_text(out, leaf);
  }
  return out;
}

Result<StagedChunk> StagedChunk::from_bytes(std::string_view bytes, PassActors& pass_actors) {
  ByteReader in(bytes);
  const auto flags = in.varint();
  if (!flags || ((*flags & has_ids_flag) != 0 && !take_ids(in, pass_actors))) return damaged();
  decltype(leaves) copies;
  const auto copy = [&](std::string_view leaf, std::string_view value) { copies.emplace_back(leaf, value); };
  auto chunk = take_staged_chunk(in, *flags, pass_actors.size(), copy);
  if (!chunk) return chunk;
  for (const auto& [leaf, value] : copies)
    if (!is_leaf_key(leaf) || !is_leaf_value(value, pass_actors.size()) ||
        !lies_within(value, chunk->version))
      return damaged();
  chunk->leaves = std::move(copies);
  return chunk;
}

// The leaves were checked when they arrived or were restored, and a PassStaging returns no wrong bytes.
Result<StagedChunk> StagedChunk::read_again(std::string_view bytes, const PassActors& pass_actors, See see) {
  ByteReader in(bytes);
  const auto flags = in.varint();
  const auto ids = flags && (*flags & has_ids_flag) != 0 ? in.varint() : 0;
  if (!flags || !ids || *ids > pass_actors.size() || !in.take(*ids * ActorId::size_bytes)) return damaged();
  return take_staged_chunk(in, *flags, pass_actors.size(), see);
}

void StagedPass::clear() {
  merge.reset();
  chunks.clear();
  spilled.clear();
  bytes = pruned_bytes = 0;
  is_pruned = false;
  counted = {};
  meter.clear();
  has_other_senders = false;
  by_digests = false;
}

void StagedPass::switch_to_digests() {
  by_digests = true;
  full = false;
  basis.reset();
  merge.reset();
}

void StagedPass::use_actors_of(ActorTable& keyspace) {
  const std::uint32_t known = actors.known();
  const auto indices = actors.merge_into(keyspace);
  if (!indices) return;
  LocalVersion before;  // Most chunks have the same version as the chunk before.
  LocalVersion after;
  for (StagedChunk& chunk : chunks) {
    if (chunk.version != before) {
      before = std::move(chunk.version);
      after = renumbered(before, known, *indices);
    }
    chunk.version = after;
    for (auto& [leaf, value] : chunk.leaves) value = renumbered(value, known, *indices);
    for (auto& [dot, leaf] : chunk.dead)
      if (dot.actor >= known) dot.actor = (*indices)[dot.actor - known];
  }
  for (std::uint32_t& actor : frontier)
    if (actor >= known) actor = (*indices)[actor - known];
  if (!erasures) return;
  for (IndexedRange& dots : *erasures)
    if (dots.actor >= known) dots.actor = (*indices)[dots.actor - known];
}

void StagedPass::stage(StagedChunk chunk) {
  if (chunk.new_round) {
    round = {chunks.empty() ? asked : std::move(round.start), chunk.version, chunks.empty() && full};
  }
  bytes += chunk.memory_bytes();
  std::size_t content_bytes = 0;
  for (const auto& [leaf, value] : chunk.leaves) content_bytes += leaf.size() + value.size();
  meter.add(content_bytes, chunk.leaves.size(), chunk.new_round);
  chunks.push_back(std::move(chunk));
}

void StagedPass::spill() {
  counted = {};
  const std::size_t stubs = is_spilled() ? 1 : 0;
  if (chunks.size() == stubs) return;
  if (!is_spilled()) bytes = 0;
  for (auto chunk = chunks.begin() + static_cast<std::ptrdiff_t>(stubs); chunk != chunks.end(); ++chunk) {
    if (stubs > 0) bytes -= chunk->memory_bytes();
    SpilledChunk& kept = spilled.emplace_back();
    kept.new_round = chunk->new_round;
    if (!chunk->leaves.empty()) {
      kept.first = chunk->leaves.front().first;
      kept.last = chunk->leaves.back().first;
    }
    bytes += sizeof kept + kept.first.size() + kept.last.size();
  }
  chunks = {{.version = version()}};
}

std::string_view StagedPass::cursor() const {
  for (auto chunk = chunks.rbegin(); chunk != chunks.rend(); ++chunk) {
    if (!chunk->leaves.empty()) return chunk->leaves.back().first;
    if (chunk->new_round) break;
  }
  for (auto chunk = spilled.rbegin(); chunk != spilled.rend(); ++chunk)
    if (!chunk->last.empty() || chunk->new_round) return chunk->last;
  return {};
}

std::string StagedPass::header_bytes() {
  actors.start_storing();
  // Bytes as characters.
  std::string out(reinterpret_cast<const char*>((by_digests ? no_peer : peer).data()), peer.size());
  put_varint(out, (full ? full_flag : 0) | (is_repair() ? repair_flag : 0) | has_known_flag);
  put_varint(out, actors.known());
  put_ids(out, actors.take_unstored());
  put_local_version(out, asked);
  return out;
}

Result<StagedPass> StagedPass::from_bytes(const std::vector<std::string>& staged, std::uint32_t known) {
  if (staged.empty()) return damaged();
  StagedPass pass;
  ByteReader in(staged.front());
  const auto peer = in.take(pass.peer.size());
  const auto flags = in.varint();
  if (!peer || !flags || (*flags & ~(full_flag | repair_flag | has_known_flag)) != 0) return damaged();
  // In format 3 and older, the keyspace knew all actors of a staged pass.
  const auto passes_known = (*flags & has_known_flag) != 0 ? in.varint() : known;
  if (!passes_known || *passes_known > known) return damaged();
  pass.actors = PassActors(static_cast<std::uint32_t>(*passes_known));
  if ((*flags & has_known_flag) != 0 && !take_ids(in, pass.actors)) return damaged();
  if (!take_local_version(in, pass.actors.size(), pass.asked) || in.left() != 0) return damaged();
  std::memcpy(pass.peer.data(), peer->data(), peer->size());
  pass.full = (*flags & full_flag) != 0;
  if (pass.peer == no_peer) pass.switch_to_digests();
  if ((*flags & repair_flag) != 0) pass.kind = PassKind::repair;
  for (std::size_t i = 1; i < staged.size(); ++i)
    if (const auto added = pass.restore(staged[i]); !added) return tl::unexpected(added.error());
  return pass;
}

Result<void> StagedPass::restore(std::string_view stored) {
  auto chunk = StagedChunk::from_bytes(stored, actors);
  if (!chunk) return tl::unexpected(chunk.error());
  if (chunks.empty() ? !chunk->new_round : !chunk->version.includes(version())) return damaged();
  // A sender's chunk may look like the mark. That does no harm, because digests can continue any pass.
  if (!chunks.empty() && chunk->new_round && chunk->leaves.empty()) switch_to_digests();
  stage(std::move(*chunk));
  return {};
}

bool is_unfinished_load(const KeyspaceHead& stored) {
  // A keyspace with a version has data, even if damage makes its staged pass look like such a load.
  if (stored.staged.size() != 1 || !stored.version.empty() || !stored.log.empty()) return false;
  ByteReader in(stored.staged.front());
  const auto peer = in.take(sizeof StagedPass::peer);
  const auto flags = in.varint();
  return peer && flags && (*flags & in_place_flag) != 0;
}

}  // namespace syncline
