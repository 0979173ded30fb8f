// Rebuilds a damaged first page. That page holds only the file's header and the schema, so no data is lost.
//
// The layout is SQLite's: https://www.sqlite.org/fileformat2.html#the_database_header. Internal to store/.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "store/disk/file/damage/table_walk.h"

namespace syncline {

// Returns the first page of a file with so many pages, without its checksum. `model` has all pages of an
// empty store. Returns nothing if the header names another format, or if the other pages don't prove that the
// tables begin where those of the model do.
std::optional<std::string> first_page_for(std::string_view model, std::uint32_t pages, ReadRawPage read);

// Replaces the first page of a closed store, if that page is damaged beyond mend_page(). Returns whether it
// did. An empty `vfs` means SQLite's default.
bool replace_first_page(const std::string& path, const std::string& vfs);

}  // namespace syncline
