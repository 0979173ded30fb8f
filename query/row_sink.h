// Takes a result that may be too large for memory, a row at a time. See Tables::query_into().
#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

#include "../crdt/error.h"
#include "../crdt/export.h"
#include "../crdt/value.h"

namespace syncline {

// Other queries wait during these calls, so be quick. They run on the thread of the query, also with an
// executor. An error ends the query, which returns it. An exception ends it with `aborted`. A further query
// of the same tables fails here with `invalid_argument`.
class SYNCLINE_EXPORT RowSink {
 public:
  // These replace the limits in TablesOptions where they are higher.
  struct Limits {
    std::chrono::milliseconds time_max{0};
    std::size_t temporary_bytes_max = 0;
  };

  virtual ~RowSink() = default;

  virtual Limits limits() const { return {}; }
  // Comes before the first row. It comes again if damaged tables were rebuilt: forget the earlier rows then.
  [[nodiscard]] virtual Result<void> begin(const std::vector<std::string>& columns) = 0;
  [[nodiscard]] virtual Result<void> add(const std::vector<Value>& row) = 0;
};

}  // namespace syncline
