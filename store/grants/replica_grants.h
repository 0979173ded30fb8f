// What requests about grants, and the hub that answers them, need from inside a replica.
//
// Internal to store/, net/, service/ and bindings/. Any thread may call it, but not in an update or a read.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "store/grants/grant_request.h"
#include "sync/replica/known_grants.h"

namespace syncline {

// Answers the requests of the hub's own program.
class GrantAuthority {
 public:
  virtual ~GrantAuthority() = default;
  virtual Result<GrantAnswer> operate(const GrantRequest& request, std::chrono::milliseconds timeout) = 0;
};

class SYNCLINE_EXPORT ReplicaGrants {
 public:
  explicit ReplicaGrants(const Grants& grants) : state_(grants.state_), timeout_(grants.timeout_) {}

  // Asks this replica's authority, or else a hub. Fails like the calls of Grants.
  Result<GrantAnswer> ask(GrantRequest request) const;

  // ---- on a hub ----
  void serve(std::shared_ptr<const GrantSource> source, std::weak_ptr<GrantAuthority> authority) const;
  // Returns the oldest request of a device, or null. Grants::watch() reports new ones.
  std::shared_ptr<GrantCall> take_call() const;
  void answer(GrantCall& call, std::string bytes) const;
  void wake_links() const;
  void wake_links_of(const std::string& name) const;
  bool has_link_to_hub() const;
  std::vector<std::string> keyspaces_under(std::string_view prefix) const;
  // Drops the keyspace if it is here and was deleted. Returns whether it did.
  Result<bool> drop_if_deleted(const std::string& keyspace) const;
  // Read and store one of the ToldFacts.
  std::string fact(std::string_view key) const;
  Result<void> store_fact(std::string_view key, std::string_view bytes) const;
  // Like Replica::vouch(), but also for a store from a backup, which doesn't know the voter that it was.
  Result<void> vote_as(std::string_view keyspace, const ActorId& voter) const;

 private:
  Result<GrantAnswer> ask_hub(const GrantRequest& request) const;

  std::shared_ptr<ReplicaState> state_;
  std::chrono::milliseconds timeout_;
};

}  // namespace syncline
