// Tells the header of a table from the titles above it, and from data.
#pragma once

#include <cstddef>
#include <span>

#include "service/import/csv_rows.h"
#include "service/import/messages.h"

namespace syncline::service {

// Returns the header among the first rows of a file, most of which have `width` cells. Throws a Refusal if
// the file seems to have none.
const CsvRow& find_csv_header(std::span<const CsvRow> sample, std::size_t width, ImportNotes& notes);

}  // namespace syncline::service
