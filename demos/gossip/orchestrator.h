// Runs a plan. Starts the peers, distributes the changes, cuts the network, kills a peer, and heals the
// network. At the end, compares the contents of each peer with the expected ones.
#pragma once

#include <syncline/net.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "demos/gossip/credentials.h"
#include "demos/gossip/main_loop.h"
#include "demos/gossip/network.h"
#include "demos/gossip/options.h"
#include "demos/gossip/plan.h"
#include "demos/gossip/report.h"
#include "demos/gossip/screen.h"

namespace gossip {

class Orchestrator {
 public:
  // `plan`, `options` and `screen` must outlive the orchestrator. It calls `interrupted` often, and stops
  // when that returns true.
  Orchestrator(const Plan& plan, const Options& options, std::uint64_t seed, Screen& screen,
               std::function<bool()> interrupted);

  // Runs everything. Only fails if the run itself fails: a peer failed, nothing moves any more, or it was
  // interrupted (`closed`). Differences between peers are in the report.
  syncline::Result<Report> run();

 private:
  using Status = syncline::Result<void>;

  // The steps of a run, in this order.
  Status make_credentials();
  Status start_hubs();
  syncline::Result<std::vector<Peer*>> await_relays();
  Status start_devices();
  Status replay_until(std::size_t done);
  Status cut();
  Status kill_one();
  Status kill_relays();
  std::vector<Peer*> possible_victims();
  Status follow_devices(const std::string& killed);
  syncline::Result<std::uint64_t> ask_survivors(const std::string& address, const syncline::ActorId& actor);
  Status replace(std::size_t number, std::size_t repeated = 0);
  Status introduce(std::size_t number, std::size_t repeated);
  Status heal();
  Status churn();
  Status retire(Peer& peer);
  Status settle();
  Status prove();
  void count_arrivals();
  void count_all_traffic();
  Status revoke_one();
  void finish_report();
  void keep_dashboard();

  syncline::Result<Peer*> spawn(std::size_t number, bool replacement);
  void join(Peer& peer, const Peer& other);  // Tells the peer one address.
  std::string cluster() const;
  Status apply_cut();
  void send_cut(Peer& peer);
  // Returns a number less than `below`. It only depends on the seed and on `what`.
  std::size_t pick(std::size_t below, std::string_view what) const;
  bool waiting_can_go_on();
  void count_traffic(const Peer& peer);

  const Plan& plan_;
  const Options& options_;
  const std::uint64_t seed_;
  const std::size_t hubs_;                    // The first peers are hubs, and the others are devices.
  std::unique_ptr<Credentials> credentials_;  // Null without devices.
  MainLoop loop_;
  Network network_;
  Report report_;
  std::string killed_address_;
};

}  // namespace gossip
