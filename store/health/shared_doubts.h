// Hands a hub's doubts on to the replicas that load from it. Otherwise a deployment would end each warning,
// because a new hub has never met the hubs that its predecessor misses.
//
// A hub takes over the doubts of its sources, and its transport then judges for itself when they end. A
// device only learns whether its hubs are cut off. A lasting hub also hands them to its own next run.
//
// Internal to store/. Use it under the replica's lock, and wake the links afterwards.
#pragma once

#include <map>
#include <optional>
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

  // Takes up the doubts of a lasting hub's last run, if it was cut off then. Call it before the first
  // transport is among the transports.
  void handle_transport(bool is_new);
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
  void keep(HubDoubts doubts);
  std::set<std::string> passed_over_by_sources() const;

  const Engine& engine_;
  Links& links_;
  const Transports& transports_;
  const Joining& joining_;
  std::map<NodeName, Heard> untaken_;
  std::set<std::string> passed_over_;     // Only those that this hub dials, so that it sees them answer.
  std::optional<HubDoubts> of_last_run_;  // Until the transport takes them.
  HubDoubts kept_;                        // What the file beside the store has.
  HubDoubts for_hubs_;
  HubDoubts for_devices_;  // A device must not learn who else is connected.
};

}  // namespace syncline
