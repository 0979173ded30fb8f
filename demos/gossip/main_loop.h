// The main loop of a run. Handles the messages of the peers, sends them their changes, and shows the
// progress.
#pragma once

#include <syncline/net.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "demos/gossip/fleet.h"
#include "demos/gossip/options.h"
#include "demos/gossip/plan.h"
#include "demos/gossip/replay.h"
#include "demos/gossip/screen.h"

namespace gossip {

class MainLoop {
 public:
  using Status = syncline::Result<void>;

  // `plan`, `options` and `screen` must outlive the loop. It calls `interrupted` often, and fails with
  // `closed` when that returns true.
  MainLoop(const Plan& plan, const Options& options, Screen& screen, std::function<bool()> interrupted);

  Fleet& fleet() { return fleet_; }
  Replay& replay() { return replay_; }

  // Handles what has come, or waits for it a moment. Fails if a peer failed, or if nothing moves any more.
  Status turn();
  // Runs the loop until `arrived` returns true. `what` is for the error if that takes too long.
  Status wait_until(const std::string& what, const std::function<bool()>& arrived);

  // Asks each peer for its status, unless it still owes an answer.
  void ask_all();
  // Waits until each peer has answered a new request for its status.
  Status fresh_statuses();
  // Waits until each peer has all changes in this version.
  Status reach_all(const syncline::Version& version, const std::string& what);
  // Asks all peers at once for their contents, and calls `take` for each answer when it comes.
  Status read_contents(const std::function<void(const Peer&, const Contents&)>& take);
  // Kills a peer, after handling all messages that it had sent. Returns the actor under which it wrote.
  std::optional<syncline::ActorId> kill(Peer& peer);

  // Shows an event, and keeps it for events().
  void event(const std::string& text);
  const std::vector<std::string>& events() const { return events_; }
  // Sets the state of the run, for people.
  void set_state(std::string state) { state_ = std::move(state); }
  const std::string& state() const { return state_; }
  // Shows the table once more, and returns it.
  View show();

 private:
  using Clock = std::chrono::steady_clock;

  void send_due();  // Sends each peer its changes.
  void handle(Peer& peer, Message message);
  void handle_status(Peer& peer, std::string body);
  double seconds() const;
  View view();

  const Plan& plan_;
  Screen& screen_;
  const std::function<bool()> interrupted_;
  Fleet fleet_;
  Replay replay_;
  std::string state_;
  std::optional<std::size_t> checked_;  // How many peers have answered, during read_contents().
  std::vector<std::string> events_;
  std::string failure_;         // Why a peer or a message failed.
  std::uint64_t reach_id_ = 0;  // Of the last reach_all().
  const Clock::time_point began_ = Clock::now();
  Clock::time_point last_progress_ = began_;
  Clock::time_point last_asked_ = began_;
};

}  // namespace gossip
