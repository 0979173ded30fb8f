#include "sync/pass/overlaid_leaves.h"

#include <algorithm>
#include <utility>

namespace syncline {

OverlaidLeaves::OverlaidLeaves(KeyspaceState& keyspace, const StagedPass& pass) : keyspace_(keyspace) {
  if (pass.chunks.empty()) return;
  actors_ = &keyspace.actors();
  actors_before_ = actors_->size();
  staged_.emplace(keyspace.name(), *actors_, keyspace.pass_room().staging(), pass, StagedChunk());
}

OverlaidLeaves::~OverlaidLeaves() {
  if (actors_ != nullptr) actors_->truncate(actors_before_);
}

Result<void> OverlaidLeaves::read_after(std::string key) {
  constexpr std::size_t slice_bytes_min = 4'096;
  auto slice = staged_->read(key, std::max(keyspace_.pass_room().slice_bytes(), slice_bytes_min));
  if (!slice) return tl::unexpected(slice.error());
  slice_ = std::move(*slice);
  after_ = std::move(key);
  return {};
}

// Reads on until the slice covers this key.
Result<void> OverlaidLeaves::seek(std::string_view leaf) {
  Result<void> read;
  if (!slice_ || (!after_.empty() && leaf <= after_)) read = read_after({});
  while (read && slice_->end && *slice_->end < leaf) read = read_after(*slice_->end);
  return read;
}

Result<void> OverlaidLeaves::scan(std::string_view from, Visit visit) {
  if (!staged_) return keyspace_.leaves().scan_persisted(from, visit);
  for (std::string next(from);; next = *slice_->end + '\0') {
    if (auto found = seek(next); !found) return found;
    const auto goes_on = scan_slice(next, visit);
    if (!goes_on) return tl::unexpected(goes_on.error());
    if (!*goes_on || !slice_->end) return {};
  }
}

// Visits the leaves up to the end of the slice. Returns false if `visit` did.
Result<bool> OverlaidLeaves::scan_slice(std::string_view from, Visit visit) const {
  const auto& copies = slice_->copies;
  auto copy = std::partition_point(copies.begin(), copies.end(),
                                   [from](const StagedLeaves::Copy& each) { return each.leaf < from; });
  bool goes_on = true;
  const auto visit_copy = [&] {
    goes_on = copy->value.empty() || visit(copy->leaf, copy->value);
    ++copy;
  };
  const auto scanned =
      keyspace_.leaves().scan_persisted(from, [&](std::string_view leaf, std::string_view value) {
        if (slice_->end && leaf > *slice_->end) return false;
        while (goes_on && copy != copies.end() && copy->leaf < leaf) visit_copy();
        const bool is_replaced = copy != copies.end() && copy->leaf == leaf;
        if (goes_on && !is_replaced) goes_on = visit(leaf, value);
        return goes_on;
      });
  if (!scanned) return tl::unexpected(scanned.error());
  while (goes_on && copy != copies.end()) visit_copy();
  return goes_on;
}

Result<OverlaidLeaves::Summary> OverlaidLeaves::summarise(const RangeDigests& own) {
  Summary summary{.ranges = own, .count = keyspace_.leaves().count()};
  if (!staged_) return summary;
  std::uint64_t added = 0;
  std::uint64_t replaced = 0;
  for (std::optional<std::string> after = std::string(); after; after = slice_->end) {
    if (const auto read = read_after(*after); !read) return tl::unexpected(read.error());
    for (const StagedLeaves::Copy& copy : slice_->copies) {
      const auto mine = keyspace_.leaves().find_persisted(copy.leaf);
      if (!mine) return tl::unexpected(mine.error());
      const LeafHash hash(copy.leaf);
      summary.ranges.add(RangeDigests::range_of(hash.hash),
                         keyspace_.leaf_digests().difference(hash, mine->value_or(""), copy.value));
      added += copy.value.empty() ? 0U : 1U;
      replaced += mine->has_value() ? 1U : 0U;
    }
  }
  // The keyspace's count includes what isn't on disk yet, so it may lack some of the replaced leaves.
  summary.count = summary.count - std::min(summary.count, replaced) + added;
  return summary;
}

}  // namespace syncline
