// The machines of a story, and how they are set up: their options, names and credentials.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/net/lives/host.h"
#include "tests/net/lives/keyring.h"
#include "tests/net/lives/story.h"

namespace syncline::lives {

class Site {
 public:
  // What `join` and `attach` have.
  enum class Seeds {
    name,       // One name, which lists the hubs that are on.
    addresses,  // The addresses of the other hubs that exist at the start.
    pods,       // The names of the machines a, b and c. Each exists only while that machine is on.
    balancer,   // One address, which passes each connection on to any hub that is on.
  };
  // Which hubs take their options from net/profile.h.
  enum class Profile {
    none,
    instances,     // All do. The instances know of no lasting hub.
    lasting_hubs,  // All do, and the instances know of one.
  };
  // It is shorter than the default, so that lives are cheap.
  static constexpr std::chrono::seconds forget_after{60};

  // Takes the settings of the story. All files go into `folder`.
  Site(const Story& story, std::string folder, bool prints_log);

  virt::World& world() { return world_; }
  Keyring& keyring() { return keyring_; }
  // Returns whether the machines set no option beyond addresses and credentials.
  bool takes_defaults() const { return takes_defaults_; }
  bool has_expiry() const { return has_expiry_; }
  Seeds seeds() const { return seeds_; }
  bool has_names() const { return seeds_ == Seeds::name || seeds_ == Seeds::pods; }
  // Returns how much longer than with the defaults a node may need to notice a loss, and to dial again.
  std::chrono::milliseconds lag() const { return lag_; }
  const std::string& folder() const { return folder_; }

  // Prints a line with the time, if the logs are printed.
  void tell(const std::string& line) const;

  // Creates the machine at the first use of its name.
  Host& host(const std::string& name);
  // Return hosts in the order of their names.
  std::vector<Host*> hosts();
  std::vector<Host*> running();
  std::vector<Host*> running_hubs();
  // Returns the host that this address or name stands for, or null.
  Host* host_at(const std::string& address);
  std::string address_of(const Host& host) const;
  // Returns whether the host's `join` has an entry for that hub alone.
  bool names_in_join(const Host& host, const Host& hub) const;
  // Returns whether both are on, and the network and their secrets allow a link.
  bool can_link(const Host& one, const Host& other);

  // Sets an option of drawn_options() for the later starts of the host.
  void set_option(const Host& host, const std::string& name, const std::string& value) {
    options_[host.name()][name] = value;
  }
  // Takes the wrong names out of its options. Returns whether there were any.
  bool correct_names(const Host& host);
  // Lets the hubs that start from now on open "flags", too.
  void upgrade() { is_upgraded_ = true; }
  // Lets the hubs that start from now on take no part in the choice of relays, or take part again.
  void start_outsiders(bool are_outsiders) { starts_outsiders_ = are_outsiders; }
  // Returns the options for a start now.
  Host::Plan plan_for(const Host& host);
  // Lets the names list the hubs that are on now, and `starting`.
  void publish_names(const Host* starting = nullptr);
  // Gives the current credentials to all hosts that run.
  void reload_all();

 private:
  std::vector<std::string> seeds_for(const Host& host);
  Host::Plan usual_plan_for(const Host& host);
  Host::Plan profile_for(const Host& host);

  virt::World world_;
  const std::string folder_;
  const bool prints_log_;
  const Seeds seeds_;
  const Profile profile_;
  const bool takes_defaults_;
  const bool has_expiry_;
  const bool watches_nodes_;
  const bool reuses_ids_;
  const std::size_t records_max_;  // In the name of all hubs.
  std::optional<std::chrono::milliseconds> bootstrap_after_;
  std::vector<virt::Family> families_{virt::Family::ipv4};             // That names list. The last one works.
  std::map<std::string, std::map<std::string, std::string>> options_;  // By the names of the hosts.
  std::chrono::milliseconds lag_{0};
  bool is_upgraded_ = false;
  bool starts_outsiders_ = false;
  Keyring keyring_;
  std::map<std::string, Host> hosts_;
};

}  // namespace syncline::lives
