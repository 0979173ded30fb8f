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
  // A page fills from its end. Before its first row, it may have outdated copies of rows that have moved.
  enum class Place {
    listed,  // The head of its page points to it.
    packed,  // No head does, but all bytes behind it are whole rows or free. The last row comes first.
    loose,   // It only lies on the page.
  };
  std::array<Column, 10> columns;  // As many as the widest table has.
  bool is_verified = true;         // All its pages have right checksums.
  Place place = Place::listed;
};

enum class PageState { whole, with_known_rows, lost };
using ReadTablePage = absl::FunctionRef<PageState(std::uint32_t number, std::string& page)>;
using VisitWalkedRow = absl::FunctionRef<Result<void>(const WalkedRow* row)>;

// Visits the rows in their order, and null at each place where rows may be missing. `pages` is the size of
// the file. Fails only if `visit` does.
Result<void> walk_table(std::uint32_t root, std::uint32_t pages, ReadTablePage read, VisitWalkedRow visit);

// Describes a table whose rows have checksums of their own.
struct CheckedRows {
  bool have_rowids = false;
  absl::FunctionRef<bool(const WalkedRow& row)> is_whole;
};

// Like walk_table(), but also visits the whole rows on lost pages, and the pages below those. Listed rows are
// neighbours unless null comes between them, but such series come in any order.
Result<void> rescue_table(std::uint32_t root, std::uint32_t pages, ReadTablePage read, CheckedRows rows,
                          VisitWalkedRow visit);

// Reads a page as it is on disk. Returns whether its checksum is right.
using ReadRawPage = absl::FunctionRef<bool(std::uint32_t number, std::string& page)>;

// An entry of a pointer map, which a file from before format 6 may lack:
// https://www.sqlite.org/fileformat2.html#pointer_map_or_ptrmap_pages
struct MappedPage {
  enum class Use : char { root = 1, free = 2, child = 5 };
  std::uint32_t number = 0;
  Use use = Use::root;
  std::uint32_t parent = 0;
};

// Visits the entries of each whole pointer map. Returns whether all maps are whole.
bool for_each_mapped_page(std::uint32_t pages, ReadRawPage read,
                          absl::FunctionRef<void(const MappedPage&)> visit);

}  // namespace syncline
