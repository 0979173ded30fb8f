// Counts the other hubs that have a version, for Quorum::hubs(). It needs no list of members.
//
// A hub counts by its own word, over a link of this replica, and only once for all links and copies of its
// store. A device has links to few hubs, so it also asks each of them to count in its place.
//
// Internal to store/. Use it under the replica's lock, and destroy it there.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "crdt/version.h"
#include "store/links/links.h"
#include "store/member.h"
#include "store/watch/wait.h"

namespace syncline {

class HubCount {
 public:
  // `links` must outlive the count.
  HubCount(Links& links, std::string keyspace, Version version, std::size_t needed);
  // Withdraws what a device has asked its hubs.
  ~HubCount();
  HubCount(const HubCount&) = delete;
  HubCount& operator=(const HubCount&) = delete;

  // Returns how many hubs are known to have the version. Asks them if these are too few. `is_here` says
  // whether this replica has the version on disk.
  Reached look(bool is_here);
  // Says for people why look() has found too few.
  std::string shortfall(const Reached& reached) const;

 private:
  struct Asked {
    bool for_version = false;
    std::optional<std::uint64_t> for_count{};  // The number of the question.
  };

  bool is_holder(const Session& hub) const;
  // Returns how many hubs have the version by the word of this one.
  std::size_t counted_by(const std::shared_ptr<LinkState>& link) const;
  void ask(const std::shared_ptr<LinkState>& link, bool is_here);
  AskCount question() const;

  Links& links_;
  const std::string keyspace_;
  const Version version_;
  const std::size_t needed_;
  std::map<std::shared_ptr<LinkState>, Asked> asked_;
};

// Returns what Keyspace::confirm() waits for with Quorum::hubs(). Needs no lock.
AwaitedValue<Reached> confirmation_by_hubs(Links& links, KeyspaceSlot& slot, Version version,
                                           std::size_t needed);

}  // namespace syncline
