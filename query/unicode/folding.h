// Reads text without its case and its accents, in every script. Unicode's data comes from utf8proc.
//
// Internal to query/. The sources of this folder don't use SQLite, because syncline/sql compiles them, too.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace syncline::querying {

using CodePoint = std::int32_t;
// Stands for a byte that isn't UTF-8.
inline constexpr CodePoint replacement_point = 0xfffd;

constexpr bool is_between(CodePoint point, CodePoint first, CodePoint last) {
  return point >= first && point <= last;
}

// The kinds of code points, in the order in which they sort.
enum class PointKind { space, punctuation, symbol, number, letter, mark };
PointKind kind_of_point(CodePoint point);
// Returns whether this is a mark that writers may leave out. A vowel sign of Hindi or Thai is none.
bool is_accent(CodePoint point);
// Returns the first code point of a text that isn't empty, and its size.
std::pair<CodePoint, std::size_t> first_point(std::string_view text);
void append_point(std::string& text, CodePoint point);

// Reads one character at a time, together with its marks.
class Characters {
 public:
  // The text must outlive the reader.
  explicit Characters(std::string_view text) : text_(text) {}

  // Moves to the next character. Returns false at the end.
  bool next();

  // These return the offsets of the character in the text.
  std::size_t begin() const { return begin_; }
  std::size_t end() const { return end_; }
  // Returns the first code point as it was written.
  CodePoint base() const { return base_; }
  // Returns the character in the normal form NFKD.
  std::span<const CodePoint> decomposed() const { return {decomposed_.data(), decomposed_size_}; }
  // Like decomposed(), but without case, accents and invisible code points.
  std::span<const CodePoint> folded() const { return {folded_.data(), folded_size_}; }

 private:
  // Further marks begin another character. That bounds the work of putting them in order.
  static constexpr std::size_t points_max = 32;

  void decompose(CodePoint point);
  void fold(CodePoint point);
  void add_folded(CodePoint point);

  std::string_view text_;
  std::size_t begin_ = 0, end_ = 0;
  CodePoint base_ = 0;
  std::array<CodePoint, points_max> decomposed_{}, folded_{};
  std::size_t decomposed_size_ = 0, folded_size_ = 0;
};

// Returns the text without case and accents, as the function fold() of SQL does.
std::string folded_text(std::string_view text);

// Returns a text that changes whenever the words or the order of some text may change.
std::string unicode_rules();

}  // namespace syncline::querying
