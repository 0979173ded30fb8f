// Hands a hub's doubts on to the replicas that load from it. Otherwise a deployment would end each warning,
// because a new hub has never met the hubs that its predecessor misses.
//
// A hub takes over the doubts of its sources, and its transport then judges for itself when they end. A
// device only learns whether its hubs are cut off.
//
// Internal to store/. Use it under the replica's lock, and wake the links afterwards.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "store/health/joining.h"
#include "sync/link/hub_doubts.h"

namespace syncline {

class SharedDoubts {
 public:
  SharedDoubts(const Engine& engine, Links& links, const Transports& transports, const Joining& joining)
      : engine_(engine), links_(links), transports_(transports), joining_(joining) {}

  // Tells the peer this hub's doubts, and takes the peer's.
  void handle_work(const Session& session);
  // Call it when the replica's wait has just ended.
  void handle_settled();
  // Call it when the transports have changed.
  void review();

  // Returns what the sources have told since the last call. The transport must take it over.
  std::vector<HubDoubts> take_inherited();
  bool is_cut_off() const;
  // Returns the addresses that the cluster has begun without, and that haven't answered since.
  std::vector<std::string> passed_over() const;

 private:
  struct Heard {
    HubDoubts doubts;
    bool came_with_data = false;  // It arrived during this replica's wait.
  };

  bool tell(const Session& session) const;
  std::set<std::string> passed_over_by_sources() const;

  const Engine& engine_;
  Links& links_;
  const Transports& transports_;
  const Joining& joining_;
  std::map<NodeName, Heard> untaken_;
  std::set<std::string> passed_over_;  // Only those that this hub dials, so that it sees them answer.
  HubDoubts for_hubs_;
  HubDoubts for_devices_;  // A device must not learn who else is connected.
};

}  // namespace syncline
