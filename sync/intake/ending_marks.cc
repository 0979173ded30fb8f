#include "sync/intake/ending_marks.h"

#include <algorithm>
#include <array>
#include <utility>

#include "crdt/hlc.h"
#include "sync/pass/loss_marks.h"

namespace syncline {
namespace {

Result<void> for_each_loss_mark(const KeyspaceState& keyspace,
                                absl::FunctionRef<void(std::string_view leaf, const IndexedLive&)> see) {
  return keyspace.leaves().scan_sound(loss_marks_prefix, [&](std::string_view leaf, std::string_view value) {
    if (!leaf.starts_with(loss_marks_prefix)) return false;
    for_each_live_in(value, [&](const IndexedLive& mark) { see(leaf, mark); });
    return true;
  });
}

// Returns the leaves on both sides of each gap, except other marks.
std::vector<std::string> leaves_beside_gaps(std::string_view payload) {
  std::vector<std::string> leaves;
  ByteReader in(payload);
  for (std::uint64_t gaps = in.varint().value_or(0); gaps > 0; --gaps) {
    for (const bool is_start : {true, false}) {
      const auto size = in.varint();
      auto bound = size ? in.take(*size) : std::nullopt;
      if (!bound) return leaves;
      if (bound->empty() || bound->starts_with(loss_marks_prefix)) continue;
      if (is_start) bound->remove_suffix(1);  // A gap starts at the key that follows a leaf.
      leaves.emplace_back(*bound);
    }
  }
  return leaves;
}

}  // namespace

bool writes_loss_mark(const ChangeView& change) {
  return std::any_of(change.rows.begin(), change.rows.end(), [](const RowView& row) {
    return row.has_payload && row.leaf.starts_with(loss_marks_prefix);
  });
}

Result<void> end_loss_marks(OpenKeyspace& keyspace, OwnActors& own, Time now,
                            absl::FunctionRef<bool(const IndexedDot&)> must_end) {
  if (keyspace.deliveries.access() < Access::write) return {};
  std::vector<std::pair<std::string, IndexedDot>> marks;
  auto done = for_each_loss_mark(keyspace, [&](std::string_view leaf, const IndexedLive& mark) {
    if (must_end(mark.dot)) marks.emplace_back(leaf, mark.dot);
  });
  // Each mark gets a change of its own, because all together could exceed the limits of one.
  for (const auto& [leaf, dot] : marks) {
    if (!done) break;
    const std::array gone{IndexedRange{dot.actor, dot.counter}};
    const std::array rows{RowView{leaf, gone, false, 0, {}}};
    const std::uint32_t self = own.writer(keyspace);
    const std::vector<IndexedDot> dependencies = keyspace.dependencies();
    done = keyspace.changes.apply(
        {self, keyspace.version()[self] + 1, Hlc::from_wall(now.wall), dependencies, rows}, Origin::here, {});
  }
  return done;
}

Result<std::vector<std::string>> marks_with_erased_keys(const KeyspaceState& keyspace) {
  std::vector<std::pair<std::string, std::vector<std::string>>> marks;
  const auto scanned = for_each_loss_mark(keyspace, [&](std::string_view leaf, const IndexedLive& mark) {
    marks.emplace_back(leaf, leaves_beside_gaps(mark.payload.bytes));
  });
  if (!scanned) return tl::unexpected(scanned.error());
  std::vector<std::string> outdated;
  for (const auto& [mark, neighbours] : marks) {
    for (const std::string& neighbour : neighbours) {
      if (!outdated.empty() && outdated.back() == mark) break;
      const auto found = keyspace.leaves().find(neighbour);
      if (!found) return tl::unexpected(found.error());
      if (!*found) outdated.push_back(mark);
    }
  }
  return outdated;
}

}  // namespace syncline
