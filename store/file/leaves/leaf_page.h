// Reads the leaves on one page of a store's file without SQLite. If a page fails its checksum, this shows
// whether its content is known all the same.
//
// The layout is SQLite's (https://www.sqlite.org/fileformat2.html#b_tree_pages): a leaf page of a table
// WITHOUT ROWID. Internal to store/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace syncline {

struct StoredLeaf {
  std::int64_t keyspace = 0;
  std::string_view leaf;
  // Whether all of the leaf lies on this page. If not, the fields below are empty.
  bool whole = false;
  std::string_view value;
  std::int64_t checksum = 0;
};

// Returns the leaves of a page, whose first `usable` bytes belong to SQLite. Returns nothing unless every
// byte is accounted for, all records are leaves, and their keys ascend. Then none can be missing, and a
// search finds each whole leaf.
std::optional<std::vector<StoredLeaf>> leaves_on_page(std::string_view page, std::size_t usable);

}  // namespace syncline
