// Usage: agreed_history FAULTS SEED
//
// Nine threads on three voters write, swap and read registers of an agreed keyspace. Meanwhile, so many
// faults happen, one at a time. Prints a line for each call, which porcupine/main.go explains and checks.
#include <fmt/core.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "net/node.h"
#include "tests/stress/crew.h"
#include "tests/support/eventually.h"
#include "tests/support/folder.h"

namespace syncline::stress {
namespace {

using namespace std::chrono_literals;

constexpr std::string_view agreed_keyspace = "agreed/registers";
constexpr std::size_t voter_count = 3;
constexpr std::size_t register_count = 4;
// A fault lasts up to twice as long, so some calls end without a known outcome.
constexpr std::chrono::milliseconds call_timeout = 1s;

[[noreturn]] void give_up(const Error& error) {
  fmt::print(stderr, "agreed_history: {}\n", to_string(error));
  std::_Exit(1);
}

template <class T>
T must(Result<T> result) {
  if (!result) give_up(result.error());
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

class Voters {
 public:
  Voters() {
    replicas_.reserve(voter_count);
    std::vector<ActorId> ids;
    for (std::size_t i = 0; i < voter_count; ++i) {
      Replica& replica = replicas_.emplace_back(must(Replica::open({.path = folder_ / std::to_string(i)})));
      if (i == 0) must(replica.found(agreed_keyspace));
      static_cast<void>(replica.keyspace(agreed_keyspace));
      NodeOptions options{
          .cluster = "history", .listen = "127.0.0.1:0", .tick_interval = 100ms, .backoff_max = 200ms};
      if (i > 0) options.join = {nodes_[0].address()};
      nodes_.push_back(must(Node::start(replica, options)));
      ids.push_back(must(replica.voter_id(agreed_keyspace)));
    }
    must(replicas_[0].set_voters(agreed_keyspace, ids, 60s));
  }

  Keyspace keyspace_of(std::size_t voter) { return replicas_[voter].keyspace(agreed_keyspace); }

  // Cuts one link, pauses a node, or purges a replica. The three take turns.
  void begin_fault(Random& random) {
    const std::size_t voter = random.below(voter_count);
    switch (faults_++ % 3) {
      case 0:
        return nodes_[voter].block({nodes_[(voter + 1) % voter_count].address()});
      case 1:
        return nodes_[voter].pause();
      default:
        must(replicas_[voter].trim_memory());
        must(replicas_[voter].purge());
    }
  }
  void heal() {
    for (Node& node : nodes_) {
      node.block({});
      node.resume();
    }
  }

 private:
  Folder folder_;
  std::vector<Replica> replicas_;
  std::vector<Node> nodes_;
  std::size_t faults_ = 0;
};

// One call on one register. It begins when this object is made.
class Call {
 public:
  Call(Keyspace keyspace, std::size_t key) : keyspace_(std::move(keyspace)), key_(std::to_string(key)) {}

  void peek() { print("peek", 0, number_in(must(keyspace_.reg(key_).value())), "ok"); }

  // Returns false if the voters didn't answer in time.
  bool read(std::chrono::milliseconds timeout) {
    if (const auto caught_up = keyspace_.catch_up(timeout); !caught_up) {
      print("read", 0, 0, outcome_of(caught_up.error()));
      return false;
    }
    print("read", 0, number_in(must(keyspace_.reg(key_).value())), "ok");
    return true;
  }

  // A swap also reads the value that it replaces. No two calls write the same value.
  void write(bool is_swap) {
    static std::atomic<std::int64_t> last_value = 0;
    const std::int64_t value = ++last_value;
    std::int64_t seen = 0;
    const auto done = keyspace_.agree(
        [&](Update& update) {
          if (is_swap) seen = number_in(update.reg(key_).value());
          update.reg(key_).set(value);
        },
        call_timeout);
    print(is_swap ? "swap" : "write", value, seen, done ? "ok" : outcome_of(done.error()));
  }

 private:
  static std::int64_t now_ns() { return std::chrono::steady_clock::now().time_since_epoch() / 1ns; }
  static std::int64_t number_in(const std::optional<Value>& value) { return value ? *value->integer() : 0; }
  static const char* outcome_of(const Error& error) {
    if (error.code == Errc::no_peer) return "refused";
    if (error.code == Errc::timeout) return "unknown";
    give_up(error);
  }

  void print(const char* kind, std::int64_t written, std::int64_t seen, const char* outcome) const {
    fmt::print("{} {} {} {} {} {} {}\n", kind, key_, written, seen, outcome, began_ns_, now_ns());
  }

  Keyspace keyspace_;
  std::string key_;
  std::int64_t began_ns_ = now_ns();
};

void make_any_call(const Keyspace& keyspace, Random& random) {
  Call call(keyspace, random.below(register_count));
  const std::size_t kind = random.below(5);
  if (kind < 2) return call.write(kind == 1);
  if (kind < 4) return static_cast<void>(call.read(call_timeout));
  call.peek();
}

void record_history(std::int64_t faults, std::uint64_t seed) {
  Watchdog watchdog(120s);
  Voters voters;
  Crew callers(watchdog, 2 * seed);
  for (std::size_t i = 0; i < 3 * voter_count; ++i) {
    callers.add(fmt::format("call voter {}", i % voter_count), 20ms,
                [keyspace = voters.keyspace_of(i % voter_count)](Random& random) {
                  make_any_call(keyspace, random);
                });
  }
  Crew saboteur(watchdog, 2 * seed + 1);
  saboteur.add("begin or end a fault", call_timeout, [&, is_faulty = false](Random& random) mutable {
    std::exchange(is_faulty, !is_faulty) ? voters.heal() : voters.begin_fault(random);
  });
  while (!test::eventually([&] { return saboteur.fewest_steps() >= 2 * faults; })) continue;
  saboteur.stop();
  voters.heal();
  callers.stop();

  // Without faults, each voter must answer again.
  watchdog.add_activity("read after the last fault").run([&] {
    for (std::size_t voter = 0; voter < voter_count; ++voter)
      for (std::size_t key = 0; key < register_count; ++key)
        while (!test::eventually([&] { return Call(voters.keyspace_of(voter), key).read(call_timeout); }))
          continue;
  });
}

}  // namespace
}  // namespace syncline::stress

int main(int count, char** arguments) {
  if (count != 3) {
    std::fputs("usage: agreed_history FAULTS SEED\n", stderr);
    return 2;
  }
  syncline::stress::record_history(std::strtoll(arguments[1], nullptr, 10),
                                   std::strtoull(arguments[2], nullptr, 10));
  return std::fflush(stdout) == 0 ? 0 : 1;
}
