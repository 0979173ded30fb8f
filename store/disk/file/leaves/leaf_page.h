// Reads the leaves on one page of a store's file without SQLite. If a page fails its checksum, this shows
// whether its content is known all the same.
//
// The layout is SQLite's (https://www.sqlite.org/fileformat2.html#b_tree_pages): a leaf page of a table.
// Internal to store/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "store/disk/file/leaves/leaf_rows.h"

namespace syncline {

struct StoredLeaf : LeafRow {
  bool is_on_page = false;  // Whether all of the row lies on this page. If not, only its key is set.
};

// Returns the leaves of a page, whose first `usable` bytes belong to SQLite. Returns nothing unless every
// byte is accounted for, all records are leaves, and their keys ascend. Then none can be missing, and a
// search finds each whole leaf.
std::optional<std::vector<StoredLeaf>> leaves_on_page(std::string_view page, std::size_t usable);
// Like leaves_on_page(), for a page of the table `bundles`.
std::optional<std::vector<BundleRow>> bundles_on_page(std::string_view page, std::size_t usable);

// Returns whether the first row of the page belongs to the table `log`.
bool is_page_of_recent_log(std::string_view page);

}  // namespace syncline
