// Helpers for the tests of net/: replicas with nodes on loopback, and waits with a limit.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "net/node.h"
#include "net/peers/tuning.h"
#include "store/replica.h"
#include "tests/support/eventually.h"

namespace syncline::test {

using State = PeerState::State;

// Collects the lines of a replica's log, from any thread.
class Log {
 public:
  LogHook hook() {
    return [this](LogLevel level, std::string_view text, const auto& fields) {
      const std::lock_guard lock(mutex_);
      std::string line(text);
      for (const auto& [name, value] : fields) line += " " + name + "=" + value;
      lines_.emplace_back(level, std::move(line));
    };
  }
  // Returns how many lines of this level contain `part`.
  std::size_t count(LogLevel level, std::string_view part) const {
    const std::lock_guard lock(mutex_);
    return static_cast<std::size_t>(std::count_if(lines_.begin(), lines_.end(), [&](const auto& line) {
      return line.first == level && line.second.find(part) != std::string::npos;
    }));
  }

 private:
  mutable std::mutex mutex_;
  std::vector<std::pair<LogLevel, std::string>> lines_;
};

// Returns options with short intervals and long timeouts, so that no test fails on a busy machine.
inline NodeOptions quick(std::vector<std::string> join = {}) {
  return {.cluster = "test",
          .listen = "127.0.0.1:0",
          .join = std::move(join),
          .tick_interval = milliseconds(50),
          .dead_after = milliseconds(60'000),
          .handshake_timeout = milliseconds(30'000),
          .backoff_min = milliseconds(5),
          .backoff_max = milliseconds(50),
          .tuning = node_tuning({.failures_max = 1'000'000})};
}

// Returns such options for a device.
inline NodeOptions attached(std::vector<std::string> hubs) {
  NodeOptions options = quick();
  options.listen = "";
  options.attach = std::move(hubs);
  return options;
}

// A replica with one keyspace, and its node.
struct Peer {
  Log log;
  Replica replica;
  Keyspace shop;
  std::optional<Node> node;

  Peer() : Peer(std::string()) {}
  explicit Peer(NodeOptions options) : Peer() { start(std::move(options)); }
  // Opens the file at `path`. An empty path means memory. An empty clock means the system's.
  explicit Peer(const std::string& path, std::function<Time()> clock = {})
      : replica(*Replica::open({.path = path, .clock = std::move(clock), .log = log.hook()})),
        shop(replica.keyspace("shop")) {}

  void start(NodeOptions options) {
    node.reset();
    auto started = Node::start(replica, std::move(options));
    if (!started) ADD_FAILURE() << to_string(started.error());
    if (started) node.emplace(std::move(*started));
  }

  std::string address() const { return node->address(); }

  Version put(std::string_view field, std::string_view value) {
    auto written = shop.update([&](Update& tx) { tx.map("m").set(field, Value(value)); });
    EXPECT_TRUE(written) << to_string(written.error());
    return written ? *written : Version();
  }
  std::optional<Value> get(std::string_view field) const {
    auto value = shop.map("m").find(field);
    return value ? *value : std::nullopt;
  }
  bool has(const Version& version) const { return shop.version().includes(version); }

  std::vector<PeerState> peers(State state) const {
    std::vector<PeerState> found = node->peers();
    std::erase_if(found, [&](const PeerState& peer) { return peer.state != state; });
    return found;
  }
  std::size_t connected() const { return peers(State::connected).size(); }
  // Returns the error of the first peer in this state. If there is none now, returns the last one that this
  // function saw, because the node soon dials again.
  std::string error(State state) const {
    std::string& seen = errors_[state];
    const auto found = peers(state);
    if (!found.empty() && !found.front().last_error.empty()) seen = found.front().last_error;
    return seen;
  }

 private:
  mutable std::map<State, std::string> errors_;
};

inline bool agree(const Peer& a, const Peer& b) {
  return a.shop.version() == b.shop.version() && a.shop.digests() == b.shop.digests();
}

}  // namespace syncline::test
