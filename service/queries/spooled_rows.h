// Keeps a result of any size in a file without a name, and then sends it as JSON Lines.
//
// So the result shows one moment, takes little memory, and a slow reader holds up no other query.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "query/row_sink.h"
#include "service/queries/result_streams.h"

namespace syncline::service {

class SpooledRows final : public RowSink, public Stream {
 public:
  // Without a `folder`, uses that for temporary files. Throws a Refusal if the reader has too many results.
  SpooledRows(ResultReader reader, const std::string& folder, milliseconds time_max);
  ~SpooledRows() override;
  SpooledRows(const SpooledRows&) = delete;
  SpooledRows& operator=(const SpooledRows&) = delete;

  Limits limits() const override;
  Result<void> begin(const std::vector<std::string>& columns) override;
  Result<void> add(const std::vector<Value>& row) override;

  // Call it after the last row.
  std::optional<std::string> poll() override;

 private:
  std::uint64_t free_bytes() const;
  Result<void> write_tail();

  const ResultReader reader_;
  const QueryAllowances::Share share_;
  const std::string folder_;
  const milliseconds time_max_;
  int file_ = -1;
  std::uint64_t written_ = 0;
  std::uint64_t sent_ = 0;
  std::string tail_;  // The lines that follow those in the file.
};

}  // namespace syncline::service
