// Asks whether the work of a team arrives, with grants, write rules and files together.
//
// Members write cards and comments with photos while roles and rules change, and hubs learn of that late.
// Once the faults end, each saved change and each photo must be at the hubs, or its device must still have
// it and say so. Removed members must have no copy, and all others that of the hubs.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "store/attachments/file_host.h"
#include "sync/grant.h"
#include "tests/sim/delivery/fleet.h"
#include "tests/sync/memory_files.h"

namespace syncline::sim {

class TeamDays {
 public:
  enum class Outcome { photo_arrived, photo_set_aside, write_denied, work_forbidden, copy_evicted };

  explicit TeamDays(std::uint64_t seed);

  // Plays the whole run. Returns what is wrong and what had happened, or an empty text.
  std::string play();
  Fleet& fleet() { return fleet_; }
  const std::set<Outcome>& outcomes() const { return outcomes_; }

 private:
  using Host = Fleet::Host;
  // What the team has decided, or what a hub knows of that.
  struct Terms {
    std::map<Host, Grant> grants;
    bool has_short_titles = false;
  };
  struct Work {
    std::string key;
    FileReference photo;
  };
  struct HubBackup {
    SmallDisk disk;
    test::MemoryFiles files;
    Terms terms;
  };

  // ---- for the fleet ----
  Fleet::Options draw_options();
  void open_files(Host host, Replica& replica);
  void do_file_jobs(Host host);
  void add_terms(Host hub, Host device, AccessRules& rules);

  // ---- the bad days ----
  void trouble_device(Host device);
  void trouble_hub(Host hub);
  void write(Host device);
  void give_role(Host device, const std::string& role);
  void inform(Host hub);
  void restore(Host hub);
  void note(Host host, const std::string& what);

  // ---- afterwards ----
  // These return what is wrong, or an empty text.
  std::string recover();
  std::string why_unsettled(Host device);
  std::string why_lost(Host device, const Work& work);
  void start_over_if_forbidden(Host device);
  void dismiss_all(Host device);
  bool hubs_have(const std::string& key);

  Keyspace board(Host host) { return fleet_.replica(host).keyspace("board"); }

  Rng rng_;
  std::map<Host, test::MemoryFiles> files_;
  std::map<Host, FileHost> file_hosts_;
  Terms decided_;
  std::map<Host, Terms> known_;
  std::set<Host> told_to_dismiss_;
  Fleet fleet_;  // Its hooks use the members above.
  std::vector<Host> devices_;
  std::map<Host, std::vector<Work>> saved_;
  std::vector<std::string> usurped_;  // Keys that a device has tried to write under another's name.
  std::map<Host, HubBackup> backups_;
  std::uint64_t count_ = 0;  // Gives serials and keys.
  std::set<Outcome> outcomes_;
  std::string story_;
};

}  // namespace syncline::sim
