// The test login of `syncline serve --dev`, and what keeps such a daemon on this machine.
//
// Each local program may log in as any user, so a token holds no secret. It stays valid over restarts, and no
// other daemon accepts it.
#pragma once

#include <string>
#include <string_view>

#include "service/options/service_options.h"

namespace syncline::service {

// Adds the test login to the options. Fails with `invalid_argument` if they reach beyond this machine, or
// have a real login. `replica` must outlive them.
Result<void> add_dev_login(ServiceOptions& options, const Replica& replica);
// Returns a token in the form of a JWT, from which a device can read its name.
std::string dev_token_of(const std::string& user);
// Returns whether a page comes from localhost, 127.0.0.1 or [::1], with any port.
bool is_local_origin(std::string_view origin);

}  // namespace syncline::service
