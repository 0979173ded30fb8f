// The program `syncline`: a daemon, and the commands that talk to it. docs/start/daemon.md explains it.
#include <cstdio>
#include <optional>

#include "service/cli/daemon_log.h"
#include "service/cli/output.h"

int main(int argc, char** argv) {
  using namespace syncline::service;
  const auto words =
      argc > 1 ? std::vector<std::string>(argv + 1, argv + argc) : std::vector<std::string>{"help"};
  std::optional<CommandLine> line;
  try {
    line.emplace(words).read_config();
    const int exit = line->command().run(*line);
    if (std::fflush(stdout) != 0) throw Failure(failed, "storage", "the output can't be written");
    return exit;
  } catch (const std::exception&) {
    const Failure failure = current_failure();
    if (line ? line->has("json") : asks_for_json(words)) std::puts(shown_json(failure_json(failure)).c_str());
    if (line && line->command().run == run_serve && line->option("log-format") == "json") {
      DaemonLog(syncline::LogLevel::error, DaemonLog::Format::json)(syncline::LogLevel::error, "can't start",
                                                                    {{"reason", failure.what()}});
    } else {
      tell(failure.what());
    }
    return failure.exit;
  }
}
