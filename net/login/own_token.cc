#include "net/login/own_token.h"

#include <fmt/core.h>

#include <algorithm>

#include "net/login/jwt.h"
#include "net/names/users.h"
#include "net/text/words.h"

namespace syncline {

std::optional<std::string> login_token_in(std::string_view file_bytes) {
  const auto decoded = decode_saved(file_bytes);
  if (!decoded) return std::nullopt;
  LineReader lines(*decoded);
  if (!lines.next() || lines.words().size() != 1) return std::nullopt;
  std::string_view word = lines.words().front();
  // jq prints a string in quotes, unless it gets -r.
  if (word.size() > 2 && word.starts_with('"') && word.ends_with('"')) word = word.substr(1, word.size() - 2);
  if (lines.next() || !is_token_text(word)) return std::nullopt;
  return std::string(word);
}

Result<void> check_own_token(std::string_view token, std::string_view name) {
  if (!is_token_text(token))
    return failure(Errc::invalid_argument, "a token must be one word of ASCII with at most 16 KiB");
  const auto user = unchecked_user_of(token);
  if (!user || name_of_user(*user) == name) return {};
  // Only the hub knows the names of its providers, and it checks the whole name.
  const std::size_t colon = name.find(':', user_prefix.size());
  if (colon != name.npos && name.substr(colon + 1) == *user) return {};
  return failure(Errc::invalid_argument,
                 fmt::format("the token is that of '{}', but this device is '{}': give each user a store",
                             name_of_user(*user), name));
}

// If a hub accepts a token that came after its expiry, the clock here is wrong.
void LoginNeed::handle_token(std::string_view token, Moment now) {
  const auto jwt = Jwt::parse(token);
  const std::optional<Moment> expiry = jwt ? jwt->expiry() : std::nullopt;
  renewal_ = Moment::max();
  if (expiry > now)
    renewal_ = *expiry - std::min<Moment::duration>((*expiry - now) / 10, std::chrono::minutes(1));
  due_ = expiry && *expiry <= now ? now + std::chrono::seconds(5) : renewal_;
}

Result<std::string> TokenFile::poll() {
  if (file_.empty()) return std::string();
  auto bytes = read_saved("the token", file_);
  const std::string& found = bytes ? *bytes : bytes.error().detail;
  if (found == seen_) return std::string();
  seen_ = found;
  if (!bytes || bytes->empty()) return bytes;  // A file is empty while a shell rewrites it.
  std::string token = login_token_in(*bytes).value_or("");
  if (const auto good = check_own_token(token, name_); !good)
    return failure(Errc::invalid_argument, file_ + ": " + good.error().detail);
  return token;
}

}  // namespace syncline
