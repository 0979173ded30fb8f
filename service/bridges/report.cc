#include "service/bridges/report.h"

#include <absl/strings/ascii.h>
#include <fmt/core.h>

#include <algorithm>

namespace syncline::service {
namespace {

struct Loss {
  const char* count;
  const char* what;
  const char* advice;
};
constexpr Loss losses[] = {
    {"too_large", "keys that are too large for the topic",
     "Raise max.message.bytes of the topic, and \"message.max.bytes\" in the bridge's settings."},
    {"oversized", "values that are too large for a register",
     "The log names their keys. Shorten these values on the server."},
    {"skipped", "messages that can't be stored", "Repair the producer, or check the bridge's format."}};

}  // namespace

const char* BridgeReport::state_name() const {
  constexpr const char* names[] = {"running", "starting", "waiting", "failing", "unfounded"};
  return names[static_cast<int>(state)];
}

std::string BridgeReport::text() const {
  if (state == State::unfounded) return "isn't founded yet";
  if (state == State::waiting) return "runs on no hub: " + error;
  const char* const verb = state == State::running ? "runs" : state == State::starting ? "starts" : "fails";
  std::string phrase = fmt::format("{} {}", verb, is_here ? "here" : "on " + hub);
  if (!error.empty()) return phrase + ": " + error;
  if (!activity.empty()) phrase += "; " + activity;
  if (standby == 0) return phrase;
  return phrase + fmt::format("; {} {} by", standby, standby == 1 ? "hub stands" : "hubs stand");
}

// An idle bridge shows its progress once in each period. No bridge has a longer default than these.
std::chrono::milliseconds BridgeReport::patience() const {
  using namespace std::chrono_literals;
  std::chrono::milliseconds timeout = bridge->timeout.value_or(10s);
  std::chrono::milliseconds period = bridge->check_period.value_or(30s);
  if (bridge->kind.system == BridgeSystem::kafka) period = timeout = bridge->timeout.value_or(30s);
  if (bridge->kind.system == BridgeSystem::postgres) {
    timeout = bridge->postgres.timeout;
    period = 3s + 2 * timeout;  // A round takes several statements.
  }
  return period * 3 / 2 + 2 * timeout + 5s;
}

void BridgeReport::diagnose(std::vector<Remark>& findings) const {
  const std::string subject = fmt::format("The bridge \"{}\" ", bridge->name);
  if (state == State::failing) {
    findings.push_back({LogLevel::error, subject + text(), is_here ? advice : "Run there: syncline doctor"});
  } else if (state == State::unfounded) {
    findings.push_back({LogLevel::warning,
                        fmt::format("\"{}\" hasn't been created in its external order yet", bridge->keyspace),
                        "If the keyspace is new, run once: " + founding_command(bridge->keyspace)});
  } else if (!error.empty()) {
    findings.push_back({LogLevel::warning, subject + text(), advice});
  }
  for (const Loss& loss : losses) {
    const auto count = counts.find(loss.count);
    if (count == counts.end() || count->second == 0) continue;
    findings.push_back({LogLevel::warning,
                        fmt::format("{}has left out {}: {}", subject, loss.what, count->second),
                        loss.advice});
  }
  // Unlike remarks, counts outlast a restart of the bridge.
  if (const auto undone = counts.find("undone"); undone != counts.end() && undone->second > 0) {
    findings.push_back({LogLevel::warning,
                        fmt::format("{}has undone {} write{} without an edit record", subject, undone->second,
                                    undone->second == 1 ? "" : "s"),
                        "Give each hub this bridge or --judged. After a takeover, a few are normal."});
  }
  findings.insert(findings.end(), remarks.begin(), remarks.end());
}

void BridgeReport::hide_details() {
  remarks.clear();
  if (error.empty()) return;
  error = "only an operator may see why";
  advice = "Run on the daemon's machine: syncline doctor";
}

std::string advice_about(const BridgeSettings& bridge, const Error& error) {
  if (error.code == Errc::malformed && bridge.kind.role == BridgeRole::topic_import)
    return "Check the bridge's format. To go on without such messages, set skip-bad-messages = true.";
  if (error.code == Errc::invalid_argument && bridge.kind.role == BridgeRole::tables)
    return "See each problem with its remedy: syncline postgres check FILE. The daemon keeps trying.";
  if (error.code == Errc::wrong_cluster && bridge.kind.role == BridgeRole::tables)
    return "Compare the file with those of the other hubs, and restart the daemon. Nothing was erased, and "
           "edits wait.";
  switch (error.code) {
    case Errc::denied:
      return "Check the bridge's credentials, and their rights on the server. The daemon notices a new "
             "credential in its file.";
    case Errc::invalid_argument:
      return "Correct the bridge's options or files. Restart the daemon if you change its configuration.";
    case Errc::wrong_cluster:
      return "Nothing was erased. Check the bridge's options, and whether this hub or the server has lost "
             "data. Restart the daemon if you change its configuration.";
    case Errc::too_large:
      return "Shorten the value on the server, or choose a prefix without it.";
    case Errc::closed:
      return "Check that no other program or cluster runs the same bridge.";
    case Errc::disk_full:
    case Errc::storage:
    case Errc::damaged:
      return "Check the free room and the health of this daemon's disk.";
    default:
      return "Check that its servers run, that this machine reaches them, and that they accept its login. "
             "The daemon keeps trying.";
  }
}

std::string founding_command(const std::string& keyspace) {
  const bool is_plain = std::all_of(keyspace.begin(), keyspace.end(), [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '/' || c == '-' || c == '_' || c == '.';
  });
  return fmt::format("syncline voters {} --found", is_plain ? keyspace : "KEYSPACE");
}

}  // namespace syncline::service
