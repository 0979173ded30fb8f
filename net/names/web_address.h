// The URLs of hubs, of files and of HTTP proxies.
//
// Errors never quote a URL, because people put passwords and tokens there.
#pragma once

#include <string>
#include <string_view>

#include "crdt/error.h"
#include "net/names/address.h"

namespace syncline {

struct HubUrl {
  bool is_encrypted = true;
  Address address;
  std::string prefix;  // What a proxy expects before the daemon's own paths. Empty, or like "/sync".

  // Returns the value of the header Host.
  std::string host() const;
  std::string path() const { return prefix + "/v1/peer"; }
  friend bool operator==(const HubUrl&, const HubUrl&) = default;
};

struct HttpProxy {
  Address address;
  std::string credentials;  // "USER:PASSWORD", or empty.

  // Returns the request for a tunnel to a server.
  std::string request_for(const Address& server) const;
};

// The URL of a file.
struct WebUrl {
  HubUrl server;       // Without a prefix.
  std::string target;  // The path and the query.
};

inline bool is_url(std::string_view text) { return text.find("://") != std::string_view::npos; }

// Parses "wss://HOST[:PORT][/PREFIX][/v1/peer]", or such a text with "ws". Fails with `invalid_argument`.
Result<HubUrl> parse_hub_url(std::string_view text);
// Returns the shortest text that parse_hub_url() takes.
std::string to_string(const HubUrl& url);

// Parses "https://HOST[:PORT][/PATH][?QUERY]", or such a text with "http" and a host on this machine. Fails
// with `invalid_argument`, whose detail continues a sentence about the URL.
Result<WebUrl> parse_web_url(std::string_view text);

// Parses "[http://][USER:PASSWORD@]HOST:PORT". Fails with `invalid_argument`.
Result<HttpProxy> parse_proxy(std::string_view text);

}  // namespace syncline
