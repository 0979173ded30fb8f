// registry: five processes take user names and order numbers, while some of them are killed or cut off. In
// the end, no name belongs to two users, and no order number is missing.
//
//   registry            takes 10,000 names
//   registry --kill     also kills a voter every two seconds, and starts it again
//   registry --cut      also stops three of the five voters for three seconds
#include <fmt/core.h>
#include <signal.h>
#include <syncline/net.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>
#include <string>
#include <thread>

#include "demos/registry/voter.h"
#include "demos/system/system.h"

namespace registry {
namespace {

using namespace std::chrono_literals;
using namespace syncline;
using Clock = std::chrono::steady_clock;

struct Options {
  bool kills = false;
  bool cuts = false;
  std::int64_t names = 10'000;
};

// The processes of the voters.
class Voters {
 public:
  Voters(std::string folder, std::string address) : folder_(std::move(folder)), address_(std::move(address)) {
    for (std::size_t i = 0; i < voters; ++i) start(i);
  }
  ~Voters() {
    for (const pid_t process : processes_)
      if (process > 0) ::kill(process, SIGKILL), ::waitpid(process, nullptr, 0);
  }
  Voters(const Voters&) = delete;
  Voters& operator=(const Voters&) = delete;

  void start(std::size_t number) {
    processes_[number] = ::fork();
    if (processes_[number] != 0) return;
    ::execl(program_.c_str(), "registry", "--voter", std::to_string(number).c_str(), folder_.c_str(),
            address_.c_str(), nullptr);
    std::_Exit(1);
  }
  void kill(std::size_t number) {
    ::kill(processes_[number], SIGKILL);
    ::waitpid(processes_[number], nullptr, 0);
  }
  // Stops the first `count` voters, or lets them go on. Their links stay open but silent.
  void signal_first(std::size_t count, int signal) const {
    for (std::size_t i = 0; i < count; ++i) ::kill(processes_[i], signal);
  }

 private:
  std::string program_ = demo::own_program();
  std::string folder_;
  std::string address_;
  std::array<pid_t, voters> processes_{};
};

std::int64_t last_order(const Keyspace& registry) {
  const auto last = registry.reg("last order").value();
  return last && *last ? *(*last)->integer() : 0;
}

// Tries a write during the cut, and prints how it ends. Returns its error if that came in time.
std::optional<Errc> try_write(Keyspace& registry, const char* key) {
  const auto asked = Clock::now();
  const auto written = registry.agree([&](Update& tx) { tx.reg(key).set("hello"); }, 500ms);
  const auto took = Clock::now() - asked;
  fmt::print("        the {} may wait 500 ms, and ends after {} ms:\n          {}\n", key, took / 1ms,
             written ? "IT TOOK EFFECT" : to_string(written.error()));
  return !written && took < 1s ? std::optional(written.error().code) : std::nullopt;
}

// Stops a majority of the voters for a while. Returns whether reads go on, and writes fail in time.
bool cut_off(Keyspace registry, const Voters& processes) {
  fmt::print("        three of five voters stand still for 3 s, so nobody can decide\n");
  processes.signal_first(3, SIGSTOP);
  // The first write leaves before this replica can know of the cut.
  const bool notices = try_write(registry, "first write").has_value();
  std::this_thread::sleep_for(2s);
  const std::int64_t before = last_order(registry);
  std::string write = "next write";
  std::optional<Errc> end = try_write(registry, write.c_str());
  // On a busy machine, the replica may need longer to notice the silence.
  for (int number = 3; number < 10 && end == Errc::timeout; ++number)
    end = try_write(registry, (write = fmt::format("write number {}", number)).c_str());
  const bool is_unavailable = end == Errc::no_peer;
  const bool stands = last_order(registry) == before;
  processes.signal_first(3, SIGCONT);
  fmt::print("        meanwhile, all {} orders can be read, and none was added: {}\n", before,
             stands ? "yes" : "NO");
  const bool is_absent = registry.catch_up(60s) && !registry.reg(write).value().value_or(Value(true));
  fmt::print("        the voters are back, and that write has had no effect: {}\n", is_absent ? "yes" : "NO");
  return notices && is_unavailable && stands && is_absent;
}

// Waits until all voters have reported the digest that the observer's copy has.
bool have_equal_digests(const Keyspace& registry, const Keyspace& shared) {
  for (const auto end = Clock::now() + 30s; Clock::now() < end; std::this_thread::sleep_for(20ms)) {
    const Value own = digest_of(registry);
    std::size_t equal = 0;
    for (std::size_t i = 0; i < voters; ++i)
      if (shared.reg(fmt::format("digest/{}", i)).value().value_or(std::nullopt) == own) ++equal;
    if (equal == voters) return true;
  }
  return false;
}

// Lets the voters work until `names` are taken, and makes trouble meanwhile. Returns the longest time without
// a new order, or nothing after a failure. Prints what happens.
std::optional<std::chrono::milliseconds> watch(const Options& options, const Keyspace& registry,
                                               Voters& processes) {
  Clock::duration longest{};
  auto changed = Clock::now(), trouble = changed - 2s;  // Even a short run gets some trouble.
  std::size_t victim = 0;
  for (std::int64_t seen = 0; seen < options.names;) {
    std::this_thread::sleep_for(5ms);
    const auto now = Clock::now();
    if (now - changed > 60s) {
      fmt::print("no name was taken for a minute\n");
      return std::nullopt;
    }
    if (const std::int64_t last = last_order(registry); last > seen) {
      if (seen > 0) longest = std::max(longest, now - changed);
      if (last / 1'000 > seen / 1'000) fmt::print("{:>6} names taken\n", last / 1'000 * 1'000);
      seen = last, changed = now;
    }
    if (seen == 0 || now - trouble < 2s) continue;
    trouble = now;
    if (options.kills) {
      fmt::print("        voter {} is killed and starts again\n", victim);
      processes.kill(victim);
      processes.start(victim);
      victim = (victim + 1) % voters;
    } else if (options.cuts && victim++ == 0) {
      if (!cut_off(registry, processes)) return std::nullopt;
      changed = Clock::now();
    }
  }
  return std::chrono::duration_cast<std::chrono::milliseconds>(longest);
}

// Compares the registry with what each voter was promised. Returns whether all is well.
bool check(const Keyspace& registry, const std::string& folder) {
  const std::int64_t last = last_order(registry);
  std::map<std::string, std::int64_t> numbers;
  std::int64_t holes = 0, doubles = 0, wrong = 0, receipts = 0;
  for (std::int64_t number = 1; number <= last; ++number) {
    const auto name = registry.reg(fmt::format("order/{}", number)).value();
    if (!name || !*name) {
      ++holes;
    } else if (!numbers.emplace(*(*name)->text(), number).second) {
      ++doubles;
    }
  }
  for (std::size_t i = 0; i < voters; ++i) {
    std::ifstream file(fmt::format("{}/receipts{}", folder, i));
    std::string name;
    for (std::int64_t number = 0; file >> number >> name; ++receipts) {
      const auto found = numbers.find(name);
      if (found == numbers.end() || found->second != number) ++wrong;
    }
  }
  fmt::print(
      "\n{:>6} names taken\n{:>6} taken twice\n{:>6} order numbers missing\n{:>6} confirmations, {} of them "
      "wrong\n",
      last, doubles, holes, receipts, wrong);
  return holes + doubles + wrong == 0 && receipts > 0;
}

int run(const Options& options) {
  const std::string folder = (std::filesystem::temp_directory_path() / "registry.XXXXXX").string();
  std::string made = folder;
  if (::mkdtemp(made.data()) == nullptr)
    return fmt::print(stderr, "no directory can be made at {}\n", folder), 1;
  // The observer is no voter. It reads its own copy of the registry.
  auto replica = Replica::open();
  Keyspace registry = replica->keyspace(names);
  Keyspace shared = replica->keyspace(setup);
  auto node = Node::start(*replica, {.cluster = cluster, .listen = "127.0.0.1:0"});
  if (!node) return fmt::print(stderr, "{}\n", to_string(node.error())), 1;
  fmt::print("{} voters take user names and order numbers. Three of them must agree on each.\n", voters);
  bool well = false;
  {
    Voters processes(made, node->address());
    for (int i = 0; i < 600 && replica->voters(names).size() < voters; ++i) std::this_thread::sleep_for(50ms);
    static_cast<void>(shared.update([](Update& tx) { tx.reg("started").set(true); }));
    const auto longest = watch(options, registry, processes);
    static_cast<void>(shared.update([](Update& tx) { tx.reg("stopped").set(true); }));
    const bool equal = have_equal_digests(registry, shared);
    well = check(registry, made) && equal && longest;
    fmt::print("{:>6} copies have {} digests\n", voters + 1, equal ? "equal" : "DIFFERENT");
    if (longest) fmt::print("{:>6} ms was the longest time without a new name\n", longest->count());
  }
  std::filesystem::remove_all(made);
  fmt::print("{}\n", well ? "Each name has one owner, and nothing is missing." : "THE REGISTRY IS WRONG.");
  return well ? 0 : 1;
}

}  // namespace
}  // namespace registry

int main(int argc, char** argv) {
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  const std::string first = argc > 1 ? argv[1] : "";
  if (first == "--voter" && argc == 5) {
    demo::end_with_parent();
    return registry::run_voter(std::strtoul(argv[2], nullptr, 10), argv[3], argv[4]);
  }
  registry::Options options;
  for (int i = 1; i < argc; ++i) {
    const std::string argument = argv[i];
    if (argument == "--kill") {
      options.kills = true;
    } else if (argument == "--cut") {
      options.cuts = true;
    } else if (const long names = std::strtol(argv[i], nullptr, 10); names > 0) {
      options.names = names;
    } else {
      fmt::print("usage: registry [--kill | --cut] [NAMES]\n");
      return argument == "--help" ? 0 : 2;
    }
  }
  return registry::run(options);
}
