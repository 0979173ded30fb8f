#include "net/names/web_address.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>

#include "absl/strings/escaping.h"

namespace syncline {
namespace {

constexpr std::size_t url_bytes_max = 2048;
constexpr std::uint16_t http_port = 80;
constexpr std::uint16_t https_port = 443;

tl::unexpected<Error> bad_url(const std::string& why) { return failure(Errc::invalid_argument, why); }

bool is_url_text(std::string_view text) {
  return text.size() <= url_bytes_max &&
         std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c <= '~'; });
}

// Removes the scheme, which is in lower case, if the text has it in any case.
bool take_scheme(std::string_view& text, std::string_view scheme) {
  const auto is_like = [](char wanted, char c) {
    return wanted == (c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
  };
  if (text.size() < scheme.size() || !std::equal(scheme.begin(), scheme.end(), text.begin(), is_like))
    return false;
  text.remove_prefix(scheme.size());
  return true;
}

std::optional<Address> host_and_port(std::string_view text, std::uint16_t usual_port) {
  const bool has_port = text.find(':') != std::string_view::npos && !text.ends_with(']');
  const auto address = parse_address(std::string(text) + (has_port ? "" : ":" + std::to_string(usual_port)));
  if (!address || address->port == 0) return std::nullopt;
  return *address;
}

std::optional<std::string> percent_decoded(std::string_view text) {
  std::string bytes;
  for (; !text.empty(); text.remove_prefix(text.front() == '%' ? 3 : 1)) {
    auto byte = static_cast<unsigned char>(text.front());
    if (byte == '%' && (text.size() < 3 ||
                        std::from_chars(text.data() + 1, text.data() + 3, byte, 16).ptr != text.data() + 3))
      return std::nullopt;
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

}  // namespace

std::string HubUrl::host() const {
  const std::string text = to_string(address);
  return address.port == (is_encrypted ? https_port : http_port) ? text.substr(0, text.rfind(':')) : text;
}

Result<HubUrl> parse_hub_url(std::string_view text) {
  if (!is_url_text(text)) return bad_url("the URL of a hub must have at most 2 KiB of ASCII, without blanks");
  HubUrl url{.is_encrypted = take_scheme(text, "wss://")};
  if (!url.is_encrypted && !take_scheme(text, "ws://"))
    return bad_url("the URL of a hub must begin with wss://, or with ws:// on this machine");
  const std::string_view authority = text.substr(0, text.find('/'));
  if (text.find_first_of("?#") != std::string_view::npos || authority.find('@') != std::string_view::npos)
    return bad_url("the URL of a hub can't have a user, a query or a fragment: pass a token by its option");
  const auto address = host_and_port(authority, url.is_encrypted ? https_port : http_port);
  if (!address) return bad_url("the URL of a hub needs a valid host and port, like wss://hub.example:8443");
  url.address = *address;
  std::string_view path = text.substr(authority.size());
  for (const std::string_view own = "/v1/peer"; path.ends_with('/') || path.ends_with(own);)
    path.remove_suffix(path.ends_with('/') ? 1 : own.size());
  url.prefix = path;
  return url;
}

std::string to_string(const HubUrl& url) {
  return (url.is_encrypted ? "wss://" : "ws://") + url.host() + url.prefix;
}

Result<WebUrl> parse_web_url(std::string_view text) {
  if (!is_url_text(text)) return bad_url("must have at most 2 KiB of ASCII, without blanks");
  const bool is_encrypted = take_scheme(text, "https://");
  if (!is_encrypted && !take_scheme(text, "http://")) return bad_url("must begin with https://");
  const std::string_view authority = text.substr(0, text.find_first_of("/?"));
  if (text.find('#') != std::string_view::npos || authority.find('@') != std::string_view::npos)
    return bad_url("can't have a user or a fragment");
  const auto address = host_and_port(authority, is_encrypted ? https_port : http_port);
  if (!address) return bad_url("needs a valid host and port");
  const auto number = numeric(*address);
  if (!is_encrypted && !(number ? is_loopback(*number) : address->host == "localhost"))
    return bad_url("isn't on this machine, and isn't encrypted: use https://");
  text.remove_prefix(authority.size());
  return WebUrl{{is_encrypted, *address, {}}, std::string(text.starts_with('/') ? "" : "/").append(text)};
}

std::string HttpProxy::request_for(const Address& server) const {
  std::string text = "CONNECT " + to_string(server) + " HTTP/1.1\r\nHost: " + to_string(server) + "\r\n";
  if (!credentials.empty()) text += "Proxy-Authorization: Basic " + absl::Base64Escape(credentials) + "\r\n";
  return text + "\r\n";
}

Result<HttpProxy> parse_proxy(std::string_view text) {
  const auto malformed = [] { return bad_url("the proxy must be like http://[USER:PASSWORD@]HOST:PORT"); };
  take_scheme(text, "http://");
  if (!is_url_text(text) || is_url(text)) return malformed();
  HttpProxy proxy;
  if (const std::size_t at = text.rfind('@'); at != std::string_view::npos) {
    const auto credentials = percent_decoded(text.substr(0, at));
    if (!credentials) return bad_url("in the user and the password of the proxy, write % as %25");
    proxy.credentials = *credentials + (text.find(':') < at ? "" : ":");
    text.remove_prefix(at + 1);
  }
  if (text.ends_with('/')) text.remove_suffix(1);
  const auto address = host_and_port(text, http_port);
  if (!address) return malformed();
  proxy.address = *address;
  return proxy;
}

}  // namespace syncline
