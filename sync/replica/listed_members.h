// All members, those that count for each keyspace, and their acknowledgements. Internal to sync/.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "sync/replica/engine_reports.h"

namespace syncline {

class ListedMembers {
 public:
  ListedMembers(const EngineOptions& options, EngineReports& reports)
      : options_(options), reports_(reports) {}

  // Replaces the members. Those without a share count for all keyspaces. Returns whether anything changed.
  bool set(MemberList all, std::map<ActorId, MemberShare> shares);

  const MemberList& all() const { return all_; }
  // Returns the members that count for a keyspace, or null if there are no members at all. Keyspaces with the
  // same members share one list.
  std::shared_ptr<const MemberList> of(std::string_view keyspace);
  // Returns how often the members have changed.
  std::uint64_t revision() const { return revision_; }
  // Acknowledges what is on disk, if it is time to do so.
  void acknowledge(OpenKeyspace& keyspace, Time now);
  // Merges what a peer knows about acknowledgements.
  void merge_acknowledgements(OpenKeyspace& keyspace, const Acknowledgements& theirs, Time now);

 private:
  void cut_stable(OpenKeyspace& keyspace, std::uint64_t revision, Time now);

  const EngineOptions& options_;
  EngineReports& reports_;
  MemberList all_;
  std::map<ActorId, MemberShare> shares_;
  std::map<std::vector<ActorId>, std::shared_ptr<const MemberList>> lists_;  // By the ids that they lack.
  std::uint64_t revision_ = 0;
};

}  // namespace syncline
