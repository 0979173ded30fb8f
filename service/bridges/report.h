// How a bridge is, for status, doctor and the metrics.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "service/bridges/settings.h"
#include "service/status/findings.h"

namespace syncline::service {

struct BridgeReport {
  // For a job, this is its state in the whole cluster.
  enum class State { running, starting, waiting, failing, unfounded };

  const BridgeSettings* bridge = nullptr;  // Lives as long as the daemon.
  State state = State::starting;
  bool is_here = false;
  std::string hub;          // The other hub that runs the job.
  std::size_t standby = 0;  // Connected hubs that have the job and don't run it, perhaps this one.
  std::string error;        // Why it fails here, or why it waits.
  std::string advice;       // What to do about the error.
  std::optional<std::chrono::milliseconds> age;
  std::map<std::string, std::uint64_t> counts;
  std::vector<Remark> remarks;                    // Troubles that don't show in the state.
  std::map<std::string, std::uint64_t> levels{};  // Unlike counts, these may fall.
  std::string activity{};                         // What it does here at present.
  // Changes whenever the bridge gets on in a way that neither its counts nor its age show.
  std::uint64_t pulse = 0;

  const char* state_name() const;
  // Returns a phrase such as "runs on hub-2; 2 hubs stand by".
  std::string text() const;
  // Returns how long the bridge may show no progress before it counts as standing still.
  std::chrono::milliseconds patience() const;
  // Appends what is wrong.
  void diagnose(std::vector<Remark>& findings) const;
  // Removes the texts that name servers, files and other keyspaces.
  void hide_details();
};

// Returns what an operator should do about an error of the bridge.
std::string advice_about(const BridgeSettings& bridge, const Error& error);
// Returns the command that founds an agreed keyspace.
std::string founding_command(const std::string& keyspace);

}  // namespace syncline::service
