// Turns each row of a table into a record, with a member for each column.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "service/import/csv_column.h"
#include "service/import/csv_layout.h"
#include "service/import/csv_rows.h"
#include "service/import/record_source.h"

namespace syncline::service {

class CsvRecords final : public RecordSource {
 public:
  // Reads all rows once, to find the types. Throws a Refusal. The references must outlive the records.
  CsvRecords(ImportText& text, CsvLayout layout, const CsvOptions& options, ImportNotes& notes);

  void rewind(bool is_last) override;
  std::optional<SourceRecord> next() override;

 private:
  void name_columns();
  void start_rows();
  void see_rows();
  void see_cell(const CsvRow& row, std::size_t column);
  void settle_types();
  std::optional<CsvRow> next_row();
  void check_width(const CsvRow& row);
  bool means_null(std::string_view cell) const;
  std::string_view unguarded(std::string_view cell) const;
  void check_guard(std::string_view cell, std::size_t line) const;

  ImportText& text_;
  const CsvLayout layout_;
  const CsvOptions& options_;
  ImportNotes& notes_;
  std::vector<CsvColumn> columns_;
  std::optional<CsvRows> rows_;
  std::optional<CsvRow> first_row_;
};

}  // namespace syncline::service
