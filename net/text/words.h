// Reads text files in which each line consists of words, such as policies.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <vector>

#include "net/text/saved_text.h"

namespace syncline {

// Returns a hexadecimal digit in lower case, and all other characters as they are.
inline char lower_digit(char c) { return c >= 'A' && c <= 'F' ? static_cast<char>(c - 'A' + 'a') : c; }

// Goes through the lines that have words. What follows '#' is a comment. Borrows the text, which must come
// from decode_saved(). Each character that blank_size() knows separates words.
class LineReader {
 public:
  explicit LineReader(std::string_view text) : rest_(text) {}

  // Goes to the next line with words. Returns false at the end.
  bool next() {
    words_.clear();
    while (words_.empty() && !rest_.empty()) {
      ++number_;
      const std::size_t end = std::min(rest_.find('\n'), rest_.size());
      read(rest_.substr(0, end));
      rest_.remove_prefix(std::min(end + 1, rest_.size()));
    }
    return !words_.empty();
  }
  // Return the words of the line, and its number. The first line has number 1.
  const std::vector<std::string_view>& words() const { return words_; }
  std::size_t number() const { return number_; }

 private:
  void read(std::string_view line) {
    line = line.substr(0, line.find('#'));
    std::size_t begin = 0;
    for (std::size_t at = 0; at < line.size();) {
      const std::size_t blank = blank_size(line.substr(at));
      if (blank > 0 && at > begin) words_.push_back(line.substr(begin, at - begin));
      at += std::max<std::size_t>(character_size(line.substr(at)), 1);
      if (blank > 0) begin = at;
    }
    if (begin < line.size()) words_.push_back(line.substr(begin));
  }

  std::string_view rest_;
  std::size_t number_ = 0;
  std::vector<std::string_view> words_;
};

}  // namespace syncline
