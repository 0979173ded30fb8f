// Finds the separator and the header of a table, from its first rows.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "service/import/import_text.h"
#include "service/import/options.h"

namespace syncline::service {

struct CsvLayout {
  char separator = ',';
  std::size_t header_line = 0;     // The data begins behind it. 0 if there is no header.
  std::vector<std::string> names;  // Of the columns. Some may be empty.
  bool is_spaced = false;          // Spaces follow each separator, and are no part of the cells.
};

// Throws a Refusal that names an option if the file is ambiguous. `is_called_csv` favours commas.
CsvLayout find_csv_layout(ImportText& text, const CsvOptions& options, bool is_called_csv,
                          ImportNotes& notes);

}  // namespace syncline::service
