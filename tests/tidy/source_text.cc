#include "tests/tidy/source_text.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstddef>

namespace syncline::tidy {
namespace {

class Splitter {
 public:
  explicit Splitter(std::string_view text) : text_(text), code_(text) {}

  std::string run() {
    for (std::size_t at = 0; at < text_.size();) at = skip(at);
    return std::move(code_);
  }

 private:
  // Handles the comment, literal or character at `at`, and returns where it ends.
  std::size_t skip(std::size_t at) {
    const auto rest = text_.substr(at);
    const bool after_word = at > 0 && is_word(text_[at - 1]);
    if (rest.starts_with("//")) return comment(at, std::min(text_.find('\n', at), text_.size()));
    if (rest.starts_with("/*")) return comment(at, end_of("*/", at + 2));
    if (rest.starts_with("R\"") && !after_word) return raw_literal(at);
    // Between digits, ' is a separator.
    if (text_[at] == '"' || (text_[at] == '\'' && !after_word)) return literal(at);
    return at + 1;
  }

  std::size_t comment(std::size_t from, std::size_t to) {
    blank(from, to);
    return to;
  }
  std::size_t raw_literal(std::size_t at) {
    const auto open = std::min(text_.find('(', at), text_.size());
    const auto end = end_of(")" + std::string(text_.substr(at + 2, open - at - 2)) + "\"", open);
    blank(at + 2, end - 1);
    return end;
  }
  std::size_t literal(std::size_t at) {
    std::size_t end = at + 1;
    while (end < text_.size() && text_[end] != text_[at] && text_[end] != '\n') {
      end += text_[end] == '\\' ? 2U : 1U;
    }
    if (!is_in_include(at)) blank(at + 1, end);
    return end + 1;
  }

  bool is_in_include(std::size_t at) const {
    const auto start = text_.rfind('\n', at) + 1;  // In the first line, npos + 1 is 0.
    const auto hash = text_.find_first_not_of(" \t", start);
    return text_[hash] == '#' && text_.find("include", hash) < at;
  }
  // Returns where the next `mark` ends, or the end of the text if there is none.
  std::size_t end_of(std::string_view mark, std::size_t from) const {
    const auto at = text_.find(mark, from);
    return at == std::string_view::npos ? text_.size() : at + mark.size();
  }
  void blank(std::size_t from, std::size_t to) {
    for (std::size_t i = from; i < to && i < code_.size(); ++i) {
      if (code_[i] != '\n') code_[i] = ' ';
    }
  }

  std::string_view text_;
  std::string code_;
};

}  // namespace

bool is_word(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_'; }

std::string code_of(std::string_view text) { return Splitter(text).run(); }

bool is_in_library(std::string_view path) {
  static constexpr std::array<std::string_view, 7> folders = {"crdt/", "wire/", "sync/", "store/",
                                                              "net/",  "sim/",  "query/"};
  return std::any_of(folders.begin(), folders.end(),
                     [path](std::string_view folder) { return path.starts_with(folder); });
}

std::string at_line(std::string_view path, std::size_t line) {
  return std::string(path) + ":" + std::to_string(line) + ": ";
}

}  // namespace syncline::tidy
