#include "sync/pass/staged_leaves.h"

#include <algorithm>
#include <utility>

#include "sync/state/leaf_value.h"

namespace syncline {
namespace {

using Copies = std::vector<StagedLeaves::Copy>;

std::size_t size_of_copy(const StagedLeaves::Copy& copy) {
  return copy.leaf.size() + copy.value.size() + sizeof copy;
}

// Adds sorted copies to sorted copies. Of two with one key, keeps that of the later chunk. Updates `size`.
void add_copies(Copies& all, const Copies& more, std::size_t& size) {
  if (more.empty()) return;
  const auto is_before = [&](const StagedLeaves::Copy& copy) { return copy.leaf < more.front().leaf; };
  const auto overlap = std::partition_point(all.begin(), all.end(), is_before);
  const Copies rest(overlap, all.end());
  all.erase(overlap, all.end());
  auto old = rest.begin();
  for (const StagedLeaves::Copy& copy : more) {
    while (old != rest.end() && old->leaf < copy.leaf) all.push_back(*old++);
    if (old != rest.end() && old->leaf == copy.leaf) {
      if (old->chunk > copy.chunk) continue;
      size -= size_of_copy(*old++);
    }
    size += size_of_copy(copy);
    all.push_back(copy);
  }
  all.insert(all.end(), old, rest.end());
}

}  // namespace

StagedLeaves::StagedLeaves(const std::string& keyspace, ActorTable& actors, PassStaging* staging,
                           const StagedPass& pass, StagedChunk closing)
    : keyspace_(keyspace),
      staging_(staging),
      pass_(pass),
      closing_(std::move(closing)),
      indices_(pass.actors.merge_into(actors)) {
  bool is_first_round = true;
  const auto add = [&](std::string_view first, std::string_view last, bool new_round) {
    is_first_round = is_first_round && (spans_.empty() || !new_round);
    if (is_first_round) first_round_.push_back(spans_.empty() ? last : std::max(last, first_round_.back()));
    if (!first.empty()) by_first_.push_back(spans_.size());
    spans_.push_back({first, last});
  };
  for (const SpilledChunk& chunk : pass.spilled) add(chunk.first, chunk.last, chunk.new_round);
  const auto add_chunk = [&](const StagedChunk& chunk) {
    if (chunk.leaves.empty()) return add({}, {}, chunk.new_round);
    add(chunk.leaves.front().first, chunk.leaves.back().first, chunk.new_round);
  };
  if (!pass.is_spilled()) std::for_each(pass.chunks.begin(), pass.chunks.end(), add_chunk);
  add_chunk(closing_);
  std::sort(by_first_.begin(), by_first_.end(), [this](std::size_t a, std::size_t b) {
    return std::pair(spans_[a].first, a) < std::pair(spans_[b].first, b);
  });
}

Result<StagedLeaves::Slice> StagedLeaves::read(std::string_view after, std::size_t bytes) {
  return gather([after](std::string_view, std::string_view last) { return last > after; }, bytes);
}

Result<StagedLeaves::Slice> StagedLeaves::find(std::span<const std::string> leaves, std::size_t bytes) {
  const auto wants_any = [leaves](std::string_view first, std::string_view last) {
    const auto wanted = std::lower_bound(leaves.begin(), leaves.end(), first);
    return wanted != leaves.end() && *wanted <= last;
  };
  return leaves.empty() ? Slice() : gather(wants_any, bytes);
}

// Reads the chunks in the order of their first keys. Whenever the slice is too large, its end moves down.
Result<StagedLeaves::Slice> StagedLeaves::gather(WantsAny wants_any, std::size_t bytes) {
  versions_.clear();
  Slice slice;
  Copies more;
  std::size_t size = 0;
  std::size_t held = 0;  // In the buffers.
  for (const std::size_t number : by_first_) {
    if (slice.end && spans_[number].first > *slice.end) break;
    if (!wants_any(spans_[number].first, spans_[number].last)) continue;
    // A slice that ends between two chunks spares reading one of them twice.
    if (size > bytes - bytes / 8 && slice.copies.back().leaf < spans_[number].first) {
      slice.end = slice.copies.back().leaf;
      break;
    }
    more.clear();
    auto buffer = load(number, [&](std::string_view leaf, std::string_view value) {
      if (wants_any(leaf, leaf) && (!slice.end || leaf <= *slice.end)) more.push_back({leaf, value, number});
    });
    if (!buffer) return tl::unexpected(buffer.error());
    if (*buffer != nullptr) held += slice.buffers.emplace_back(std::move(*buffer))->size();
    add_copies(slice.copies, more, size);
    const std::size_t count = slice.copies.size();
    for (; size > bytes && slice.copies.size() > 1; slice.copies.pop_back())
      size -= size_of_copy(slice.copies.back());
    if (slice.copies.size() < count) slice.end = slice.copies.back().leaf;
    if (held <= 2 * size) continue;
    repack(slice, false);
    held = size;
  }
  if (indices_) repack(slice, true);
  return slice;
}

// Moves the copies into one buffer that has nothing else.
void StagedLeaves::repack(Slice& slice, bool renumbers) const {
  auto buffer = std::make_unique<std::string>();
  for (const Copy& copy : slice.copies)
    renumbers ? pack_leaf(*buffer, copy.leaf, renumbered(copy.value, pass_.actors.known(), *indices_))
              : pack_leaf(*buffer, copy.leaf, copy.value);
  TrustedReader in(*buffer);
  for (Copy& copy : slice.copies) copy = {in.text(), in.text(), copy.chunk};
  slice.buffers.clear();
  slice.buffers.push_back(std::move(buffer));
}

// Returns the bytes that the leaves point into, or null if the chunk is in memory anyway.
Result<std::unique_ptr<const std::string>> StagedLeaves::load(std::size_t number, StagedChunk::See see) {
  if (number == closing_chunk() || !pass_.is_spilled()) {
    const StagedChunk& chunk = number == closing_chunk() ? closing_ : pass_.chunks[number];
    for (const auto& [leaf, value] : chunk.leaves) see(leaf, value);
    keep_version(number, chunk.version);
    return nullptr;
  }
  auto row = read_row(number);
  if (!row) return tl::unexpected(row.error());
  auto buffer = std::make_unique<const std::string>(std::move(*row));
  auto chunk = StagedChunk::read_again(*buffer, pass_.actors, see);
  if (!chunk) return tl::unexpected(chunk.error());
  keep_version(number, std::move(chunk->version));
  return buffer;
}

Result<std::string> StagedLeaves::read_row(std::size_t number) {
  if (rows_.empty()) {
    auto rows = staging_->staged_rows(keyspace_);
    if (!rows) return tl::unexpected(rows.error());
    if (rows->size() != spans_.size()) return failure(Errc::damaged, "a staged pass lacks chunks");
    rows_ = std::move(*rows);
  }
  return staging_->staged_row(keyspace_, rows_[number + 1]);
}

void StagedLeaves::keep_version(std::size_t number, LocalVersion version) {
  if (indices_) version = renumbered(std::move(version), pass_.actors.known(), *indices_);
  // Most chunks have the version of the one before, and copies share their memory.
  if (const auto before = versions_.find(number - 1); before != versions_.end() && before->second == version)
    version = before->second;
  versions_[number] = std::move(version);
}

Result<const LocalVersion*> StagedLeaves::version_of(std::size_t chunk) {
  if (!versions_.contains(chunk))
    if (const auto loaded = load(chunk, [](std::string_view, std::string_view) {}); !loaded)
      return tl::unexpected(loaded.error());
  return &versions_[chunk];
}

std::size_t StagedLeaves::chunk_covering(std::string_view leaf) const {
  const auto covering = std::lower_bound(first_round_.begin(), first_round_.end() - 1, leaf);
  return static_cast<std::size_t>(covering - first_round_.begin());
}

double StagedLeaves::share_up_to(std::string_view leaf) const {
  const auto is_done = [&](const KeySpan& span) { return span.last <= leaf; };
  return static_cast<double>(std::count_if(spans_.begin(), spans_.end(), is_done)) /
         static_cast<double>(spans_.size());
}

}  // namespace syncline
