// Measures what past instances cost a service, over loopback.
//
//   lives_bench [LIVES]
//
// Three ephemeral nodes share 1,000 sessions, and are replaced one by one. Each life counts, and renews a
// session. The program compares a new instance after LIVES (5,000) with one after 50. It also compares reads
// of a counter with 1,000 writers and with one, and sweeps over 100,000 live sessions and over 1,000.
//
// With 0 lives, it only measures the sweeps.
#include <fmt/core.h>
#include <malloc.h>
#include <syncline/net.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <ctime>
#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace {

using namespace syncline;
using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;
constexpr int sessions = 1'000;

struct Instance {
  explicit Instance(std::vector<std::string> join)
      : node(Node::start(
                 replica,
                 {.cluster = "edge", .listen = "127.0.0.1:0", .join = std::move(join), .ephemeral = true})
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

class Deployment {
 public:
  struct Cost {
    double join_ms, sync_bytes, heap_bytes;
  };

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
      heaps.push_back(static_cast<double>(mallinfo2().uordblks + mallinfo2().hblkhd) / 3);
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
  compare_sweeps();
  if (count > 1 && std::stoi(words[1]) == 0) return 0;
  const int lives = std::max(1'100, count > 1 ? std::stoi(words[1]) : 5'000);
  Deployment deployment;
  const Deployment::Cost young = deployment.live_until(50);
  deployment.live_until(1'000);
  deployment.newest().update([](Update& tx) { tx.counter("mine").add(1); }).value();
  for (const bool after_write : {false, true}) {
    const double one = read_ns(deployment.newest(), "mine", after_write);
    const double many = read_ns(deployment.newest(), "hits", after_write);
    fmt::print("a counter's read{}: {:.0f} ns with one writer, {:.0f} ns with 1,000: {:.2f} times\n",
               after_write ? " after a write" : "", one, many, many / one);
  }
  const Deployment::Cost old = deployment.live_until(lives);
  fmt::print("{:.2f} times the time to join, {:.2f} times the heap\n", old.join_ms / young.join_ms,
             old.heap_bytes / young.heap_bytes);
  fmt::print("for each life: {:.1f} us, {:.0f} bytes received, {:.0f} bytes of heap\n",
             1e3 * (old.join_ms - young.join_ms) / (lives - 50),
             (old.sync_bytes - young.sync_bytes) / (lives - 50),
             (old.heap_bytes - young.heap_bytes) / (lives - 50));
}
