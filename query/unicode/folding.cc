#include "query/unicode/folding.h"

#include <utf8proc.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace syncline::querying {
namespace {

// Raise this number with each change of a rule in this folder, so that stored indexes are built again.
constexpr std::string_view rules_number = "1";

// Unicode doesn't decompose these, but people type the plain spelling. They are sorted.
constexpr std::pair<char32_t, std::u32string_view> plain_spellings[] = {
    {U'æ', U"ae"},      {U'ð', U"d"}, {U'ø', U"o"},  {U'þ', U"th"}, {U'đ', U"d"}, {U'ħ', U"h"}, {U'ı', U"i"},
    {U'ł', U"l"},       {U'ŋ', U"n"}, {U'œ', U"oe"}, {U'ŧ', U"t"},  {U'ƀ', U"b"}, {U'ƒ', U"f"}, {U'ƙ', U"k"},
    {U'ƚ', U"l"},       {U'ƴ', U"y"}, {U'ƶ', U"z"},  {U'ǥ', U"g"},  {U'ɓ', U"b"}, {U'ɖ', U"d"}, {U'ɗ', U"d"},
    {U'ɨ', U"i"},       {U'ɲ', U"n"}, {U'ʉ', U"u"},  {U'ʻ', U"'"},  {U'ʼ', U"'"}, {U'ʾ', U"'"}, {U'ʿ', U"'"},
    {U'ґ', U"г"},       {0x640, U""},  // The Arabic tatweel only stretches a word.
    {0x649, U"\u064a"},                // Alef maksura.
    {0x671, U"\u0627"},                // Alef wasla.
    {0x6a9, U"\u0643"},                // The Persian form of kaf.
    {0x6cc, U"\u064a"},                // The Persian form of yeh.
    {U'‘', U"'"},       {U'’', U"'"}};

// Writes what a code point maps to, and returns the used part of `room`.
std::span<CodePoint> mapped_point(CodePoint point, int options, std::span<CodePoint> room) {
  int boundary = 0;
  const auto size_max = static_cast<utf8proc_ssize_t>(room.size());
  const utf8proc_ssize_t size = utf8proc_decompose_char(point, room.data(), size_max,
                                                        static_cast<utf8proc_option_t>(options), &boundary);
  return room.first(static_cast<std::size_t>(std::clamp<utf8proc_ssize_t>(size, 0, size_max)));
}

// Unicode keeps the digits of each script together, from 0 to 9.
CodePoint plain_digit(CodePoint digit) {
  CodePoint zero = digit;
  while (utf8proc_category(zero - 1) == UTF8PROC_CATEGORY_ND) --zero;
  return '0' + (digit - zero) % 10;
}

}  // namespace

std::pair<CodePoint, std::size_t> first_point(std::string_view text) {
  CodePoint point = static_cast<unsigned char>(text.front());
  if (point < 0x80) return {point, 1};
  const utf8proc_ssize_t size = utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(text.data()),
                                                 static_cast<utf8proc_ssize_t>(text.size()), &point);
  if (size <= 0) return {replacement_point, 1};
  return {point, static_cast<std::size_t>(size)};
}

PointKind kind_of_point(CodePoint point) {
  const utf8proc_property_t& property = *utf8proc_get_property(point);
  // This includes the room that Unicode has reserved for future emoji.
  if (property.boundclass == UTF8PROC_BOUNDCLASS_EXTENDED_PICTOGRAPHIC ||
      (property.category == UTF8PROC_CATEGORY_CN && is_between(point, 0x1f000, 0x1ffff)))
    return PointKind::symbol;
  const int category = property.category;
  if (is_between(category, UTF8PROC_CATEGORY_MN, UTF8PROC_CATEGORY_ME)) return PointKind::mark;
  if (is_between(category, UTF8PROC_CATEGORY_ND, UTF8PROC_CATEGORY_NO)) return PointKind::number;
  if (is_between(category, UTF8PROC_CATEGORY_PC, UTF8PROC_CATEGORY_PO)) return PointKind::punctuation;
  if (is_between(category, UTF8PROC_CATEGORY_SM, UTF8PROC_CATEGORY_SO)) return PointKind::symbol;
  if (is_between(category, UTF8PROC_CATEGORY_ZS, UTF8PROC_CATEGORY_CF)) return PointKind::space;
  return PointKind::letter;
}

bool is_accent(CodePoint point) {
  const bool is_in_block =
      is_between(point, 0x300, 0x74f) ||  // Latin, Greek, Cyrillic, Hebrew, Arabic, Syriac.
      is_between(point, 0x7c0, 0x8ff) ||  // N'Ko to the extensions of Arabic.
      is_between(point, 0x951, 0x954) ||  // Stress in Sanskrit.
      is_between(point, 0x1ab0, 0x1aff) || is_between(point, 0x1cd0, 0x20ff) ||
      is_between(point, 0xfb1e, 0xfe2f);
  return is_in_block && kind_of_point(point) == PointKind::mark;
}

void append_point(std::string& text, CodePoint point) {
  if (point < 0x80) return text.push_back(static_cast<char>(point));
  std::array<utf8proc_uint8_t, 4> bytes{};
  const utf8proc_ssize_t size = utf8proc_encode_char(point, bytes.data());
  text.append(reinterpret_cast<const char*>(bytes.data()), static_cast<std::size_t>(size));
}

bool Characters::next() {
  constexpr std::size_t mark_points_max = 4;
  begin_ = end_;
  decomposed_size_ = folded_size_ = 0;
  while (end_ < text_.size() && decomposed_size_ + mark_points_max <= points_max) {
    const auto [point, size] = first_point(text_.substr(end_));
    if (end_ == begin_) {
      base_ = point;
    } else if (point < 0x300 || kind_of_point(point) != PointKind::mark) {
      break;
    }
    end_ += size;
    decompose(point);
  }
  for (const CodePoint point : decomposed()) fold(point);
  return end_ > begin_;
}

void Characters::decompose(CodePoint point) {
  if (point < 0x80) {
    decomposed_[decomposed_size_++] = point;
    return;
  }
  const auto rank = [this](std::size_t at) {
    return utf8proc_get_property(decomposed_[at])->combining_class;
  };
  const std::span<CodePoint> room = std::span(decomposed_).subspan(decomposed_size_);
  for (std::size_t left = mapped_point(point, UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT, room).size(); left > 0;
       --left)
    for (std::size_t at = decomposed_size_++; at > 0 && rank(at) != 0 && rank(at) < rank(at - 1); --at)
      std::swap(decomposed_[at], decomposed_[at - 1]);
}

void Characters::fold(CodePoint point) {
  if (point < 0x80) return add_folded(is_between(point, 'A', 'Z') ? point - 'A' + 'a' : point);
  // In every language that has й, it is a letter of its own.
  constexpr CodePoint breve = 0x306;
  if (point == breve && folded_size_ == 1 && folded_[0] == CodePoint{U'и'}) folded_[0] = CodePoint{U'й'};
  if (is_accent(point)) return;
  if (utf8proc_category(point) == UTF8PROC_CATEGORY_ND) return add_folded(plain_digit(point));
  std::array<CodePoint, 4> room{};
  for (const CodePoint lower : mapped_point(point, UTF8PROC_CASEFOLD | UTF8PROC_IGNORE, room)) {
    const auto letter = static_cast<char32_t>(lower);
    const auto* const found =
        std::partition_point(std::begin(plain_spellings), std::end(plain_spellings),
                             [letter](const auto& each) { return each.first < letter; });
    if (found == std::end(plain_spellings) || found->first != letter) {
      add_folded(lower);
    } else {
      for (const char32_t plain : found->second) add_folded(static_cast<CodePoint>(plain));
    }
  }
}

void Characters::add_folded(CodePoint point) {
  if (folded_size_ < points_max) folded_[folded_size_++] = point;
}

// The result is composed again, so that `_` in a pattern of LIKE stands for a whole syllable of Korean.
std::string folded_text(std::string_view text) {
  std::vector<CodePoint> points;
  points.reserve(text.size());
  for (Characters characters(text); characters.next();)
    for (const CodePoint point : characters.folded()) points.push_back(point);
  points.resize(static_cast<std::size_t>(
      utf8proc_normalize_utf32(points.data(), static_cast<utf8proc_ssize_t>(points.size()),
                               static_cast<utf8proc_option_t>(UTF8PROC_COMPOSE | UTF8PROC_STABLE))));
  std::string result;
  for (const CodePoint point : points) append_point(result, point);
  return result;
}

std::string unicode_rules() {
  return std::string("rules ").append(rules_number).append(" of Unicode ").append(utf8proc_unicode_version());
}

}  // namespace syncline::querying
