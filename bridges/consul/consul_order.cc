#include "bridges/consul/consul_order.h"

#include <utility>

#include "bridges/consul/consul_client.h"
#include "bridges/order_client.h"
#include "bridges/plaintext.h"

namespace syncline {

Result<std::shared_ptr<Order>> order_in_consul(ConsulOrderOptions options) {
  if (options.server.empty()) return failure(Errc::invalid_argument, "an order in Consul needs a `server`");
  if (const auto cleaned = consul::clean_token(options.token); !cleaned)
    return tl::unexpected(cleaned.error());
  if (const auto safe =
          bridges::check_encrypted_urls("Consul", {&options.server, 1}, options.insecure_plaintext);
      !safe)
    return tl::unexpected(safe.error());
  const ConsulOptions connection{.server = std::move(options.server),
                                 .token = std::move(options.token),
                                 .authority = std::move(options.authority),
                                 .certificate = std::move(options.certificate),
                                 .key = std::move(options.key)};
  return os::make_for_this_process<bridges::OrderClient<consul::ConsulClient>>(
      std::move(options.prefix), connection, [] { return false; });
}

}  // namespace syncline
