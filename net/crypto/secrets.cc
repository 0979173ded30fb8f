#include "net/crypto/secrets.h"

#include <fmt/core.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "net/text/saved_text.h"
#include "net/text/words.h"

namespace syncline {
namespace {

constexpr std::size_t digits_of_secret = 64;
constexpr std::size_t label_digits = 16;

std::optional<std::string> bytes_of(std::string_view digits) {
  if (!std::ranges::all_of(digits, absl::ascii_isxdigit)) return std::nullopt;
  return absl::HexStringToBytes(std::string(digits));
}

std::string label_of(const std::string& key) {
  const std::string text = "syncline secret " + key;
  std::array<unsigned char, SHA256_DIGEST_LENGTH> hash{};
  SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(), hash.data());
  return absl::BytesToHexString(std::string(hash.begin(), hash.begin() + label_digits / 2));
}

}  // namespace

Result<std::vector<Secret>> parse_secrets(std::string_view text) {
  std::vector<Secret> secrets;
  const auto decoded = decode_saved(text);
  if (!decoded) return tl::unexpected(decoded.error());
  for (LineReader lines(*decoded); lines.next();) {
    const std::size_t number = lines.number();
    const std::string_view word = lines.words().front();
    auto key = lines.words().size() == 1 && word.size() == digits_of_secret ? bytes_of(word) : std::nullopt;
    if (!key) {
      return failure(
          Errc::invalid_argument,
          fmt::format("line {} isn't a secret of 64 digits (0-9, a-f); make one with syncline-keys", number));
    }
    const std::string label = label_of(*key);
    secrets.push_back({std::move(*key), label});
  }
  if (secrets.empty())
    return failure(Errc::invalid_argument, "it contains no secret; make one with syncline-keys");
  return secrets;
}

}  // namespace syncline
