// Rows and changes.
//
// A change is one atomic transaction in one keyspace. It has exactly one row for each leaf that it touches,
// sorted by leaf. The rows' dots have consecutive counters. A row takes its removed dots out of the leaf,
// then adds its payload under its own dot. A row without a payload only removes.
//
// Texts and lists also have rows with several dots, and several rows for a leaf: see RowView in
// wire/message.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "dot.h"
#include "leaf.h"

namespace syncline {

struct Row {
  std::string leaf;
  std::vector<Dot> removed;  // Sorted. They were live at this leaf when the row was made.
  std::optional<Payload> payload;

  friend bool operator==(const Row&, const Row&) = default;
};

struct Change {
  Dot first;              // The first row's dot. Row i has the counter first.counter + i.
  std::uint64_t hlc = 0;  // When the change was made, by the hybrid logical clock of its origin.
  // What the origin had received from others since its previous change: the greatest counter of each such
  // actor. A replica applies the change only after all of this.
  std::vector<Dot> dependencies;
  std::vector<Row> rows;  // Sorted by leaf, one for each.

  std::uint64_t last_counter() const { return first.counter + rows.size() - 1; }
  friend bool operator==(const Change&, const Change&) = default;
};

// A live dot as a data type reads it, wherever it is stored. Valid until the next write.
struct LiveDotView {
  Dot dot;
  std::uint64_t stamp = 0;
  std::string_view bytes;
};

// Stands for the counter of a dot that an open transaction will get when it commits. Greater than all others.
inline constexpr std::uint64_t pending_counter = ~std::uint64_t{0};

// Returns whether a row can have this counter. 0 is no dot, and `pending_counter` is never assigned.
constexpr bool is_counter(std::uint64_t counter) { return counter != 0 && counter != pending_counter; }

// Returns whether `count` counters from `first` on are such counters, and at least one.
constexpr bool are_counters(std::uint64_t first, std::uint64_t count) {
  return first != 0 && count != 0 && count <= pending_counter - first;
}

}  // namespace syncline
