#include "demos/gossip/options.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <functional>
#include <map>

#include "demos/gossip/trace.h"

namespace gossip {
namespace {

using syncline::Errc;
using syncline::failure;
using syncline::Result;

template <typename T>
std::optional<T> number(const std::string& text) {
  T value{};
  const char* end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, value);
  if (error != std::errc() || stop != end) return std::nullopt;
  return value;
}

// On macOS, from_chars() reads only integers.
template <>
std::optional<double> number(const std::string& text) {
  char* stop = nullptr;
  const double value = std::strtod(text.c_str(), &stop);
  return !text.empty() && *stop == '\0' ? std::optional(value) : std::nullopt;
}

std::optional<std::size_t> count(const std::string& text, std::size_t least, std::size_t most) {
  const auto value = number<std::size_t>(text);
  return value && *value >= least && *value <= most ? value : std::nullopt;
}

// Sets an option. Returns false if the value isn't allowed.
using Take = std::function<bool(Options&, const std::string&)>;

struct Option {
  Take take;
  std::string allowed;
};

bool take_assign(Options& o, const std::string& v) {
  o.assign = v == "author" ? Assign::by_author : Assign::by_commit;
  return v == "author" || v == "commit";
}

bool take_partition(Options& o, const std::string& v) {
  using enum Options::Partition;
  o.partition = v == "halves" ? halves : v == "isolate" ? isolate : none;
  return o.partition != none || v == "none";
}

bool take_kill(Options& o, const std::string& v) {
  o.kill = v == "one";
  return o.kill || v == "none";
}

bool take_speed(Options& o, const std::string& v) {
  const auto value = number<double>(v);
  o.speed = value.value_or(0);
  return value && *value >= 0 && *value <= 1e9;
}

// Up to 16 instances may all stay relays.
constexpr std::size_t instances_min = 17;

bool take_instances(Options& o, const std::string& v) {
  o.are_instances = true;
  return (o.peers = count(v, instances_min, peers_max)).has_value();
}

const std::map<std::string, Option>& options_by_name() {
  constexpr std::size_t any = SIZE_MAX;
  static const std::map<std::string, Option> table{
      {"--peers",
       {[](Options& o, const std::string& v) { return (o.peers = count(v, 2, peers_max)).has_value(); },
        fmt::format("a number from 2 to {}", peers_max)}},
      {"--instances", {take_instances, fmt::format("a number from {} to {}", instances_min, peers_max)}},
      {"--hubs",
       {[](Options& o, const std::string& v) { return (o.hubs = count(v, 3, peers_max - 1)).has_value(); },
        fmt::format("a number from 3 to {}", peers_max - 1)}},
      {"--devices",
       {[](Options& o, const std::string& v) { return (o.devices = count(v, 1, peers_max - 3)).has_value(); },
        fmt::format("a number from 1 to {}", peers_max - 3)}},
      {"--commits",
       {[](Options& o, const std::string& v) { return (o.commits = count(v, 1, any)).has_value(); },
        "a number from 1"}},
      {"--git", {[](Options& o, const std::string& v) { return !(o.git = v).empty(); }, "a path"}},
      {"--by", {take_assign, "commit or author"}},
      {"--trace", {[](Options& o, const std::string& v) { return !(o.trace = v).empty(); }, "a file or -"}},
      {"--partition", {take_partition, "none, halves or isolate"}},
      {"--kill", {take_kill, "none or one"}},
      {"--speed", {take_speed, "changes per second, or 0 for no limit"}},
      {"--seed",
       {[](Options& o, const std::string& v) { return (o.seed = number<std::uint64_t>(v)).has_value(); },
        "a number"}},
      {"--skip",
       {[](Options& o, const std::string& v) { return (o.skip = count(v, 1, any)).has_value(); },
        "the number of a change, from 1"}},
      {"--json", {[](Options& o, const std::string& v) { return !(o.json = v).empty(); }, "a file"}},
      {"--keep", {[](Options& o, const std::string& v) { return !(o.keep = v).empty(); }, "a folder"}},
      {"--data", {[](Options& o, const std::string& v) { return !(o.data = v).empty(); }, "a folder"}},
  };
  return table;
}

// Counts hubs and devices as peers. Returns what is wrong, or nothing.
std::string add_up_peers(Options& o) {
  if (!o.hubs && !o.devices) return {};
  if (!o.hubs || !o.devices) return "--hubs and --devices need each other";
  if (o.peers) return "leave out --peers: it is the sum of --hubs and --devices";
  o.peers = *o.hubs + *o.devices;
  if (*o.peers <= peers_max) return {};
  return fmt::format("--hubs and --devices make {} peers, and {} are allowed", *o.peers, peers_max);
}

// Quotes the text for a shell.
std::string quoted(const std::string& text) {
  static constexpr const char* plain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:,+@%=";
  if (!text.empty() && text.find_first_not_of(plain) == std::string::npos) return text;
  std::string out = "'";
  for (const char c : text) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return out + "'";
}

}  // namespace

Result<Options> parse_options(const std::vector<std::string>& arguments) {
  const auto wrong = [](const std::string& what) {
    return failure(Errc::invalid_argument, what + "; --help explains all options");
  };
  Options options;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    std::string name = arguments[i];
    if (name == "--help" || name == "-h") {
      options.help = true;
      return options;
    }
    if (name == "--churn") {
      options.churn = true;
      continue;
    }
    if (name == "--web") {
      options.web = true;
      const auto sets_speed = [](const std::string& word) { return word.starts_with("--speed"); };
      if (std::none_of(arguments.begin(), arguments.end(), sets_speed)) options.speed = 10;
      continue;
    }
    std::optional<std::string> value;
    if (const auto equals = name.find('='); equals != std::string::npos) {
      value = name.substr(equals + 1);
      name.resize(equals);
    }
    const auto option = options_by_name().find(name);
    if (option == options_by_name().end()) return wrong("there is no option " + name);
    if (!value && i + 1 < arguments.size()) value = arguments[++i];
    const auto& [take, allowed] = option->second;
    if (!value) return wrong(fmt::format("{} needs a value: {}", name, allowed));
    if (!take(options, *value)) return wrong(fmt::format("{} takes {}, not \"{}\"", name, allowed, *value));
  }
  if (options.are_instances && (options.hubs || options.devices || options.churn || options.web ||
                                !options.data.empty() || options.peers < instances_min))
    return wrong("with --instances, leave out --peers, --hubs, --devices, --churn, --web and --data");
  if (const std::string why = add_up_peers(options); !why.empty()) return wrong(why);
  if (options.churn && !options.data.empty())
    return wrong("leave out --data: with --churn, each peer begins empty");
  return options;
}

std::string help_text() {
  return R"(gossip: peers, each its own process, replay a history, lose each other, and prove that they agree.

usage: gossip [options]

input
  --git PATH        the git repository whose history is replayed (default: here)
  --commits N       only its first N commits
  --by commit|author
                    what decides which peer makes a change (default: the commit's id)
  --trace FILE      replays operations as JSON lines instead; - reads standard input
                    (default without a repository, or with fewer than 200 commits
                    and no --commits: the trace that comes with the program)
peers and failures
  --peers N         2 to 64 (default: 8, or as many as the trace names)
  --hubs N --devices N
                    instead of --peers: at least 3 hubs, which are connected to each
                    other, and devices, each connected to two of the hubs; all have
                    certificates, and one device is revoked at the end
  --instances N     instead of --peers: 17 to 64 instances of a service, which choose
                    relays; the kill comes after the partition, and hits all relays
  --partition none|halves|isolate
                    how the network is cut after a third of the changes: not at all,
                    into two halves (default), or with one peer alone; it heals after
                    two thirds, or earlier if no more changes can run
  --kill none|one   whether a peer is killed and replaced halfway (default: one);
                    with devices, it is a hub, and they move to another one
  --churn           during the last third, each hub in turn leaves, and an empty one
                    takes its place, as in a deploy
  --speed N         changes per second of all peers together; 0 for no limit
                    (default: 300)
  --seed N          decides which peer makes what, and which one is killed or cut off
                    (default: random, and printed)
  --skip N          leaves change N out, to see that the proof can fail
output
  --web             a dashboard in the browser, as peer 1 sees the run; makes 10 changes
                    a second unless --speed is set, and stays until Ctrl-C
  --json FILE       the report
  --keep DIR        a log of each peer, and the report
  --data DIR        the peers' stores: a killed peer comes back with its own store,
                    and an interrupted run continues

exit status: 0 proven, 1 differences or a peer that failed, 2 wrong usage, 130 interrupted
)";
}

std::string rerun_line(const std::string& program, const Options& options, std::uint64_t seed) {
  std::string line = quoted(program);
  if (!options.trace.empty()) line += " --trace " + quoted(options.trace);
  if (!options.git.empty()) line += " --git " + quoted(options.git);
  if (options.hubs) {
    line += fmt::format(" --hubs {} --devices {}", *options.hubs, *options.devices);
  } else if (options.peers) {
    line += fmt::format(" --{} {}", options.are_instances ? "instances" : "peers", *options.peers);
  }
  if (options.commits) line += fmt::format(" --commits {}", *options.commits);
  if (options.assign == Assign::by_author) line += " --by author";
  if (options.partition == Options::Partition::none) line += " --partition none";
  if (options.partition == Options::Partition::isolate) line += " --partition isolate";
  if (!options.kill) line += " --kill none";
  if (options.churn) line += " --churn";
  if (options.speed != Options{}.speed) line += fmt::format(" --speed {}", options.speed);
  if (options.skip) line += fmt::format(" --skip {}", *options.skip);
  return line + fmt::format(" --seed {}", seed);
}

}  // namespace gossip
