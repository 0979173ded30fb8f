#include "service/cli/daemon_log.h"

#include <fmt/chrono.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <ctime>

#include "service/cli/output.h"
#include "service/status/wording.h"

namespace syncline::service {
namespace {

constexpr std::array<std::string_view, 4> log_level_words = {"debug", "info", "warning", "error"};

LogLevel lowest_level_of(const CommandLine& line) {
  const std::string word = line.option("log-level", "info");
  for (std::size_t i = 0; i < log_level_words.size(); ++i)
    if (word == log_level_words[i]) return static_cast<LogLevel>(i);
  throw line.wrong("log-level", fmt::format("takes debug, info, warning or error, not \"{}\"", word));
}

// Returns whether standard error leads to the journal, as systemd.exec(5) describes it.
bool logs_to_journal() {
  const char* const stream = std::getenv("JOURNAL_STREAM");
  struct stat file {};
  return stream != nullptr && ::fstat(STDERR_FILENO, &file) == 0 &&
         stream == fmt::format("{}:{}", file.st_dev, file.st_ino);
}

DaemonLog::Format log_format_of(const CommandLine& line) {
  const std::string word = line.option("log-format", logs_to_journal() ? "plain" : "text");
  if (word == "text") return DaemonLog::Format::text;
  if (word == "plain") return DaemonLog::Format::plain;
  if (word == "json") return DaemonLog::Format::json;
  throw line.wrong("log-format", fmt::format("takes text, plain or json, not \"{}\"", word));
}

// Returns a text like "2026-03-01T09:30:00.250Z".
std::string present_time_text() {
  const auto now = std::chrono::floor<milliseconds>(std::chrono::system_clock::now());
  const auto second = std::chrono::floor<std::chrono::seconds>(now);
  const std::time_t seconds = std::chrono::system_clock::to_time_t(second);
  return fmt::format("{:%FT%T}.{:03}Z", fmt::gmtime(seconds), (now - second).count());
}

}  // namespace

DaemonLog::DaemonLog(const CommandLine& line) : DaemonLog(lowest_level_of(line), log_format_of(line)) {}

void DaemonLog::operator()(LogLevel level, std::string_view text, const Fields& fields) const {
  if (level < lowest_) return;
  const std::string_view word = log_level_words.at(static_cast<std::size_t>(level));
  std::string line;
  if (format_ == Format::json) {
    line = fmt::format(R"({{"time":"{}","level":"{}","message":{})", present_time_text(), word,
                       json_text(for_operator(text)));
    for (const auto& [name, value] : fields)
      line += fmt::format(",{}:{}", json_text(name), json_text(for_operator(value)));
    line += '}';
  } else {
    line = fmt::format("{}{}: {}", format_ == Format::text ? present_time_text() + " " : "", word,
                       for_operator(text));
    for (const auto& [name, value] : fields)
      line += fmt::format(" {}={}", name, json_text(for_operator(value)));
  }
  std::fputs((printable(line) + "\n").c_str(), stderr);
}

}  // namespace syncline::service
