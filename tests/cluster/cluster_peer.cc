// One peer of a cluster of real processes: a replica and a node that do what standard input says.
//
//   cluster_peer [--store FILE] [--secret FILE] [--dead-after MILLISECONDS]
//                [--listen ADDRESS] [--join ADDRESS]... [--attach ADDRESS]...
//
// First prints the address at which it listens, or "device". Then reads commands, and answers each with one
// line: with "ok", with what it was asked for, or with an error.
//
//   add NAME      adds a name to a set as soon as the peer is ready, and waits until it's on disk
//   names COUNT   waits until the set has so many names
//   hubs COUNT    waits until the peer is connected to so many hubs
//   show          answers with digests of everything, and then with all names, sorted
//
// tests/earlier_commit also builds this file with the library of an earlier commit.
#ifdef _WIN32
#include <fcntl.h>
#include <io.h>
#else
#include <signal.h>
#include <sys/prctl.h>
#endif

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <iostream>
#include <mutex>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include "net/node.h"
#include "store/replica.h"

namespace syncline {
namespace {

using std::chrono::milliseconds;
using Names = OrSet<std::string>;

constexpr milliseconds patience{120'000};  // Only a failing test waits so long.

// Makes the node a device. Returns false if this version has no devices.
template <class Options>
bool attach(Options& options, const std::string& hub) {
  if constexpr (requires { options.attach; }) {
    options.attach.push_back(hub);
    return true;
  } else {
    return false;
  }
}

// Returns false if this version has no secrets.
template <class Options>
bool set_secret(Options& options, const std::string& file) {
  if constexpr (requires { options.security; }) {
    options.security.secret = file;
    return true;
  } else {
    return false;
  }
}

// Returns false if this version has no such option.
bool set_option(std::string_view name, const std::string& value, ReplicaOptions& replica, NodeOptions& node) {
  if (name == "--attach") return attach(node, value);
  if (name == "--secret") return set_secret(node, value);
  if (name == "--store") {
    replica.path = value;
  } else if (name == "--dead-after") {
    node.dead_after = node.backoff_max = milliseconds(std::stoi(value));
  } else if (name == "--listen") {
    node.listen = value;
  } else if (name == "--join") {
    node.join.push_back(value);
  } else {
    return false;
  }
  return true;
}

// A new hub has its links before it has its cluster's data, and refuses to write in between.
template <class AnyNode>
std::string add(AnyNode& node, Keyspace& keyspace, const std::string& name) {
  if constexpr (requires { node.wait_until_ready(patience); }) {
    const bool is_hub = !node.address().empty();
    if (const auto ready = is_hub ? node.wait_until_ready(patience) : Result<void>(); !ready)
      return to_string(ready.error());
  }
  const auto written = keyspace.update([&](Update& tx) { tx.at<Names>("names").insert(name); });
  return written ? "ok" : to_string(written.error());
}

std::string wait_for_names(const Keyspace& keyspace, std::size_t count) {
  std::size_t size = 0;
  const auto has_them = [&](Reader& reader) {
    size = 0;  // Each name is one leaf. The Reader of 0.1 knows no types.
    reader.scan("", [&](auto, auto) { return ++size > 0; });
    return size >= count;
  };
  const auto waited = keyspace.wait_until(has_them, patience);
  return waited ? "ok" : to_string(waited.error()) + ": has " + std::to_string(size) + " names";
}

std::size_t connected_hubs(const Node& node) {
  const auto peers = node.peers();
  return static_cast<std::size_t>(std::count_if(peers.begin(), peers.end(), [](const PeerState& peer) {
    return peer.state == PeerState::State::connected && !peer.address.empty();  // A device has no address.
  }));
}

std::string wait_for_hubs(const Node& node, std::size_t count) {
  const auto until = std::chrono::steady_clock::now() + patience;
  std::mutex mutex;
  std::condition_variable never;
  std::unique_lock lock(mutex);
  while (connected_hubs(node) != count) {
    if (std::chrono::steady_clock::now() >= until)
      return "connected to " + std::to_string(connected_hubs(node)) + " hubs";
    never.wait_for(lock, milliseconds(20));
  }
  return "ok";
}

std::string show(const Keyspace& keyspace) {
  auto names = keyspace.at<Names>("names").elements();
  if (!names) return to_string(names.error());
  std::sort(names->begin(), names->end());
  const DigestPair digests = keyspace.digests();
  std::ostringstream out;
  out << std::hex << digests.state.high << digests.state.low << digests.context.high << digests.context.low;
  for (const std::string& name : *names) out << ' ' << name;
  return out.str();
}

int complain(const std::string& what) {
  std::cout << "cluster_peer: " << what << std::endl;
  return 1;
}

int run(const std::vector<std::string>& arguments) {
#ifdef _WIN32
  ::_setmode(1, _O_BINARY);  // Answers end as on Linux. The peer ends with its input.
#else
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);  // However the test ends, no peer keeps running.
#endif
  ReplicaOptions replica_options;
  NodeOptions node_options{.cluster = "cluster-test"};
  for (std::size_t i = 0; i + 1 < arguments.size(); i += 2) {
    if (!set_option(arguments[i], arguments[i + 1], replica_options, node_options))
      return complain("this version has no option " + arguments[i]);
  }
  auto replica = Replica::open(replica_options);
  if (!replica) return complain(to_string(replica.error()));
  Keyspace keyspace = replica->keyspace("names");
  auto node = Node::start(*replica, node_options);
  if (!node) return complain(to_string(node.error()));
  const bool joins_nobody =
      node_options.join.empty() || node_options.join == std::vector{node_options.listen};
  if (joins_nobody && node_options.attach.empty()) static_cast<void>(node->bootstrap());
  std::cout << (node->address().empty() ? "device" : node->address()) << std::endl;
  for (std::string command; std::cin >> command;) {
    std::string name;
    std::size_t count = 0;
    if (command == "add" && std::cin >> name) {
      std::cout << add(*node, keyspace, name) << std::endl;
    } else if (command == "names" && std::cin >> count) {
      std::cout << wait_for_names(keyspace, count) << std::endl;
    } else if (command == "hubs" && std::cin >> count) {
      std::cout << wait_for_hubs(*node, count) << std::endl;
    } else if (command == "show") {
      std::cout << show(keyspace) << std::endl;
    } else {
      return complain("can't do this: " + command);
    }
  }
  return 0;
}

}  // namespace
}  // namespace syncline

int main(int argc, char** argv) { return syncline::run({argv + 1, argv + argc}); }
