// Copies keys of etcd to a keyspace, so that they can be read offline. docs/bridges/mirrors.md explains it.
// bridges/etcd/etcd_order.h lets etcd keep the order of agreed keyspaces.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "../../crdt/error.h"
#include "../../crdt/export.h"
#include "../../store/pending.h"
#include "../../store/replica.h"
#include "../mirror/mirror.h"
#include "etcd_order.h"

namespace syncline {

struct EtcdOptions {
  // Addresses of the cluster's members, such as "https://10.0.0.1:2379". If one doesn't answer, the next is
  // asked.
  std::vector<std::string> servers{};
  std::string prefix{};    // Which keys to copy; empty for all.
  std::string keyspace{};  // Where they go. Nothing else may write there.

  // Files in PEM format, for servers with "https://". Empty names choose the defaults of the system.
  std::string authority{};    // Certificates of the authorities that may have signed the servers'.
  std::string certificate{};  // This program's, if the servers want one.
  std::string key{};          // The private key of `certificate`.

  // How often to check that nothing was missed. While etcd can be reached, the age of the copy stays below.
  std::chrono::milliseconds check_period = std::chrono::seconds(30);
  std::chrono::milliseconds timeout = std::chrono::seconds(5);  // For each answer.
  // The longest rest between two attempts after failures. The first rest is a tenth of a second, or this.
  std::chrono::milliseconds retry_max = std::chrono::seconds(30);

  // The login, if etcd has authentication. The user must be allowed to read all keys under `prefix`.
  std::string user{};
  std::string password{};

  // The word that the error `wrong_cluster` has named. It lets the mirror erase what that error counts.
  std::string confirm{};
  // Allows "http://" beyond loopback, which otherwise fails with `invalid_argument`.
  bool insecure_plaintext = false;
};

// Keeps a keyspace equal to the keys of etcd under a prefix while this object lives.
//
// Each key is a register with the value as text: `keyspace.reg("app/limit").value()`. Keys that etcd changes
// in one transaction change here in one update. Without etcd, the keyspace can still be read, and status()
// tells its age.
//
// It may move, and end anywhere. The end of its replica stops it. Then, after a move, and in a forked child,
// it reports `closed`.
class SYNCLINE_EXPORT EtcdMirror {
 public:
  // Starts a mirror on a thread of its own. Doesn't wait for etcd. Fails with `invalid_argument` for wrong
  // options.
  static Result<EtcdMirror> start(Replica& replica, EtcdOptions options);
  EtcdMirror(EtcdMirror&&) noexcept;
  EtcdMirror& operator=(EtcdMirror&&) noexcept;
  ~EtcdMirror();

  MirrorStatus status() const;
  // Waits until the keyspace has everything that etcd had at this revision. Fails with `timeout`, which has
  // the reason.
  Result<void> wait_for(std::int64_t revision, std::chrono::milliseconds timeout) const;
  // Like wait_for(), but returns at once and gives the result to `done`.
  PendingCall wait_for_async(std::int64_t revision, std::chrono::milliseconds timeout,
                             Completion<void> done) const;

  // Writes a key of etcd, and returns the revision of the change. The keyspace has it a moment later; see
  // wait_for(). Fails with `network` if no server confirms the write. Nothing is queued, but the write may
  // have reached a server that couldn't answer any more. Any thread may call it.
  Result<std::int64_t> put(std::string_view key, std::string_view value);
  // Removes a key of etcd. Returns and fails like put(), also if there was no such key.
  Result<std::int64_t> erase(std::string_view key);

 private:
  struct Impl;
  explicit EtcdMirror(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

}  // namespace syncline
