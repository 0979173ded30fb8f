// Measures how changes spread in a cluster of 10,000 nodes, in virtual time.
//
//   cluster_bench [HUBS [DEVICES [SCENE]]]
//
// The scenes: `calm`; `loss` (1 % of all frames are late); `dead` (a hub stops without a word); `minute` (the
// cluster is cut in halves for a minute); `idle`; `policy` (like `calm`, but devices may only write). Without
// a name, all of them run. `day` is like `minute`, but runs only by name: choose a small cluster for it.
#include <fmt/core.h>

#include <algorithm>
#include <cstdlib>
#include <functional>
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
  void write_for(Micros length) {
    for (Micros passed = 0; passed < length; passed += second / changes_a_second) {
      write();
      cluster_.run_for(second / changes_a_second);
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

}  // namespace

int run(int argc, char** argv) {
  ClusterOptions options;
  if (argc > 1) options.hubs = static_cast<std::uint32_t>(std::strtoul(argv[1], nullptr, 10));
  if (argc > 2) options.devices = static_cast<std::uint32_t>(std::strtoul(argv[2], nullptr, 10));
  const std::string_view chosen = argc > 3 ? argv[3] : "";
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
