// Runs real instances in virtual time. bench/gossip/README.md explains its steps and its figures.
//
//   fleet_bench SIZE [SETTING=VALUE ...] [STEP ...]
#include <fmt/core.h>
#include <sys/resource.h>

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "net/peers/relay_switch.h"
#include "net/profile.h"
#include "store/health/health_admin.h"
#include "store/store.h"
#include "store/system/thread.h"
#include "tests/net/virtual/world.h"

namespace syncline::bench {
namespace {

using namespace std::chrono_literals;
using virt::Micros;

void require(bool holds, std::string_view what) {
  if (holds) return;
  fmt::print(stderr, "fleet_bench: expected that {}\n", what);
  std::_Exit(1);
}

double seconds_in(Micros time) { return std::chrono::duration<double>(time).count(); }

struct Settings {
  std::size_t size = 0;
  std::map<std::string, std::size_t> values = {{"relays", 1}, {"records", 8}, {"batch", 0}, {"seed", 1}};
};

struct Instance {
  virt::Machine& machine;
  virt::Process& process;
  std::optional<ServiceInstance> service{};
  std::optional<Keyspace> data{};
  std::optional<Subscription> watch{};
  bool runs = true;

  Replica& replica() { return service->replica; }
  Node& node() { return service->node; }
};
using Instances = std::vector<Instance*>;

// The instances, and what the benchmark does to them.
class Cluster {
 public:
  // A key whose way to all instances is timed.
  struct Probe {
    Micros written{0};
    Micros arrived{0};
    std::size_t holders = 0;
  };

  explicit Cluster(const Settings& settings)
      : world_(settings.values.at("seed")),
        random_(settings.values.at("seed")),
        records_(settings.values.at("records")) {}

  virt::World& world() { return world_; }
  const std::deque<Instance>& all() const { return all_; }
  const std::deque<Probe>& probes() const { return probes_; }
  std::int64_t counted() const { return counted_; }
  std::size_t failed_stops() const { return failed_stops_; }
  bool is_stopping() const { return open_stops_ > 0; }
  Instances running() {
    Instances found;
    for (Instance& each : all_)
      if (each.runs) found.push_back(&each);
    return found;
  }
  Instances of_role(bool follows) {
    Instances found = running();
    std::erase_if(found, [&](Instance* each) {
      return HealthAdmin(each->replica()).surroundings().value_or(Surroundings()).is_follower != follows;
    });
    return found;
  }
  bool is_ready(Instance* each) {
    return world_.as(each->process, [&] { return each->replica().check_ready().has_value(); });
  }

  // The name lists some running instances, at random.
  void publish() {
    std::vector<std::string> ips;
    for (const Instance* const each : running()) ips.push_back(each->machine.ip());
    std::shuffle(ips.begin(), ips.end(), random_);
    ips.resize(std::min(ips.size(), records_));
    world_.names().set_records("peers.internal", ips);
  }
  Instance& start() {
    virt::Machine& machine = world_.add_machine();
    Instance& added = all_.emplace_back(Instance{machine, world_.start_process(machine)});
    ProfileOptions options =
        instance_options({.cluster = "edge", .peers = {"peers.internal:7946"}, .listen = "0.0.0.0:7946"});
    options.node.insecure_plaintext = true;
    options.replica.log = [](LogLevel, std::string_view, const auto&) {};
    world_.as(added.process, [&] {
      added.service = start_instance_with(options).value();
      added.data = added.replica().keyspace("data");
      added.watch = added.data->watch("p", [this](const EventBatch& batch) { note_arrivals(batch); });
    });
    return added;
  }
  void stop(Instance& instance) {
    instance.runs = false;
    ++open_stops_;
    const auto work = [this, &instance] {
      if (!instance.node().stop_within(10s)) ++failed_stops_;
      --open_stops_;
    };
    world_.as(instance.process, [&] { stops_.push_back(os::Thread::start("stop", work).value()); });
  }
  void kill(Instance& instance) {
    instance.runs = false;
    world_.kill(instance.process);
  }

  // Like gossip.py, writes a new key of 16 bytes with 32 random characters.
  void write_key(Instance& writer) {
    const std::string key = fmt::format("p{}{:06}", random_text(9), probes_.size());
    probes_.push_back({world_.age()});
    update(writer, [&](Update& tx) { tx.reg(key).set(Value(random_text(32))); });
  }
  void count(Instance& writer) {
    ++counted_;
    update(writer, [](Update& tx) { tx.counter("n").add(1); });
  }
  // Writes at random moments and instances. Some writes are keys, and the others count.
  void load(const Instances& writers, double rate, double keys_per_second, Micros length) {
    const auto uniform = [this] { return static_cast<double>((random_() >> 11) + 1) * 0x1p-53; };
    for (const Micros end = world_.age() + length; world_.age() < end;) {
      Instance& writer = *writers[random_() % writers.size()];
      uniform() * rate <= keys_per_second ? write_key(writer) : count(writer);
      world_.pass_time(Micros(1 + std::llround(-std::log(uniform()) * 1e6 / rate)));
    }
  }

 private:
  void update(Instance& writer, const std::function<void(Update&)>& change) {
    require(world_.as(writer.process, [&] { return writer.data->update(change).has_value(); }),
            "an instance writes");
  }
  std::string random_text(std::size_t size) {
    constexpr std::string_view letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    std::string text;
    while (text.size() < size) text += letters[random_() % letters.size()];
    return text;
  }
  void note_arrivals(const EventBatch& batch) {
    for (const Event& event : batch.events) {
      Probe& probe = probes_.at(std::stoul(std::string(event.key).substr(10)));
      ++probe.holders;
      probe.arrived = world_.age();
    }
  }

  virt::World world_;
  std::mt19937_64 random_;
  const std::size_t records_;
  std::deque<Instance> all_;
  std::deque<Probe> probes_;
  std::deque<os::Thread> stops_;
  std::int64_t counted_ = 0;
  std::size_t open_stops_ = 0;
  std::size_t failed_stops_ = 0;
};

// Measures from its construction on.
class Meter {
 public:
  explicit Meter(Cluster& cluster) : cluster_(cluster), before_(read()) {}

  // Prints the rates for one instance and one second.
  void print_rates() const {
    const Reading after = read();
    const double time = seconds_in(after.age - before_.age);
    const double each = time * static_cast<double>(cluster_.running().size());
    double sum = 0;
    double most = 0;
    for (std::size_t i = 0; i < after.bytes.size(); ++i) {
      const double sent = after.bytes[i] - (i < before_.bytes.size() ? before_.bytes[i] : 0);
      sum += sent;
      most = std::max(most, sent);
    }
    fmt::print(" bytes_s={:.0f} busiest={:.0f} packets_s={:.2f} cpu_ms_s={:.2f} passes={} connections={}",
               sum / each, most / time, (after.packets - before_.packets) / each,
               1'000 * (after.processor - before_.processor) / each, after.passes - before_.passes,
               after.connections - before_.connections);
  }
  // Prints how long the keys took to reach all instances.
  void print_delays() const {
    std::vector<double> delays;
    const std::size_t size = cluster_.running().size();
    for (std::size_t i = before_.probes; i < cluster_.probes().size(); ++i)
      if (const Cluster::Probe& probe = cluster_.probes()[i]; probe.holders >= size)
        delays.push_back(1'000 * seconds_in(probe.arrived - probe.written));
    std::ranges::sort(delays);
    if (!delays.empty())
      fmt::print(" median_ms={:.0f} worst_ms={:.0f}", delays[delays.size() / 2], delays.back());
    fmt::print(" unfinished={}", cluster_.probes().size() - before_.probes - delays.size());
  }

 private:
  struct Reading {
    Micros age{0};
    std::vector<double> bytes{};  // Of each instance that has ever run.
    double packets = 0;
    double processor = 0;
    std::uint64_t passes = 0;
    std::uint64_t connections = 0;
    std::size_t probes = 0;
  };

  Reading read() const {
    constexpr std::uint64_t header_bytes = 104;  // Of IP and TCP, in a packet and its acknowledgement.
    rusage used{};
    getrusage(RUSAGE_SELF, &used);
    Reading now{
        .age = cluster_.world().age(),
        .processor = seconds_in(std::chrono::seconds(used.ru_utime.tv_sec) + Micros(used.ru_utime.tv_usec)),
        .connections = cluster_.world().network().connections(),
        .probes = cluster_.probes().size()};
    for (const Instance& each : cluster_.all()) {
      const virt::Machine::Traffic& sent = each.machine.traffic();
      now.bytes.push_back(static_cast<double>(sent.bytes + header_bytes * sent.writes));
      now.packets += 2 * static_cast<double>(sent.writes);
      if (each.process.state() == virt::Process::State::running)
        now.passes += each.service->node.metrics().traffic.passes_in;
    }
    return now;
  }

  Cluster& cluster_;
  const Reading before_;
};

class FleetBench {
 public:
  explicit FleetBench(const Settings& settings) : settings_(settings), cluster_(settings) {}

  // Returns false if a state that must come about didn't.
  bool has_passed() const { return has_passed_; }

  void take(const std::string& step) {
    const std::string name = step.substr(0, step.find(':'));
    const double number = name == step ? 0 : std::stod(step.substr(name.size() + 1));
    const std::map<std::string, std::function<void()>> steps = {
        {"start", [&] { start(); }},
        {"wait", [&] { cluster_.world().pass_time(Micros(std::llround(number * 1e6))); }},
        {"idle", [&] { idle(); }},
        {"keys", [&] { write(number, number); }},
        {"count", [&] { write(number, 10); }},
        {"kill", [&] { kill({cluster_.of_role(true).at(0)}); }},
        {"kill-relays", [&] { kill(cluster_.of_role(false)); }},
        {"deploy", [&] { deploy(); }},
        {"check", [&] { check(); }}};
    require(steps.contains(name), step + " is a step");
    fmt::print("{:<12}", step);
    steps.at(name)();
    std::size_t ends = 0;
    for (Instance* const each : cluster_.running()) ends += each->node().metrics().links.hubs;
    fmt::print(" instances={} relays={} links={}\n", cluster_.running().size(),
               cluster_.of_role(false).size(), ends / 2);
  }

 private:
  // Prints how long after `began` this holds for all instances.
  void await(std::string_view what, Micros began, const std::function<bool(Instance*)>& holds) {
    const Instances all = cluster_.running();
    while (!std::ranges::all_of(all, holds) && cluster_.world().age() - began < 120s)
      cluster_.world().pass_time(250ms);
    const auto failing = std::ranges::count_if(all, std::not_fn(holds));
    has_passed_ = has_passed_ && failing == 0;
    failing == 0 ? fmt::print(" {}_s={:.1f}", what, seconds_in(cluster_.world().age() - began))
                 : fmt::print(" NOT_{}={}", what, failing);
  }
  void await_lists(Micros began) {
    await("listed", began, [size = cluster_.running().size()](Instance* each) {
      return each->node().metrics().roster.nodes == size;
    });
  }

  void start() {
    const Meter meter(cluster_);
    const Micros began = cluster_.world().age();
    Instance& first = cluster_.start();
    require(cluster_.world().as(first.process, [&] { return first.node().bootstrap().value_or(false); }),
            "the first instance begins the cluster");
    for (std::size_t count = 1; count < settings_.size; ++count) {
      if (const std::size_t batch = settings_.values.at("batch"); batch != 0 && count % batch == 0) {
        cluster_.publish();
        cluster_.world().pass_time(1s);
      }
      cluster_.start();
    }
    cluster_.publish();
    await("ready", began, [this](Instance* each) { return cluster_.is_ready(each); });
    await_lists(began);
    meter.print_rates();
  }
  void idle() {
    const Meter meter(cluster_);
    cluster_.world().pass_time(40s);
    meter.print_rates();
  }
  void write(double rate, double keys_per_second) {
    const Meter meter(cluster_);
    cluster_.load(cluster_.running(), rate, keys_per_second, rate < 10 ? 20s : 8s);
    meter.print_rates();
    cluster_.world().pass_time(3s);
    meter.print_delays();
  }
  void kill(const Instances& victims) {
    const Micros began = cluster_.world().age();
    for (Instance* const each : victims) cluster_.kill(*each);
    cluster_.publish();
    const Meter meter(cluster_);
    cluster_.load(cluster_.running(), 10, 10, 3s);
    await_lists(began);
    cluster_.world().pass_time(3s);
    meter.print_delays();
  }
  // Replaces a tenth at a time, while all count.
  void deploy() {
    const Meter meter(cluster_);
    const Micros began = cluster_.world().age();
    const Instances old = cluster_.running();
    const std::size_t batch = (old.size() + 9) / 10;
    for (std::size_t first = 0; first < old.size(); first += batch) {
      const std::size_t end = std::min(old.size(), first + batch);
      const Instances serving = cluster_.running();
      Instances fresh;
      while (fresh.size() < end - first) fresh.push_back(&cluster_.start());
      cluster_.publish();
      const Micros limit = cluster_.world().age() + 60s;
      while (!std::ranges::all_of(fresh, [this](Instance* each) { return cluster_.is_ready(each); })) {
        require(cluster_.world().age() < limit, "new instances are ready within a minute");
        cluster_.load(serving, 20, 0, 200ms);
      }
      cluster_.load(cluster_.running(), 20, 0, 2s);
      for (std::size_t i = first; i < end; ++i) {
        cluster_.count(*old[i]);
        cluster_.stop(*old[i]);
      }
      cluster_.publish();
      cluster_.load(cluster_.running(), 20, 0, 2s);
    }
    cluster_.world().wait_until([this] { return !cluster_.is_stopping(); }, 20s);
    meter.print_rates();
    fmt::print(" failed_stops={}", cluster_.failed_stops());
    has_passed_ = has_passed_ && cluster_.failed_stops() == 0;
    await_lists(began);
  }
  void check() {
    const Micros began = cluster_.world().age();
    const Keyspace& first = *cluster_.running().front()->data;
    await("exact", began, [&](Instance* each) {
      return each->data->counter("n").total() == cluster_.counted() &&
             each->data->digests() == first.digests();
    });
    await("healthy", began, [this](Instance* each) {
      return cluster_.world().as(each->process, [&] { return is_healthy(each->replica().findings()); });
    });
    fmt::print(" writers={}", first.version().entries().size());
  }

  const Settings settings_;
  Cluster cluster_;
  bool has_passed_ = true;
};

[[noreturn]] void run(const std::vector<std::string>& words) {
  require(!words.empty(), "the arguments are SIZE [SETTING=VALUE ...] [STEP ...]");
  Settings settings{.size = std::stoul(words[0])};
  std::vector<std::string> steps = {"start"};
  for (std::size_t i = 1; i < words.size(); ++i) {
    const std::size_t sign = words[i].find('=');
    if (sign == std::string::npos) {
      steps.push_back(words[i]);
      continue;
    }
    require(settings.values.contains(words[i].substr(0, sign)), words[i] + " is a setting");
    settings.values[words[i].substr(0, sign)] = std::stoul(words[i].substr(sign + 1));
  }
  set_relays_enabled(settings.values.at("relays") != 0);
  FleetBench bench(settings);
  for (const std::string& step : steps) bench.take(step);
  std::_Exit(bench.has_passed() ? 0 : 1);  // Killed processes can't be destroyed.
}

}  // namespace
}  // namespace syncline::bench

int main(int count, char** words) {
  std::setvbuf(stdout, nullptr, _IONBF, 0);
  syncline::bench::run({words + 1, words + count});
}
