// Estimates how many bytes a value adds to a change.
//
// Each member and element is a row that repeats its path, so JSON can grow a thousandfold. Where that
// wouldn't fit, arrays and objects are stored as one value.
#pragma once

#include <cstddef>
#include <cstdint>

#include "crdt/document/updating.h"

namespace syncline::document {

// Returns how much the running call may still spend on rows. The rest of a change holds the JSON itself, or
// the value that replaces these rows one day.
std::uint64_t row_budget(const Sink& sink);

// The costs of the values in one piece of JSON, at places whose paths have `path_bytes`.
class Costs {
 public:
  Costs(const Sink& sink, const JsonNode& json);

  // A point is a position or a colour, such as [151.2,-33.9]. It makes no sense to merge it number by number.
  bool is_point(const JsonNode& element) const;
  // Returns the cost of a row for everything inside the value. Counts only until it exceeds `enough`.
  std::uint64_t of_all(const JsonNode& value, std::size_t path_bytes, std::uint64_t enough) const;
  // Returns the cost of a row for each child.
  std::uint64_t of_children(const JsonNode& value, std::size_t path_bytes) const;
  // Returns the cost of turning `from` into `to` place by place.
  std::uint64_t of_update(const JsonNode& from, const JsonNode& to, std::size_t path_bytes,
                          std::uint64_t enough) const;

 private:
  bool has_rows(const JsonNode& parent, const JsonNode& child) const;
  std::uint64_t of_row(const JsonNode& parent, const JsonNode& child, std::size_t path_bytes) const;
  std::uint64_t of_child(const JsonNode& parent, const JsonNode& child, std::size_t path_bytes,
                         std::uint64_t enough) const;

  const Sink& sink_;
  bool has_integer_points_;
};

}  // namespace syncline::document
