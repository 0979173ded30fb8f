#include "sync/state/replayed_leaves.h"

#include <utility>
#include <vector>

#include "sync/state/leaf_value.h"

namespace syncline {

void add_lost_leaves(const LogEntry& entry, const LostLeaves& lost, LeafValues& values) {
  entry.for_each_name([&](const RowName& row) {
    if (lost.waits(row.leaf)) values[std::string(row.leaf)];
  });
}

void replay(const LogEntry& entry, LeafValues& values) {
  ChangeReader reader;
  std::uint64_t next = entry.first;
  for (const RowView& row : reader.read(entry).rows) {
    const std::uint64_t counter = std::exchange(next, next + row.count);
    const auto leaf = values.find(row.leaf);
    if (leaf == values.end()) continue;
    std::vector<IndexedRange> removed(row.removed.begin(), row.removed.end());
    sort_and_join(removed);
    std::string after;
    LeafValueWriter writer(after);
    writer.copy_without(leaf->second, removed, [](const IndexedLive&) {});
    if (row.has_payload) writer.add({{entry.actor, counter}, {row.stamp, row.payload}, row.count});
    leaf->second = std::move(after);
  }
}

}  // namespace syncline
