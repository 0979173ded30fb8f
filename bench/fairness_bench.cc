// Measures how long updates and a peer's changes wait for long reads, in memory and in a file.
//
//   fairness_bench FOLDER
//
// Each kind of work runs alone, and then beside threads that read a large map again and again. Half of them
// export it, and the others loop over it. A row shows the longest wait as a share of what is allowed: three
// times the work alone, plus the longest read. Fails if a share is above 1.
#include <algorithm>
#include <chrono>
#include <filesystem>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "bench/record.h"
#include "net/node.h"
#include "store/replica.h"
#include "store/system/machine.h"

namespace syncline::bench {
namespace {

using namespace std::chrono_literals;

constexpr int large_fields = 200'000;
constexpr int rounds = 9;

Version write_fields(Keyspace& keyspace, int first, int count) {
  static int value = 0;
  ++value;
  const auto done = keyspace.update([&](Update& tx) {
    for (int i = first; i < first + count; ++i) tx.map("all").set(std::to_string(i), value);
  });
  require(done.has_value(), "the map is written");
  return *done;
}

// Reads a keyspace on several threads, until it is destroyed.
class LongReaders {
 public:
  LongReaders(const Keyspace& large, int count) {
    for (int i = 0; i < count; ++i)
      threads_.emplace_back([this, &large, i](const std::stop_token& stop) {
        while (!stop.stop_requested()) read(large, i % 2 == 0);
      });
  }

  // Returns the processor time of the longest read so far, which leaves out its own waits.
  double longest_ms() const {
    const std::lock_guard guard(mutex_);
    return longest_.count();
  }

 private:
  using Millis = std::chrono::duration<double, std::milli>;

  void read(const Keyspace& large, bool exports) {
    const auto go_on = [](std::string_view, const Value&) { return true; };
    const auto began = os::thread_time();
    require(exports ? large.to_json().has_value() : large.map("all").for_each("", go_on).has_value(),
            "it reads");
    const std::lock_guard guard(mutex_);
    longest_ = std::max<Millis>(longest_, os::thread_time() - began);
  }

  mutable std::mutex mutex_;
  Millis longest_{};
  std::vector<std::jthread> threads_;
};

// Returns the sorted times of some rounds, which begin at different points of a read.
std::vector<double> times_ms(const std::function<double()>& timed_work) {
  std::vector<double> times;
  for (int round = 0; round < rounds; ++round) {
    std::this_thread::sleep_for(150ms + round * 17ms);
    times.push_back(timed_work());
  }
  std::ranges::sort(times);
  return times;
}

double time_ms(const std::function<void()>& work) {
  const Stopwatch watch;
  work();
  return watch.elapsed().wall_ms;
}

// Returns the largest share.
double measure_waits(const std::string& path) {
  Replica replica = Replica::open({.path = path}).value(), peer = Replica::open().value();
  Keyspace large = replica.keyspace("large"), shop = replica.keyspace("shop"),
           at_peer = peer.keyspace("shop");
  for (int first = 0; first < large_fields; first += 1'000) write_fields(large, first, 1'000);
  NodeOptions options{
      .cluster = "bench", .listen = "127.0.0.1:0", .keyspaces = {"shop"}, .insecure_plaintext = true};
  const Node peer_node = Node::start(peer, options).value();
  options.join = {peer_node.address()};
  const Node node = Node::start(replica, options).value();

  const auto update = [&](int fields) { return time_ms([&] { write_fields(shop, 0, fields); }); };
  const auto change_of_peer = [&](int fields) {
    const Version version = write_fields(at_peer, 0, fields);
    return time_ms([&] { require(shop.wait_for(version, 5min).has_value(), "the change arrives"); });
  };
  change_of_peer(10'000);
  fmt::print("{}\n", path.empty() ? "in memory" : "in a file");

  double largest = 0;
  const auto measure = [&](const char* name, const std::function<double()>& timed_work) {
    const double alone_ms = times_ms(timed_work)[rounds / 2];
    fmt::print("  {}: {:.1f} ms alone", name, alone_ms);
    for (const int count : {1, 8}) {
      const LongReaders readers(large, count);
      const double wait_ms = times_ms(timed_work).back() - alone_ms;
      const double share = wait_ms / (3 * alone_ms + readers.longest_ms());
      fmt::print("; {} with reads of {:.0f} ms add {:.0f} ms ({:.2f})", count, readers.longest_ms(), wait_ms,
                 share);
      largest = std::max(largest, share);
    }
    fmt::print("\n");
  };
  measure("an update of 1 field", [&] { return update(1); });
  measure("an update of 10,000 fields", [&] { return update(10'000); });
  measure("a peer's change of 1 field", [&] { return change_of_peer(1); });
  measure("a peer's change of 10,000 fields", [&] { return change_of_peer(10'000); });
  return largest;
}

}  // namespace
}  // namespace syncline::bench

int main(int argc, char** argv) {
  using namespace syncline::bench;
  require(argc == 2, "the only argument is a folder");
  const auto folder = std::filesystem::path(argv[1]) / "fairness_bench.tmp";
  require(std::filesystem::create_directories(folder), "fairness_bench.tmp doesn't exist in that folder");
  const double in_memory = measure_waits("");
  const double in_file = measure_waits(folder / "fairness.db");
  std::filesystem::remove_all(folder);
  return std::max(in_memory, in_file) <= 1 ? 0 : 1;
}
