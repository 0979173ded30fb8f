// Remembers for an ephemeral device what the lasting hubs had on their disks when their links ended. So the
// device can stop after its hubs, if none of its data would end with it.
//
// A new link to a lasting hub voids all earlier words, because that hub may have been restored, or may
// replace one whose disk is lost.
//
// Internal to store/. Use it under the replica's lock.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "store/health/surroundings.h"
#include "sync/engine.h"
#include "sync/session.h"

namespace syncline {

class LastingCopies {
 public:
  // Returns whether this hub's word holds beyond its process: it has a disk, is ready, and isn't leaving.
  static bool lasts(const Session& hub);

  void handle_work(const Engine& engine, const Session& session);
  // Call it before the session ends. O(keyspaces).
  void handle_ending(const Engine& engine, const Session& session);

  // Returns whether a lasting hub had this version when its link ended.
  bool has(const std::string& keyspace, const Version& version) const;
  // Returns whether the device has known a hub without a disk, which may have been the only one with a file.
  bool has_met_fleeting() const { return has_met_fleeting_; }

 private:
  std::set<NodeName> linked_;                           // The lasting hubs that have listed their keyspaces.
  std::map<std::string, std::vector<Version>> copies_;  // By keyspace.
  bool has_met_fleeting_ = false;
};

}  // namespace syncline
