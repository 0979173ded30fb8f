// Checks NodeOptions when a node starts.
#pragma once

#include <memory>
#include <string>

#include "net/names/address.h"
#include "net/names/web_address.h"
#include "net/node.h"

namespace syncline {

class TlsContext;

// Returns the options with a seed filled in. Fails with `invalid_argument` for the first mistake.
Result<NodeOptions> checked(NodeOptions options);
// Fails if a hub without a certificate has write rules, which would bind nobody. Reads their file.
Result<void> check_rules_bind(const NodeOptions& options);
// Reads the files of the options' security. Returns null if links need no TLS.
Result<std::shared_ptr<const TlsContext>> read_security(const NodeOptions& options);

// Returns whether these are the options of a lasting hub that is set up for other machines or for users. With
// an empty store, such a hub can't tell a new cluster from a lost disk, so `bootstrap_after` is `never` for
// it.
inline bool needs_bootstrap(const NodeOptions& options) {
  const Security& security = options.security;
  return !options.bootstrap_after && !options.ephemeral && options.attach.empty() &&
         (security.enabled() || security.takes_logins() || !security.tokens.empty() ||
          options.insecure_plaintext);
}
// Returns whether links to other machines are allowed, because they are encrypted or plaintext is allowed.
inline bool may_leave_machine(const NodeOptions& options) {
  return options.security.enabled() || options.insecure_plaintext;
}
// Returns whether the node is a device that reaches its hubs by WebSocket.
inline bool dials_urls(const NodeOptions& options) {
  return !options.attach.empty() && is_url(options.attach.front());
}
// Returns the proxy for one dial of this URL, or an empty text. Calls NodeOptions::choose_proxy, and fails
// with `network` if that gives no usable answer.
Result<std::string> proxy_for(const NodeOptions& options, const std::string& url);
// Returns the one spelling of an address or a URL by which the node knows it.
Result<std::string> shortest_form(std::string_view address);
// Like shortest_form(), but takes only URLs, and ws:// only on this machine unless plaintext is allowed.
Result<std::string> check_hub_url(std::string_view text, bool allows_plaintext);
// Parses an address to dial. Fails if it has no port, or if it is a number of another machine and
// `may_leave_machine` is false. A name is checked when it has been resolved.
Result<Address> check_join(const std::string& address, bool may_leave_machine);

}  // namespace syncline
