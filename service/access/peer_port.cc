#include "service/access/peer_port.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace syncline::service {

bool takes_no_peers(const ServiceOptions& options) {
  const Security& security = options.node.security;
  const bool demands_tokens =
      !security.tokens.empty() || security.takes_logins() || !options.logins.providers.empty();
  return demands_tokens && !security.enabled() && !options.dev;
}

Error peers_need_secret(const std::string& cause, const std::string& way_out) {
  return {Errc::invalid_argument,
          fmt::format("this daemon demands tokens, but {}, and an unencrypted peer needs none: make a file "
                      "with syncline-keys secret, and pass it to each hub as --secret; or {}",
                      cause, way_out)};
}

Result<void> check_peers(const ServiceOptions& options, const std::vector<NodeAddress>& known) {
  if (!takes_no_peers(options)) return {};
  const NodeOptions& node = options.node;
  if (!node.attach.empty())
    return failure(Errc::invalid_argument,
                   "this device demands tokens, but would attach to a hub that needs none: give it the hub's "
                   "--secret, a certificate or --token-file");
  std::vector<std::string> set;
  if (!node.listen.empty()) set.emplace_back("listen");
  if (!node.advertise.empty()) set.emplace_back("advertise");
  if (!node.join.empty()) set.emplace_back("join");
  if (!set.empty()) {
    const std::string names = fmt::format("{}", fmt::join(set, " and "));
    return tl::unexpected(peers_need_secret("it has " + names, "leave out " + names + " on a single hub"));
  }
  if (known.empty()) return {};
  // Without its port, this hub would silently go on apart from the other one.
  const std::string& address = known.front().address;
  return tl::unexpected(peers_need_secret(
      "its store knows the hub " + address,
      "if that hub is gone for good, start once with a secret and run: syncline forget " + address));
}

}  // namespace syncline::service
