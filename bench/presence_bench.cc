// Measures how long it takes until no hub lists a dead node any more, over loopback with default options.
//
//   presence_bench
//
// Eight hubs watch. Other hubs and devices run in processes of their own, and die at different moments of a
// tick. A killed process closes its links. A stopped one leaves them open and silent.
#include <fmt/core.h>
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <chrono>
#include <deque>
#include <string>
#include <thread>
#include <vector>

#include "bench/record.h"
#include "net/node.h"

namespace syncline::bench {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t watchers = 8;
constexpr int rounds = 5;

[[noreturn]] void run_victim(std::string_view role, const std::string& hub) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  Replica replica = *Replica::open();
  const auto node = Node::start(
      replica, role == "hub" ? NodeOptions{.cluster = "bench", .listen = "127.0.0.1:0", .join = {hub}}
                             : NodeOptions{.cluster = "bench", .attach = {hub}});
  require(node.has_value(), "a node starts");
  while (true) ::pause();
}

void wait_until_all_list(const std::vector<Node>& hubs, std::size_t count) {
  const auto until = std::chrono::steady_clock::now() + 2min;
  for (const Node& hub : hubs) {
    while (hub.nodes().size() != count) {
      require(std::chrono::steady_clock::now() < until, "all hubs list the living nodes");
      std::this_thread::sleep_for(10ms);
    }
  }
}

void measure(const std::vector<Node>& hubs, const char* role, int signal, int round) {
  const std::string address = hubs.front().address();
  const pid_t victim = ::fork();
  require(victim >= 0, "there is a second process");
  if (victim == 0) ::_exit(::execl("/proc/self/exe", "presence_bench", role, address.c_str(), nullptr));
  wait_until_all_list(hubs, watchers + 1);
  std::this_thread::sleep_for(round * 1'000ms / rounds);
  const Stopwatch watch;
  ::kill(victim, signal);
  wait_until_all_list(hubs, watchers);
  Record("syncline", "presence", role, watchers, signal == SIGKILL ? "closed" : "silent")
      .took(watch.elapsed())
      .print();
  ::kill(victim, SIGKILL);
}

int run(int argc, char** argv) {
  if (argc == 3) run_victim(argv[1], argv[2]);
  std::deque<Replica> replicas;
  std::vector<Node> hubs;
  while (hubs.size() < watchers) {
    NodeOptions options{.cluster = "bench", .listen = "127.0.0.1:0"};
    if (!hubs.empty()) options.join = {hubs.front().address()};
    auto hub = Node::start(replicas.emplace_back(*Replica::open()), options);
    require(hub.has_value(), "a hub starts");
    hubs.push_back(std::move(*hub));
    std::this_thread::sleep_for(1'000ms / watchers);  // So that their ticks differ.
  }
  for (const int signal : {SIGKILL, SIGSTOP})
    for (const char* role : {"hub", "device"})
      for (int round = 0; round < rounds; ++round) measure(hubs, role, signal, round);
  return 0;
}

}  // namespace
}  // namespace syncline::bench

int main(int argc, char** argv) { return syncline::bench::run(argc, argv); }
