// Hubs and named devices in virtual time. All are real replicas, with simulated disks and links.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/network.h"
#include "store/core/keyspaces/keyspace_admin.h"
#include "store/replica.h"
#include "tests/sim/delivery/small_disk.h"

namespace syncline::sim {

// Returns a value that can't be compressed.
std::string noise(Rng& rng, std::size_t bytes);

class Fleet : private Hosts {
 public:
  using Host = std::uint32_t;
  struct Options {
    std::uint64_t seed = 1;
    Host hubs = 1;  // They have the first numbers.
    Faults faults;
    EngineOptions engine;
    // Hooks for tests with more parts. They run after a replica was opened, after each event of a host, for
    // each link of a device, and for each field of a warning in the log.
    std::function<void(Host, Replica&)> on_start{};
    std::function<void(Host)> on_event{};
    std::function<void(Host hub, Host device, AccessRules&)> on_login{};
    std::function<void(Host, std::string_view)> on_warning{};
    Micros delay = 0;  // Of all links, in each direction. With 0, each frame takes up to 2 ms.
    std::function<bool(Host, Host)> links_hubs{};  // Empty if all hubs are linked.
  };

  explicit Fleet(const Options& options);
  ~Fleet() override;

  // Adds a device that may write everywhere. It is offline, and gets its name when it first goes online.
  Host add_device(const std::optional<NarrowLink>& narrow = {});
  Host hubs() const { return options_.hubs; }
  Host size() const { return static_cast<Host>(machines_.size()); }
  Replica& replica(Host host) { return *machines_[host].replica; }
  SmallDisk& disk(Host host) { return *machines_[host].disk; }
  Network& network() { return network_; }
  // Returns whether a link of the host is in sync.
  bool is_in_sync(Host host);
  bool was_greeted(Host host, Host by);
  // Returns the findings about peers that are neither equal nor advancing.
  std::vector<syncline::Finding> stalls(Host host);
  Clock& clock_of(Host host) { return machines_[host].clock; }
  static std::string name_of(Host device) { return "device-" + std::to_string(device); }
  // Makes a device that of a user, whose name has the prefix "user:". Call it before it goes online.
  void give_to_user(Host device) { machines_[device].is_of_user = true; }

  // Returns whether the host is online now. A device stays offline if it can't take its name.
  bool set_online(Host host, bool is_online);
  // Lets the hubs take all that the device has in a keyspace, once. It may take several connections.
  void adopt(Host device, const std::string& keyspace);
  // Changes what all hubs let the device do, which ends its links.
  void set_access(Host device, Access access);
  Access access(Host device) const { return machines_[device].access; }
  // Kills the replica, and starts it from its disk, or from this one.
  void restart(Host host, const std::optional<SmallDisk>& replacement = {});
  // Ends the faults of the network. Narrow links stay narrow.
  void heal();

  Micros now() const { return schedule_.now(); }
  Schedule& schedule() { return schedule_; }
  // Lets the host act on what the test has done to its replica. run_for() begins with that for all.
  void settle(Host host) override;
  void run_for(Micros length);
  // Looks at the condition once a second. Returns false if it wasn't met in time.
  bool run_until(const std::function<bool()>& is_met, Micros within);
  // Returns the first violation of the protocol, or an empty text.
  const std::string& finding() const { return finding_; }

 private:
  struct Station {
    std::shared_ptr<SmallDisk> disk = std::make_shared<SmallDisk>();
    std::optional<Replica> replica;
    std::array<std::uint8_t, 16> node{};
    Access access = Access::write;
    Clock clock;
    bool is_of_user = false;
    bool is_online = false;
    bool has_name = false;
    std::string to_adopt;  // A keyspace, or empty.
  };
  class Plug;

  bool is_up(Host host) const override { return machines_[host].is_online; }
  std::unique_ptr<End> connect(Host host, Host peer) override;
  const Clock& clock(Host host) const override { return machines_[host].clock; }
  void refused(Host host, Host peer, const Error& error, bool damaged) override;
  void found(std::string finding) override;

  bool is_hub(Host host) const { return host < hubs(); }
  void start(Host host);
  void link(Host a, Host b, const std::optional<NarrowLink>& narrow);
  void tend_adoptions(Host hub);
  void choose_hubs(Host device);

  Options options_;
  Rng rng_;
  Schedule schedule_;
  Dice dice_;
  std::deque<Station> machines_;
  Network network_;
  std::string finding_;
};

}  // namespace syncline::sim
