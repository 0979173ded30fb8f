// Addresses at which nodes can be dialled, such as "host:port".
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "crdt/error.h"
#include "crdt/export.h"
#include "net/system/system.h"

namespace syncline {

inline constexpr std::size_t host_bytes_max = 253;  // The longest name, by RFC 1035.

struct Address {
  std::string host;  // A name or a number, without brackets.
  std::uint16_t port = 0;

  friend bool operator==(const Address&, const Address&) = default;
};

// Parses "name:port", "1.2.3.4:port" or "[::1]:port". Shortens numeric hosts, so that equal addresses give
// equal text. Fails with `invalid_argument`.
Result<Address> parse_address(std::string_view text);
// Returns the text that parse_address() takes.
std::string to_string(const Address& address);

// Returns the system's form of a numeric address. Returns nothing for a name, which needs a resolver.
SYNCLINE_EXPORT std::optional<sockaddr_storage> numeric(const Address& address);
// Returns a system address as text, or "?" if it is neither IPv4 nor IPv6.
std::string to_string(const sockaddr_storage& address);
// Like to_string(), but without the port.
std::string host_of(const sockaddr_storage& address);

// Returns true for 127.0.0.0/8 and ::1, and for 127.0.0.0/8 written as IPv6.
SYNCLINE_EXPORT bool is_loopback(const sockaddr_storage& address);
// Returns true for 0.0.0.0 and ::, which mean "all addresses of this machine".
bool is_wildcard(const sockaddr_storage& address);

// Returns the address at which to dial a peer that says `told`. If that is 0.0.0.0 or ::, replaces its host
// with that of `seen`, the address from which the peer connected.
Address reachable(const Address& told, const sockaddr_storage& seen);

// Fails for an address on another machine unless `allowed`, because others can read and change plaintext on
// its way.
Result<void> check_other_machine(const sockaddr_storage& address, bool allowed);

}  // namespace syncline
