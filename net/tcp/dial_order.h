// The order and the pace in which the addresses of a name are tried, as in RFC 8305.
#pragma once

#include <algorithm>
#include <chrono>
#include <vector>

#include "net/system/system.h"

namespace syncline {

// While an attempt has no answer, the next one begins after this time. The earlier one goes on.
inline constexpr std::chrono::milliseconds attempt_delay{250};
// Takes the place of `attempt_delay` if the next attempt must not win only because its server is nearer.
inline constexpr std::chrono::milliseconds fallback_delay{2'000};

struct DialOrder {
  std::vector<sockaddr_storage> preferred{};
  std::vector<sockaddr_storage> fallbacks{};  // Each waits for `fallback_delay`.
};

// Lets IPv6 and IPv4 take turns. Keeps the first address, and the order within each family.
inline void alternate_families(std::vector<sockaddr_storage>& addresses) {
  for (auto last = addresses.begin(); last != addresses.end(); ++last) {
    const auto other = std::find_if(last, addresses.end(), [&](const sockaddr_storage& each) {
      return each.ss_family != last->ss_family;
    });
    if (other == addresses.end()) return;
    std::rotate(last + 1, other, other + 1);
  }
}

}  // namespace syncline
