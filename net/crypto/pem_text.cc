#include "net/crypto/pem_text.h"

#include <fmt/core.h>

#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "net/text/saved_text.h"
#include "net/text/words.h"

namespace syncline {
namespace {

// DER begins with the tag of a sequence, and a length of one or two bytes.
bool looks_like_der(std::string_view bytes) {
  return bytes.starts_with("\x30\x81") || bytes.starts_with("\x30\x82") ||
         (bytes.size() > 2 && bytes[0] == '\x30' && bytes[2] == '\x02');
}

}  // namespace

Result<std::string> decode_pem(std::string_view bytes) {
  const auto wrong = [](const char* why) { return failure(Errc::invalid_argument, why); };
  if (looks_like_der(bytes)) return wrong("it is binary, such as DER or PKCS #12: convert it to PEM");
  auto text = decode_saved(bytes);
  if (!text) return text;
  if (!LineReader(*text).next()) return wrong("it is empty");
  absl::StrReplaceAll({{"\xef\xbb\xbf", ""}}, &*text);  // Files that were joined have several marks.
  bool has_block = false;
  for (const std::string& line : std::vector<std::string>(absl::StrSplit(*text, '\n'))) {
    if (!absl::StrContains(line, "-----BEGIN") || !LineReader(line).next()) continue;  // Or it is a comment.
    // OpenSSL would skip such a block silently, and use only the others.
    if (!line.starts_with("-----BEGIN ") ||
        !absl::EndsWith(absl::StripTrailingAsciiWhitespace(line), "-----") ||
        absl::StrContains(line, "-----END"))
      return wrong("-----BEGIN must have a line of its own, without indentation: copy the file again");
    has_block = true;
  }
  if (!has_block) return wrong("it isn't PEM, because no line begins with -----BEGIN");
  return text;
}

Result<std::string> read_pem(std::string_view role, const std::string& file) {
  auto bytes = read_saved(fmt::format("the {}", role), file);
  if (!bytes) return bytes;
  auto pem = decode_pem(*bytes);
  if (!pem) return wrong_pem(role, file, pem.error().detail);
  return pem;
}

tl::unexpected<Error> wrong_pem(std::string_view role, const std::string& file, std::string_view cause) {
  return failure(Errc::invalid_argument, fmt::format("{} {} can't be used: {}", role, file, cause));
}

}  // namespace syncline
