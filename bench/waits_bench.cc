// Measures how long a program waits for each guarantee of docs/concepts/consistency.md.
//
//   waits_bench [WRITES [FOLDER]]
//
// Three members run in this process. Each has a file in FOLDER, by default a temporary one, and they are
// linked over loopback. So each commit waits for the disk, but the network takes nearly no time. Prints the
// median and the 90th percentile of WRITES calls, by default 200.
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/functional/function_ref.h"
#include "bench/record.h"
#include "fmt/core.h"
#include "net/node.h"
#include "store/replica.h"

namespace syncline::bench {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds patience{30'000};

// A replica in a file, and its node.
struct Place {
  std::unique_ptr<Replica> replica;
  std::unique_ptr<Node> node;
  Keyspace shop;
};

Place open_place(const std::string& path, const std::vector<std::string>& join) {
  ReplicaOptions options;
  options.path = path;
  auto replica = Replica::open(std::move(options));
  require(replica.has_value(), "the replica opens");
  auto kept = std::make_unique<Replica>(std::move(*replica));
  auto node = Node::start(*kept, {.cluster = "bench", .listen = "127.0.0.1:0", .join = join});
  require(node.has_value(), "the node starts");
  Keyspace shop = kept->keyspace("shop");
  return {std::move(kept), std::make_unique<Node>(std::move(*node)), std::move(shop)};
}

// Calls `wait` for each of many writes, and prints how long it took.
void measure(const char* what, std::size_t writes, Keyspace& shop, bool with_update,
             absl::FunctionRef<bool(const Version&)> wait) {
  std::vector<double> times;
  for (std::size_t i = 0; i < writes; ++i) {
    const Stopwatch all;
    const auto written = shop.update([](Update& tx) { tx.counter("likes").add(1); });
    require(written.has_value(), "an update is committed");
    const Stopwatch after;
    require(wait(*written), what);
    times.push_back((with_update ? all : after).elapsed().wall_ms);
  }
  std::sort(times.begin(), times.end());
  fmt::print("{:<44}{:>9.2f} ms{:>9.2f} ms\n", what, times[times.size() / 2], times[times.size() * 9 / 10]);
}

void run(std::size_t writes, const std::string& folder) {
  std::vector<Place> places;
  std::vector<std::string> join;
  for (const char* name : {"/a.db", "/b.db", "/c.db"}) {
    places.push_back(open_place(folder + name, join));
    join = {places.front().node->address()};
  }
  for (const Place& each : places)
    require(places[0].replica->add_member(each.replica->member_id()).has_value(), "the list is written");
  for (const Place& each : places)
    require(each.node->wait_until_synced(patience).has_value(), "all are in sync");

  Keyspace& shop = places[0].shop;
  Keyspace& other = places[1].shop;
  fmt::print("{:<44}{:>12}{:>12}\n", "", "median", "90th");
  measure("update()", writes, shop, true, [](const Version&) { return true; });
  measure("after it: another replica shows the write", writes, shop, false,
          [&](const Version& version) { return other.wait_for(version, patience).has_value(); });
  measure("after it: a delayed acknowledgement", std::min<std::size_t>(writes, 50), shop, false,
          [&](const Version&) {
            while (shop.pending() > 0) std::this_thread::yield();
            return true;
          });
  measure("after it: confirm() by a majority", writes, shop, false, [&](const Version& version) {
    return shop.confirm(version, Quorum::majority(), patience).has_value();
  });
  measure("after it: confirm() by all", writes, shop, false,
          [&](const Version& version) { return shop.confirm(version, Quorum::all(), patience).has_value(); });
  measure("after it: catch_up() on another replica", writes, shop, false,
          [&](const Version&) { return other.catch_up(patience).has_value(); });
  measure("after it: wait_stable()", std::min<std::size_t>(writes, 10), shop, false,
          [&](const Version& version) { return shop.wait_stable(version, patience).has_value(); });
}

}  // namespace
}  // namespace syncline::bench

int main(int argc, char** argv) {
  const std::size_t writes = argc > 1 ? std::strtoul(argv[1], nullptr, 10) : 200;
  syncline::bench::require(writes > 0, "WRITES is a number above 0");
  const std::filesystem::path folder =
      argc > 2 ? std::filesystem::path(argv[2])
               : std::filesystem::temp_directory_path() / fmt::format("waits-{}", ::getpid());
  std::filesystem::create_directories(folder);
  syncline::bench::run(writes, folder);
  if (argc <= 2) std::filesystem::remove_all(folder);
}
