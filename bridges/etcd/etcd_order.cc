#include "bridges/etcd/etcd_order.h"

#include <utility>

#include "bridges/etcd/etcd_client.h"
#include "bridges/order_client.h"
#include "bridges/plaintext.h"

namespace syncline {

Result<std::shared_ptr<Order>> order_in_etcd(EtcdOrderOptions options) {
  if (options.servers.empty()) return failure(Errc::invalid_argument, "an order in etcd needs `servers`");
  if (const auto safe = bridges::check_encrypted_urls("etcd", options.servers, options.insecure_plaintext);
      !safe)
    return tl::unexpected(safe.error());
  const EtcdOptions connection{.servers = std::move(options.servers),
                               .authority = std::move(options.authority),
                               .certificate = std::move(options.certificate),
                               .key = std::move(options.key),
                               .user = std::move(options.user),
                               .password = std::move(options.password)};
  if (const auto checked = etcd::check_login(connection); !checked) return tl::unexpected(checked.error());
  return os::make_for_this_process<bridges::OrderClient<etcd::EtcdClient>>(std::move(options.prefix),
                                                                           connection, [] { return false; });
}

}  // namespace syncline
