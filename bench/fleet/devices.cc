// The devices of bench/fleet/scale.mjs: one quiet node for each line of the file `tokens`, all on one loop.
//
//   fleet_devices HUB
//
// It answers each of these lines when the work is done:
//
//   edit COUNT RATE [WRITERS]  makes edits, RATE in a second or with 0 as fast as they arrive. All devices
//                              take turns, or only the first WRITERS
//   login COUNT                lets devices connect again, one after the other
//   lose                       waits until no device is connected
//   return                     waits until all are in sync again
#include <fmt/core.h>
#include <poll.h>
#include <uv.h>

#include <chrono>
#include <cstdlib>
#include <deque>
#include <fstream>
#include <functional>
#include <iostream>
#include <optional>
#include <sstream>
#include <string>

#include "bench/record.h"
#include "net/node.h"
#include "store/store.h"

namespace syncline::bench {
namespace {

using Clock = std::chrono::steady_clock;
constexpr std::size_t team_size = 5;
constexpr std::size_t stride = 37;  // Spreads the work over the teams.

class Devices {
 public:
  explicit Devices(const std::string& hub) {
    uv_loop_init(&loop_);
    std::ifstream tokens("tokens");
    for (std::string token; tokens >> token;) {
      add(hub, token);
      if (all_.size() % 32 == 0) run_until([&] { return is_synced(all_.back()); });
    }
    await_all();
  }

  void run_until(const std::function<bool()>& holds) {
    for (const auto end = Clock::now() + std::chrono::minutes(5); !holds(); uv_run(&loop_, UV_RUN_NOWAIT)) {
      require(Clock::now() < end, "the devices finish in time");
      pollfd events{uv_backend_fd(&loop_), POLLIN, 0};
      if (uv_backend_timeout(&loop_) != 0) ::poll(&events, 1, 2);
    }
  }

  void edit(std::size_t count, std::size_t rate, std::size_t writers) {
    constexpr std::size_t on_the_way_max = 256;
    if (writers == 0 || writers > all_.size()) writers = all_.size();
    const auto began = Clock::now();
    for (std::size_t i = 0; i < count; ++i) {
      const auto due = began + std::chrono::microseconds(rate == 0 ? 0 : i * 1'000'000 / rate);
      run_until([&] { return Clock::now() >= due && count_on_the_way() < on_the_way_max; });
      const std::size_t user = ++marks_ * stride % writers;
      const auto written = all_[user].team.update([&](Update& tx) {
        tx.doc(fmt::format("task/{}", user % team_size)).put(fmt::format(R"({{"mark":{}}})", marks_));
      });
      require(written.has_value(), "a device writes");
      on_the_way_.emplace_back(user - user % team_size, *written);
    }
    run_until([&] { return count_on_the_way() == 0; });
  }

  void log_in_again(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
      Device& device = all_[i * stride % all_.size()];
      device.node->pause();
      run_until([&] { return !device.team.delivery().connected; });
      device.node->resume();
      if (i % 20 == 19) await_recent(i);
    }
  }

  void await_loss() {
    for (Device& device : all_) run_until([&] { return !device.team.delivery().connected; });
  }
  void await_all() {
    for (Device& device : all_) run_until([&] { return is_synced(device); });
  }

 private:
  struct Device {
    Replica replica;
    Keyspace team;
    std::optional<Node> node{};
  };

  static bool is_synced(const Device& device) {
    return device.team.delivery().state == Delivery::State::synced;
  }

  void await_recent(std::size_t last) {
    for (std::size_t i = last - 19; i <= last; ++i)
      run_until([&] { return is_synced(all_[i * stride % all_.size()]); });
  }

  void add(const std::string& hub, const std::string& token) {
    const std::size_t user = all_.size();
    Replica replica = *Replica::open({.host_runs = true});
    const Keyspace team = replica.keyspace(fmt::format("team/u{}u/1", user - user % team_size));
    Device& device = all_.emplace_back(Device{std::move(replica), team});
    NodeOptions options{
        .cluster = "default", .attach = {hub}, .loop = &loop_, .idle_interval = std::chrono::seconds(50)};
    options.security.authority = "authority.pem";
    options.security.user = fmt::format("u{}u", user);
    auto node = Node::start(device.replica, std::move(options));
    require(node.has_value(), node ? "" : "a device starts, but " + node.error().detail);
    require(device.node.emplace(std::move(*node)).log_in(token).has_value(), "a device takes its token");
  }

  std::size_t count_on_the_way() {
    for (; !on_the_way_.empty(); on_the_way_.pop_front()) {
      const auto& [first, version] = on_the_way_.front();
      for (std::size_t user = first; user < first + team_size; ++user)
        if (!all_[user].team.version().includes(version)) return on_the_way_.size();
    }
    return 0;
  }

  uv_loop_t loop_{};
  std::deque<Device> all_;
  std::deque<std::pair<std::size_t, Version>> on_the_way_;  // Edits, with the first device of their team.
  std::size_t marks_ = 0;
};

[[noreturn]] void serve_commands(const std::string& hub) {
  Devices devices(hub);
  for (std::string line;; std::cout << "done\n" << std::flush) {
    pollfd input{0, POLLIN, 0};
    devices.run_until([&] { return ::poll(&input, 1, 0) > 0; });
    if (!std::getline(std::cin, line)) std::_Exit(0);
    std::string command;
    std::size_t count = 0;
    std::size_t rate = 0;
    std::size_t writers = 0;
    std::istringstream(line) >> command >> count >> rate >> writers;
    if (command == "edit") devices.edit(count, rate, writers);
    if (command == "login") devices.log_in_again(count);
    if (command == "lose") devices.await_loss();
    if (command == "return") devices.await_all();
  }
}

}  // namespace
}  // namespace syncline::bench

int main(int argc, char** argv) {
  syncline::bench::require(argc == 2, "the hub's address is the only argument");
  syncline::bench::serve_commands(argv[1]);
}
