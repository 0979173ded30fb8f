// Counts the writers' ids of the keyspaces, for the findings about their growth and their quotas.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sync/session.h"

namespace syncline {

struct IdCount {
  std::string keyspace{};
  std::size_t ids = 0;
  std::string name{};  // Empty if the ids of all writers count.
};

struct IdFacts {
  // The keyspace with the most ids, if instances come and go, and this replica lacks NodeOptions::reuse_ids.
  std::optional<IdCount> growing{};
  std::vector<IdCount> near_quota{};
  DailyLimits quota{};
};

struct StrandedRights {
  std::string keyspace;
  std::string counter;  // Its place, as messages write it.
  ActorId holder;
  std::int64_t amount = 0;
  std::string store;  // The holder's. Empty for a former id of this store.
};

class IdCensus {
 public:
  using Millis = std::chrono::milliseconds;
  static constexpr std::size_t growing_ids_min = 20;
  // A name's finding ends when none of its peers has had a link for so long.
  static constexpr std::chrono::hours absence_max{1};

  explicit IdCensus(Engine& engine) : engine_(engine) {}

  // Call it after a link has worked.
  void handle_work(const Session& session, Millis now);
  IdFacts facts(Millis now);

 private:
  // The ids of one name in one keyspace, once they are three quarters of the quota.
  struct Use {
    std::size_t ids = 0;
    std::size_t ids_before_reuse = 0;  // When a peer of the name last connected with the option.
    std::string name{};                // Empty until a peer has connected to which the quota applies.
    Millis linked_at{0};
  };

  void count_changed();
  void count_names(const KeyspaceState& keyspace);
  std::size_t ids_in(const std::string& keyspace) const;

  Engine& engine_;
  std::uint64_t counted_until_ = 0;  // For Engine::for_each_changed().
  bool has_met_instance_ = false;
  IdCount largest_;
  std::map<std::string, std::uint32_t> counted_;  // How many of a large keyspace's actors `uses_` covers.
  std::map<std::pair<ActorPrefix, std::string>, Use> uses_;
};

}  // namespace syncline
