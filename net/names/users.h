// The names and tokens of users, who log in with the application's own login.
//
// A user's name is "user:" and the id from the login. No certificate or listed token can have a colon in its
// name, so a user is never taken for a hub or another device, whatever id the login gives out.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>

#include "absl/strings/ascii.h"
#include "net/text/saved_text.h"

namespace syncline {

inline constexpr std::string_view user_prefix = "user:";
inline constexpr std::size_t user_bytes_max = 255;  // As in OpenID Connect.
inline constexpr std::size_t login_token_bytes_max = std::size_t{16} * 1024;
inline constexpr std::string_view user_id_rule =
    "1 to 255 bytes of UTF-8 without control or invisible characters";

inline std::string name_of_user(std::string_view id) { return std::string(user_prefix).append(id); }

// Returns whether the text can be the id of a user. Ids appear in logs, and policies must be able to name
// them.
inline bool is_user_id(std::string_view id) {
  if (id.empty() || id.size() > user_bytes_max) return false;
  for (; !id.empty(); id.remove_prefix(character_size(id))) {
    if (character_size(id) == 0 || (blank_size(id) > 0 && id[0] != ' ')) return false;
    const auto lead = static_cast<unsigned char>(id[0]);
    const bool is_control =
        lead < 0x20 || lead == 0x7f || (lead == 0xc2 && static_cast<unsigned char>(id[1]) < 0xa0);
    if (is_control || id.starts_with("\u2028") || id.starts_with("\u2029")) return false;
  }
  return true;
}

// Returns whether the text can be a JwtProvider::name.
inline bool is_provider_name(std::string_view name) {
  return !name.empty() && name.size() <= 32 && std::all_of(name.begin(), name.end(), [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '_';
  });
}

// Returns whether users can set a claim themselves: OpenID Connect's profile, and the metadata of well-known
// providers.
inline bool is_edited_by_users(std::string_view claim) {
  constexpr std::string_view profile[] = {
      "name",    "given_name", "family_name", "middle_name", "nickname",  "preferred_username",
      "profile", "picture",    "website",     "gender",      "birthdate", "zoneinfo",
      "locale"};
  if (claim.starts_with('/')) claim.remove_prefix(1);
  return std::ranges::count(profile, claim) > 0 || claim.substr(0, claim.find_first_of("./")) == "address" ||
         claim.find("user_metadata") != claim.npos || claim.find("unsafe_metadata") != claim.npos;
}

// Returns whether the text can be a token. Such a text needs no escapes in JSON or in a header.
inline bool is_token_text(std::string_view text) {
  return !text.empty() && text.size() <= login_token_bytes_max &&
         std::all_of(text.begin(), text.end(),
                     [](char c) { return c > ' ' && c <= '~' && c != '"' && c != '\\'; });
}

// Returns a text of another program, fit for a log: without the token, and in printable ASCII.
inline std::string without_token(std::string text, std::string_view token) {
  for (std::size_t at = 0; !token.empty() && (at = text.find(token, at)) != std::string::npos; at += 3)
    text.replace(at, token.size(), "...");
  std::replace_if(
      text.begin(), text.end(), [](char c) { return c < ' ' || c > '~'; }, '?');
  return text;
}

}  // namespace syncline
