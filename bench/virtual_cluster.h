// A cluster of hubs and devices in one process: real replicas and sessions, simulated links, virtual time. So
// a laptop can run 10,000 nodes, and its speed changes no result.
//
// Each hub has a link to every other hub. Each device has two hubs. The first one sends it all changes, the
// second one only says that there is something new (docs/operate/operations.md).
//
// Replicas are in memory. A replica on a disk passes a change on after its commit, so each hop takes the time
// of a commit longer here.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "sim/rng.h"
#include "sim/schedule.h"
#include "store/store.h"
#include "sync/link/hub_choice.h"

namespace syncline::bench {

struct ClusterOptions {
  std::uint32_t hubs = 256;
  std::uint32_t devices = 9'744;
  std::uint64_t seed = 1;
  sim::Micros latency_min = 10 * sim::millisecond;  // Each link draws its latency once.
  sim::Micros latency_max = 50 * sim::millisecond;
  sim::Micros commit = 4 * sim::millisecond;
  // One frame out of so many gets lost. TCP sends it again, and all later frames of the link wait for it. 0
  // for none.
  std::uint64_t lost_in = 0;
  sim::Micros resend = 200 * sim::millisecond;
  sim::Micros dead_after = 10 * sim::second;   // A silent link ends after this time.
  sim::Micros backoff_max = 15 * sim::second;  // During a long cut, nodes pause up to so long between dials.
  // Devices may only write, as under a policy. Otherwise they may carry, as with a shared secret.
  bool limits_devices = false;
  // Like those of NodeOptions.
  bool ephemeral = false;
  std::chrono::milliseconds push_interval{0};
  std::chrono::milliseconds idle_interval{0};
};

class VirtualCluster {
 public:
  // Opens all replicas and links. Nodes from 0 to hubs-1 are hubs.
  explicit VirtualCluster(const ClusterOptions& options);
  ~VirtualCluster();
  VirtualCluster(const VirtualCluster&) = delete;
  VirtualCluster& operator=(const VirtualCluster&) = delete;

  std::uint32_t size() const { return static_cast<std::uint32_t>(nodes_.size()); }
  bool is_hub(std::uint32_t node) const { return node < options_.hubs; }
  bool is_alive(std::uint32_t node) const { return nodes_[node].alive; }
  Keyspace& keyspace(std::uint32_t node) { return *nodes_[node].keyspace; }
  sim::Micros now() const { return schedule_.now(); }
  sim::Rng& rng() { return rng_; }

  // Lets virtual time pass.
  void run_for(sim::Micros length);
  // Runs after each frame that a node has received, with the node's number.
  void on_receive(std::function<void(std::uint32_t)> fn) { on_receive_ = std::move(fn); }
  // Writes a key at a node, and sends it.
  void write(std::uint32_t node, const std::string& key, const std::string& value);

  // Stops a hub for ever. Its peers notice nothing before `dead_after`. Then its devices choose other hubs.
  void stop_silently(std::uint32_t hub);
  // Kills a node, and starts an empty one in its place. Its links close at once, and the new node gets them
  // within a second. The devices of a hub change to their reserve.
  void replace(std::uint32_t node);
  // Ends all links between the two halves of the cluster, and keeps them apart until join().
  void split();
  // Each link returns when one of its ends dials next.
  void join();

  // Returns what a node has sent, and how many changes all nodes have received in pushes.
  std::uint64_t bytes_out(std::uint32_t node) const { return nodes_[node].bytes_out; }
  // Returns how often a node has sent one or more frames.
  std::uint64_t writes_out(std::uint32_t node) const { return nodes_[node].writes_out; }
  std::uint64_t changes_in() const;
  std::uint64_t passes_in() const;

 private:
  struct Node {
    std::unique_ptr<Replica> replica;
    std::unique_ptr<Keyspace> keyspace;
    std::array<std::uint8_t, 16> id{};
    bool alive = true;
    std::uint64_t bytes_out = 0;
    std::uint64_t writes_out = 0;
  };
  // One end of a link. The ends of link n have the numbers 2n and 2n+1.
  struct End {
    std::uint32_t node = 0;
    bool is_reserve = false;  // This device uses the link only if the other one brings nothing.
    bool woken = false;
    std::unique_ptr<Replica::Link> link;  // Null after the end of the link.
    sim::Micros latency = 0;
    sim::Micros timer = 0;
    sim::Micros arrives = 0;          // When the newest frame arrives at the other end.
    std::deque<std::string> flights;  // To the other end.
    SessionMetrics ended;             // Counts of earlier links in this place.
  };

  bool is_apart(std::uint32_t a, std::uint32_t b) const { return split_ && half(a) != half(b); }
  std::uint32_t half(std::uint32_t node) const { return is_hub(node) ? node % 2 : first_hub(node) % 2; }
  std::uint32_t first_hub(std::uint32_t device) const { return (device - options_.hubs) % options_.hubs; }
  void start(std::uint32_t number);
  void add_link(std::uint32_t a, std::uint32_t b, bool is_reserve);
  void open(std::uint32_t link);
  void close(std::uint32_t link);
  void choose_other_hubs(std::uint32_t dead);
  // Makes the other link of this link's device the active one, and returns its number.
  std::uint32_t fall_back(std::uint32_t link);
  // Runs at each tick of a device. Its links are `link` and the next one.
  void review_hubs(std::uint32_t link);

  void settle();
  void send(std::uint32_t end);
  void take_events(std::uint32_t end);
  void arm(std::uint32_t end);
  void run(std::uint32_t end, sim::Micros due);
  void deliver(std::uint32_t end);
  std::uint64_t count(std::uint64_t SessionMetrics::*counter) const;

  const ClusterOptions options_;
  sim::Rng rng_;
  sim::Schedule schedule_;
  std::vector<Node> nodes_;
  std::vector<HubChoice> choices_;  // One for each device.
  std::deque<End> ends_;
  std::vector<std::uint32_t> woken_;  // Ends that have something to send.
  std::function<void(std::uint32_t)> on_receive_;
  bool split_ = false;
};

}  // namespace syncline::bench
