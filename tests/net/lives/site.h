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
  };
  // These are shorter than the defaults, so that lives are cheap.
  static constexpr std::chrono::seconds forget_after{60};
  static constexpr std::chrono::seconds seed_patience{20};

  // Takes the settings of the story. All files go into `folder`.
  Site(const Story& story, std::string folder, bool prints_log);

  virt::World& world() { return world_; }
  Keyring& keyring() { return keyring_; }
  bool has_expiry() const { return has_expiry_; }
  Seeds seeds() const { return seeds_; }
  std::optional<std::chrono::milliseconds> bootstrap_after() const { return bootstrap_after_; }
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
  // Returns whether both are on, and the network and their secrets allow a link.
  bool can_link(const Host& one, const Host& other);

  // Returns the options for a start now.
  Host::Plan plan_for(const Host& host);
  // Lets the names list the hubs that are on now, and `starting`.
  void publish_names(const Host* starting = nullptr);
  // Gives the current credentials to all hosts that run.
  void reload_all();

 private:
  std::vector<std::string> seeds_for(const Host& host);

  virt::World world_;
  const std::string folder_;
  const bool prints_log_;
  const Seeds seeds_;
  const bool has_expiry_;
  const bool watches_nodes_;
  const bool reuses_ids_;
  std::optional<std::chrono::milliseconds> bootstrap_after_;
  std::vector<virt::Family> families_{virt::Family::ipv4};  // That names list. The last one works.
  Keyring keyring_;
  std::map<std::string, Host> hosts_;
};

}  // namespace syncline::lives
