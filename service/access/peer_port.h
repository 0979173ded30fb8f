// Keeps peers that prove nothing away from a daemon that demands tokens. An unencrypted peer counts as a hub,
// so it could read and write all that the tokens protect.
#pragma once

#include <string>
#include <vector>

#include "service/options/service_options.h"

namespace syncline::service {

// Returns whether the daemon demands tokens, but has neither a secret nor a certificate for its links.
bool takes_no_peers(const ServiceOptions& options);
// Returns the error for such a daemon. `cause` says what would bring a peer, and `way_out` how to do without.
Error peers_need_secret(const std::string& cause, const std::string& way_out);
// Fails with `invalid_argument` if such a daemon would listen or dial. `known` has the hubs of its store.
Result<void> check_peers(const ServiceOptions& options, const std::vector<NodeAddress>& known);

}  // namespace syncline::service
