// Lets etcd keep the order of agreed keyspaces. docs/bridges/order.md explains it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "../../crdt/error.h"
#include "../../crdt/export.h"
#include "../../store/order.h"

namespace syncline {

struct EtcdOrderOptions {
  std::vector<std::string> servers{};  // Like EtcdOptions::servers.
  // The keys of the order begin with this. Nothing else may write there.
  std::string prefix = "syncline/";

  // Files in PEM format, like those of EtcdOptions.
  std::string authority{};
  std::string certificate{};
  std::string key{};

  // The login, if etcd has authentication. The user must be allowed to read and write under `prefix`.
  std::string user{};
  std::string password{};
  // Allows "http://" beyond loopback, which otherwise fails with `invalid_argument`.
  bool insecure_plaintext = false;
};

// Returns an order for Replica::found() and Replica::use_order(). Doesn't contact etcd. Fails with
// `invalid_argument` without `servers`, and for a `password` without a `user`.
SYNCLINE_EXPORT Result<std::shared_ptr<Order>> order_in_etcd(EtcdOrderOptions options);

}  // namespace syncline
