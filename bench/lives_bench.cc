// Measures what past instances cost a service, over loopback.
//
//   lives_bench [LIVES]
//   lives_bench counters [LIVES]
//
// Three ephemeral nodes share 1,000 sessions, and are replaced one by one. Each life counts, and renews a
// session. The program compares a new instance after LIVES (5,000) with one after 50. It also compares reads
// of a counter with 1,000 writers and with one, and sweeps over 100,000 live sessions and over 1,000.
//
// With 0 lives, it only measures the sweeps.
//
// With `counters`, the nodes have NodeOptions::reuse_ids, and each life adds to 1,000 counters. The program
// compares a new instance after LIVES (1,000) with one after 20, and fails if a cost has more than doubled.
// It then repeats that with 5 % of kills, and runs 40 lives without the option.
#include <fmt/core.h>
#include <malloc.h>
#include <syncline/net.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <ctime>
#include <deque>
#include <future>
#include <optional>
#include <string>
#include <vector>

namespace {

using namespace syncline;
using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;
constexpr int sessions = 1'000;

struct Instance {
  explicit Instance(std::vector<std::string> join, bool reuses_ids = false)
      : node(Node::start(replica, {.cluster = "edge",
                                   .listen = "127.0.0.1:0",
                                   .join = std::move(join),
                                   .ephemeral = true,
                                   .reuse_ids = reuses_ids})
                 .value()) {}

  Replica replica = Replica::open().value();
  Keyspace edge = replica.keyspace("edge");
  Node node;
};

double median_of(std::vector<double> values) {
  std::ranges::sort(values);
  return values[values.size() / 2];
}

double seconds_since(Clock::time_point start) {
  return std::chrono::duration<double>(Clock::now() - start).count();
}

struct Cost {
  double join_ms, sync_bytes, heap_bytes;
};

double heap_bytes() { return static_cast<double>(mallinfo2().uordblks + mallinfo2().hblkhd); }

class Deployment {
 public:
  Deployment() {
    all_.emplace_back(std::vector<std::string>());
    newest()
        .update([](Update& tx) {
          for (int i = 0; i < sessions; ++i)
            tx.doc(fmt::format("session/{}", i)).put(fmt::format(R"({{"user":"user-{}","until":0}})", i));
        })
        .value();
  }

  Keyspace& newest() { return all_.back().edge; }
  // Returns the medians of the last 21 lives.
  Cost live_until(int lives) {
    std::vector<double> times, bytes, heaps;
    for (; lives_ < lives; ++lives_) {
      const auto start = Clock::now();
      Instance& added = all_.emplace_back(std::vector{all_.back().node.address()});
      SYNCLINE_ASSERT(added.node.wait_until_synced(1min));
      const double time = seconds_since(start);
      added.edge
          .update([&](Update& tx) {
            tx.counter("hits").add(1);
            tx.doc(fmt::format("session/{}", lives_ % sessions)).at("/until").put(std::to_string(lives_));
          })
          .value();
      SYNCLINE_ASSERT(added.node.wait_until_synced(1min));
      if (all_.size() > 3) all_.pop_front();
      if (lives_ + 21 < lives) continue;
      times.push_back(1e3 * time);
      bytes.push_back(static_cast<double>(added.node.metrics().traffic.bytes_in));
      heaps.push_back(heap_bytes() / 3);
    }
    SYNCLINE_ASSERT(newest().counter("hits").total().value() == lives);
    const Cost cost{median_of(times), median_of(bytes), median_of(heaps)};
    fmt::print("after {:5} lives: joins in {:.1f} ms with {:.0f} bytes, heap {:.0f} bytes\n", lives,
               cost.join_ms, cost.sync_bytes, cost.heap_bytes);
    return cost;
  }

 private:
  std::deque<Instance> all_;
  int lives_ = 0;
};

// Three instances, each of which adds to all counters.
class CountingDeployment {
 public:
  struct Plan {
    bool reuses_ids = true;
    int lives_per_kill = 0;  // With 0, each stop is clean.
  };

  explicit CountingDeployment(Plan plan) : plan_(plan) {
    count(all_.emplace_back(std::vector<std::string>(), plan_.reuses_ids));
  }

  // Returns the medians of the last 11 lives.
  Cost live_until(int lives) {
    std::vector<double> times, bytes, heaps;
    while (lives_ < lives) {
      const auto start = Clock::now();
      Instance& added = all_.emplace_back(std::vector{all_.back().node.address()}, plan_.reuses_ids);
      SYNCLINE_ASSERT(added.node.wait_until_synced(1min));
      const double time = seconds_since(start);
      const auto received = static_cast<double>(added.node.metrics().traffic.bytes_in);
      count(added);
      SYNCLINE_ASSERT(added.node.wait_until_synced(1min));
      if (all_.size() > 3) end_oldest();
      if (lives_ + 11 <= lives) continue;
      times.push_back(1e3 * time);
      bytes.push_back(received);
      heaps.push_back(heap_bytes() / 3);
    }
    const Keyspace& edge = all_.back().edge;
    for (int i = 0; i < counters; ++i) SYNCLINE_ASSERT(edge.counter(key_of(i)).total().value() == lives);
    const Cost cost{median_of(times), median_of(bytes), median_of(heaps)};
    fmt::print("  after {:5} lives: {} ids, joins in {:.1f} ms with {:.0f} bytes, heap {:.0f} bytes\n", lives,
               edge.version().entries().size(), cost.join_ms, cost.sync_bytes, cost.heap_bytes);
    return cost;
  }

  bool reports_growth() {
    return std::ranges::count(all_.back().replica.findings(), Finding::Code::ids_growing, &Finding::code) > 0;
  }

 private:
  static constexpr int counters = 1'000;

  static std::string key_of(int counter) { return fmt::format("usage/{}", counter); }

  void count(Instance& instance) {
    const auto add_to_all = [](Update& tx) {
      for (int i = 0; i < counters; ++i) tx.counter(key_of(i)).add(1);
    };
    instance.edge.update(add_to_all).value();
    ++lives_;
  }

  // Without links, a node hands nothing on, as after a kill.
  void end_oldest() {
    Node& node = all_.front().node;
    if (plan_.lives_per_kill != 0 && lives_ % plan_.lives_per_kill == 0) {
      std::promise<void> paused;
      node.pause();
      node.post([&paused] { paused.set_value(); });
      paused.get_future().wait();
      static_cast<void>(node.stop_within(0s));
    } else {
      SYNCLINE_ASSERT(node.stop_within(1min));
    }
    all_.pop_front();
  }

  Plan plan_;
  std::deque<Instance> all_;
  int lives_ = 0;
};

// Returns the greatest factor by which a cost has grown since the 20th life.
double compare_ages(CountingDeployment& deployment, int lives) {
  const Cost young = deployment.live_until(20);
  const Cost old = deployment.live_until(lives);
  const Cost factor{old.join_ms / young.join_ms, old.sync_bytes / young.sync_bytes,
                    old.heap_bytes / young.heap_bytes};
  fmt::print("  {:.2f} times the time to join, {:.2f} times the first sync, {:.2f} times the heap\n",
             factor.join_ms, factor.sync_bytes, factor.heap_bytes);
  return std::max({factor.join_ms, factor.sync_bytes, factor.heap_bytes});
}

int measure_counters(int lives) {
  fmt::print("with reuse_ids, and clean stops\n");
  std::optional<CountingDeployment> deployment(CountingDeployment::Plan{});
  const bool stays_small = compare_ages(*deployment, lives) <= 2;
  fmt::print("with reuse_ids, and 5 % of kills\n");
  compare_ages(deployment.emplace(CountingDeployment::Plan{.lives_per_kill = 20}), lives);
  fmt::print("without reuse_ids\n");
  compare_ages(deployment.emplace(CountingDeployment::Plan{.reuses_ids = false}), 40);
  const bool is_reported = deployment->reports_growth();
  fmt::print("  the notice ids_growing is {}\n", is_reported ? "there" : "missing");
  return stays_small && is_reported ? 0 : 1;
}

double read_ns(Keyspace& keyspace, const char* key, bool after_write) {
  std::vector<double> times;
  for (int i = 0; i < 2'001; ++i) {
    if (after_write)
      keyspace.update([&](Update& tx) { tx.counter(key).add(i == 0 ? 0 : i % 2 * 2 - 1); }).value();
    const auto start = Clock::now();
    SYNCLINE_ASSERT(keyspace.counter(key).total().has_value());
    times.push_back(1e9 * seconds_since(start));
  }
  return median_of(times);
}

double heap_in_use() { return static_cast<double>(mallinfo2().uordblks + mallinfo2().hblkhd); }

// A lone hub with live sessions. Nothing sweeps it but sweep_us().
class SweptHub {
 public:
  explicit SweptHub(int count) : count_(count) {
    for (int first = 0; first < count; first += 1'000) write(first, 1'000, 1);
    const double before = heap_in_use();
    expiry_ = Expiry::start(replica_, R"({"edge": {"expire": {"session/*": {"at": "/until"}}}})").value();
    sweep_us(0);
    bytes_per_key_ = (heap_in_use() - before) / count;
  }

  double bytes_per_key() const { return bytes_per_key_; }
  // Renews so many sessions, and returns the processor time of the next sweep.
  double sweep_us(int renewals) {
    write(writes_, renewals, 7'919);
    const std::clock_t start = std::clock();
    SYNCLINE_ASSERT(expiry_->sweep().value() == 0);
    return 1e6 * static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
  }

 private:
  void write(int first, int count, std::int64_t stride) {
    const std::int64_t until = replica_.now().wall / 1s + 3'600;
    edge_
        .update([&](Update& tx) {
          for (int i = first; i < first + count; ++i)
            tx.doc(fmt::format("session/{:016x}", i * stride % count_))
                .put(fmt::format(R"({{"user":"ada","until":{}}})", until + ++writes_));
        })
        .value();
  }

  int count_;
  int writes_ = 0;
  double bytes_per_key_ = 0;
  Replica replica_ = Replica::open({.host_runs = true}).value();
  Keyspace edge_ = replica_.keyspace("edge");
  std::optional<Expiry> expiry_;
};

void compare_sweeps() {
  SweptHub few(1'000);
  SweptHub many(100'000);
  for (const int renewals : {0, 8}) {
    std::vector<double> of_few, of_many;
    for (int i = 0; i < 51; ++i) {
      of_few.push_back(few.sweep_us(renewals));
      of_many.push_back(many.sweep_us(renewals));
    }
    fmt::print(
        "a sweep after {} renewals: {:.1f} us over 1,000 sessions, {:.1f} us over 100,000: {:.2f} times\n",
        renewals, median_of(of_few), median_of(of_many), median_of(of_many) / median_of(of_few));
  }
  fmt::print("the sweeps keep {:.1f} bytes for each session\n", many.bytes_per_key());
}

}  // namespace

int main(int count, char** words) {
  if (count > 1 && std::string(words[1]) == "counters")
    return measure_counters(std::max(40, count > 2 ? std::stoi(words[2]) : 1'000));
  compare_sweeps();
  if (count > 1 && std::stoi(words[1]) == 0) return 0;
  const int lives = std::max(1'100, count > 1 ? std::stoi(words[1]) : 5'000);
  Deployment deployment;
  const Cost young = deployment.live_until(50);
  deployment.live_until(1'000);
  deployment.newest().update([](Update& tx) { tx.counter("mine").add(1); }).value();
  for (const bool after_write : {false, true}) {
    const double one = read_ns(deployment.newest(), "mine", after_write);
    const double many = read_ns(deployment.newest(), "hits", after_write);
    fmt::print("a counter's read{}: {:.0f} ns with one writer, {:.0f} ns with 1,000: {:.2f} times\n",
               after_write ? " after a write" : "", one, many, many / one);
  }
  const Cost old = deployment.live_until(lives);
  fmt::print("{:.2f} times the time to join, {:.2f} times the heap\n", old.join_ms / young.join_ms,
             old.heap_bytes / young.heap_bytes);
  fmt::print("for each life: {:.1f} us, {:.0f} bytes received, {:.0f} bytes of heap\n",
             1e3 * (old.join_ms - young.join_ms) / (lives - 50),
             (old.sync_bytes - young.sync_bytes) / (lives - 50),
             (old.heap_bytes - young.heap_bytes) / (lives - 50));
}
