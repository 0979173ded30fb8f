#include "query/unicode/collation.h"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <utility>

#include "query/unicode/folding.h"

namespace syncline::querying {
namespace {

// The weight 0 stands for a code point that doesn't count, and for the end of a text.
using SortWeight = std::uint32_t;

// Most scripts have their code points in alphabetical order. These lists have the exceptions, in the order of
// Unicode's root collation. Each list sorts at the place of its first code point.
constexpr std::u32string_view sorted_alphabets[] = {
    U"_-,;:!?.'\"()[]{}@*/\\&#%",
    U"`^+<=>|~$",
    U"aɐɑɒbƃcȼƈdƌeɇǝəɛɜɤfgɡɠɣƣhƕɦiɪɩjɉʝklɫɬƛmɱnƞoɔɵȣpƥqɋrʀɍɽsʂȿʃtƭʈuɥɯʊvʋʌwxyɏȝzȥɀʒ",
    U"аәӕбвгғӻҕӷдђҙеєжҗзѕӡиҋійјкқӄҡҟҝлӆљмӎнӊңӈҥњоөпҧҁрҏсҫтҭћуүұѹфхӽӿҳһѡѿѽѻцҵчҷӌҹҽҿџшщъыьҍѣэюя",
    // NOLINTNEXTLINE(bugprone-suspicious-missing-comma): the Arabic list takes two lines.
    U"اٮبٻپڀةتثٹٺټٽٿجڃڄچڿڇحخځڂڅدذڈډڊڋڌڍڎڏڐرزڑڒړڔڕږڗژڙسشښڛڜصضڝڞطظڟعغڠ"
    U"فڡڢڣڤڥڦٯقڧڨكڪګڬڭڮگڰڱڲڳڴػؼلڵڶڷڸمنںڻڼڽڹهھہۃەوۄۅۆۇۈۉۊۋۏيۍێېۑؽؾؿے",
    U"கஙசஞடணதநபமயரலவழளறனஜஶஷஸஹ",
    U"\u0301\u0300\u0306\u0302\u030c\u030a\u0308\u030b\u0303\u0307\u0327\u0328\u0304",
};
constexpr CodePoint listed_points = 0xc00;

SortWeight weight_by_number(CodePoint point) {
  const auto kind = static_cast<SortWeight>(std::min(kind_of_point(point), PointKind::letter));
  return ((kind + 1) << 29U) | (static_cast<SortWeight>(point) << 8U);
}

const std::array<SortWeight, listed_points>& listed_weights() {
  static const auto weights = [] {
    std::array<SortWeight, listed_points> all{};
    for (std::size_t point = 0; point < all.size(); ++point)
      all[point] = weight_by_number(static_cast<CodePoint>(point));
    for (const std::u32string_view alphabet : sorted_alphabets) {
      SortWeight weight = all[alphabet.front()];
      for (const char32_t letter : alphabet) all[letter] = weight++;
    }
    for (std::size_t i = 0; i < 26; ++i) all['A' + i] = all['a' + i];
    // Five letters of Hebrew have a form for the end of a word.
    for (const std::size_t last : {0x5daU, 0x5ddU, 0x5dfU, 0x5e3U, 0x5e5U}) all[last] = all[last + 1];
    // The nukta of Indian scripts sorts like an accent.
    for (const std::size_t nukta : {0x93cU, 0x9bcU, 0xa3cU, 0xabcU, 0xb3cU}) all[nukta] = 0;
    return all;
  }();
  return weights;
}

SortWeight letter_weight(CodePoint point) {
  if (point < listed_points) return listed_weights()[static_cast<std::size_t>(point)];
  // The tones of Thai and Lao, and the voicing of kana, sort like accents.
  if (is_between(point, 0xe47, 0xe4c) || is_between(point, 0xec8, 0xecc) || is_between(point, 0x3099, 0x309a))
    return 0;
  if (is_between(point, U'ァ', U'ヶ')) point -= CodePoint{U'ァ' - U'ぁ'};
  constexpr std::u32string_view small_kana = U"ぁぃぅぇぉっゃゅょゎ";
  const bool is_small = small_kana.find(static_cast<char32_t>(point)) != std::u32string_view::npos;
  return weight_by_number(is_small ? point + 1 : point);
}

// Thai and Lao write these vowels before the consonant by which a word sorts.
bool is_leading_vowel(CodePoint point) {
  return is_between(point, 0xe40, 0xe44) || is_between(point, 0xec0, 0xec4);
}

enum class SortLevel { letters, accents, capitals };

class SortWeights {
 public:
  SortWeights(std::string_view text, SortLevel level) : characters_(text), level_(level) {}

  SortWeight next() {
    if (vowel_ != 0) return std::exchange(vowel_, 0);
    while (!points_.empty() || read_character()) {
      const CodePoint point = points_.front();
      points_ = points_.subspan(1);
      const SortWeight weight = weight_of(point);
      if (vowel_ == 0 && is_leading_vowel(point)) {
        vowel_ = weight;
      } else if (weight != 0) {
        return weight;
      }
    }
    return std::exchange(vowel_, 0);
  }

 private:
  bool read_character() {
    while (points_.empty() && characters_.next())
      points_ = level_ == SortLevel::letters ? characters_.folded() : characters_.decomposed();
    return !points_.empty();
  }

  SortWeight weight_of(CodePoint point) const {
    if (level_ == SortLevel::letters) return letter_weight(point);
    if (level_ == SortLevel::capitals) return utf8proc_tolower(point) == point ? 1 : 2;
    if (kind_of_point(point) != PointKind::mark) return static_cast<SortWeight>(utf8proc_tolower(point)) + 1;
    return is_accent(point) ? letter_weight(point) : weight_by_number(point);
  }

  Characters characters_;
  SortLevel level_;
  std::span<const CodePoint> points_;  // What is left of the present character.
  SortWeight vowel_ = 0;               // A leading vowel that waits for its consonant.
};

int compare_at_level(std::string_view a, std::string_view b, SortLevel level) {
  for (SortWeights of_a(a, level), of_b(b, level);;) {
    const SortWeight first = of_a.next(), second = of_b.next();
    if (first != second) return first < second ? -1 : 1;
    if (first == 0) return 0;
  }
}

// Returns how many bytes at the front of both texts can't affect their order.
std::size_t neutral_prefix_size(std::string_view a, std::string_view b) {
  const auto shared =
      static_cast<std::size_t>(std::mismatch(a.begin(), a.end(), b.begin(), b.end()).first - a.begin());
  std::size_t last_character = 0;
  for (std::size_t at = 0; at < shared;) {
    const auto [point, size] = first_point(a.substr(at, shared - at));
    if (point == replacement_point || is_leading_vowel(point)) break;
    if (kind_of_point(point) != PointKind::mark) last_character = at;
    at += size;
  }
  return last_character;
}

}  // namespace

int compare_names(std::string_view a, std::string_view b) {
  // Many names differ in a letter of ASCII, which needs no decoding.
  const auto& weights = listed_weights();
  for (std::size_t at = 0; at < std::min(a.size(), b.size()); ++at) {
    const auto first = static_cast<unsigned char>(a[at]), second = static_cast<unsigned char>(b[at]);
    if (first >= 0x80 || second >= 0x80) break;
    if (weights[first] != weights[second]) return weights[first] < weights[second] ? -1 : 1;
  }
  if (a == b) return 0;
  const std::size_t neutral = neutral_prefix_size(a, b);
  a.remove_prefix(neutral);
  b.remove_prefix(neutral);
  for (const SortLevel level : {SortLevel::letters, SortLevel::accents, SortLevel::capitals})
    if (const int order = compare_at_level(a, b, level); order != 0) return order;
  return a < b ? -1 : 1;
}

}  // namespace syncline::querying
