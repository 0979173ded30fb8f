// notes: a notebook that works offline. Start two copies, each in a terminal, and type help:
//
//   notes ada.db --listen 7001
//   notes bob.db --join 7001
//
// notes --tour shows what happens to concurrent edits. docs/start/demo.md has more.
#include <fmt/core.h>
#include <stdio.h>

#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "demos/notes/shell.h"
#include "demos/notes/tour.h"
#include "demos/terminal/terminal.h"

namespace notes {
namespace {

constexpr const char* help_text = R"(notes: a notebook that works offline and keeps its notes in a file.

usage: notes FILE [--listen ADDRESS] [--join ADDRESS]... [--insecure-plaintext]
       notes --tour

  FILE                  the file with the notes; it is created if it doesn't exist
  --listen ADDRESS      accept connections at host:port, or at a port of this machine
                        (default: a free port of this machine, which status shows)
  --join ADDRESS        connect to another copy, which knows the addresses of all others
  --insecure-plaintext  allow connections to other machines, without encryption
  --tour                show how two copies sync after both were edited offline

The program reads commands from standard input. The command help lists them.
)";

struct Options {
  std::string path;
  syncline::NodeOptions node{.cluster = "notes", .listen = "127.0.0.1:0"};
  bool tour = false;
  bool help = false;
};

// Completes a port to an address on this machine.
std::string address_of(const std::string& text) {
  return text.find(':') == std::string::npos ? "127.0.0.1:" + text : text;
}

syncline::Result<Options> parse(const std::vector<std::string>& arguments) {
  const auto wrong = [](std::string why) {
    return syncline::failure(syncline::Errc::invalid_argument, std::move(why) + "; try --help");
  };
  Options options;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const auto& word = arguments[i];
    if (word == "--help" || word == "-h") {
      options.help = true;
    } else if (word == "--tour") {
      options.tour = true;
    } else if (word == "--insecure-plaintext") {
      options.node.insecure_plaintext = true;
    } else if (word == "--listen" || word == "--join") {
      if (i + 1 == arguments.size() || arguments[i + 1].empty()) return wrong(word + " needs an address");
      const auto address = address_of(arguments[++i]);
      if (word == "--join") {
        options.node.join.push_back(address);
      } else {
        options.node.listen = address;
      }
    } else if (word.starts_with("-")) {
      return wrong("there is no option " + word);
    } else if (!options.path.empty()) {
      return wrong("there can be only one FILE, not both " + options.path + " and " + word);
    } else {
      options.path = word;
    }
  }
  if (options.path.empty() && !options.tour && !options.help) return wrong("FILE is missing");
  return options;
}

int complain(const std::string& what, int status) {
  fmt::print(stderr, "notes: {}\n", what);
  return status;
}

int run(const Options& options) {
  terminal::Terminal terminal;
  if (!terminal::catch_signals()) return complain("can't create a pipe for signals", 1);
  const auto print = [&terminal](const std::string& line) { terminal.print(line); };
  if (options.tour) return run_tour(print);

  syncline::ReplicaOptions replica_options{.path = options.path};
  replica_options.log = [&print](syncline::LogLevel level, std::string_view text, const auto&) {
    if (level >= syncline::LogLevel::warning) print(fmt::format("! {}", text));
  };
  auto replica = syncline::Replica::open(std::move(replica_options));
  if (!replica) return complain(syncline::to_string(replica.error()), 1);
  std::random_device random;
  Notebook notebook(replica->keyspace("notes"), [&random] { return std::uint64_t{random()}; });
  auto node = syncline::Node::start(*replica, options.node);
  if (!node) return complain(syncline::to_string(node.error()), 1);
  if (options.node.join.empty()) static_cast<void>(node->bootstrap());  // The first notebook of a group.
  if (terminal.interactive())
    print(fmt::format("{}; listening on {}; type help", options.path, node->address()));
  Shell shell(notebook, *node, print);
  terminal.serve([&shell](std::string_view line) { return shell.run(line); });
  return 0;
}

}  // namespace
}  // namespace notes

int main(int argc, char** argv) {
  const auto options = notes::parse({argv + (argc > 0 ? 1 : 0), argv + argc});
  if (!options) return notes::complain(options.error().detail, 2);
  if (options->help) {
    fmt::print("{}", notes::help_text);
    return 0;
  }
  return notes::run(*options);
}
