// Interleaves the public calls of five threads on a replica that has a link to a peer.
#include <gtest/gtest.h>
#include <sqlite3.h>

#include <array>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/interleavings/search.h"
#include "tests/interleavings/shop.h"
#include "tests/net/virtual/scheduler.h"
#include "tests/support/random.h"
#include "tests/support/scale.h"

namespace syncline::interleavings {
namespace {

using namespace std::chrono_literals;

virt::Scheduler& scheduler() { return virt::Scheduler::get(); }

// Carries frames on a thread of its own, as a node does. Connects again after a purge or a drop.
class Transport {
 public:
  Transport(Replica& one, Replica& other) : replicas_{&one, &other} {}

  // Returns after stop().
  void run() {
    while (!is_stopped_) {
      if (!links_[0] || links_[0]->error() || links_[1]->error()) connect();
      is_woken_ = false;
      links_[0]->run(), links_[1]->run();
      while (carry(*links_[0], *links_[1]) + carry(*links_[1], *links_[0]) > 0) continue;
      if (!is_woken_) scheduler().wait_on(this, scheduler().now() + 100ms);
    }
  }
  // The links stay, so they meet the closing of the replica.
  void stop() {
    is_stopped_ = true;
    wake();
  }

 private:
  void connect() {
    for (std::size_t side = 0; side < 2; ++side) {
      links_[side].reset();
      links_[side] = replicas_[side]->connect({}, [this] { wake(); });
    }
  }
  void wake() {
    is_woken_ = true;
    scheduler().notify(this);
  }
  static int carry(Replica::Link& from, Replica::Link& to) {
    const auto frame = from.send();
    return frame && to.receive(*frame) ? 1 : 0;
  }

  std::array<Replica*, 2> replicas_;
  bool is_woken_ = false;
  bool is_stopped_ = false;
  std::array<std::unique_ptr<Replica::Link>, 2> links_;
};

Time read_own_clock() {
  const AppFunction function;
  const auto now = std::chrono::floor<std::chrono::milliseconds>(scheduler().now());
  return {.monotonic = now, .wall = virt::Scheduler::epoch + now};
}

ReplicaOptions draw_options(Random& random, const std::string& folder) {
  ReplicaOptions options;
  if (random.chance(1, 4)) options.clock = read_own_clock;
  if (random.chance(1, 4)) return options;
  options.path = folder + "shop.db";
  if (random.chance(1, 2)) options.durability = Durability::relaxed;
  if (random.chance(1, 3)) options.commit_window = 30ms;
  return options;
}

// The calls that a thread may favour come first. With uniform calls, races of two of them would be rare.
constexpr std::size_t favourite_calls = 8;
constexpr std::array calls_on_handles = {
    &Shop::read,         &Shop::loop,         &Shop::read_fields,     &Shop::read_pair,
    &Shop::read_text,    &Shop::export_all,   &Shop::update_at_peer,  &Shop::update,
    &Shop::abort_update, &Shop::update_async, &Shop::update_in_steps, &Shop::wait_until,
    &Shop::watch,        &Shop::add_gathered, &Shop::add_gathered,    &Shop::read_gathered,
    &Shop::read_dropped};

class Run {
 public:
  Run(Random& random, const std::string& folder)
      : random_(random),
        folder_(folder),
        options_(draw_options(random, folder)),
        replica_(Replica::open(options_).value()),
        shop_(*replica_, peer_, random.chance(1, 3)) {}

  void play() {
    constexpr std::array<virt::Micros, 3> work_max = {20us, 300us, 1'500us};
    scheduler().begin_preempting({.steps_between_switches = std::size_t{8} << random_.below(6),
                                  .work_max = work_max[random_.below(work_max.size())],
                                  .give_up = fail,
                                  .steps_max = 5'000'000});
    virt::Fiber* const transport = scheduler().start([this] { transport_.run(); });
    virt::Fiber* const operator_thread = start([this](Random& own) { call_replica(own); });
    std::vector<virt::Fiber*> users;
    users.push_back(start([this](Random& own) { call_handle(own, &Shop::update); }));
    for (int i = 0; i < 3; ++i) {
      const auto favourite = calls_on_handles[random_.below(favourite_calls)];
      users.push_back(start([this, favourite](Random& own) { call_handle(own, favourite); }));
    }

    scheduler().join(operator_thread);
    const bool closes_early = random_.chance(1, 2);
    if (!closes_early) join(users);
    transport_.stop();
    scheduler().join(transport);
    if (!closes_early) shop_.check_end(*replica_);
    shop_.note_closing();
    replica_.reset();
    join(users);
    if (options_.path.empty()) return;
    Replica reopened = Replica::open({.path = options_.path}).value();
    shop_.check_end(reopened);
  }

 private:
  // Starts a thread that makes five calls.
  template <class Call>
  virt::Fiber* start(Call call) {
    return scheduler().start([call, own = Random(random_.next())]() mutable {
      for (int left = 5; left > 0; --left) {
        call(own);
        if (own.chance(1, 2)) scheduler().pass_time(virt::Micros(own.below(3'000)));
      }
    });
  }
  static void join(std::vector<virt::Fiber*>& threads) {
    for (virt::Fiber* const each : std::exchange(threads, {})) scheduler().join(each);
  }

  void call_handle(Random& own, void (Shop::*favourite)()) {
    (shop_.*(own.chance(2, 3) ? favourite : calls_on_handles[own.below(calls_on_handles.size())]))();
  }

  void call_replica(Random& own) {
    const auto check = [](const auto& result) {
      if (!result) fail(to_string(result.error()));
    };
    switch (own.below(12)) {
      case 0:
        return shop_.back_up(*replica_, folder_ + std::to_string(own.next()) + ".db");
      case 1:
        if (!options_.path.empty()) check(replica_->convert(7));
        return;
      case 2:
        return check(replica_->purge());
      case 3:
        return shop_.fill_and_drop(*replica_);
      case 4:
        return check(replica_->trim_memory());
      case 5:
      case 6:
        return static_cast<void>(replica_->now());
      default:
        return call_handle(own, &Shop::read_fields);
    }
  }

  Random& random_;
  const std::string folder_;
  const ReplicaOptions options_;
  Replica peer_ = Replica::open().value();
  std::optional<Replica> replica_;
  Shop shop_;
  Transport transport_{*replica_, peer_};
};

void play(std::uint64_t seed, const std::string& folder) {
  Random random(~seed);
  Run(random, folder).play();
}

constexpr Program program{.play = play};

TEST(ReplicaSearch, ReadsAreWholeAndCurrentNoFunctionsOverlapAndAllCallsEnd) {
  EXPECT_EQ(search(program, 1, scaled(10'000)).failure, "");
}

TEST(ReplicaSearch, ASeedReplaysExactly) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    const std::uint64_t trace = search(program, seed, 1).trace;
    EXPECT_NE(search(program, seed + 100, 1).trace, trace);
    EXPECT_EQ(search(program, seed, 1).trace, trace) << seed;
  }
}

}  // namespace
}  // namespace syncline::interleavings

int main(int argc, char** argv) {
  sqlite3_config(SQLITE_CONFIG_SINGLETHREAD);  // All fibers share one thread.
  return syncline::interleavings::run_main(syncline::interleavings::program, argc, argv);
}
