// Collects the entries that devices know, and that are newer than this hub's grants.
//
// They are the only sign that a hub's disk went back to a snapshot. But a device can lie, so they only feed a
// finding. Any thread may call it.
//
// A newer removal is also a *lockout* if this hub would give the keyspace: the device refuses it until the
// role changes again. So no operator can dismiss a lockout.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "net/grants/grant_reader.h"
#include "net/grants/grant_service.h"
#include "store/keyspace.h"

namespace syncline::granting {

class NewerEntries {
 public:
  // Each user has one entry. Further users are heard when they connect again.
  static constexpr std::size_t users_max = 1'024;
  static constexpr std::size_t lockouts_max = 1'024;

  // `grants` is null if the hub has none. Call it under the replica's lock.
  void hear(Engine& engine, const KeyspaceState* grants, const RulesFile& rules, NewerEntry entry);
  // Returns those that are still newer, and that no operator has dismissed. Forgets the others.
  std::vector<NewerEntry> review(const Keyspace& grants, const RulesFile& rules, const ReplicaGrants& host);
  // Stores that these entries don't count. With `were_wrong`, the later ones of their users are doubted.
  static Result<void> dismiss(const std::vector<NewerEntry>& entries, bool were_wrong,
                              const ReplicaGrants& host);

  // Like hear() and review(), for lockouts.
  void hear_lockout(Engine& engine, const KeyspaceState& grants, const RulesFile& rules, NewerEntry entry);
  std::vector<NewerEntry> review_lockouts(const Keyspace& grants, const RulesFile& rules,
                                          const ReplicaGrants& host);

 private:
  using Lockouts = std::map<std::pair<std::string, std::string>, NewerEntry>;  // By user and keyspace.

  std::mutex mutex_;
  std::map<std::string, NewerEntry> by_user_;
  Lockouts lockouts_;
};

}  // namespace syncline::granting
