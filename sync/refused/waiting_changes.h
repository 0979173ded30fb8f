// The own changes that a hub lacks, as the log has them, and what their rows concern. Internal to sync/.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "crdt/sequence/elements.h"
#include "sync/keyspace/open_keyspace.h"

namespace syncline {

using Changes = std::vector<LogEntry>;                                      // Whole ones, oldest first.
using RemovedDots = std::map<std::string_view, std::vector<IndexedRange>>;  // By leaf.

// Returns all changes that `base` lacks. Returns nothing if one isn't an own change in the log.
std::optional<Changes> own_changes_beyond(const OpenKeyspace& keyspace, const LocalVersion& base);

// A row of a change. Its `removed` is valid only during the visit.
struct LoggedRow : RowView {
  IndexedDot dot;
  std::optional<std::string_view> before;  // The leaf's earlier value, if it may have totals.

  IndexedLive live() const { return {dot, {stamp, payload}, count}; }
  // Returns the leaf_prefix() of the counter or histogram whose totals the row changes, or an empty view.
  std::string_view totals() const;
  // Returns whether the row only adds to its writer's share of a counter.
  bool is_addition() const;
  // Returns whether the row is a note, which each offline edit of a record may write. It replaces no value.
  bool names_record() const;
};

// Returns the position or the presence that a dot on this leaf is, if the leaf is a page of a list.
std::optional<sequence::ElementDot> element_in(std::string_view leaf, const PayloadView& payload);
// Returns the register of an element of the array that has this page.
std::string element_leaf(std::string_view page, sequence::ElementId id);

void for_each_row(const LogEntry& change, absl::FunctionRef<void(const LoggedRow&)> visit);
void for_each_row(const Changes& changes, absl::FunctionRef<void(const LoggedRow&)> visit);

}  // namespace syncline
