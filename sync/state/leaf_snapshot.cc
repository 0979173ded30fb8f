#include "sync/state/leaf_snapshot.h"

#include <algorithm>
#include <utility>

#include "sync/state/keyspace_state.h"

namespace syncline {
namespace {

std::size_t old_value_bytes(std::string_view leaf, std::string_view value) {
  constexpr std::size_t entry_bytes = 96;
  return leaf.size() + value.size() + entry_bytes;
}

}  // namespace

void OpenSnapshots::note_write(const KeyspaceState& keyspace, std::string_view leaf,
                               std::string_view before) {
  for (auto [each, end] = all_.equal_range(&keyspace); each != end; ++each) each->second->keep(leaf, before);
}

void OpenSnapshots::note_all(const KeyspaceState& keyspace) {
  for (auto [each, end] = all_.equal_range(&keyspace); each != end; ++each) each->second->lose();
}

LeafSnapshot::LeafSnapshot(const KeyspaceState& keyspace, IsNeeded is_needed)
    : keyspace_(keyspace),
      open_(keyspace.snapshots()),
      entry_(open_.all_.emplace(&keyspace, this)),
      is_needed_(std::move(is_needed)),
      version_(keyspace.persisted_version()),
      digests_(keyspace.persisted_digests()),
      frontier_(keyspace.persisted_frontier()),
      is_lost_(keyspace.is_showing_pass()) {
  // These leaves are written already, and change on disk with the next records.
  keyspace.leaves().for_each_pending([this](std::string_view leaf, std::string_view) {
    if (is_lost_ || !is_needed_(leaf)) return;
    const auto stored = keyspace_.leaves().find_persisted(leaf);
    stored ? keep(leaf, stored->value_or(std::string_view())) : lose();
  });
}

LeafSnapshot::~LeafSnapshot() {
  lose();
  open_.all_.erase(entry_);
}

void LeafSnapshot::keep(std::string_view leaf, std::string_view value) {
  if (is_lost_ || old_.contains(leaf) || !is_needed_(leaf)) return;
  const std::size_t bytes = open_.bytes_ + old_value_bytes(leaf, value);
  if (bytes > OpenSnapshots::bytes_max && bytes > keyspace_.leaves().memory_bytes()) return lose();
  open_.bytes_ = bytes;
  old_.emplace(leaf, value);
}

void LeafSnapshot::lose() {
  is_lost_ = true;
  for (const auto& [leaf, value] : old_) open_.bytes_ -= old_value_bytes(leaf, value);
  old_.clear();
}

void LeafSnapshot::release(std::string_view first, std::string_view last) {
  for (auto each = old_.lower_bound(first); each != old_.end() && each->first <= last;) {
    if (is_needed_(each->first)) {
      ++each;
    } else {
      open_.bytes_ -= old_value_bytes(each->first, each->second);
      each = old_.erase(each);
    }
  }
}

Result<std::optional<std::string_view>> LeafSnapshot::find(std::string_view leaf) const {
  SYNCLINE_ASSERT(!is_lost_);
  const auto old = old_.find(leaf);
  if (old == old_.end()) return keyspace_.leaves().find_persisted(leaf);
  return old->second.empty() ? std::nullopt : std::optional<std::string_view>(old->second);
}

Result<void> LeafSnapshot::scan(std::string_view from, LeafStore::Visit visit) const {
  SYNCLINE_ASSERT(!is_lost_);
  auto old = old_.lower_bound(from);
  bool goes_on = true;
  const auto visit_old = [&] {
    if (!old->second.empty()) goes_on = visit(old->first, old->second);
    ++old;
  };
  auto scanned = keyspace_.leaves().scan_persisted(from, [&](std::string_view leaf, std::string_view value) {
    while (goes_on && old != old_.end() && old->first < leaf) visit_old();
    if (!goes_on) return false;
    if (old != old_.end() && old->first == leaf) {
      visit_old();
    } else {
      goes_on = visit(leaf, value);
    }
    return goes_on;
  });
  while (scanned && goes_on && old != old_.end()) visit_old();
  return scanned;
}

}  // namespace syncline
