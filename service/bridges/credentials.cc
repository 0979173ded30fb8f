#include "service/bridges/credentials.h"

#include <absl/strings/ascii.h>

#include <algorithm>

#include "net/text/saved_text.h"

namespace syncline::service {

Result<std::string> read_credential(const std::string& file, Lines lines) {
  const auto wrong = [&](const std::string& why) { return failure(Errc::invalid_argument, file + why); };
  auto text = read_saved("the credential", file);
  if (!text) return text;
  if (text->size() > credential_bytes_max) return wrong(" has more than 64 KiB, so it isn't a credential");
  text = decode_saved(*text);
  if (!text) return wrong(", " + text.error().detail);
  if (text->find_first_not_of(" \t\n") == std::string::npos) return wrong(" is empty");
  text->erase(text->find_last_not_of('\n') + 1);
  text->erase(0, text->find_first_not_of('\n'));
  if (lines == Lines::one && text->find('\n') != std::string::npos)
    return wrong(" has several lines, but must have only the credential");
  const auto is_control = [](unsigned char c) { return absl::ascii_iscntrl(c) && c != '\n' && c != '\t'; };
  if (std::any_of(text->begin(), text->end(), is_control)) return wrong(" has control characters");
  return text;
}

Result<Credentials> Credentials::read(const BridgeSettings& bridge) {
  Credentials credentials;
  if (!bridge.secret_file.empty()) {
    auto secret = read_credential(bridge.secret_file, Lines::one);
    if (!secret) return tl::unexpected(secret.error());
    if (bridge.kind.system == BridgeSystem::consul) absl::StripAsciiWhitespace(&*secret);
    credentials.secret = std::move(*secret);
  }
  for (const auto& [name, file] : bridge.property_files) {
    auto value = read_credential(file, Lines::many);
    if (!value) return tl::unexpected(value.error());
    credentials.properties[name] = std::move(*value);
  }
  return credentials;
}

}  // namespace syncline::service
