// Runs the simulator from the command line: one seed, or new seeds for some time.
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <optional>
#include <string>
#include <string_view>

#include "tests/sim/delivery/bad_days.h"
#include "tests/sim/delivery/team_days.h"
#include "tests/sim/delivery/voting_days.h"
#include "tests/sim/sim.h"

namespace {

using syncline::sim::Fault;
using syncline::sim::Mark;
using syncline::sim::Sim;
using syncline::sim::SimCounts;
using syncline::sim::SimOptions;

constexpr const char* usage =
    "usage: sim_run [--seed S] [--events N] [--operations N] [--without FAULT]... [--with FAULT=N]...\n"
    "               [--replicas N] [--seconds N] [--defect NAME] [--marks yes] [--soak N]\n"
    "  --seed S         the first seed (1)\n"
    "  --events N       length of the chaos in frames, operations and faults (20000)\n"
    "  --operations N   carry out only the first N operations\n"
    "  --without FAULT  leave out a kind of fault\n"
    "  --with FAULT=N   add a fault, once in N occasions; the only way to get rot\n"
    "  --replicas N     run 2 to 6 machines; by default, the seed decides\n"
    "  --devices yes    run hubs and devices, with changing policies and a device that lies\n"
    "  --slices yes     merge nearly every pass in slices, as if it were larger than memory\n"
    "  --story NAME     play bad_days, team_days or voting_days of tests/sim/delivery/ for the seeds\n"
    "  --seconds N      run the following seeds, too, for N seconds\n"
    "  --seeds N        run N seeds (1)\n"
    "  --defect NAME    plant a defect, see tests/sim/defects.h\n"
    "  --marks yes      print how often each fault happened and each mark was reached\n"
    "  --soak N         run as the N-th process of `make soak`, which sets\n"
    "                   SYNCLINE_SOAK_MINUTES and SYNCLINE_SOAK_SEED; the first also plants all defects\n";

struct Command {
  SimOptions options;
  double seconds = 0;
  std::uint64_t seeds = 1;
  bool marks = false;
  std::uint64_t soak = 0;
  bool (*story)(std::uint64_t seed) = nullptr;
};

unsigned long long n(std::uint64_t value) { return value; }
double seconds_spent() { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

// Plays a story of whole replicas, and prints a hash of all frames and their times. Returns whether it held.
template <class Story>
bool play(std::uint64_t seed) {
  Story story(seed);
  const std::string finding = story.play();
  const syncline::sim::Network& network = story.fleet().network();
  std::printf("seed %llu, trace %016llx of %llu frames\n", n(seed), n(network.trace_hash()),
              n(network.frames()));
  if (!finding.empty()) std::printf("FAILED: %s\n", finding.c_str());
  return finding.empty();
}

bool take_story(Command& command, std::string_view name) {
  if (name == "bad_days") command.story = play<syncline::sim::BadDays>;
  if (name == "team_days") command.story = play<syncline::sim::TeamDays>;
  if (name == "voting_days") command.story = play<syncline::sim::VotingDays>;
  return command.story != nullptr;
}

bool take_with(SimOptions& options, std::string_view value) {
  const std::size_t equals = value.find('=');
  const auto fault = syncline::sim::fault_of(value.substr(0, equals));
  if (!fault || equals == std::string_view::npos) return false;
  const std::uint64_t once_in = std::strtoull(value.data() + equals + 1, nullptr, 10);
  options.with.emplace_back(*fault, once_in);
  return once_in != 0;
}

void take_soak(Command& command, std::uint64_t which) {
  const char* const minutes = std::getenv("SYNCLINE_SOAK_MINUTES");
  const char* const seed = std::getenv("SYNCLINE_SOAK_SEED");
  command.seconds = minutes == nullptr ? 3'600 : std::strtod(minutes, nullptr) * 60;
  command.options.seed = seed == nullptr ? 1'000'000 : std::strtoull(seed, nullptr, 10);
  command.options.seed += which * 100'000'000;
  command.marks = true;
  command.soak = which;
}

// Applies a flag. Returns false if the flag or its value is unknown.
bool take(Command& command, std::string_view flag, const char* value) {
  SimOptions& options = command.options;
  const std::uint64_t number = std::strtoull(value, nullptr, 10);
  if (flag == "--seed") {
    options.seed = number;
  } else if (flag == "--events") {
    options.events = number;
  } else if (flag == "--operations") {
    options.operations = number;
  } else if (flag == "--replicas") {
    options.replicas = static_cast<std::uint32_t>(number);
    return number >= 2 && number <= 6;
  } else if (flag == "--seconds") {
    command.seconds = std::strtod(value, nullptr);
  } else if (flag == "--seeds") {
    command.seeds = number;
  } else if (flag == "--slices") {
    options.slices = std::string_view(value) == "yes";
  } else if (flag == "--devices") {
    options.devices = std::string_view(value) == "yes";
  } else if (flag == "--marks") {
    command.marks = std::string_view(value) == "yes";
  } else if (flag == "--soak") {
    take_soak(command, number);
  } else if (flag == "--story") {
    return take_story(command, value);
  } else if (flag == "--with") {
    return take_with(options, value);
  } else if (flag == "--without") {
    const auto fault = syncline::sim::fault_of(value);
    if (!fault) return false;
    options.without.push_back(*fault);
  } else if (flag == "--defect") {
    const auto defect = syncline::sim::defect_of(value);
    if (!defect) return false;
    options.defect = *defect;
  } else {
    return false;
  }
  return true;
}

// Prints the progress of a soak, once a minute.
void tell_progress(const SimCounts& counts, std::uint64_t seeds, double elapsed, double of) {
  std::printf("%.0f of %.0f minutes: %llu seeds, %llu frames, operations and faults, all checks held\n",
              elapsed / 60, of / 60, n(seeds), n(counts.events()));
  std::fflush(stdout);
}

// Prints a summary and, if wanted, how often each fault and mark occurred.
void print(const SimCounts& counts, std::uint64_t seeds, bool marks) {
  const double seconds = seconds_spent();
  std::printf("%llu seeds: %llu frames, %llu operations, %llu faults in %.2f s of one core: %.0f a second\n",
              n(seeds), n(counts.frames), n(counts.operations), n(counts.faults), seconds,
              static_cast<double>(counts.events()) / seconds);
  std::printf("%llu rows, %llu full checks, agreement within %llu ticks\n", n(counts.rows),
              n(counts.full_checks), n(counts.calm_ticks));
  if (counts.loose_ticks != 0)
    std::printf("with lies or dots used twice: agreement within %llu ticks\n", n(counts.loose_ticks));
  if (counts.frames_due != 0)
    std::printf(
        "sent: %llu frames, %llu bytes; each change once to each other machine: %llu, %llu of keys and "
        "values; "
        "%.2f and %.2f times that\n",
        n(counts.frames_sent), n(counts.bytes_sent), n(counts.frames_due), n(counts.bytes_due),
        static_cast<double>(counts.frames_sent) / static_cast<double>(counts.frames_due),
        static_cast<double>(counts.bytes_sent) / static_cast<double>(counts.bytes_due));
  if (!marks) return;
  for (const Fault fault : syncline::sim::all_faults())
    std::printf("%-20s %10llu\n", name(fault), n(counts.struck[static_cast<std::size_t>(fault)]));
  for (std::size_t i = 0; i < syncline::sim::mark_count; ++i)
    std::printf("%-20s %10llu\n", name(static_cast<Mark>(i)), n(counts.marks.counts[i]));
}

// Plants each defect in up to twenty runs. Returns whether all were found.
bool catch_defects(std::uint64_t first_seed) {
  std::uint64_t caught = 0, events = 0;
  const auto defects = syncline::sim::all_defects();
  for (const syncline::sim::Defect defect : defects) {
    bool found = false;
    for (std::uint64_t seed = first_seed; !found && seed < first_seed + 20; ++seed) {
      Sim sim({.seed = seed, .events = 5'000, .defect = defect});
      found = !sim.run();
      events += sim.counts().events();
    }
    if (found) ++caught;
    if (!found) std::printf("NOT CAUGHT: %s\n", name(defect));
  }
  std::printf("%llu of %llu planted defects caught, after %llu frames, operations and faults in all\n",
              n(caught), n(defects.size()), n(events));
  std::fflush(stdout);
  return caught == defects.size();
}

void tell_failure(const SimOptions& options, const Sim& sim) {
  std::printf("FAILED: %s\n  %s\n", replay(options).c_str(), sim.violation()->c_str());
  std::fflush(stdout);
  const SimOptions smallest = shrink(options);
  Sim again(smallest);
  again.run();
  std::printf("smaller: %s\n  %s\n", replay(smallest).c_str(), again.violation()->c_str());
}

// Runs seeds until one fails, the time is over, or all have run. Returns whether all checks held.
bool run(Command command) {
  using Clock = std::chrono::steady_clock;
  const auto began = Clock::now();
  const auto elapsed = [&began] { return std::chrono::duration<double>(Clock::now() - began).count(); };
  SimCounts total;
  std::uint64_t seeds = 0;
  SimOptions& options = command.options;
  if (command.soak == 1 && !catch_defects(options.seed)) return false;
  double told = elapsed();
  for (; seeds < command.seeds || elapsed() < command.seconds; ++options.seed) {
    ++seeds;
    Sim sim(options);
    const bool held = sim.run();
    total.add(sim.counts());
    if (command.seconds == 0) std::printf("seed %llu, trace %016llx\n", n(options.seed), n(sim.trace_hash()));
    if (!held) {
      tell_failure(options, sim);
      print(total, seeds, command.marks);
      return false;
    }
    if (command.soak == 0 || elapsed() - told < 60) continue;
    told = elapsed();
    tell_progress(total, seeds, told, command.seconds);
  }
  print(total, seeds, command.marks);
  return true;
}

}  // namespace

int main(int argc, char** argv) {
  Command command;
  for (int i = 1; i < argc; ++i) {
    const char* const flag = argv[i];
    if (i + 1 < argc && take(command, flag, argv[++i])) continue;
    std::fputs(usage, stderr);
    return 2;
  }
  if (command.story == nullptr) return run(std::move(command)) ? 0 : 1;
  for (std::uint64_t played = 0; played < command.seeds; ++played)
    if (!command.story(command.options.seed + played)) return 1;
  return 0;
}
