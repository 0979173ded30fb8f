// Hides the syntax of JSON from a search.
//
// Internal to query/.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace syncline::querying {

// Returns a text of the same size, with spaces in place of member names, escapes, `true`, `false` and `null`.
// Returns nothing unless each token is spelled as in canonical JSON, which has no white space and escapes
// no letter. It doesn't check how the tokens are nested.
std::optional<std::string> only_json_values(std::string_view json);

}  // namespace syncline::querying
