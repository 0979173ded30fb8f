// The collation `unicode`, which sorts names like a dictionary of no particular language.
//
// Internal to query/.
#pragma once

#include <string_view>

namespace syncline::querying {

// Compares by letters, then by accents, then by case, and then by bytes. Returns a number below 0 if `a`
// comes first, and 0 only for equal bytes. The order is total for all bytes, as an index needs it.
int compare_names(std::string_view a, std::string_view b);

}  // namespace syncline::querying
