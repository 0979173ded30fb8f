// Measures the files and the memory of a device whose queue has ten items, after a long life. The baseline is
// a device whose log only `log_bytes_max` limits.
//
//   queue_bench FOLDER
#include <fmt/core.h>

#include <filesystem>
#include <string>

#include "bench/links.h"
#include "bench/record.h"

namespace syncline::bench {
namespace {

struct Footprint {
  double files = 0;
  double memory = 0;
};

void work_off(Replica& device, ManualClock& clock) {
  constexpr int items = 300'000;
  Replica hub = open_replica(clock);
  hub.keyspace("jobs");
  Keyspace jobs = device.keyspace("jobs");
  const auto up = device.connect({.attached = true}, nullptr);
  const auto down = hub.connect({}, nullptr);
  Traffic traffic;
  for (int item = 0; item < items; ++item) {
    const auto written = jobs.update([&](Update& tx) {
      tx.reg(fmt::format("job/{}", item)).set(fmt::format("{:-<100}", item));
      tx.erase(fmt::format("job/{}", item - 10));
    });
    require(written.has_value(), "the device writes");
    if (item % 20 != 19) continue;
    require(jobs.flush().has_value(), "the device commits");
    clock.advance(std::chrono::milliseconds(100));
    up->run();
    down->run();
    while (pass_frame(*up, *down, traffic) || pass_frame(*down, *up, traffic)) continue;
  }
  require(hub.keyspace("jobs").digests() == jobs.digests(), "the hub has everything");
}

Footprint measure(const std::filesystem::path& folder, const EngineOptions& engine) {
  std::filesystem::remove_all(folder);
  std::filesystem::create_directories(folder);
  ManualClock clock;
  const double before = allocated_bytes();
  ReplicaOptions options{
      .path = folder / "queue.db", .durability = Durability::relaxed, .engine = engine, .host_runs = true};
  options.commit_window = std::chrono::seconds(1);
  options.clock = [&clock] { return clock.now(); };
  auto device = Replica::open(std::move(options));
  require(device.has_value(), "the device opens");
  work_off(*device, clock);
  Footprint footprint{.memory = allocated_bytes() - before};
  for (const auto& file : std::filesystem::recursive_directory_iterator(folder))
    if (file.is_regular_file()) footprint.files += static_cast<double>(file.file_size());
  return footprint;
}

bool report(const char* title, double bounded, double baseline) {
  constexpr double mebibyte = 1 << 20;
  fmt::print("{:60}{:10.2f}{:10.2f}{:10.2f}\n", title, bounded / mebibyte, baseline / mebibyte,
             bounded / baseline);
  return bounded <= baseline / 5;
}

}  // namespace
}  // namespace syncline::bench

int main(int argc, char** argv) {
  using namespace syncline;
  bench::require(argc == 2, "a folder is the only argument");
  const std::filesystem::path folder = std::filesystem::path(argv[1]) / "queue_bench.data";
  const auto bounded = bench::measure(folder, {});
  const auto baseline = bench::measure(folder, {.log_delivered_bytes = EngineOptions().log_bytes_max});
  std::filesystem::remove_all(folder);
  const bool has_small_files =
      bench::report("MiB of a queue's files, against a full log", bounded.files, baseline.files);
  return bench::report("MiB of its memory", bounded.memory, baseline.memory) && has_small_files ? 0 : 1;
}
