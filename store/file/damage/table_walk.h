// Reads the rows of a table from its pages, without SQLite, and goes on behind damaged pages.
//
// The layout is SQLite's: https://www.sqlite.org/fileformat2.html#b_tree_pages. Internal to store/.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "crdt/error.h"

namespace syncline {

struct WalkedRow {
  struct Column {
    enum class Kind { null, integer, text, blob };
    Kind kind = Kind::null;
    std::int64_t integer = 0;
    std::string_view bytes;
  };
  std::array<Column, 10> columns;  // As many as the widest table has.
  bool is_verified = true;         // All its pages have right checksums.
};

enum class PageState { whole, with_known_rows, lost };
using ReadTablePage = absl::FunctionRef<PageState(std::uint32_t number, std::string& page)>;
using VisitWalkedRow = absl::FunctionRef<Result<void>(const WalkedRow* row)>;

// Visits the rows in their order, and null at each place where rows may be missing. `pages` is the size of
// the file. Fails only if `visit` does.
Result<void> walk_table(std::uint32_t root, std::uint32_t pages, ReadTablePage read, VisitWalkedRow visit);

}  // namespace syncline
