// Remembers what the rows of a database have had since it was built: values in which columns, and what sizes.
//
// Internal to query/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "query/declaration.h"
#include "query/row_reader.h"

namespace syncline::querying {

// A table or a column that has matched nothing.
struct Mismatch {
  std::string text;
  bool is_typo = false;  // Its spelling suggests a mistake, rather than data that is still to come.
};

class RowSurvey {
 public:
  // The declaration must outlive the survey.
  explicit RowSurvey(const Declaration& declaration);

  void note(const RowUpdate& row);
  // Returns whether the survey has changed since the last call.
  bool take_changed() { return std::exchange(has_changed_, false); }

  std::uint64_t largest_row_bytes() const { return largest_row_bytes_; }
  std::vector<Mismatch> mismatches() const;

  // Returns a '1' or a '0' for each table, followed by one for each of its columns.
  const std::string& matched() const { return matched_; }
  // Continues an earlier survey. Returns false if that doesn't fit the declaration.
  bool restore(std::string_view matched, std::uint64_t largest_row_bytes);

 private:
  const Declaration& declaration_;
  std::vector<std::size_t> starts_;  // The place of each table in `matched_`.
  std::string matched_;
  std::uint64_t largest_row_bytes_ = 0;
  bool has_changed_ = true;
};

}  // namespace syncline::querying
