// Measures how changes spread in a cluster of 10,000 nodes, in virtual time.
//
//   cluster_bench [HUBS [DEVICES [SCENE]]]
//
// The scenes: `calm`; `loss` (1 % of all frames are late); `dead` (a hub stops without a word); `minute` (the
// cluster is cut in halves for a minute); `idle`; `policy` (like `calm`, but devices may only write). Without
// a name, all of them run. `day` is like `minute`, but runs only by name: choose a small cluster for it.
//
//   cluster_bench HUBS DEVICES instances [PUSH_MS [IDLE_MS]]
//
// runs ephemeral nodes in one data centre, whose devices have these intervals. They are first idle, then make
// 100 changes a second, and then are killed and replaced. It fails unless all become equal and keep their
// data.
#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdlib>
#include <functional>
#include <numeric>
#include <string>
#include <string_view>
#include <vector>

#include "bench/record.h"
#include "bench/virtual_cluster.h"

namespace syncline::bench {
namespace {

using sim::Micros;
using sim::millisecond;
using sim::second;

constexpr std::size_t changes_a_second = 20;

// Finds out when each change has reached all living nodes.
class Spread {
 public:
  explicit Spread(VirtualCluster& cluster) : cluster_(cluster) {
    cluster.on_receive([this](std::uint32_t node) { look(node); });
  }
  ~Spread() { cluster_.on_receive({}); }
  Spread(const Spread&) = delete;
  Spread& operator=(const Spread&) = delete;

  // Writes 100 bytes at a random living node.
  void write() {
    std::uint32_t node = 0;
    do node = static_cast<std::uint32_t>(cluster_.rng().below(cluster_.size()));
    while (!cluster_.is_alive(node));
    Change change{fmt::format("{:08}", ++written_), cluster_.now(), std::vector<bool>(cluster_.size())};
    cluster_.write(node, change.key, std::string(100, 'x'));
    change.has[node] = true;
    change.missing = cluster_.size() - 1;
    for (std::uint32_t n = 0; n < cluster_.size(); ++n)
      if (!cluster_.is_alive(n)) --change.missing;
    open_.push_back(std::move(change));
  }
  // Writes for so long, at a steady rate.
  void write_for(Micros length, std::size_t rate = changes_a_second) {
    for (Micros passed = 0; passed < length; passed += second / rate) {
      write();
      cluster_.run_for(second / rate);
    }
  }

  std::size_t written() const { return written_; }
  std::size_t unfinished() const { return open_.size(); }
  // Returns how long changes took to reach the last node, sorted.
  std::vector<Micros> took() const {
    std::vector<Micros> took = took_;
    std::sort(took.begin(), took.end());
    return took;
  }

 private:
  struct Change {
    std::string key;
    Micros written = 0;
    std::vector<bool> has;  // By node.
    std::size_t missing = 0;
  };

  void look(std::uint32_t node) {
    for (Change& change : open_) {
      if (change.has[node]) continue;
      const auto value = cluster_.keyspace(node).reg(change.key).value();
      require(value.has_value(), "a replica in memory can be read");
      if (!*value) continue;
      change.has[node] = true;
      if (--change.missing == 0) took_.push_back(cluster_.now() - change.written);
    }
    std::erase_if(open_, [](const Change& change) { return change.missing == 0; });
  }

  VirtualCluster& cluster_;
  std::vector<Change> open_;
  std::vector<Micros> took_;
  std::size_t written_ = 0;
};

struct Scene {
  std::string_view name;
  std::uint64_t lost_in = 0;
  std::function<void(VirtualCluster&, Spread&)> play;
  bool limits_devices = false;
};

double to_ms(Micros time) { return static_cast<double>(time) / millisecond; }

void measure(const ClusterOptions& options, const Scene& scene) {
  ClusterOptions chosen = options;
  chosen.lost_in = scene.lost_in;
  chosen.limits_devices = scene.limits_devices;
  const Stopwatch watch;
  const double before = allocated_bytes();
  VirtualCluster cluster(chosen);
  cluster.run_for(5 * second);
  const double memory = allocated_bytes() - before;
  std::vector<std::uint64_t> sent(cluster.size());
  for (std::uint32_t n = 0; n < cluster.size(); ++n) sent[n] = cluster.bytes_out(n);
  const std::uint64_t changes = cluster.changes_in();
  const std::uint64_t passes = cluster.passes_in();
  const Micros begin = cluster.now();

  Spread spread(cluster);
  scene.play(cluster, spread);

  const double seconds = static_cast<double>(cluster.now() - begin) / second;
  double hubs = 0;
  double devices = 0;
  for (std::uint32_t n = 0; n < cluster.size(); ++n)
    (cluster.is_hub(n) ? hubs : devices) += static_cast<double>(cluster.bytes_out(n) - sent[n]) / seconds;
  const std::vector<Micros> took = spread.took();
  Record record("syncline", "cluster", scene.name, cluster.size(), "change");
  record.took(watch.elapsed()).number("memory_mb", memory / 1e6);
  if (!took.empty())
    record
        .number("copies", static_cast<double>(cluster.changes_in() - changes) /
                              static_cast<double>(spread.written() * (cluster.size() - 1)))
        .number("median_ms", to_ms(took[took.size() / 2]))
        .number("worst_ms", to_ms(took.back()));
  record.number("unfinished", static_cast<double>(spread.unfinished()))
      .number("passes", static_cast<double>(cluster.passes_in() - passes))
      .number("hub_bytes_s", hubs / options.hubs)
      .number("device_bytes_s", devices / options.devices)
      .print();
}

void write_through_death(VirtualCluster& cluster, Spread& spread) {
  cluster.stop_silently(0);
  spread.write_for(4 * second);
  cluster.run_for(3 * second);
}

bool are_equal(VirtualCluster& cluster) {
  const DigestPair first = cluster.keyspace(0).digests();
  for (std::uint32_t node = 1; node < cluster.size(); ++node)
    if (cluster.keyspace(node).digests() != first) return false;
  return true;
}

// Writes a change each second while the cluster is cut. Prints how long the halves need to become equal.
template <int seconds>
void write_through_cut(VirtualCluster& cluster, Spread&) {
  cluster.split();
  for (int passed = 0; passed < seconds; ++passed) {
    const auto node = static_cast<std::uint32_t>(cluster.rng().below(cluster.size()));
    cluster.write(node, fmt::format("{:08}", passed), std::string(100, 'x'));
    cluster.run_for(second);
  }
  cluster.join();
  const Micros joined = cluster.now();
  while (!are_equal(cluster)) {
    require(cluster.now() - joined < 300 * second, "the halves become equal");
    cluster.run_for(100 * millisecond);
  }
  fmt::print("equal {:.1f} s after the cut\n", to_ms(cluster.now() - joined) / 1'000);
}

// Returns the bytes that each node has caused so far. Each write adds the IP and TCP headers of one packet,
// and of its acknowledgement.
std::vector<double> traffic_of(const VirtualCluster& cluster) {
  constexpr std::uint64_t header_bytes = 2 * 52;
  std::vector<double> bytes(cluster.size());
  for (std::uint32_t n = 0; n < cluster.size(); ++n)
    bytes[n] = static_cast<double>(cluster.bytes_out(n) + header_bytes * cluster.writes_out(n));
  return bytes;
}

// Plays one phase, and prints what `play` adds to the record, and the traffic of the nodes.
void measure_phase(VirtualCluster& cluster, std::string_view name, const std::function<void(Record&)>& play) {
  const std::vector<double> before = traffic_of(cluster);
  const std::uint64_t passes = cluster.passes_in();
  const Micros begin = cluster.now();
  Record record("syncline", "cluster", "instances", cluster.size(), name);
  play(record);
  const double seconds = static_cast<double>(cluster.now() - begin) / second;
  std::vector<double> rates = traffic_of(cluster);
  for (std::size_t n = 0; n < rates.size(); ++n) rates[n] = (rates[n] - before[n]) / seconds;
  record.number("passes", static_cast<double>(cluster.passes_in() - passes))
      .number("mean_bytes_s", std::round(std::accumulate(rates.begin(), rates.end(), 0.0) / cluster.size()))
      .number("worst_bytes_s", std::round(*std::max_element(rates.begin(), rates.end())))
      .print();
}

// Replaces each hub and a third of the devices, in ten rounds of steady writes.
void write_through_churn(VirtualCluster& cluster, Record& record) {
  constexpr std::uint32_t rounds = 10;
  constexpr Micros round = 3 * second;
  std::vector<std::string> keys;
  for (std::uint32_t number = 0; number < rounds; ++number) {
    const auto is_doomed = [&](std::uint32_t node) {
      return node % (cluster.is_hub(node) ? rounds : 3 * rounds) == number;
    };
    for (Micros passed = 0; passed < round; passed += second / changes_a_second) {
      const auto node = static_cast<std::uint32_t>(cluster.rng().below(cluster.size()));
      const std::string key = fmt::format("churn/{}/{}", number, passed);
      cluster.write(node, key, std::string(100, 'x'));
      // A killed node loses what it hasn't sent.
      if (!is_doomed(node) || passed < round - second) keys.push_back(key);
      cluster.run_for(second / changes_a_second);
    }
    for (std::uint32_t node = 0; node < cluster.size(); ++node)
      if (is_doomed(node)) cluster.replace(node);
  }
  const Micros ended = cluster.now();
  while (!are_equal(cluster)) {
    require(cluster.now() - ended < 60 * second, "all nodes become equal after the churn");
    cluster.run_for(100 * millisecond);
  }
  for (const std::string& key : keys)
    require(cluster.keyspace(0).reg(key).value().value_or(std::nullopt).has_value(),
            "the churn keeps " + key);
  record.number("writes_kept", static_cast<double>(keys.size()))
      .number("equal_ms", to_ms(cluster.now() - ended));
}

void measure_instances(ClusterOptions options) {
  options.ephemeral = true;
  options.latency_min = millisecond / 5;
  options.latency_max = 2 * millisecond;
  options.commit = 0;
  VirtualCluster cluster(options);
  const auto rest = [&](Record&) { cluster.run_for(120 * second); };
  cluster.run_for(5 * second);
  measure_phase(cluster, "idle", rest);
  measure_phase(cluster, "steady", [&](Record& record) {
    Spread spread(cluster);
    spread.write_for(3 * second, 100);
    cluster.run_for(2 * second);
    require(spread.unfinished() == 0, "each change reaches all nodes");
    const std::vector<Micros> took = spread.took();
    record.number("median_ms", to_ms(took[took.size() / 2])).number("worst_ms", to_ms(took.back()));
  });
  measure_phase(cluster, "churn", [&](Record& record) { write_through_churn(cluster, record); });
  cluster.run_for(5 * second);
  measure_phase(cluster, "idle_again", rest);
}

}  // namespace

int run(int argc, char** argv) {
  ClusterOptions options;
  if (argc > 1) options.hubs = static_cast<std::uint32_t>(std::strtoul(argv[1], nullptr, 10));
  if (argc > 2) options.devices = static_cast<std::uint32_t>(std::strtoul(argv[2], nullptr, 10));
  const std::string_view chosen = argc > 3 ? argv[3] : "";
  if (chosen == "instances") {
    options.push_interval = std::chrono::milliseconds(argc > 4 ? std::strtol(argv[4], nullptr, 10) : 250);
    options.idle_interval = std::chrono::milliseconds(argc > 5 ? std::strtol(argv[5], nullptr, 10) : 5'000);
    measure_instances(options);
    return 0;
  }
  const auto write = [](VirtualCluster& cluster, Spread& spread) {
    spread.write_for(5 * second);
    cluster.run_for(2 * second);
  };
  const std::vector<Scene> scenes{
      {"calm", 0, write},
      {"policy", 0, write, true},
      {"loss", 100, write},
      {"dead", 0, write_through_death},
      {"minute", 0, write_through_cut<60>},
      {"day", 0, write_through_cut<86'400>},
      {"idle", 0, [](VirtualCluster& cluster, Spread&) { cluster.run_for(10 * second); }},
  };
  for (const Scene& scene : scenes)
    if (chosen.empty() ? scene.name != "day" : chosen == scene.name) measure(options, scene);
  return 0;
}

}  // namespace syncline::bench

int main(int argc, char** argv) { return syncline::bench::run(argc, argv); }
