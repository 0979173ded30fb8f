// One round of questions to the members: has this replica all that a majority of them confirmed before?
// store/members/confirming.cc has the code, because it counts members for confirm(), too.
//
// The answer is yes if this replica has the data of a majority whose answers aren't in doubt. It is also yes
// if this replica has the data of all members, for then no member has more.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "crdt/version.h"
#include "store/core/access/replica_gate.h"
#include "store/core/links/links.h"
#include "store/member.h"

namespace syncline {

class MajorityRound {
 public:
  // What it means that a member doesn't list the keyspace.
  enum class Unlisted { no_answer, has_nothing };

  // `members` must not be empty. `links` must outlive the round. A round about the list of members may
  // stand for a keyspace that isn't here. A device then asks only hubs that may hold `subject`.
  MajorityRound(const WriteAccess& access, Links& links, const std::string& keyspace,
                std::vector<Member> members, Unlisted unlisted = Unlisted::no_answer,
                std::string subject = {});
  // Withdraws what a device has asked its hub.
  ~MajorityRound();
  MajorityRound(const MajorityRound&) = delete;
  MajorityRound& operator=(const MajorityRound&) = delete;
  MajorityRound(MajorityRound&&) = delete;
  MajorityRound& operator=(MajorityRound&&) = delete;

  // Asks the members that weren't asked yet. Returns whether `version` includes what enough of them had.
  bool is_within(const WriteAccess& access, const Version& version);
  // Says for people why is_within() returned false.
  std::string shortfall(const Version& version) const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace syncline
