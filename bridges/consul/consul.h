// Copies keys of Consul to a keyspace, so that they can be read offline. docs/bridges/mirrors.md explains it.
// bridges/consul/consul_order.h lets Consul keep the order of agreed keyspaces.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <string_view>

#include "../../crdt/error.h"
#include "../../crdt/export.h"
#include "../../store/replica.h"
#include "../mirror/mirror.h"
#include "consul_order.h"

namespace syncline {

struct ConsulOptions {
  std::string server{};    // The address of an agent, such as "http://127.0.0.1:8500".
  std::string prefix{};    // Which keys to copy; empty for all.
  std::string keyspace{};  // Where they go. Nothing else may write there.
  std::string token{};     // For access control, if Consul uses it.

  // Files in PEM format, for a server with "https://". Empty names choose the defaults of the system.
  std::string authority{};    // Certificates of the authorities that may have signed the server's.
  std::string certificate{};  // This program's, if the server wants one.
  std::string key{};          // The private key of `certificate`.

  // How long Consul waits for a change before it says that there is none. While Consul can be reached, the
  // age of the copy stays about below that. At most 10 minutes.
  std::chrono::milliseconds check_period = std::chrono::seconds(30);
  std::chrono::milliseconds timeout = std::chrono::seconds(5);  // For each answer, beyond that.
  // The longest rest between two attempts after failures. The first rest is a tenth of a second, or this.
  std::chrono::milliseconds retry_max = std::chrono::seconds(30);

  // Whether to leave keys that `token` may not read out of the copy. Otherwise they keep their last value,
  // and status() has the error `denied`. The mirror copies all other keys in both cases.
  bool skip_forbidden = false;

  // The word that the error `wrong_cluster` has named. It lets the mirror erase what that error counts.
  std::string confirm{};
  // Allows "http://" beyond loopback, which otherwise fails with `invalid_argument`.
  bool insecure_plaintext = false;
};

// Keeps a keyspace equal to the keys of Consul under a prefix while this object lives.
//
// Each key is a register with the value as text. Without Consul, the keyspace can still be read, and status()
// tells its age. Quick changes of a key may arrive as one.
//
// It may move, and end anywhere. The end of its replica stops it. Then, after a move, and in a forked child,
// it reports `closed`.
class SYNCLINE_EXPORT ConsulMirror {
 public:
  // Starts a mirror on a thread of its own. Doesn't wait for Consul. Fails with `invalid_argument` for wrong
  // options.
  static Result<ConsulMirror> start(Replica& replica, ConsulOptions options);
  ConsulMirror(ConsulMirror&&) noexcept;
  ConsulMirror& operator=(ConsulMirror&&) noexcept;
  ~ConsulMirror();

  // The revisions are Consul's indexes.
  MirrorStatus status() const;

  // Writes a key of Consul. The keyspace has it a moment later. Fails with `network` if Consul doesn't
  // confirm the write. Nothing is queued, but the write may have taken effect if the connection broke. Any
  // thread may call it.
  Result<void> put(std::string_view key, std::string_view value);
  // Removes a key of Consul. Fails like put().
  Result<void> erase(std::string_view key);

 private:
  struct Impl;
  explicit ConsulMirror(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

}  // namespace syncline
