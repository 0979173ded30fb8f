// Copies nodes of ZooKeeper to a keyspace, so that they can be read offline. docs/bridges/mirrors.md
// explains it. bridges/zookeeper/zookeeper_order.h lets ZooKeeper keep the order of agreed keyspaces.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "../../crdt/error.h"
#include "../../crdt/export.h"
#include "../../store/replica.h"
#include "../mirror/mirror.h"
#include "zookeeper_order.h"

namespace syncline {

struct ZooKeeperOptions {
  std::string servers{};   // Such as "10.0.0.1:2181,10.0.0.2:2181".
  std::string path = "/";  // The node to copy, with all nodes below it.
  std::string keyspace{};  // Where they go. Nothing else may write there.
  // After this time without a connection, ZooKeeper ends the session, and the mirror begins a new one.
  std::chrono::milliseconds session_timeout = std::chrono::seconds(10);
  // How often to check that nothing was missed. While ZooKeeper can be reached, the age of the copy stays
  // below.
  std::chrono::milliseconds check_period = std::chrono::seconds(30);
  // The longest rest between two attempts after failures. The first rest is a tenth of a second, or this.
  std::chrono::milliseconds retry_max = std::chrono::seconds(30);

  // The login in ZooKeeper's scheme "digest", if nodes need one.
  std::string user{};
  std::string password{};
  // Whether to leave nodes that the mirror may not read, and those below them, out of the copy. Otherwise
  // they keep their last value, and status() has the error `denied`. The mirror copies all other nodes in
  // both cases.
  bool skip_forbidden = false;

  // The word that the error `wrong_cluster` has named. It lets the mirror erase what that error counts.
  std::string confirm{};
  // Allows servers beyond loopback, although this bridge has no TLS. They then get `password` unencrypted.
  bool insecure_plaintext = false;
};

// Keeps a keyspace equal to the nodes of ZooKeeper under a path while this object lives.
//
// Each node is a register with its data as text, under its path: `keyspace.reg("/shop/limit").value()`.
// Without ZooKeeper, the keyspace can still be read, and status() tells its age. Quick changes of a node may
// arrive as one.
//
// It may move, and end anywhere. The end of its replica stops it. Then, after a move, and in a forked child,
// it reports `closed`.
class SYNCLINE_EXPORT ZooKeeperMirror {
 public:
  // Starts a mirror on a thread of its own. Doesn't wait for ZooKeeper. Fails with `invalid_argument` for
  // wrong options.
  static Result<ZooKeeperMirror> start(Replica& replica, ZooKeeperOptions options);
  ZooKeeperMirror(ZooKeeperMirror&&) noexcept;
  ZooKeeperMirror& operator=(ZooKeeperMirror&&) noexcept;
  ~ZooKeeperMirror();

  // The revisions are ZooKeeper's transaction ids.
  MirrorStatus status() const;

 private:
  struct Impl;
  explicit ZooKeeperMirror(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

}  // namespace syncline
