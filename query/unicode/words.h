// Splits text into the tokens of a full-text search. query/README.md has the reasons.
//
// Internal to query/.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

namespace syncline::querying {

// Says which texts are taken for JSON, of which only the strings and numbers count.
enum class TextSource {
  query,         // None.
  columns,       // Arrays and objects.
  json_columns,  // Arrays, objects and strings.
};

// Takes a folded token, and its offsets in the text. Returns whether it wants more.
using TakeToken = std::function<bool(std::string_view token, std::size_t begin, std::size_t end)>;

// A token is a word, or one character in a script without spaces. The text may have any bytes.
void split_into_tokens(std::string_view text, TextSource source, const TakeToken& take);

// FTS5 needs quadratic time for the words of a query, and no time limit can interrupt that.
inline constexpr std::size_t typed_tokens_max = 256;

// Returns a query of FTS5 for the rows that have all words of the text, as all_words() of SQL does.
std::string search_for_all_words(std::string_view typed);

}  // namespace syncline::querying
