#include "service/import/import_text.h"

#include <iconv.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <utility>

namespace syncline::service {
namespace {

void refuse_binary_format(std::string_view head) {
  if (head.starts_with("PK\x03\x04") || head.starts_with("\xd0\xcf\x11\xe0"))
    throw invalid("this is a workbook or a ZIP archive: save the sheet as CSV, or unpack the archive");
  constexpr std::pair<std::string_view, std::string_view> unpackers[] = {
      {"\x1f\x8b", "gunzip"},  {"\x28\xb5\x2f\xfd", "unzstd"}, {"\x50\x2a\x4d\x18", "unzstd"},
      {"\xfd\x37zXZ", "unxz"}, {"\x04\x22\x4d\x18", "unlz4"},  {"7z\xbc\xaf\x27\x1c", "7z x"}};
  const auto refuse_packed = [](std::string_view program) {
    throw invalid(fmt::format("this file is compressed: unpack it with {}", program));
  };
  for (const auto& [mark, program] : unpackers)
    if (head.starts_with(mark)) refuse_packed(program);
  if (head.starts_with("BZh") && head.ends_with("1AY&SY")) refuse_packed("bunzip2");
}

// Judges the words of a text that have bytes beyond ASCII.
class EncodingSigns {
 public:
  void see(char c) {
    constexpr std::size_t word_bytes_max = 1'024;
    const bool is_letter = is_small(static_cast<char>(c | ' '));
    const bool may_cut = (c & 0xc0) != 0x80 || word_.size() >= 2 * word_bytes_max;
    if ((!is_letter && !is_high(c)) || (word_.size() >= word_bytes_max && may_cut)) end_word();
    if (is_letter || is_high(c)) word_ += c;
    if (c == '\r' || (c == '\n' && last_ != '\r')) ++line_;
    line_bytes_ = c == '\r' || c == '\n' ? 0 : line_bytes_ + 1;
    last_ = c;
  }
  // Returns the bytes beyond ASCII of the words that aren't UTF-8, each once.
  const std::string& letters() const { return letters_; }
  // Returns the first word with each of these bytes.
  const std::vector<std::string>& examples() const { return examples_; }
  // Returns the line of the first example.
  std::size_t example_line() const { return example_line_; }
  // Returns how long the last line is so far.
  std::size_t line_bytes() const { return line_bytes_; }
  bool is_western() const { return is_western_; }

 private:
  static bool is_high(char c) { return (c & 0x80) != 0; }
  static bool is_small(char c) { return c >= 'a' && c <= 'z'; }

  // Other encodings give runs of accents, rare signs, or capitals and signs among small letters.
  static bool is_western_word(std::string_view word) {
    constexpr std::string_view rare = "\x81\x82\x83\x86\x87\x88\x8d\x8f\x90\x98\x9d\x9f\xa4\xa6\xa8\xaf\xb8";
    constexpr std::string_view inner = "\x85\x92\x96\x97\x9a\x9c\x9e\xa0\xad\xb4\xb7";
    constexpr std::string_view gaps = "\x80\x84\x93\x94\xa0\xab\xbb";
    const bool lacks_ascii = std::all_of(word.begin(), word.end(), is_high);
    std::size_t run = 0;
    for (std::size_t i = 0; i < word.size(); ++i) {
      const char c = word[i];
      run = is_high(c) && gaps.find(c) == std::string_view::npos ? run + 1 : 0;
      if (!is_high(c)) continue;
      if (run > 3 || (run > 1 && lacks_ascii) || rare.find(c) != std::string_view::npos) return false;
      const bool is_inside = i > 0 && is_small(word[i - 1]) && i + 1 < word.size() && is_small(word[i + 1]);
      if (is_inside && static_cast<std::uint8_t>(c) < 0xdf && inner.find(c) == std::string_view::npos)
        return false;
    }
    return true;
  }

  void keep_new_letters() {
    const std::size_t known = letters_.size();
    for (const char c : word_)
      if (is_high(c) && letters_.find(c) == std::string::npos) letters_ += c;
    if (known == 0) example_line_ = line_;
    if (letters_.size() > known) examples_.push_back(word_);
  }

  void end_word() {
    if (std::any_of(word_.begin(), word_.end(), is_high)) {
      std::string_view rest = word_;
      while (const std::size_t size = character_size(rest)) rest.remove_prefix(size);
      is_western_ = is_western_ && !rest.empty() && is_western_word(word_);
      if (!rest.empty()) keep_new_letters();
    }
    word_.clear();
  }

  std::string word_;
  char last_ = '\0';
  std::size_t line_ = 1;
  std::size_t line_bytes_ = 0;
  std::string letters_;
  std::vector<std::string> examples_;
  std::size_t example_line_ = 0;
  bool is_western_ = true;
};

}  // namespace

ImportText::ImportText(ImportBytes& bytes, const std::string& encoding) : bytes_(bytes) {
  constexpr std::size_t head_bytes = 10;
  std::string head;
  for (std::string_view part; head.size() < head_bytes && !(part = bytes_.read()).empty();)
    head += part.substr(0, head_bytes - head.size());
  refuse_binary_format(head);
  if (head.starts_with(std::string_view("\xff\xfe\0\0", 4))) convert_from("UTF-32LE");
  if (head.starts_with(std::string_view("\0\0\xfe\xff", 4))) convert_from("UTF-32BE");
  if (!encoding.empty()) convert_from(encoding);
  rewind();
}

void ImportText::convert_from(const std::string& encoding) {
  iconv_t opened = ::iconv_open("UTF-8", encoding.c_str());
  if (reinterpret_cast<std::intptr_t>(opened) == -1)
    throw invalid(fmt::format("this system has no encoding {}: iconv -l lists the names for --encoding",
                              cited(encoding)));
  converter_ = std::shared_ptr<void>(opened, ::iconv_close);
}

// No bytes mean the end, where some converters still hold a letter that an accent might have followed.
std::string ImportText::converted(std::string_view bytes) {
  unconverted_ += bytes;
  char* in = unconverted_.data();
  std::size_t in_left = unconverted_.size();
  std::string text;
  for (std::array<char, 4'096> buffer{};;) {
    char* out = buffer.data();
    std::size_t out_left = buffer.size();
    const std::size_t result = ::iconv(static_cast<iconv_t>(converter_.get()), bytes.empty() ? nullptr : &in,
                                       &in_left, &out, &out_left);
    const int error = result == SIZE_MAX ? errno : 0;
    text.append(buffer.data(), out);
    if (error == E2BIG) continue;
    if (error == EILSEQ || (bytes.empty() && in_left > 0)) {
      text += '\0';
      has_ended_ = true;
    }
    unconverted_.erase(0, unconverted_.size() - in_left);
    return text;
  }
}

std::string_view ImportText::read() {
  for (part_.clear(); part_.empty() && !has_ended_;) {
    const std::string_view bytes = bytes_.read();
    has_ended_ = bytes.empty();
    part_ = converter_ ? converted(bytes) : has_ended_ ? unicode_.finish() : unicode_.add(bytes);
  }
  return part_;
}

void ImportText::rewind(bool is_last) {
  bytes_.rewind(is_last);
  unicode_ = {};
  if (converter_) ::iconv(static_cast<iconv_t>(converter_.get()), nullptr, nullptr, nullptr, nullptr);
  unconverted_.clear();
  has_ended_ = false;
}

void ImportText::settle_encoding(std::size_t line_bytes_max, ImportNotes& notes) {
  if (converter_) return;
  rewind();
  EncodingSigns signs;
  for (std::string_view part; !(part = read()).empty();) {
    const std::size_t zero = part.find('\0');  // No reader gets past it.
    for (const char c : part.substr(0, zero)) signs.see(c);
    if (zero != std::string_view::npos || signs.line_bytes() > line_bytes_max) break;
    if (!signs.is_western() && !signs.examples().empty()) break;
  }
  if (signs.line_bytes() <= line_bytes_max) signs.see('\n');  // Otherwise the last character may be cut.
  if (signs.examples().empty()) return;
  if (!signs.is_western())
    throw wrong_line(signs.example_line(),
                     fmt::format("{} isn't UTF-8: save the whole file as UTF-8, or name its encoding, like "
                                 "--encoding windows-1252, windows-1251, macintosh, cp932 or gb18030",
                                 cited(signs.examples().front())),
                     Errc::malformed);
  convert_from("WINDOWS-1252");
  std::vector<std::string> words;
  for (const std::string& example : signs.examples()) words.push_back(converted(example));
  notes.add(
      fmt::format("line {}: the file is read as windows-1252, which gives the characters {}, as in {}; if "
                  "one is wrong, pass --encoding",
                  signs.example_line(), printable(converted(signs.letters())), cited_list(words)));
}

}  // namespace syncline::service
