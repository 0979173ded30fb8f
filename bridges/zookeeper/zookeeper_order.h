// Lets ZooKeeper keep the order of agreed keyspaces. docs/bridges/order.md explains it.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "../../crdt/error.h"
#include "../../crdt/export.h"
#include "../../store/order.h"

namespace syncline {

struct ZooKeeperOrderOptions {
  std::string servers{};  // Like ZooKeeperOptions::servers.
  // The order is in nodes below this one, which is created. Nothing else may write there.
  std::string path = "/syncline";
  // A server that is silent for so long counts as gone. A call can take that much longer than its timeout.
  std::chrono::milliseconds session_timeout = std::chrono::seconds(5);

  // The login, like that of ZooKeeperOptions.
  std::string user{};
  std::string password{};
  // The ACL of new nodes. Each entry is "scheme:id:rights", such as "ip:10.0.0.0/8:cdr", or "auth::cdrwa" for
  // `user`. Without entries, a node gets the ACL of the node above it. If that ACL lets everyone write and
  // there is a `user`, only this user gets rights.
  std::vector<std::string> acl{};
  // Allows servers beyond loopback, although this bridge has no TLS. They then get `password` unencrypted.
  bool insecure_plaintext = false;
};

// Returns an order for Replica::found() and Replica::use_order(). Doesn't contact ZooKeeper. Fails with
// `invalid_argument` without `servers`, for a path that doesn't start with / or ends with it, and for a login
// or an ACL of the wrong form. ZooKeeper takes changes of almost 1 MiB.
SYNCLINE_EXPORT Result<std::shared_ptr<Order>> order_in_zookeeper(ZooKeeperOrderOptions options);

}  // namespace syncline
