// What an operator does to whole machines. It tells the oracle of each step.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "tests/net/lives/oracle.h"

namespace syncline::lives {

class Crew {
 public:
  // How long a stop, a leave or a hand-over may take.
  static constexpr std::chrono::seconds patience{10};

  Crew(Site& site, Oracle& oracle) : site_(site), oracle_(oracle) {}

  // The host must have a kind. A store that doesn't open is replaced by an empty one.
  void start(Host& host) {
    if (!host.is_on()) launch(host, site_.plan_for(host), false);
  }
  // Stops the hosts at the same time. Only lasting ones keep their data.
  void stop(const std::vector<Host*>& hosts) { part(hosts, false); }
  // Lets the hosts leave at the same time, and wipes them. A lasting one that fails starts again.
  void leave(const std::vector<Host*>& hosts) { part(hosts, true); }
  // Ends the app as the end of main() does, so that no call returns a result.
  void shut_down(Host& host);
  // Asks the replica for its last copies, and wipes the host if it has none. A logout does that, too.
  void discard(Host& host);
  void kill(Host& host);
  // Returns whether a hub that runs has a link to this host, which no fault is about to end.
  bool has_lasting_link(Host& host);
  // Returns whether the hub has begun a cluster.
  bool bootstrap(Host& host);
  // Begins the life's first cluster on a lasting hub without `bootstrap_after`, as the manual says.
  void begin_first_cluster();
  // Stops a lasting host that runs, calls `meanwhile`, and starts it again.
  void restart(Host& host, const std::function<void()>& meanwhile);
  // Starts a host again whose options have a wrong name, with the right one. It loses the data of another
  // cluster.
  void correct(Host& host);
  // Restarts a lasting hub in another group, and lets it hand "app" over. It then returns to its group.
  void hand_over(Host& host);
  // These apply only to devices.
  void start_over(Host& host);
  void drop(Host& host);
  void evict(Host& host);

  // Replaces the last backup, if it succeeds.
  bool back_up(Host& host, const BackupOptions& options = {});
  // Puts the last backup on a lasting host, and starts it.
  void restore(Host& host);
  // Copies the files of a lasting host to another disk.
  void move(Host& host);

  // Makes each running hub a member that may be one.
  void name_members(Host& host);
  // Makes the running lasting hubs the voters of "agreed/jobs". Founds that keyspace the first time.
  bool name_voters(Host& host);
  static void recover(Host& host);
  // Lets all hosts that run forget the address.
  void forget(const std::string& address);
  // Makes a hub forget the store that had its address before.
  void forget_former_owner(Host& host, const std::string& address);

 private:
  void launch(Host& host, Host::Plan plan, bool is_restored);
  void watch_readiness(Host& host);
  void drop_on_device(Host& host, const std::string& call, const std::function<void(Replica&)>& drop);
  Writes writes_to_prove(Host& host);
  void write_after_stop(Host& host);
  void part(std::vector<Host*> hosts, bool leaves);

  Site& site_;
  Oracle& oracle_;
  int backups_ = 0;
  std::string last_backup_;  // Its folder.
  bool is_backup_of_ready_ = false;
  bool has_founded_ = false;
  std::multimap<const Host*, std::string> stores_;  // All that each host has had.
};

}  // namespace syncline::lives
