// Measures how long three voters take to decide a change, each in a process with a disk of its own. In turns
// with that, measures a put of etcd with three members on the same disk, if etcd is installed.
//
//   agree [DIRECTORY [CHANGES]]
#include <fmt/core.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "bench/etcd_cluster.h"
#include "bench/record.h"
#include "net/node.h"
#include "store/replica.h"

namespace syncline::bench {
namespace {

using std::chrono::milliseconds;

constexpr std::size_t together = 64;  // Callers at the same time, for the second measurement.
constexpr milliseconds patience(30'000);

Replica open(const std::string& folder, int number) {
  auto replica = Replica::open({.path = fmt::format("{}/voter{}.db", folder, number)});
  require(replica.has_value(), "the replica opens");
  return std::move(*replica);
}

// A voter that does nothing but vote. It publishes its id in an ordinary keyspace.
[[noreturn]] void run_voter(const std::string& folder, int number, int address) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  std::string first(64, '\0');
  const ssize_t size = ::read(address, first.data(), first.size());
  require(size > 0, "the first voter has an address");
  first.resize(static_cast<std::size_t>(size));
  Replica replica = open(folder, number);
  replica.keyspace("agreed/bench");
  auto node = Node::start(replica, {.cluster = "bench", .listen = "127.0.0.1:0", .join = {first}});
  require(node.has_value(), "the voter starts");
  const ActorId id = *replica.voter_id("agreed/bench");
  require(replica.keyspace("voters")
              .update([&](Update& tx) { tx.set("ids").insert(Blob{std::string(id.view())}); })
              .has_value(),
          "the voter publishes its id");
  for (;;) ::pause();
}

std::vector<ActorId> voters_of(Replica& replica) {
  std::vector<ActorId> ids{*replica.voter_id("agreed/bench")};
  const auto listed = replica.keyspace("voters").set("ids").elements();
  for (const Value& each : *listed) ids.push_back(*ActorId::from(each.blob()->bytes));
  return ids;
}

using Change = std::function<void(std::size_t caller)>;

struct Contestant {
  std::string_view name;
  Change change;
  std::vector<double> took{};  // By each call, in milliseconds.
  Elapsed elapsed{};

  // Calls `change` again and again from several threads.
  void take_turn(std::size_t callers, std::size_t changes) {
    std::atomic<std::size_t> next = took.size();
    took.resize(took.size() + changes);
    const Stopwatch all;
    std::vector<std::thread> threads;
    for (std::size_t caller = 0; caller < callers; ++caller)
      threads.emplace_back([&, caller] {
        for (std::size_t i; (i = next++) < took.size();) {
          const Stopwatch one;
          change(caller);
          took[i] = one.elapsed().wall_ms;
        }
      });
    for (std::thread& thread : threads) thread.join();
    elapsed.wall_ms += all.elapsed().wall_ms;
    elapsed.cpu_ms += all.elapsed().cpu_ms;
  }
};

// Prints the rate, and the median and the 99th percentile of the time that one call takes. The contestants
// take turns, because the speed of a shared disk changes from second to second.
void measure(std::vector<Contestant> contestants, std::size_t callers, std::size_t changes) {
  constexpr std::size_t turns = 10;
  for (std::size_t turn = 0; turn < turns; ++turn)
    for (Contestant& each : contestants) each.take_turn(callers, std::max<std::size_t>(changes / turns, 1));
  for (Contestant& each : contestants) {
    std::sort(each.took.begin(), each.took.end());
    Record(each.name, "agree", "", callers, "change")
        .took(each.elapsed)
        .ops(each.took.size())
        .number("median_ms", each.took[each.took.size() / 2])
        .number("p99_ms", each.took[each.took.size() * 99 / 100])
        .print();
  }
}

void measure_beside(std::vector<Contestant> contestants, const std::string& folder, std::size_t changes,
                    int address) {
  Replica replica = open(folder, 0);
  auto node = Node::start(replica, {.cluster = "bench", .listen = "127.0.0.1:0"});
  require(node.has_value(), "the first voter starts");
  require(replica.found("agreed/bench").has_value(), "the keyspace is founded");
  replica.keyspace("voters");
  const std::string told = node->address();
  for (int i = 0; i < 2; ++i) {
    require(::write(address, told.data(), told.size()) > 0, "the others learn the address");
    require(
        replica.keyspace("voters")
            .wait_until(
                [&](Reader& reader) { return reader.set("ids").size() == static_cast<std::size_t>(i + 1); },
                patience)
            .has_value(),
        "a voter connects");
  }
  Keyspace names = replica.keyspace("agreed/bench");
  const auto replaced = replica.set_voters("agreed/bench", voters_of(replica), patience);
  require(replaced.has_value(), replaced ? "" : to_string(replaced.error()));
  const auto change = [&](std::size_t caller) {
    const auto agreed =
        names.agree([&](Update& tx) { tx.reg("key" + std::to_string(caller)).set("value"); }, patience);
    require(agreed.has_value(), agreed ? "" : to_string(agreed.error()));
  };
  contestants.insert(contestants.begin(), {"syncline", change});
  measure(contestants, 1, changes);
  measure(contestants, together, changes * 10);
}

void measure_beside_etcd(const std::string& folder, std::size_t changes, int address) {
  const EtcdCluster cluster(folder);
  std::vector<std::unique_ptr<EtcdClient>> clients;
  for (std::size_t i = 0; i < together; ++i) clients.push_back(std::make_unique<EtcdClient>(cluster.port()));
  const auto until = std::chrono::steady_clock::now() + patience;
  while (!clients.front()->put()) {
    require(std::chrono::steady_clock::now() < until, "etcd starts");
    std::this_thread::sleep_for(milliseconds(20));
  }
  const auto change = [&](std::size_t caller) { require(clients[caller]->put(), "etcd takes a key"); };
  measure_beside({{"etcd", change}}, folder, changes, address);
}

}  // namespace

int run(int argc, char** argv) {
  const std::string folder = fmt::format("{}/agree.{}", argc > 1 ? argv[1] : ".", ::getpid());
  const std::size_t changes = argc > 2 ? std::strtoul(argv[2], nullptr, 10) : 1'000;
  std::filesystem::create_directories(folder);
  int address[2];
  require(::pipe(address) == 0, "there is a pipe");
  std::vector<pid_t> voters;
  for (int number = 1; number <= 2; ++number)
    if (voters.emplace_back(::fork()) == 0) run_voter(folder, number, address[0]);
  if (std::system("command -v etcd >/dev/null") == 0) {
    measure_beside_etcd(folder, changes, address[1]);
  } else {
    fmt::print(stderr, "etcd isn't installed, so there is nothing to compare with\n");
    measure_beside({}, folder, changes, address[1]);
  }
  for (const pid_t voter : voters)  // They still rename files in the folder.
    if (voter > 0 && ::kill(voter, SIGKILL) == 0) ::waitpid(voter, nullptr, 0);
  std::filesystem::remove_all(folder);
  return 0;
}

}  // namespace syncline::bench

int main(int argc, char** argv) { return syncline::bench::run(argc, argv); }
