// The command line of the gossip demo.
#pragma once

#include <syncline/net.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "demos/gossip/git_history.h"

namespace gossip {

struct Options {
  std::optional<std::size_t> peers;  // If not set, 8 or as many as the trace names.
  // Either both are set or none. If they are, `peers` is their sum.
  std::optional<std::size_t> hubs, devices;
  bool are_instances = false;  // The peers have the profile for services, and are enough to choose relays.
  std::optional<std::size_t> commits;
  std::string git{};  // Empty for the working folder, or for the bundled trace if that has too few commits.
  Assign assign = Assign::by_commit;
  std::string trace;  // A file, or "-" for standard input. Empty if there is no trace.
  enum class Partition { none, halves, isolate } partition = Partition::halves;
  bool kill = true;
  double speed = 300;                 // Changes per second of all peers together. 0 means no limit.
  std::optional<std::uint64_t> seed;  // If not set, a random one.
  // The number of a change to leave out, from 1, so that the proof must fail.
  std::optional<std::size_t> skip;
  std::string json;    // The file for the report. Empty: none.
  std::string keep;    // The folder for logs. Empty: none.
  std::string data;    // The folder for the peers' stores. Empty: in memory.
  bool web = false;    // The first peer serves the dashboard.
  bool churn = false;  // The peers are ephemeral, and are replaced one by one.
  bool help = false;
};

// Parses the arguments after the program's name. An error names the option and says what is allowed.
syncline::Result<Options> parse_options(const std::vector<std::string>& arguments);

// Returns the text of --help.
std::string help_text();

// Returns the command that repeats this run.
std::string rerun_line(const std::string& program, const Options& options, std::uint64_t seed);

}  // namespace gossip
