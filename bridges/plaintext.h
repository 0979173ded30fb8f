// Keeps a bridge from talking unencrypted to another machine, unless its options allow that.
//
// Internal to the bridges and the daemon.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "crdt/error.h"

namespace syncline::bridges {

inline std::string in_lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return lower;
}

// Takes a host in lower case, with brackets around an IPv6 address. Resolves no name.
inline bool is_loopback_host(std::string_view host) {
  if (host.find_first_not_of("0123456789.") == host.npos)
    return host.starts_with("127.") || host == "0.0.0.0";
  return host == "localhost" || host.ends_with(".localhost") || host == "[::1]" || host == "[::]";
}

// Takes a URL, or HOST:PORT.
inline bool is_loopback_server(std::string_view server) {
  if (const std::size_t slash = server.find('/');
      slash != server.npos && server.substr(slash).starts_with("//"))
    server.remove_prefix(slash + 2);
  server = server.substr(0, server.find_first_of("/?#"));
  server.remove_prefix(server.rfind('@') + 1);
  if (!server.ends_with(']')) server = server.substr(0, server.rfind(':'));
  return server == "::1" || is_loopback_host(in_lower_case(server));  // ZooKeeper needs no brackets.
}

// Takes addresses with commas or spaces between them.
inline bool are_loopback_servers(std::string_view servers) {
  while (!servers.empty()) {
    const std::string_view server = servers.substr(0, servers.find_first_of(", "));
    if (!server.empty() && !is_loopback_server(server)) return false;
    servers.remove_prefix(std::min(server.size() + 1, servers.size()));
  }
  return true;
}

// Quotes no address, because it may have a password.
inline tl::unexpected<Error> plaintext_refusal(std::string_view system, std::string_view remedy) {
  return failure(Errc::invalid_argument, std::string(system) +
                                             " isn't on this machine, and the connection isn't encrypted: " +
                                             std::string(remedy) + ", or set insecure-plaintext");
}

// These fail with `invalid_argument` if a server would get plaintext over a network, unless `is_allowed`.
inline Result<void> check_encrypted_urls(std::string_view system, std::span<const std::string> urls,
                                         bool is_allowed) {
  const auto is_safe = [](const std::string& url) {
    return in_lower_case(url).starts_with("https://") || is_loopback_server(url);
  };
  if (is_allowed || std::ranges::all_of(urls, is_safe)) return {};
  return plaintext_refusal(system, "use https://");
}

inline Result<void> check_encrypted_kafka(std::string_view servers,
                                          const std::map<std::string, std::string>& settings,
                                          bool is_allowed) {
  const auto protocol = settings.find("security.protocol");
  const bool has_tls = protocol != settings.end() && in_lower_case(protocol->second).ends_with("ssl");
  if (is_allowed || has_tls || are_loopback_servers(servers)) return {};
  return plaintext_refusal("Kafka", "set security.protocol to ssl or sasl_ssl");
}

inline Result<void> check_encrypted_zookeeper(std::string_view servers, bool is_allowed) {
  if (is_allowed || are_loopback_servers(servers.substr(0, servers.find('/')))) return {};
  return plaintext_refusal("ZooKeeper", "connect through a TLS tunnel on this machine");
}

}  // namespace syncline::bridges
