// What a server needs to look after keyspaces whose names come from its callers.
//
// Internal to store/ and service/. Any thread may call it, but not inside an update or a read.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "crdt/export.h"
#include "store/replica.h"
#include "sync/session.h"

namespace syncline {

// How the linked peers stand in one keyspace in which some of them aren't equal.
struct KeyspaceLag {
  std::size_t behind = 0;     // Peers that lack changes.
  std::size_t comparing = 0;  // Other peers that aren't known to be equal.
  PeerLag worst;              // The most changes that one peer lacks, and the oldest change that any lacks.
};

class SYNCLINE_EXPORT KeyspaceAdmin {
 public:
  using Lags = std::map<std::string, KeyspaceLag, std::less<>>;
  struct FirstChange {
    absl::FunctionRef<void(Update&)> write;
    std::optional<std::string> token{};  // As for Keyspace::update().
    bool is_seed = false;                // Writes like Keyspace::seed().
  };

  // May outlive the replica.
  explicit KeyspaceAdmin(Replica& replica) : state_(detail::ReplicaHandle::of(replica)) {}

  // Creates an ordinary keyspace with its first change, in one commit. Returns nothing, and doesn't call
  // `write`, if the keyspace exists. Fails like Keyspace::update(). If it fails or `write` throws, there is
  // no keyspace, and no peer or file has its name. Only a failed sync, which stops the store, leaves it open
  // and empty.
  std::optional<Result<Version>> create(std::string_view name, const FirstChange& change) const;
  // Returns a handle on a keyspace that need not exist. A watch on it gets the first change of create(), but
  // may miss changes if a peer brings the keyspace. Takes some memory for good.
  Keyspace handle(std::string_view name) const;
  // Like Keyspace::read(), but also on a hub that awaits its first sync.
  static Result<void> inspect(const Keyspace& keyspace, absl::FunctionRef<void(Reader&)> look);
  // Fails if the keyspace has an invalid name, was dropped or is closed.
  static Result<void> check_open(const Keyspace& keyspace) {
    return inspect(keyspace, [](Reader&) {});
  }
  // Fails with `no_peer` if the keyspace, which need not exist, lacks data that this replica left to others.
  Result<void> check_whole(std::string_view name) const;
  // Waits until check_whole() succeeds, while a linked hub has the keyspace. The keyspace must be open.
  void wait_whole(std::string_view name, std::chrono::milliseconds timeout) const;
  // Returns whether a linked hub has the keyspace.
  bool is_on_hub(std::string_view name) const;
  // Returns whether this replica has the keyspace as a device, even while it is offline.
  bool is_device(std::string_view name) const;
  // Returns the keyspaces in which a linked peer isn't known to be equal, without those that a new link
  // hasn't compared yet. O(links + what is returned), however many keyspaces are equal.
  Lags lags() const;
  // Calls `visit` for the session of each established link, under the lock.
  void for_each_session(absl::FunctionRef<void(const Session&)> visit) const;
  // Like Replica::check_writable(), but first waits for the commit that is running.
  Result<void> await_disk() const;

 private:
  detail::ReplicaHandle state_;
};

}  // namespace syncline
