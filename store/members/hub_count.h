// Counts the other hubs that have a version, for Quorum::hubs(). It needs no list of members.
//
// A hub counts by its own word, over a link of this replica, and only once for all links and copies of its
// store. A device has links to few hubs, so it also asks each of them to count in its place. A follower asks
// its active relay. If that takes long, its node dials further hubs (HubDemand).
//
// Internal to store/. Use it under the replica's lock, and destroy it there.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "crdt/version.h"
#include "store/core/links/questions.h"
#include "store/core/watch/wait.h"
#include "store/member.h"

namespace syncline {

class HubCount {
 public:
  // `links` must outlive the count.
  HubCount(Links& links, std::string keyspace, Version version, std::size_t needed);
  // Withdraws what a device has asked its hubs.
  ~HubCount();
  HubCount(const HubCount&) = delete;
  HubCount& operator=(const HubCount&) = delete;

  // Counts in the place of the follower with this store. It must not count itself, not even through others.
  void count_for(std::string follower) { follower_ = std::move(follower); }
  // Returns how many hubs are known to have the version. Asks them if these are too few. `is_here` says
  // whether this replica has the version on disk.
  Reached look(bool is_here);
  // Says for people why look() has just found too few. Call it under the same lock.
  std::string shortfall(const Reached& reached) const;

 private:
  bool is_holder(const Session& hub) const;
  void ask(AskedPeer& hub, bool is_here);
  AskCount question() const;

  Links& links_;
  const std::string keyspace_;
  const Version version_;
  const std::size_t needed_;
  std::string follower_;
  std::uint64_t demand_ = 0;  // Its number in HubDemand, while it has found too few.
  QuestionTable<> hubs_{AskedPeer::Wakes::all};
};

// Returns what Keyspace::confirm() waits for with Quorum::hubs(). Needs no lock.
AwaitedValue<Reached> confirmation_by_hubs(Links& links, KeyspaceSlot& slot, Version version,
                                           std::size_t needed);

}  // namespace syncline
