// Lets Consul keep the order of agreed keyspaces. docs/bridges/order.md explains it.
#pragma once

#include <memory>
#include <string>

#include "../../crdt/error.h"
#include "../../crdt/export.h"
#include "../../store/order.h"

namespace syncline {

struct ConsulOrderOptions {
  std::string server{};  // Like ConsulOptions::server.
  // The keys of the order begin with this. Nothing else may write there.
  std::string prefix = "syncline/";
  std::string token{};  // For access control, if Consul uses it.

  // Files in PEM format, like those of ConsulOptions.
  std::string authority{};
  std::string certificate{};
  std::string key{};
  // Allows "http://" beyond loopback, which otherwise fails with `invalid_argument`.
  bool insecure_plaintext = false;
};

// Returns an order for Replica::found() and Replica::use_order(). Doesn't contact Consul. Fails with
// `invalid_argument` without a `server`, and for a `token` with control characters. Consul takes changes of
// about 380 kB at most.
SYNCLINE_EXPORT Result<std::shared_ptr<Order>> order_in_consul(ConsulOrderOptions options);

}  // namespace syncline
