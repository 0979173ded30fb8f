#include "service/import/import_text.h"

#include <iconv.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <utility>

namespace syncline::service {
namespace {

constexpr std::string_view other_encoding_advice =
    "save the whole file as UTF-8, or name its encoding with --encoding. Excel's usual one is windows-1252; "
    "others are windows-1250, windows-1251, macintosh, cp932, gb18030 and utf-16le";

std::string encoding_of(std::string_view head, const std::string& named) {
  using namespace std::string_view_literals;
  constexpr std::pair<std::string_view, const char*> marks[] = {{"\xef\xbb\xbf", "UTF-8"},
                                                                {"\xff\xfe\0\0"sv, "UTF-32LE"},
                                                                {"\0\0\xfe\xff"sv, "UTF-32BE"},
                                                                {"\xff\xfe", "UTF-16LE"},
                                                                {"\xfe\xff", "UTF-16BE"}};
  for (const auto& [mark, encoding] : marks)
    if (head.starts_with(mark)) return encoding;
  return named.empty() ? "UTF-8" : named;
}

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
  encoding_ = encoding_of(head, encoding);
  iconv_t opened = ::iconv_open("UTF-8", encoding_.c_str());
  if (reinterpret_cast<std::intptr_t>(opened) == -1)
    throw invalid(fmt::format("this system has no encoding {}: iconv -l lists the names for --encoding",
                              cited(encoding_)));
  converter_ = std::shared_ptr<void>(opened, ::iconv_close);
  rewind();
}

// No bytes mean the end, where some converters still hold a letter that an accent might have followed.
void ImportText::convert(std::string_view bytes) {
  has_ended_ = bytes.empty();
  unconverted_ += bytes;
  char* in = unconverted_.data();
  std::size_t in_left = unconverted_.size();
  int error = E2BIG;
  for (std::array<char, 16'384> buffer{}; error == E2BIG;) {
    char* out = buffer.data();
    std::size_t out_left = buffer.size();
    const std::size_t result = ::iconv(static_cast<iconv_t>(converter_.get()), has_ended_ ? nullptr : &in,
                                       &in_left, &out, &out_left);
    error = result == SIZE_MAX ? errno : 0;
    part_.append(buffer.data(), out);
  }
  unconverted_.erase(0, unconverted_.size() - in_left);
  if (error == EILSEQ || (has_ended_ && in_left > 0)) flaw_ = "this isn't " + encoding_;
  if (const std::size_t zero = part_.find('\0'); zero != std::string::npos) {
    part_.resize(zero);
    flaw_ = "this has a zero byte, so it isn't text in " + encoding_;
  }
}

std::string_view ImportText::read() {
  for (part_.clear(); part_.empty() && !has_ended_ && !flaw_;) convert(bytes_.read());
  if (part_.empty() && flaw_)
    throw wrong_line(line_, fmt::format("{}: {}", *flaw_, other_encoding_advice), Errc::malformed);
  for (const char c : part_)
    if (const char before = std::exchange(last_, c); c == '\r' || (c == '\n' && before != '\r')) ++line_;
  return part_;
}

void ImportText::rewind(bool is_last) {
  bytes_.rewind(is_last);
  ::iconv(static_cast<iconv_t>(converter_.get()), nullptr, nullptr, nullptr, nullptr);
  unconverted_.clear();
  flaw_.reset();
  line_ = 1;
  last_ = '\0';
  has_ended_ = false;
}

}  // namespace syncline::service
