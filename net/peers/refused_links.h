// The nodes that have lately refused this hub, or were refused by it. They aren't silent, and may have the
// cluster's data. So a new hub begins no cluster while there is one.
//
// It only decides. It has no socket and no clock; all times are from one monotonic clock.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "net/tcp/link_error.h"
#include "store/health/surroundings.h"

namespace syncline {

class RefusedLinks {
 public:
  using Milliseconds = std::chrono::milliseconds;
  static constexpr std::size_t peers_max = 64;  // Anybody can connect.

  // `memory` must outlast the pause between two dials.
  explicit RefusedLinks(Milliseconds memory) : memory_(memory) {}

  // `peer` is the address that this hub has dialled, or else the host that has dialled this hub.
  void handle_failure(const std::string& peer, bool is_outbound, const LinkError& reason, Milliseconds now) {
    const LinkFault fault = reason.fault();
    if (fault == LinkFault::nobody_listens || (is_outbound && fault == LinkFault::wrong_cluster))
      forget(peer);
    if (!is_refusal(fault, is_outbound) || (links_.size() == peers_max && !links_.contains(peer))) return;
    links_.insert_or_assign(peer, Dated{{peer, to_string(reason), fault}, now});
  }
  void forget(const std::string& peer) { links_.erase(peer); }
  // Forgets the refusals that weren't repeated. Returns whether there were any.
  bool tend(Milliseconds now) {
    return std::erase_if(links_, [&](const auto& each) { return now - each.second.at >= memory_; }) > 0;
  }

  std::optional<RefusedLink> any() const {
    return links_.empty() ? std::nullopt : std::optional(links_.rbegin()->second.link);
  }

 private:
  struct Dated {
    RefusedLink link;
    Milliseconds at{0};
  };

  // A handshake fails before the peer names its cluster, so only `wrong_cluster` rules this one out.
  static bool is_refusal(LinkFault fault, bool is_outbound) {
    using enum LinkFault;
    switch (fault) {
      case other_protocol:
      case other_secret:
      case no_secret:
      case other_authority:
      case certificate_expired:
      case own_certificate_expired:
      case certificate_early:
      case certificate_invalid:
      case refused_by_peer:
        return true;
      // From a caller, these also come with a probe of the port, or with one user's old token.
      case one_side_encrypts:
      case needs_keys:
      case certificate_missing:
      case wrong_host:
      case bad_token:
      case no_access:
        return is_outbound;
      default:
        return false;
    }
  }

  const Milliseconds memory_;
  std::map<std::string, Dated> links_;
};

}  // namespace syncline
