#include "net/crypto/pem_text.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>

#include "net/text/saved_text.h"
#include "net/text/words.h"

namespace syncline {
namespace {

constexpr std::string_view pem_dashes = "-----";
constexpr std::string_view pem_begin = "-----BEGIN ";
constexpr std::size_t pem_line_size = 64;

// Returns the lines that have words, with one space between the words.
std::string with_single_blanks(std::string_view text) {
  std::string lines;
  for (LineReader reader(text); reader.next(); lines.back() = '\n')
    for (const std::string_view word : reader.words()) lines.append(word) += ' ';
  return lines;
}

// Returns what stands between the first and the last line of a block, in lines of the usual size.
std::string tidy_body(std::string_view body) {
  std::string headers;  // Only encrypted keys of the old form have some.
  std::string digits;
  for (std::size_t end = 0; !body.empty(); body.remove_prefix(std::min(end + 1, body.size()))) {
    end = std::min(body.find('\n'), body.size());
    const std::string_view line = body.substr(0, end);
    if (line.find(':') != std::string_view::npos) {
      headers.append(line) += '\n';
      continue;
    }
    for (std::size_t at = 0; at < line.size(); ++at) {
      if (line.substr(at, 2) == "\\n" || line.substr(at, 2) == "\\r") {
        ++at;  // A line break, as JSON and environment files write it.
      } else if (line[at] != ' ') {
        digits += line[at];
      }
    }
  }
  std::string tidy = headers.empty() ? "" : headers + "\n";
  for (std::size_t at = 0; at < digits.size(); at += pem_line_size)
    tidy.append(digits, at, pem_line_size) += '\n';
  return tidy;
}

// DER begins with the tag of a sequence, and a length of one or two bytes.
bool looks_like_der(std::string_view bytes) {
  return bytes.starts_with("\x30\x81") || bytes.starts_with("\x30\x82") ||
         (bytes.size() > 2 && bytes[0] == '\x30' && bytes[2] == '\x02');
}

}  // namespace

Result<std::string> tidy_pem(std::string_view bytes) {
  const auto wrong = [](const char* why) { return failure(Errc::invalid_argument, why); };
  if (looks_like_der(bytes)) return wrong("it is binary, such as DER or PKCS #12: convert it to PEM");
  auto text = decode_saved(bytes);
  if (!text) return text;
  const std::string lines = with_single_blanks(*text);
  if (lines.empty()) return wrong("it is empty");
  std::string blocks;
  for (std::string_view rest = lines; !rest.empty();) {
    // A block begins a line, or follows another block. Elsewhere it may have been commented out.
    while (rest.starts_with(' ') || rest.starts_with("\\n") || rest.starts_with("\\r"))
      rest.remove_prefix(rest.front() == ' ' ? 1 : 2);
    if (!rest.starts_with(pem_begin)) {
      rest.remove_prefix(rest.find('\n') + 1);
      continue;
    }
    rest.remove_prefix(pem_begin.size());
    const std::string_view label = rest.substr(0, rest.find(pem_dashes));
    const std::string last = fmt::format("-----END {}-----", label);
    rest.remove_prefix(std::min(label.size() + pem_dashes.size(), rest.size()));
    const std::size_t end = rest.find(pem_dashes);
    if (end == std::string_view::npos || label.find('\n') != std::string_view::npos ||
        !rest.substr(end).starts_with(last))
      return wrong("a block lacks its line -----END: copy the whole file again");
    blocks += fmt::format("{}{}-----\n{}{}\n", pem_begin, label, tidy_body(rest.substr(0, end)), last);
    rest.remove_prefix(end + last.size());
  }
  if (blocks.empty()) return wrong("it isn't PEM, because no line begins with -----BEGIN");
  return blocks;
}

Result<std::string> read_pem(std::string_view role, const std::string& file) {
  auto bytes = read_saved(fmt::format("the {}", role), file);
  if (!bytes) return bytes;
  auto pem = tidy_pem(*bytes);
  if (!pem) return wrong_pem(role, file, pem.error().detail);
  return pem;
}

tl::unexpected<Error> wrong_pem(std::string_view role, const std::string& file, std::string_view cause) {
  return failure(Errc::invalid_argument, fmt::format("{} {} can't be used: {}", role, file, cause));
}

}  // namespace syncline
