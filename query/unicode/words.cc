#include "query/unicode/words.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "query/unicode/folding.h"
#include "query/unicode/json_values.h"

namespace syncline::querying {
namespace {

// Stands between two characters of scripts without spaces that aren't neighbours, so that they form no word.
constexpr std::string_view gap_token = " ";

// Korean has spaces, but attaches its particles to the words.
bool is_written_without_spaces(CodePoint point) {
  static constexpr std::pair<CodePoint, CodePoint> blocks[] = {
      {0xe00, 0xeff},      // Thai and Lao.
      {0x1000, 0x109f},    // Myanmar.
      {0x1100, 0x11ff},    // Hangul.
      {0x1780, 0x17ff},    // Khmer.
      {0x1950, 0x1b7f},    // The Tai scripts, Buginese and Balinese.
      {0x2e80, 0xa4cf},    // Han, kana, Bopomofo and Yi.
      {0xa960, 0xaadf},    // Javanese, Cham, Tai Viet, and more of Hangul and Myanmar.
      {0xf900, 0xfaff},    // More of Han.
      {0x17000, 0x1b2ff},  // Tangut, Nüshu, and more kana.
      {0x20000, 0x3ffff},  // More of Han.
  };
  return point >= blocks[0].first &&
         std::any_of(std::begin(blocks), std::end(blocks),
                     [point](const auto& block) { return is_between(point, block.first, block.second); });
}

bool continues_hangul_syllable(CodePoint point) { return is_between(point, 0x1160, 0x11ff); }

class TokenSplitter {
 public:
  TokenSplitter(std::string_view text, const TakeToken& take) : characters_(text), take_(take) {}

  void run() {
    while (is_wanted_ && characters_.next()) see_character();
    end_token();
  }

 private:
  void see_character() {
    constexpr CodePoint zero_width_space = 0x200b, non_joiner = 0x200c;
    const CodePoint base = characters_.base();
    // Persian is typed with a space as often as with a non-joiner.
    if (base == zero_width_space || (base == non_joiner && is_between(last_letter_, 0x600, 0x6ff)))
      end_token();
    // Signs such as ™ and ½ decompose into letters and digits, which aren't part of the word before them.
    const PointKind kind = base < 0x80 ? PointKind::letter : kind_of_point(base);
    const bool is_sign =
        (kind == PointKind::symbol || kind == PointKind::number) && characters_.decomposed().size() > 1;
    if (is_sign) end_token();
    for (const CodePoint point : characters_.folded()) see_point(point);
    if (is_sign) end_token();
  }

  void see_point(CodePoint point) {
    const PointKind kind = is_between(point, 'a', 'z') ? PointKind::letter : kind_of_point(point);
    if (kind < PointKind::number) {
      end_token();
      is_after_separator_ = true;
      return;
    }
    if (kind == PointKind::mark) {
      if (token_.empty()) return;
    } else if (token_.empty() || !continues_hangul_syllable(point)) {
      see_letter(point);
    }
    append_point(token_, point);
    end_ = characters_.end();
  }

  void see_letter(CodePoint letter) {
    const bool is_single = is_written_without_spaces(letter);
    const bool was_single = is_written_without_spaces(std::exchange(last_letter_, letter));
    if (is_single || was_single) end_token();
    // A character may have several tokens. Their offsets must not overlap, or highlight() repeats text.
    if (token_.empty()) begin_ = std::max(characters_.begin(), end_);
    if (std::exchange(is_after_separator_, false) && is_single && was_single)
      is_wanted_ = is_wanted_ && take_(gap_token, end_, begin_);
  }

  void end_token() {
    if (!token_.empty()) is_wanted_ = is_wanted_ && take_(token_, begin_, end_);
    token_.clear();
  }

  Characters characters_;
  const TakeToken& take_;
  std::string token_;
  std::size_t begin_ = 0, end_ = 0;  // Of the present token, or else of the last one.
  CodePoint last_letter_ = 0;
  bool is_after_separator_ = false;
  bool is_wanted_ = true;
};

}  // namespace

void split_into_tokens(std::string_view text, TextSource source, const TakeToken& take) {
  const auto is_inside = [text](char first, char last) {
    return text.starts_with(first) && text.ends_with(last);
  };
  const bool may_be_json =
      source != TextSource::query && (is_inside('[', ']') || is_inside('{', '}') ||
                                      (source == TextSource::json_columns && is_inside('"', '"')));
  const std::optional<std::string> values = may_be_json ? only_json_values(text) : std::nullopt;
  TokenSplitter(values ? std::string_view(*values) : text, take).run();
}

// Tokens that touch become one phrase. No token has a quote or a zero byte, because these are separators.
std::string search_for_all_words(std::string_view typed) {
  std::string search = "\"";
  std::size_t tokens = 0, last_end = 0;
  split_into_tokens(typed, TextSource::query,
                    [&](std::string_view token, std::size_t begin, std::size_t end) {
                      if (token == gap_token) return true;
                      if (tokens > 0 && begin != last_end) search += "\" \"";
                      search += typed.substr(begin, end - begin);
                      last_end = end;
                      return ++tokens < typed_tokens_max;
                    });
  return search + '"';
}

}  // namespace syncline::querying
