// A module of its own with query/unicode/, so that only apps with SQL download the tables of Unicode.
// src/sql/unicode.ts has the other side. Each call reads the bytes that JavaScript wrote to the input.
#include <cstddef>
#include <string>
#include <string_view>

#include "bindings/js/module/boundary.h"
#include "query/unicode/collation.h"
#include "query/unicode/folding.h"
#include "query/unicode/words.h"

// Hands over a result or a token. Returns whether JavaScript wants more tokens.
SYNCLINE_HOST(take) bool host_take(const char* text, std::size_t size, std::size_t begin, std::size_t end);

namespace syncline::web {
namespace {

std::string input;

bool hand_over(std::string_view text, std::size_t begin, std::size_t end) {
  return host_take(text.data(), text.size(), begin, end);
}

}  // namespace

SYNCLINE_CALL(resize_input) char* resize_input(std::size_t size) {
  input.resize(size);
  return input.data();
}

// The input has both texts, and the second begins at `middle`.
SYNCLINE_CALL(compare) int compare_input(std::size_t middle) {
  const std::string_view both = input;
  return querying::compare_names(both.substr(0, middle), both.substr(middle));
}

SYNCLINE_CALL(fold) void fold_input() { hand_over(querying::folded_text(input), 0, 0); }

SYNCLINE_CALL(all_words) void all_words_of_input() { hand_over(querying::search_for_all_words(input), 0, 0); }

SYNCLINE_CALL(split) void split_input(querying::TextSource source) {
  querying::split_into_tokens(input, source, hand_over);
}

}  // namespace syncline::web
