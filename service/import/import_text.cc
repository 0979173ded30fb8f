#include "service/import/import_text.h"

#include <iconv.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <utility>

namespace syncline::service {
namespace {

constexpr std::string_view other_encoding_advice =
    "this isn't UTF-8: save the whole file as UTF-8, or name its encoding with --encoding. Excel's usual one "
    "is "
    "windows-1252; others are windows-1250, windows-1251, macintosh, cp932 and gb18030";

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

void ImportText::check_utf8(std::size_t line_bytes_max) {
  constexpr std::size_t character_bytes_max = 4;
  if (converter_) return;
  rewind();
  std::size_t line = 1;
  std::size_t line_bytes = 0;
  char last = '\0';
  std::string rest;  // It may end with the first bytes of a character.
  for (bool has_more = true; has_more;) {
    const std::string_view part = read();
    has_more = !part.empty();
    std::string_view text = rest += part;
    while (text.size() >= (has_more ? character_bytes_max : 1)) {
      const char first = text.front();
      if (first == '\0' || line_bytes > line_bytes_max) return;  // No reader gets past it.
      const std::size_t size = (first & 0x80) == 0 ? 1 : character_size(text);
      if (size == 0) throw wrong_line(line, other_encoding_advice, Errc::malformed);
      if (first == '\r' || (first == '\n' && last != '\r')) ++line;
      line_bytes = first == '\r' || first == '\n' ? 0 : line_bytes + size;
      last = first;
      text.remove_prefix(size);
    }
    rest.erase(0, rest.size() - text.size());
  }
}

}  // namespace syncline::service
