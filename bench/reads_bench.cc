// Measures point reads beside other threads, in memory and in a file.
//
//   reads_bench FOLDER
//
// One thread and two threads look up elements of a set, in turns, while a third writes 100 times a second.
// Then one thread does so while another counts a large set again and again. Fails if two threads don't
// get 1.5 times the reads of one in memory, and 0.9 times in a file.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <filesystem>
#include <functional>
#include <thread>
#include <vector>

#include "bench/record.h"
#include "store/replica.h"

namespace syncline::bench {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t token_count = 10'000;
constexpr std::size_t session_count = 500'000;

// Calls a function on a thread of its own, again and again.
std::jthread repeat(std::function<void()> step) {
  return std::jthread([step = std::move(step)](const std::stop_token& stop) {
    while (!stop.stop_requested()) step();
  });
}

void fill_set(Keyspace& keyspace, std::size_t count) {
  for (std::size_t first = 0; first < count; first += 1'000) {
    const auto insert = [first](Update& tx) {
      for (std::size_t i = first; i < first + 1'000; ++i) tx.set("all").insert(i);
    };
    require(keyspace.update(insert).has_value(), "the set is written");
  }
}

double reads_a_second(const SetView& tokens, std::size_t threads) {
  std::atomic<std::size_t> reads = 0;
  std::vector<std::jthread> readers(threads);
  const Stopwatch watch;
  for (std::jthread& reader : readers) {
    reader = repeat([&] {
      for (std::size_t i = 0; i < token_count; ++i)
        require(tokens.contains(i * 7'919 % token_count) == true, "it is there");
      reads += token_count;
    });
  }
  std::this_thread::sleep_for(500ms);
  return static_cast<double>(reads) / watch.elapsed().wall_ms * 1'000;
}

// Returns the median ratio of two threads to one.
double compare_threads(const SetView& tokens) {
  std::vector<double> alone, ratios;
  for (int round = 0; round < 7; ++round) {
    alone.push_back(reads_a_second(tokens, 1));
    ratios.push_back(reads_a_second(tokens, 2) / alone.back());
  }
  std::ranges::sort(alone), std::ranges::sort(ratios);
  fmt::print("  one thread: {:.0f} reads a second; two: {:.2f} times as many ({:.2f} to {:.2f})\n", alone[3],
             ratios[3], ratios.front(), ratios.back());
  return ratios[3];
}

void read_beside_scans(const SetView& tokens, const SetView& sessions) {
  const auto count = [&] { require(sessions.size() == session_count, "all are counted"); };
  const Stopwatch scan;
  count();
  const double scan_ms = scan.elapsed().wall_ms;
  const std::jthread scanner = repeat(count);
  std::vector<double> waits;
  for (const Stopwatch all; all.elapsed().wall_ms < 2'000; std::this_thread::sleep_for(500us)) {
    const Stopwatch watch;
    require(tokens.contains(7) == true, "it is there");
    waits.push_back(watch.elapsed().wall_ms);
  }
  std::ranges::sort(waits);
  fmt::print("  beside reads of {:.0f} ms: median {:.3f} ms, 99th percentile {:.3f} ms, longest {:.3f} ms\n",
             scan_ms, waits[waits.size() / 2], waits[waits.size() * 99 / 100], waits.back());
}

double measure_reads(const std::string& path) {
  fmt::print("{}\n", path.empty() ? "in memory" : "in a file");
  auto replica = Replica::open({.path = path});
  require(replica.has_value(), "the replica opens");
  Keyspace tokens = replica->keyspace("tokens"), sessions = replica->keyspace("sessions");
  fill_set(tokens, token_count), fill_set(sessions, session_count);
  const std::jthread writer = repeat([&] {
    require(tokens.update([](Update& tx) { tx.counter("writes").add(1); }).has_value(), "it counts");
    std::this_thread::sleep_for(10ms);
  });
  const double ratio = compare_threads(tokens.set("all"));
  read_beside_scans(tokens.set("all"), sessions.set("all"));
  return ratio;
}

}  // namespace
}  // namespace syncline::bench

int main(int argc, char** argv) {
  using namespace syncline::bench;
  require(argc == 2, "the only argument is a folder");
  const auto folder = std::filesystem::path(argv[1]) / "reads_bench.tmp";
  require(std::filesystem::create_directories(folder), "reads_bench.tmp doesn't exist in that folder");
  const double in_memory = measure_reads("");
  const double in_file = measure_reads(folder / "reads.db");
  std::filesystem::remove_all(folder);
  return in_memory >= 1.5 && in_file >= 0.9 ? 0 : 1;
}
