// Converts between an Endpoint and the system's form of it.
#pragma once

#include <uv.h>

#include <array>

#include "tests/net/virtual/network.h"

namespace syncline::virt {

inline Endpoint endpoint_of(const sockaddr* address) {
  std::array<char, INET6_ADDRSTRLEN> ip{};
  if (address->sa_family == AF_INET) {
    const auto* const four = reinterpret_cast<const sockaddr_in*>(address);
    uv_ip4_name(four, ip.data(), ip.size());
    return {ip.data(), ntohs(four->sin_port)};
  }
  const auto* const six = reinterpret_cast<const sockaddr_in6*>(address);
  uv_ip6_name(six, ip.data(), ip.size());
  return {ip.data(), ntohs(six->sin6_port)};
}

// Writes the address to `into`, which has room for either family. Returns its size.
inline socklen_t write_address(const Endpoint& endpoint, void* into) {
  if (endpoint.family() == Family::ipv4) {
    uv_ip4_addr(endpoint.ip.c_str(), endpoint.port, static_cast<sockaddr_in*>(into));
    return sizeof(sockaddr_in);
  }
  uv_ip6_addr(endpoint.ip.c_str(), endpoint.port, static_cast<sockaddr_in6*>(into));
  return sizeof(sockaddr_in6);
}

}  // namespace syncline::virt
